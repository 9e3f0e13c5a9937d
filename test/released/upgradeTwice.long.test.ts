import { connect, type LogEntry } from '../../src/client';
import { all } from '../support/all';
import { SERVES_WITHIN_MS } from '../support/cluster/Cluster';
import { HttpCluster } from '../support/cluster/HttpCluster';
import { healthy } from '../support/cluster/onCluster';
import { until } from '../support/until';
import { Appenders } from './Appenders';
import { PairWriter } from './PairWriter';
import { TODAY, unpackRelease, type Release } from './Release';

const RELEASED = unpackRelease('0.5.0');
const NODES = [0, 1, 2];
const APPENDS_BETWEEN_RESTARTS = 100;

async function roll(http: HttpCluster, release: Release, appenders: Appenders): Promise<void> {
  for (const index of NODES) {
    await appenders.store(APPENDS_BETWEEN_RESTARTS);
    const node = http.cluster.node(index);
    process.kill(node.pid, 'SIGTERM');
    await node.exited;
    appenders.isPaced = true;
    http.start(index, release.node);
    await until(SERVES_WITHIN_MS, `node ${index} can serve`, async () =>
      (await http.fetch(index, '/readyz').catch(() => null))?.ok === true ? true : undefined,
    );
    appenders.isPaced = false;
  }
}

function changeOf({ kv, index, log }: LogEntry): string {
  return `${kv} ${log.key} ${index}`;
}

test('a watch of 0.5.0 gets each change once, while its cluster goes up, back and up under load, and then uses a lock and a transaction', async () => {
  const http = await HttpCluster.calm({}, RELEASED.node);
  const endpoints = NODES.map((node) => `http://127.0.0.1:${http.portOf(node)}`);
  const options = { endpoints, token: http.token, deadline: SERVES_WITHIN_MS };
  const earlier = jest.requireActual<{ connect: typeof connect }>(RELEASED.client).connect(options);
  const log = connect(options);
  try {
    const writer = new PairWriter(http);
    await writer.change();
    const watched: string[] = [];
    const watching = (async () => {
      for await (const change of earlier.kv().watch({ deadline: Infinity }))
        if (change.type !== 'ready') watched.push(`${change.type} ${change.key} ${change.index}`);
    })();
    await until(SERVES_WITHIN_MS, 'the watch has the first pair', () => watched[0]);

    const appenders = await Appenders.start(http);
    for (const release of [TODAY, RELEASED, TODAY])
      await writer.during(roll(http, release, appenders), () => appenders.pace());
    await appenders.stop();
    await healthy(http.cluster);
    expect((await http.cluster.infos()).map(({ level }) => level)).toEqual([2, 2, 2]);

    const lock = await log.kv('locks/').hold('billing', 'me', { ttlMs: 300_000 });
    const { logs } = await log.transaction(
      (tx) => {
        tx.kv().put('billed/17', 'yes');
        tx.append('invoice/17', 'sent');
      },
      { holding: lock },
    );
    await lock.release();
    const released = `delete locks/billing ${lock.index + logs.length + 1}`;
    await until(SERVES_WITHIN_MS, 'the watch has the release', () => watched.includes(released) || undefined);
    await earlier.close();
    await watching;

    // A watch skips the delete of a pair that does not exist.
    const present = new Set<string>();
    const changes = writer.stored.filter(({ kv, log: { key } }) =>
      kv === 'put' ? present.add(key) : present.delete(key),
    );
    expect(watched).toEqual([
      ...changes.map(changeOf),
      `put locks/billing ${lock.index}`,
      `put billed/17 ${lock.index + 1}`,
      released,
    ]);
    const stored = [...appenders.stored, ...writer.stored].sort((one, other) => one.index - other.index);
    expect(await all(log.scan({ to: lock.index - 1 }))).toEqual(stored);
  } finally {
    await Promise.allSettled([earlier.close(), log.close()]);
    await http.cluster.end();
  }
});
