import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { consume, startNode, type LogClient, type LogEntry } from '../../../src';
import { all } from '../../support/all';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { clientOf, urlsOf } from '../../support/cluster/transferShell';
import { ownSeed } from '../../support/ownSeed';
import { freeStartPort } from '../../support/ports';
import { Random } from '../../support/Random';
import { until } from '../../support/until';
import { BackupShell } from '../../support/cluster/BackupShell';
import { everyLog, everyPair } from '../../support/withRecords';

/** A shop runs through leader kills and retention, with a backup each second. Then it is restored to many points. */
jest.setTimeout(1_400_000);

const ROUNDS = 8;
const ORDERS_A_ROUND = 50;
const POINTS = 50;
const SCRATCH_NODES = 5;
const CONSUMERS = ['mailer', 'billing'];
const WITHIN_MS = 120_000;

let http: HttpCluster;
afterEach(() => http.cluster.end());

/** Each consumer counts its calls for each order in a pair. */
function startConsumers(log: LogClient) {
  return CONSUMERS.map((name) =>
    consume(log, name, { keyPrefix: 'order/' }, async ({ key }, { tx }) => {
      const calls = tx.kv(`${name}/`);
      calls.put(key, String(Number((await calls.get(key))?.value ?? 0) + 1));
    }),
  );
}

async function expectHandledOnce(log: LogClient, orders: number): Promise<void> {
  for (const name of CONSUMERS) {
    const calls = await until(WITHIN_MS, `${name} has all orders`, async () => {
      const pairs = await all(log.kv(`${name}/`).list());
      return pairs.length >= orders ? pairs : undefined;
    });
    expect(calls.map(({ value }) => value)).toEqual(Array(orders).fill('1'));
  }
}

/** Returns every log that the cluster has had. */
async function runShop(shell: BackupShell, random: Random): Promise<LogEntry[]> {
  const log = clientOf(http);
  const history: LogEntry[] = [];
  const backUp = (option = '') => shell.result(`backup --into backups --url ${urlsOf(http)} ${option}`);
  const consumers = startConsumers(log);
  const closed = new AbortController();
  const timer = (async () => {
    while (!closed.signal.aborted) await Promise.all([backUp(), pause(1000)]);
  })();
  for (let round = 0; round < ROUNDS; round++) {
    const leader = await http.cluster.leader();
    for (let order = 0; order < ORDERS_A_ROUND; order++) {
      if (round % 2 === 1 && order === 20) await leader.kill();
      const [put, deleted] = random.shuffle([...Array(60).keys()]);
      await log.transaction((tx) => {
        tx.append(`order/${round}-${order}`, 'x'.repeat(200_000));
        tx.kv('stock/').put(String(put), `${round}-${order}`);
        tx.kv('stock/').delete(String(deleted));
      });
    }
    if (leader.hasEnded) http.start(leader.options.index);
    history.push(...(await everyLog(log, { from: history.length + 1 })));
    await backUp();
    if (round === 5) await backUp('--full');
  }
  await expectHandledOnce(log, ROUNDS * ORDERS_A_ROUND);
  closed.abort();
  await Promise.all([timer, ...consumers.map((consumer) => consumer.stop())]);
  await until(WITHIN_MS, 'retention has trimmed', async () => (await log.info()).floor > 0 || undefined);
  await backUp();
  return [...history, ...(await everyLog(log, { from: history.length + 1 }))];
}

/** The restored node has these logs, and their pairs. Only consumers' records may have changed since. */
async function expectMoment(log: LogClient, logs: readonly LogEntry[], floor: number): Promise<void> {
  const present = await everyPair(log);
  const restored = await everyLog(log, { from: floor + 1 });
  const kept = restored.filter(
    ({ index, log: { key } }) => index <= logs.length || !key.startsWith('_mokka/'),
  );
  const changed = new Set(restored.filter(({ index }) => index > logs.length).map((each) => each.log.key));
  expect(kept.map(({ hash }) => hash)).toEqual(logs.slice(floor).map(({ hash }) => hash));
  const writes = new Map(logs.filter(({ kv }) => kv !== undefined).map((each) => [each.log.key, each]));
  const lasting = [...writes.values()].filter((each) => each.kv === 'put' && !changed.has(each.log.key));
  const pairs = present.filter(({ key }) => !changed.has(key));
  expect(pairs.map(({ key, index, value }) => `${key} ${index} ${value}`).sort()).toEqual(
    lasting.map(({ log: { key, value }, index }) => `${key} ${index} ${value.value}`).sort(),
  );
}

test('each of 50 restored points has the logs and pairs of its moment, and consumers write once', async () => {
  http = await HttpCluster.calm({ retain: { bytes: 64 * 2 ** 20 } });
  const shell = new BackupShell(http);
  const random = new Random(ownSeed(), 'drill');
  const history = await runShop(shell, random);
  await Promise.all(http.cluster.running.map((node) => node.kill()));
  const ranges = [
    ...(await shell.output('verify backups')).matchAll(/(\S+) covers log (\d+) .* to log (\d+)/g),
  ];
  expect(ranges).toHaveLength(2);
  const points = Array.from({ length: POINTS }, () => {
    const [, series = '', first, last] = random.pick(ranges);
    return { series, index: random.between(Number(first), Number(last)), isTime: random.perMille(300), last };
  });
  const floors = new Set<number>();

  async function restoreSome(name: string): Promise<void> {
    await shell.output(`gen-keys --out ${name} --nodes 1 --start-port ${await freeStartPort()}`);
    const folder = join(shell.folder, name);
    const env = { INDEX: '0', CLUSTER_CONFIG: join(folder, 'cluster.json'), DATA_DIR: join(folder, 'data') };
    for (let point = points.pop(); point !== undefined; point = points.pop()) {
      const { series, index, isTime, last } = point;
      const time = history[index - 1]?.createdAt ?? 0;
      const held = history.slice(0, Number(last));
      const next = held.find((each) => (isTime ? each.createdAt > time : each.index > index));
      const logs = next === undefined ? held : held.slice(0, (next.transaction?.first ?? next.index) - 1);
      const words = `restore --until ${isTime ? new Date(time).toISOString() : index} ${series}`;
      const { lastIndex, floor } = await shell.result(words, env);
      expect([words, lastIndex]).toEqual([words, logs.length]);
      floors.add(floor);
      const { log, stop } = await startNode({ env, logLevel: 'error' });
      try {
        await expectMoment(log, logs, floor);
        const consumers = startConsumers(log);
        // A consumer reaches a new order only after it has begun all that it might repeat.
        await log.append('order/after', '');
        const orders = logs.filter((each) => each.log.key.startsWith('order/')).length + 1;
        await expectHandledOnce(log, orders);
        await Promise.all(consumers.map((consumer) => consumer.stop()));
        await expectHandledOnce(log, orders);
      } finally {
        await stop();
      }
      rmSync(env.DATA_DIR, { recursive: true });
    }
  }
  await Promise.all(Array.from({ length: SCRATCH_NODES }, (_, at) => restoreSome(`scratch-${at}`)));
  expect(floors.size).toBeGreaterThan(1);
});
