import {
  consume,
  consumeBatches,
  startNode,
  type BatchHandler,
  type ConsumeBatchesOptions,
  type ConsumeOptions,
  type Consumer,
  type EmbeddedNode,
  type EventHandler,
  type HandlerContext,
  type LogEntry,
} from '../../../../src';
import type { LogContent } from '../../../../src/client/appends/appendRequests';
import { LAST_SAVE_MS } from '../../../../src/client/consumers/consumerLimits';
import { onAbort } from '../../../../src/client/waits';
import { DirectClient } from '../../../../src/embedded/DirectClient';
import { Random } from '../../../support/Random';

export const RECORDS = '_mokka/consumers/c#';

/** The turns of the event loop after each step of the clock. A request takes two or three. */
const TURNS = 12;

/** Lets this much fake time pass. By default, a long time takes longer steps. */
export async function pass(ms: number, step = ms > 2000 ? 50 : 5): Promise<void> {
  await new Promise(setImmediate);
  for (let left = ms; left > 0; left -= step) {
    jest.advanceTimersByTime(Math.min(step, left));
    for (let turn = 0; turn < TURNS; turn++) await new Promise(setImmediate);
  }
}

/** Lets fake time pass as a computation does. The timers that become due fire only afterwards. */
export function block(ms: number): void {
  const clock = Reflect.get(setTimeout, 'clock') as { now: number; timers: Map<number, { callAt: number }> };
  clock.now += ms;
  for (const timer of clock.timers.values()) timer.callAt = Math.max(timer.callAt, clock.now);
}

/** Lets fake time pass until a promise has settled. */
export async function awaited<Result>(promise: Promise<Result>): Promise<Result> {
  const call = outcomeOf(promise);
  for (let ms = 0; call.outcome === 'open'; ms += 5) {
    if (ms > 30_000) throw new Error('the promise has not settled');
    await pass(5);
  }
  return promise;
}

/** `outcome` becomes `resolved`, or the code and message of the error. */
export function outcomeOf(promise: Promise<unknown>): { outcome: string } {
  const call = { outcome: 'open' };
  promise.then(
    () => (call.outcome = 'resolved'),
    (thrown: unknown) => (call.outcome = textOf(thrown)),
  );
  return call;
}

function textOf(thrown: unknown): string {
  if (!(thrown instanceof Error)) return typeof thrown;
  return 'code' in thrown ? `${String(thrown.code)} ${thrown.message}` : thrown.message;
}

export const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
export const never = () => new Promise<never>(() => undefined);
/** A handler that ends only when it is aborted. */
export const hang = (_: unknown, { signal }: Pick<HandlerContext, 'signal'>) =>
  new Promise((end) => signal.addEventListener('abort', end));
export const containing = (text: string): unknown => expect.stringContaining(text);

export function fail(): never {
  throw new Error('down');
}

type Commit = () => Promise<LogEntry[]>;

/** An instance of the consumer `c`, with a client of its own. */
class TestedInstance<Value> {
  /** The value of each run of the handler. */
  readonly runs: Value[] = [];
  /** The values of each batch, with spaces between them. */
  readonly batches: string[] = [];
  readonly errors: string[] = [];
  readonly consumer: Consumer;
  readonly done: { outcome: string };
  isDead = false;
  /** These two may delay or replace a transaction's commit. */
  onMark = (commit: Commit) => commit();
  onSave: (commit: Commit, logs: readonly LogContent[]) => ReturnType<Commit> = (commit) => commit();

  constructor(
    readonly client: DirectClient,
    start: (instance: TestedInstance<Value>, onError: (error: unknown) => void) => Consumer,
  ) {
    const calls = client.log.calls;
    const commit = calls.commit.bind(calls);
    calls.commit = (logs, conditions, limit) =>
      new Promise((resolve, reject) => {
        const { signal } = limit;
        const cancel = onAbort(signal, () => reject(signal?.reason as Error));
        const send = () => commit(logs, conditions, { ...limit, signal: undefined });
        const isMark = logs.some(({ key }) => key.endsWith('#marks'));
        (isMark ? this.onMark(send) : this.onSave(send, logs)).finally(cancel).then(resolve, reject);
      });
    this.consumer = start(this, (error) => this.errors.push(textOf(error)));
    this.done = outcomeOf(this.consumer.done);
  }

  stop(deadline?: number): Promise<void> {
    return awaited(this.consumer.stop({ deadline }));
  }

  /** From now on, the instance starts no call, and sends no save. */
  die(): void {
    this.isDead = true;
    this.onSave = never;
    void this.consumer.stop({ deadline: 0 });
  }

