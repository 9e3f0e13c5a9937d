import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { connect, type LogClient } from '../../../src/client';
import { generateKeyPair } from '../../../src/config/members/keyPair';
import { CALM, Cluster, SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import type { NodeProcess } from '../../support/cluster/NodeProcess';
import { healthy } from '../../support/cluster/onCluster';
import { keepRenewing, renew } from '../../support/cluster/renewals';
import { StartedProgram } from '../../support/processes/StartedProgram';
import { temporaryFolder } from '../../support/temporaryFolder';
import { until } from '../../support/until';

/** Pairs that expire, and locks, on real nodes that are frozen, killed and restored. */

const TTL_MS = 3000;

/** A pair is overdue after it, if that time counts. */
const OUTAGE_MS = TTL_MS + 500;

/** Begins an outage, and returns the function that ends it. */
type Outage = (http: HttpCluster, leader: NodeProcess) => Promise<() => void> | (() => void);

function endpointsOf(http: HttpCluster): string {
  return http.cluster.members.map((_, index) => `http://127.0.0.1:${http.portOf(index)}`).join();
}

function clientOf(http: HttpCluster): LogClient {
  return connect({ endpoints: endpointsOf(http), token: http.token });
}

function freeze(nodes: readonly NodeProcess[]): () => void {
  for (const node of nodes) node.signalGroup('SIGSTOP');
  return () => nodes.forEach((node) => node.signalGroup('SIGCONT'));
}

function untilGone(log: LogClient, key: string): Promise<unknown> {
  return until(
    SERVES_WITHIN_MS,
    `${key} is gone`,
    async () => (await log.kv().get(key)) === null || undefined,
  );
}

/** One pair is renewed through the outage. Another is put after it, and is not renewed: so it is due later. */
async function expectOnlyUnrenewedToExpire(http: HttpCluster, outage: Outage): Promise<void> {
  const leader = await healthy(http.cluster);
  const log = clientOf(http);
  const { index } = await log.kv().put('outage/renewed', '', { ttlMs: TTL_MS });
  const stopRenewing = keepRenewing(http, { key: 'outage/renewed', index });
  try {
    const watch = log.kv('outage/').watch();
    const next = async (): Promise<unknown> => (await watch.next()).value;
    expect([await next(), await next()]).toMatchObject([{ key: 'renewed' }, { type: 'ready' }]);
    await log.kv().put('outage/unrenewed', '', { ttlMs: TTL_MS });
    const end = await outage(http, leader);
    await delay(OUTAGE_MS);
    end();
    expect([await next(), await next()]).toMatchObject([
      { type: 'put', key: 'unrenewed' },
      { type: 'delete', key: 'unrenewed', expired: true },
    ]);
    await healthy(http.cluster);
    await log.kv().put('outage/renewed', 'without a TTL', { ifIndex: index });
    expect(await next()).toEqual({ type: 'put', key: 'renewed', value: 'without a TTL', index: index + 3 });
  } finally {
    stopRenewing();
    await log.close();
  }
}

test('a cluster of one that was frozen expires only the pair that is not renewed', async () => {
  const http = await HttpCluster.of(await Cluster.createWithOwnKeys({}, CALM, [generateKeyPair()]));
  await expectOnlyUnrenewedToExpire(http, (_, leader) => freeze([leader])).finally(() => http.cluster.end());
});

describe('three nodes', () => {
  let http: HttpCluster;
  beforeAll(async () => (http = await HttpCluster.calm()));
  afterAll(() => http.cluster.end());

  test.each<[string, Outage]>([
    ['a frozen leader', (_, leader) => freeze([leader])],
    ['a lost quorum', ({ cluster }, leader) => freeze(cluster.running.filter((node) => node !== leader))],
    [
      'kill -9 of all nodes',
      async ({ cluster }) => {
        await Promise.all(cluster.running.map((node) => node.kill()));
        return () => cluster.members.forEach((_, index) => http.start(index));
      },
    ],
  ])('after %s, only the pair that is not renewed expires', (_, outage) =>
    expectOnlyUnrenewedToExpire(http, outage),
  );

  test('a holder that is frozen within its transaction cannot write after its successor', async () => {
    const program = `
      const log = require('mokka-cluster/client').connect({ endpoints: process.argv[1], token: process.argv[2] });
      log.kv().hold('lock', 'first', { ttlMs: ${TTL_MS} }).then(async (lock) => {
        const write = (tx) => {
          process.kill(process.pid, 'SIGSTOP');
          tx.append('invoice', 'of the first');
        };
        const { code } = await log.transaction(write, { holding: lock }).catch((error) => error);
        await lock.release();
        console.log(code, lock.signal.reason.code);
      });`;
    const first = new StartedProgram([process.execPath, '-e', program, '--', endpointsOf(http), http.token]);
    const log = clientOf(http);
    try {
      const old = await until(
        SERVES_WITHIN_MS,
        'it holds',
        async () => (await log.kv().get('lock')) ?? undefined,
      );
      const holding = await log.kv().hold('lock', 'second', { ttlMs: 300_000 });
      expect(holding.index).toBeGreaterThan(old.index);
      await log.transaction((tx) => tx.append('invoice', 'of the second'), { holding });
      first.child.kill('SIGCONT');
      expect(await first.ended).toMatchObject({ status: 0, stdout: 'LOCK_LOST LOCK_LOST\n' });
      expect((await log.history('invoice')).logs.map((entry) => entry.log.value.value)).toEqual([
        'of the second',
      ]);
      expect(await log.kv().get('lock')).toMatchObject({ value: 'second', index: holding.index });
    } finally {
      first.child.kill('SIGKILL');
      await log.close();
    }
  });

  test('the nodes refuse the write of a holder that has not yet learnt of its successor', async () => {
    const [first, second] = [clientOf(http), clientOf(http)];
    const holding = await first.kv().hold('taken', 'first', { ttlMs: 300_000 });
    await second.kv().delete('taken');
    await second.kv().hold('taken', 'second', { ttlMs: 300_000 });
    expect(holding.signal.aborted).toBe(false);
    const write = first.transaction((tx) => tx.append('late', ''), { holding });
    await expect(write).rejects.toMatchObject({ code: 'LOCK_LOST' });
    expect(await second.latest('late')).toBeNull();
    await Promise.all([first.close(), second.close()]);
  });

  test('after a restore, pairs keep their times, and the locks of the old cluster can neither renew, write nor release', async () => {
    const log = clientOf(http);
    const identity = await http.cluster.identity();
    const { index } = await log.kv().put('short', '', { ttlMs: TTL_MS });
    const stopRenewing = keepRenewing(http, { key: 'short', index });
    // Each lock is for one call, since a refusal also ends it. Their clients send no renewal before these calls.
    const [writer, releaser] = [clientOf(http), clientOf(http)];
    const holding = await writer.kv().hold('restored/written', '', { ttlMs: 300_000 });
    const released = await releaser.kv().hold('restored/released', '', { ttlMs: 300_000 });
    await log.kv().put('restored/long', '', { ttlMs: 86_400_000 });
    const pairsOf = async (client: LogClient) => {
      const keys = ['written', 'released', 'long'];
      return Promise.all(keys.map((key) => client.kv('restored/').get(key)));
    };
    const before = await pairsOf(log);
    const file = join(temporaryFolder(), 'backup');
    await http.backUp(file).finally(stopRenewing);
    await http.restore(file);

    const pairs = [{ key: 'restored/written', index: holding.index }];
    expect(await renew(http, 0, pairs, identity)).toMatchObject({ code: 'POSITION_FOREIGN' });
    expect(await renew(http, 0, pairs, await http.cluster.identity())).toEqual({ results: ['renewed'] });
    await expect(writer.transaction((tx) => tx.append('stale', ''), { holding })).rejects.toMatchObject({
      code: 'LOCK_LOST',
    });
    await released.release();
    await Promise.all([writer.close(), releaser.close()]);
    expect(await pairsOf(log)).toEqual(before);
    expect(await log.latest('stale')).toBeNull();
    await untilGone(log, 'short');
    expect(await log.latest('short')).toMatchObject({ expired: true });
  });
});
