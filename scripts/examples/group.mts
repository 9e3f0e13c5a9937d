/**
 * A worker of a group that counts the logs of each key under `clicks/`, each exactly once: see
 * docs/recipes.md. A hash divides the keys into partitions. Each has a lock and a position in a pair.
 *
 * Unlike a consumer, the group has no retries or timeouts. A log that always throws ends each worker in turn,
 * and a call that hangs blocks its partition. An effect outside the log can happen twice whenever a worker
 * joins or leaves.
 *
 * Trim only below every value of `kv list group/positions/`, and give `settings.retain` a wide margin.
 * Otherwise the workers end with TRIMMED, and their unread logs are only in backups.
 */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { hostname } from 'node:os';
import { setImmediate } from 'node:timers/promises';
import { connect, keepHolding, type Lock, type Transaction } from 'mokka-cluster/client';

const { MOKKA_URL = '', MOKKA_TOKEN = '', TTL_MS = '10000' } = process.env;

/**
 * Each partition reads all logs. For a busy stream, divide the keys by prefix, with a consumer for each.
 *
 * To change this number, stop the writers, and then the workers when they have caught up. Give each new
 * partition the highest position.
 */
const PARTITIONS = 8;

const log = connect({ endpoints: MOKKA_URL, token: MOKKA_TOKEN, deadline: Infinity });
const name = `${hostname()}-${process.pid}`;
const ttlMs = Number(TTL_MS);
const partitionOf = (key: string): number =>
  createHash('sha256').update(key).digest().readUInt32BE() % PARTITIONS;

/**
 * The results and the position of a page are one transaction, so a page may cause 255 writes and 255 reads.
 * For two writes a log, set `limit: 127` in `count`.
 *
 * Write results and positions outside the prefix that you read, or the workers get them as new work.
 */
async function store(tx: Transaction, keys: string[], partition: string, next: number): Promise<void> {
  tx.kv('group/positions/', JSON).put(partition, next);
  const counts = tx.kv<number>('counts/', JSON);
  await Promise.all(keys.map((key) => counts.get(key))); // one request, so the loop needs none
  for (const key of keys) {
    await setImmediate(); // renewals of the locks, and SIGTERM, need a turn of the event loop
    counts.put(key, ((await counts.get(key))?.value ?? 0) + 1);
  }
}

async function count(partition: string, signal: AbortSignal, holding: Lock): Promise<void> {
  const saved = await log.kv<number>('group/positions/', JSON).get(partition, { signal });
  let from = saved?.value ?? (await log.info({ signal })).floor + 1;
  for (let savedAt = 0; ;) {
    const page = await log.entries({ from, keyPrefix: 'clicks/', limit: 250, wait: 30_000, signal });
    const keys = page.logs.map((entry) => entry.log.key).filter((key) => `${partitionOf(key)}` === partition);
    from = page.next;
    if (keys.length === 0 && Date.now() < savedAt + 60_000) continue;
    await log.transaction((tx) => store(tx, keys, partition, page.next), { holding, signal });
    savedAt = Date.now();
  }
}

const mine = new Map<string, AbortController>();

/** The live workers get the partitions in turn. If two workers disagree for a moment, the lock decides. */
function takeShare(workers: string[]): void {
  for (let at = 0; at < PARTITIONS; at++) {
    const partition = `${at}`;
    if (workers[at % workers.length] !== name) {
      mine.get(partition)?.abort();
      mine.delete(partition);
    } else if (!mine.has(partition)) {
      const stop = new AbortController();
      mine.set(partition, stop);
      const work = (signal: AbortSignal, lock: Lock): Promise<void> => count(partition, signal, lock);
      keepHolding(log.kv('group/locks/'), partition, name, { ttlMs, signal: stop.signal }, work).catch(fail);
    }
  }
}

async function watchWorkers(): Promise<void> {
  const workers = new Set<string>();
  let isReady = false;
  for await (const change of log.kv('group/workers/').watch()) {
    if (change.type === 'put') workers.add(change.key);
    else if (change.type === 'delete') workers.delete(change.key);
    else isReady = true;
    if (isReady) takeShare([...workers].sort());
  }
}

function fail(error: unknown): void {
  console.error(error);
  process.exit(1);
}

process.once('SIGTERM', () => void log.close());
keepHolding(log.kv('group/workers/'), name, '', { ttlMs }, (signal) => once(signal, 'abort')).catch(fail);
watchWorkers().catch(fail);
