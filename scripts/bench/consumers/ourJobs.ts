import { once } from 'node:events';
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type * as Shipped from '../../../src/client';
import { msOf } from '../report/timing';
import {
  callEach,
  counterTo,
  FAILING_KEYS,
  HANDLER_MS,
  KEY_PREFIX,
  keyOf,
  now,
  send,
  TTL_MS,
  type Job,
} from './Job';

// `shippedClient` would also load the bench's schemas, whose memory would count as the consumer's.
const { connect, consume, consumeBatches, RetryLater } = createRequire(__filename)(
  resolve('dist', 'client'),
) as typeof Shipped;

const keyPrefix = KEY_PREFIX;

const JOBS: Record<Job['kind'], (log: Shipped.LogClient, job: Job) => Promise<void>> = {
  /** Sends the ms in which an empty handler gets through the backlog. */
  async backlog(log, job) {
    send(await msOf(() => consumeAll(log, job, () => undefined)));
  },

  /** As `backlog`, with an empty handler of batches. */
  async batches(log, { name, events = 0 }) {
    const { count, reached } = counterTo(events);
    const startedAt = now();
    const consumer = consumeBatches(log, name, { keyPrefix }, (batch) => count(batch.length));
    await reached;
    await consumer.handled(events);
    await consumer.stop();
    send(now() - startedAt);
  },

  /** Posts each event to a target with a rate limit. Then sends the highest `attempt`. */
  async mails(log, { name, events = 0, url = '' }) {
    let highest = 0;
    const consumer = consume(log, name, { keyPrefix }, async ({ key }, { attempt, signal }) => {
      highest = Math.max(highest, attempt);
      const answer = await fetch(url, { method: 'POST', body: key, signal });
      if (answer.status === 429)
        throw new RetryLater(1000 * Number(answer.headers.get('retry-after')), { allKeys: true });
    });
    await consumer.handled(events, { deadline: Infinity });
    await consumer.stop();
    send(highest);
  },

  /** Sends the time at which it is ready, and then that of each call of the handler. */
  async live(log, { name }) {
    const from = (await log.info()).committedIndex + 1;
    send(now());
    await consume(log, name, { keyPrefix, from }, () => send(now())).done;
  },

  /** The baseline of `live`, with a reader in place of the consumer. */
  async follow(log) {
    const from = (await log.info()).committedIndex + 1;
    send(now());
    const entries = log.follow({ keyPrefix, from });
    while ((await entries.next()).done !== true) send(now());
  },

  /** Sends the successful calls a second, from the first call until only the failing keys are left. */
  async failing(log, { name, concurrency, events = 0, keys = 0 }) {
    const failing = new Set(Array.from({ length: FAILING_KEYS }, (_, at) => keyOf(at, keys)));
    const good = Array.from({ length: events }).filter((_, at) => !failing.has(keyOf(at, keys))).length;
    const { count, reached } = counterTo(good);
    let startedAt: number | undefined;
    const onError = (): void => undefined;
    const consumer = consume(log, name, { keyPrefix, concurrency, onError }, async ({ key }) => {
      startedAt ??= now();
      await delay(HANDLER_MS);
      if (failing.has(key)) throw new Error('this key always fails');
      count();
    });
    await reached;
    const ms = now() - (startedAt ?? NaN);
    await consumer.stop();
    send((1000 * good) / ms);
  },

  /** Sends the ms in which a handler with one get and one put gets through the backlog. */
  async tx(log, job) {
    send(await msOf(() => consumeAll(log, job, ({ key }, { tx }) => increment(tx, job.name, key))));
  },

  /** The baseline of `tx`: the same gets and puts in plain transactions. */
  async transactions(log, { name, concurrency = 1, events = 0, keys = 0 }) {
    const transact = (at: number): Promise<unknown> =>
      log.transaction((tx) => increment(tx, name, keyOf(at, keys)));
    send(await msOf(() => callEach(events, concurrency, transact)));
  },

  /** Sends the time of its start, of its first call, and after SIGTERM that of its last call's end. */
  async instance(log, { name }) {
    let calls = 0;
    let endedAt = NaN;
    const consumer = consume(log, name, { keyPrefix, ttlMs: TTL_MS }, async () => {
      if (calls++ === 0) send(now());
      await delay(HANDLER_MS);
      endedAt = now();
    });
    send(now());
    await once(process, 'SIGTERM');
    await consumer.stop();
    send(endedAt);
  },
};

/** Runs a job with the built client, which has its defaults. */
export function runOurJob(ports: readonly number[], token: string, job: Job): Promise<void> {
  return JOBS[job.kind](connect({ endpoints: ports.map((port) => `http://127.0.0.1:${port}`), token }), job);
}

/** Resolves when the backlog is handled, and the progress is saved. Its events are the first logs. */
async function consumeAll(
  log: Shipped.LogClient,
  { name, concurrency, events = 0 }: Job,
  handler: Shipped.EventHandler,
): Promise<void> {
  const { count, reached } = counterTo(events);
  const consumer = consume(log, name, { keyPrefix, concurrency }, (event, context) => {
    count();
    return handler(event, context);
  });
  // `handled` polls seldom after a long wait. The count alone would end too early after a repeated call.
  await reached;
  await consumer.handled(events);
  await consumer.stop();
}

async function increment(tx: Shipped.Transaction, name: string, key: string): Promise<void> {
  const counts = tx.kv(`counts/${name}/`);
  counts.put(key, String(Number((await counts.get(key))?.value ?? 0) + 1));
}