  /** Ends the instance without another save. Its lock is gone afterwards, as if it had expired. */
  async crash(): Promise<void> {
    this.die();
    await pass(LAST_SAVE_MS, 200);
    await this.stop(0);
    await awaited(this.client.log.kv(RECORDS).delete('lock'));
  }
}

/**
 * A real node in memory for each test of the file. Time is fake and pauses are seeded, so each run is alike.
 */
export class TestedNode {
  /** The lines of `console.warn`. */
  warnings: string[] = [];
  private node!: EmbeddedNode;
  private consumers: Consumer[] = [];

  constructor() {
    beforeEach(async () => {
      jest.useFakeTimers({
        doNotFake: ['setImmediate', 'clearImmediate', 'nextTick', 'queueMicrotask'],
      });
      const random = new Random(1, 'pauses');
      jest.spyOn(Math, 'random').mockImplementation(() => random.fraction());
      this.warnings = [];
      jest.spyOn(console, 'warn').mockImplementation((line: string) => this.warnings.push(line));
      const starting = startNode({ memory: true, logLevel: 'fatal' });
      for (const start = outcomeOf(starting); start.outcome === 'open';) await pass(5);
      this.node = await starting;
    });
    afterEach(async () => {
      await awaited(Promise.all(this.consumers.splice(0).map(({ stop }) => stop({ deadline: 0 }))));
      await awaited(this.node.stop());
      jest.useRealTimers().restoreAllMocks();
    });
  }

  get log() {
    return this.node.log;
  }

  get mokka() {
    return this.node.mokka;
  }

  newClient(): DirectClient {
    return new DirectClient(this.node.mokka, {}, fail);
  }

  /** Starts an instance, and gives it 100 ms. */
  async start<Value = string>(
    options: ConsumeOptions<Value> & { name?: string } = {},
    handler?: EventHandler<Value>,
  ) {
    const instance = this.startAtOnce(options, handler);
    await pass(100);
    return instance;
  }

  startAtOnce<Value = string>(
    { name = 'c', ...options }: ConsumeOptions<Value> & { name?: string } = {},
    handler?: EventHandler<Value>,
  ) {
    const instance = new TestedInstance<Value>(this.newClient(), ({ client, runs }, onError) =>
      consume(client.log, name, { onError, ...options }, (event, context) => {
        runs.push(event.value);
        return handler?.(event, context);
      }),
    );
    this.consumers.push(instance.consumer);
    return instance;
  }

  /** As {@link start}, with `consumeBatches`. */
  async startBatches<Value = string>(
    options: ConsumeBatchesOptions<Value> = {},
    handler?: BatchHandler<Value>,
  ) {
    const instance = new TestedInstance<Value>(this.newClient(), ({ client, batches }, onError) =>
      consumeBatches(client.log, 'c', { onError, ...options }, (events, context) => {
        batches.push(events.map(({ value }) => String(value)).join(' '));
        return handler?.(events, context);
      }),
    );
    this.consumers.push(instance.consumer);
    await pass(100);
    return instance;
  }

  /** Appends events such as `a1 b1 a2`, whose keys are their first letters. Returns the last index. */
  append(events: string): Promise<number> {
    return this.appendMany(events.split(' ').map((value) => ({ key: value.charAt(0), value })));
  }

  async appendMany(logs: { key: string; value: string }[]): Promise<number> {
    const { last } = await awaited(this.log.appendMany(logs));
    await pass(10);
    return last?.index ?? 0;
  }

  async lastIndex(): Promise<number> {
    return (await awaited(this.log.info())).index;
  }

  /** The values of the first logs under a prefix. */
  async values(keyPrefix: string): Promise<string[]> {
    const { logs } = await awaited(this.log.entries({ keyPrefix, limit: 1000 }));
    return logs.map(({ log }) => log.value.value);
  }

  async record(name: string): Promise<Record<string, unknown> | undefined> {
    return (await awaited(this.log.kv<Record<string, unknown>>(RECORDS, JSON).get(name)))?.value;
  }

  /** Changes fields of some records in one transaction, as an operator's tool would. */
  async change(records: Record<string, object>): Promise<void> {
    await awaited(
      this.log.transaction(async (tx) => {
        const pairs = tx.kv<object>(RECORDS, JSON);
        for (const [name, fields] of Object.entries(records))
          pairs.put(name, { ...(await pairs.get(name))?.value, ...fields });
      }),
    );
    await pass(50);
  }
}
