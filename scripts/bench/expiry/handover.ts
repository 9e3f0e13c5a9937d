import { EventEmitter, once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import type { LogClient } from '../../../src/client';
import { isLockTaken, type Etcd } from '../clients/etcd';
import { servedCluster } from '../cluster/servedCluster';
import { compareLatencies, type Turn } from '../pairs/latencies';
import { servedEtcd } from '../pairs/servedEtcd';
import { msOf } from '../report/timing';
import { OURS, type Run } from '../Run';

const KEY = 'locks/handover';
const WAITERS = 10;
const TTL_SECONDS = 30;

/** How long each holder keeps the lock, ms: until the losers of the last handover wait again. */
const HELD_MS = 100;

interface Held {
  release(): Promise<void>;
}

/** A client of its own, which wants the lock. */
interface Contender {
  hold(): Promise<Held>;
  close(): unknown;
}

/** From the call of `release` until one of the waiters holds the lock. With etcd, the ratios are ours divided by its figures. */
export async function measureHandover(run: Run): Promise<void> {
  const { cluster, connect } = await servedCluster(run);
  const etcd = await servedEtcd(run);
  await compareLatencies(run, {
    ...(etcd && { 'handover of etcd': handovers(run, () => etcdContender(run, etcd.connect())) }),
    [`handover of ${OURS}`]: handovers(run, () => Promise.resolve(ourContender(connect()))),
  });
  await Promise.all([etcd?.end(), cluster.end()]);
}

function ourContender(log: LogClient): Contender {
  return { hold: () => log.kv().hold(KEY, '', { ttlMs: 1000 * TTL_SECONDS }), close: () => log.close() };
}

/** The lock of etcd3 does not wait. So a waiter keeps a watch open, and tries again at each delete. */
async function etcdContender({ options }: Run, etcd: Etcd): Promise<Contender> {
  const watcher = await etcd.watch().key(KEY).create();
  let onDelete = (): void => undefined;
  watcher.on('delete', () => onDelete());
  return {
    hold: async () => {
      for (;;) {
        const deleted = new Promise<void>((resolve) => (onDelete = resolve));
        try {
          return await etcd.lock(KEY).ttl(TTL_SECONDS).acquire();
        } catch (thrown) {
          if (!isLockTaken(thrown, options.peersDirectory)) throw thrown;
        }
        await deleted;
      }
    },
    close: () => watcher.cancel().then(() => etcd.close()),
  };
}

function handovers({ options }: Run, open: () => Promise<Contender>): Turn {
  return async (latencies) => {
    const contenders = await Promise.all(Array.from({ length: WAITERS + 1 }, open));
    const holders = new EventEmitter();
    const nextHolder = async () => (await once(holders, 'holds')) as [Contender, Held];
    const wait = (contender: Contender): void =>
      void contender.hold().then((held) => holders.emit('holds', contender, held));
    contenders.forEach(wait);
    let [holder, held] = await nextHolder();
    const handOver = async (): Promise<void> => {
      void held.release();
      [holder, held] = await nextHolder();
    };
    const start = performance.now() + 1000 * options.warmup;
    for (let isOver = false; !isOver;) {
      await delay(HELD_MS);
      const former = holder;
      const ms = await msOf(handOver);
      wait(former);
      if (performance.now() > start) latencies.add(ms);
      isOver = performance.now() > start + 1000 * options.seconds;
    }
    // Each waiter gets its turn, so that no call is open at the end.
    for (let left = WAITERS; left > 0; left--) await handOver();
    await held.release();
    await delay(HELD_MS);
    await Promise.all(contenders.map((contender) => contender.close()));
  };
}
