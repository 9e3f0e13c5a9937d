import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { SERVES_WITHIN_MS } from '../support/cluster/Cluster';
import { until } from '../support/until';
import { expectSearches } from './expectSearches';
import { SampleCluster } from './SampleCluster';
import { keysOf } from './samples';

/** Release 0.7.0 builds no search indexes, and leaves those of 0.8.0 when it removes their segments. */

const HEAD = '79e2f372bf431a90faabb4307b62b340296e196ba102986fe4ac66b45b9a26a4';
const LOGS = { from: 151, to: 586 };
const PREFIXES = ['order/', 'order/é/', 'item/3'];
/** The first entry of each closed segment. */
const CLOSED = [118, 234, 350, 467];

test('a store of 0.7.0 with missing and stale search indexes is searched right, gets the missing ones, and keeps the valid one of 0.8.0', async () => {
  const nodes = await SampleCluster.create('0.7.0', [keysOf(0, '0.7.0')]);
  const folder = join(nodes.cluster.directoryOf(0), 'search');
  const indexed = () => readdirSync(folder).map(Number);
  const writtenAt = () => statSync(join(folder, '00000000000000000118')).mtimeMs;
  try {
    await nodes.unpack('unindexed.tar.gz', [{ entries: 438, head: HEAD }]);
    expect(indexed()).toEqual([1, 118]);
    const unpackedTime = writtenAt();
    await nodes.start();
    expect(await nodes.cluster.converged()).toEqual({ index: LOGS.to, hash: HEAD });
    await expectSearches(nodes.log, LOGS, PREFIXES);
    await until(
      SERVES_WITHIN_MS,
      'each closed segment has an index',
      () => indexed().join() === CLOSED.join() || undefined,
      () => indexed().join(),
    );
    await expectSearches(nodes.log, LOGS, PREFIXES);
    expect(writtenAt()).toBe(unpackedTime);
  } finally {
    await nodes.end();
  }
});
