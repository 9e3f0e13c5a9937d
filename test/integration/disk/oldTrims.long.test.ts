import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '../../../src/client';
import { RECEIPTS_MAX } from '../../../src/storage/StoreLimits';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { until } from '../../support/until';

test('after a trim of recent logs and one of old logs, a backup works and a wiped member rejoins', async () => {
  const http = await HttpCluster.calm();
  const { cluster, token } = http;
  const log = connect({ endpoints: [0, 1, 2].map((node) => `http://127.0.0.1:${http.portOf(node)}`), token });
  const append = async (length: number, value: string) =>
    (await log.appendMany(Array.from({ length }, () => ({ key: 'key', value })))).last?.index ?? 0;
  const fillSegment = () => append(24, 'v'.repeat(1_000_000));
  try {
    await log.trim(await fillSegment());
    const old = await fillSegment();
    const last = await append(RECEIPTS_MAX + 100, 'v');
    await log.trim(old);
    await http.backUp(join(cluster.dataDirectory, 'backup'));

    const follower = await cluster.follower();
    await follower.kill();
    rmSync(cluster.directoryOf(follower.options.index), { recursive: true });
    const wiped = http.start(follower.options.index);
    await until(
      SERVES_WITHIN_MS,
      'it votes again',
      async () => (await wiped.info()).membership === 'voter' || undefined,
    );
    expect(await cluster.converged()).toMatchObject({ index: last });
    expect(cluster.running).toHaveLength(3);
  } finally {
    await log.close();
    await cluster.end();
  }
});
