/** Three real nodes at their storeBytesMax, with a consumer that needs a log in the middle. */
import { RequestError, type LogClient } from '../../../src/client';
import { MiB } from '../../../src/limits/bytes';
import { CALM, Cluster, SERVES_WITHIN_MS, type FileSettings } from '../../support/cluster/Cluster';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { problemOf } from '../../support/cluster/onCluster';
import { clientOf } from '../../support/cluster/transferShell';
import { until } from '../../support/until';
import { stoppedConsumer } from '../../support/consumers/stoppedConsumer';

/** Each log has a MiB, so two files come before this one. */
const NEEDED = 42;

let http: HttpCluster;
let log: LogClient;

async function startNodes(settings: FileSettings = {}): Promise<void> {
  http = await HttpCluster.of(
    await Cluster.createWithOwnKeys({}, { ...CALM, ...settings, storeBytesMax: 96 * MiB }),
  );
  log = clientOf(http);
  for (let count = 0; count < NEEDED; count++) await append();
  for (const { key, value } of stoppedConsumer('mailer', NEEDED)) await log.kv().put(key, value);
}

afterEach(async () => {
  await log.close();
  await http.cluster.end();
});

/** Resolves with undefined if the log is refused. */
function append(): Promise<unknown> {
  return log.append('photo', 'v'.repeat(MiB)).catch((thrown: unknown) => {
    if (!(thrown instanceof RequestError)) throw thrown;
  });
}

/** Appends until this log is trimmed, and there is room again. Returns the floor. */
async function fillUntilTrimOf(index: number): Promise<number> {
  const floor = async (): Promise<number> =>
    Math.max(...(await http.cluster.infos()).map((info) => info.floor));
  await until(4 * SERVES_WITHIN_MS, `log ${index} is trimmed`, async () => {
    return ((await append()) !== undefined && (await floor()) >= index) || undefined;
  });
  return floor();
}

test('retention takes the safe files first, and then one needed file', async () => {
  await startNodes({ retain: { logs: 1 } });
  expect(await fillUntilTrimOf(1)).toBeLessThan(NEEDED);
  for (let count = 0; count < 10; count++) await append();
  expect(await log.get(NEEDED)).not.toBeNull();
  await fillUntilTrimOf(NEEDED);
  expect(await log.get(NEEDED + 20)).not.toBeNull();
});

test('info gives the safe index, and each try of a trim without force names the consumer', async () => {
  await startNodes();
  const { cluster } = http;
  // Pairs in each file make the trim take several steps.
  for (let count = 0; (await append()) !== undefined; count++)
    await log
      .kv()
      .put(`pair/${count}`, '')
      .catch(() => undefined);
  for (const node of [0, 1, 2])
    await problemOf(cluster, node, new RegExp(`safe index for a trim is ${NEEDED - 1}: .*consumers\\.$`));
  const leader = await cluster.leader();
  await problemOf(cluster, leader.options.index, /nothing can be added/);
  await until(SERVES_WITHIN_MS, 'each node names the full disks for the consumer', async () => {
    const lists = [0, 1, 2].map(async (node) => {
      const headers = { authorization: `Bearer ${http.token}` };
      return (await fetch(`http://127.0.0.1:${http.portOf(node)}/v1/consumers`, { headers })).text();
    });
    return (await Promise.all(lists)).every((list) => list.includes('the disks are full')) || undefined;
  });
  const { committedIndex: last } = await leader.info();
  const first = leader.expectOk(`trim ${last} --yes`);
  const followers = cluster.running.filter((node) => node !== leader);
  const repeats = followers.map(async (node) => {
    await until(
      SERVES_WITHIN_MS,
      'a file is trimmed',
      async () => (await node.info()).floor > 0 || undefined,
    );
    return node.expectOk(`trim ${last} --yes`);
  });
  const result = { floor: last, passed: { count: 1, names: ['mailer'], needed: NEEDED } };
  expect(await Promise.all([first, ...repeats])).toEqual([result, result, result]);
});
