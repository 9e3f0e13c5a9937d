import {
  consume,
  consumeBatches,
  listConsumers,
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
import type { TransactionLog } from '../../../../src/api';
import { ProcessCalls } from '../../../../src/client/consumers/ProcessCalls';
import { onAbort } from '../../../../src/client/waits';
import { RecordStore } from '../../../../src/consumers/records/RecordStore';
import { DirectClient } from '../../../../src/embedded/DirectClient';
import { SAVE_INTERVAL_MS } from '../../../../src/limits/work';
import { recordKeysOf } from '../../../../src/shared/consumers/records';
import type { WorkAnswer, WorkRequest } from '../../../../src/shared/consumers/work';
import { all } from '../../../support/all';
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
type Save = (commit: () => Promise<void>, logs: readonly TransactionLog[]) => Promise<void>;

/** The options of `consume`, and those of a test. An instance has its own process, unless it joins the last. */
type StartOptions<Value> = ConsumeOptions<Value> & { name?: string; joinsProcess?: boolean };

/** Collects all errors of an instance, unless the test has its own `onError`. */
function callbacksOf(onError: (error: unknown) => void, options: object) {
  return 'onError' in options ? {} : { onError, onTrouble: onError };
}

/** Settles as the promise does, or rejects at the signal. */
function until<Result>(signal: AbortSignal | undefined, promise: Promise<Result>): Promise<Result> {
  return new Promise((resolve, reject) => {
    promise.finally(onAbort(signal, () => reject(signal?.reason as Error))).then(resolve, reject);
  });
}

/** An instance of the consumer `c`, with a client of its own. */
class TestedInstance<Value> {
  /** The value of each run of the handler. */
  readonly runs: Value[] = [];
  /** The values of each batch, with spaces between them. */
  readonly batches: string[] = [];
  readonly errors: string[] = [];
  readonly consumer: Consumer;
  readonly done: { outcome: string };
  /** The key of its pair, once it has sent a request. */
  pair = '';
  isDead = false;
  /** These two may delay or replace the commit of a handler, and a request to the leader. */
  onMark = (commit: Commit) => commit();
  onRequest: (send: () => Promise<WorkAnswer>, request: WorkRequest) => Promise<WorkAnswer> = (send) =>
    send();

  constructor(
    readonly client: DirectClient,
    start: (instance: TestedInstance<Value>, onError: (error: unknown) => void) => Consumer,
  ) {
    const { calls } = client.log;
    const commit = calls.commit.bind(calls);
    calls.commit = (logs, conditions, limit) =>
      logs[0]?.key.endsWith('#marks') === true
        ? until(
            limit.signal,
            this.onMark(() => commit(logs, conditions, { ...limit, signal: undefined })),
          )
        : commit(logs, conditions, limit);
    const send = calls.requests.request.bind(calls.requests);
    calls.requests.request = (...given) => {
      const [{ path, body }, , signal] = given;
      if (path !== '/v1/work') return send(...given);
      const request = JSON.parse(body as string) as WorkRequest;
      this.pair = recordKeysOf(request.name).worker + request.worker.id;
      return until(
        signal,
        this.onRequest(() => send(...given) as Promise<WorkAnswer>, request),
      ) as never;
    };
    this.consumer = start(this, (error) => this.errors.push(textOf(error)));
    this.done = outcomeOf(this.consumer.done);
  }

  stop(deadline?: number): Promise<void> {
    return awaited(this.consumer.stop({ deadline }));
  }

  /** From now on, the instance starts no call, and neither its requests nor its commits reach the node. */
  die(): void {
    this.isDead = true;
    this.onMark = this.onRequest = never;
    void this.consumer.stop({ deadline: 0 });
  }

  /** Deletes its pair, as if that had expired. */
  async losePair(): Promise<void> {
    await awaited(this.client.log.kv().delete(this.pair));
  }

  /** Ends the instance without a word to the leader. That has saved all it knows when the pair ends. */
  async crash(): Promise<void> {
    this.die();
    await pass(SAVE_INTERVAL_MS + 100, 100);
    await this.losePair();
  }
}

/**
 * A real node in memory for each test of the file. Time is fake and pauses are seeded, so each run is alike.
 */
export class TestedNode {
  /** The lines of `console.warn`. */
  warnings: string[] = [];
  /** May delay or replace each write of the leader for a consumer; null lets them pass. */
  onSave: Save | null = null;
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
      this.onSave = null;
      const write = Reflect.get(RecordStore.prototype, 'write');
      const save: Save = (commit, logs) => this.onSave?.(commit, logs) ?? commit();
      jest.spyOn(RecordStore.prototype, 'write').mockImplementation(function (this: RecordStore, logs, more) {
        return save(() => write.call(this, logs, more), logs);
      });
      const starting = startNode({ memory: true, logLevel: 'fatal' });
      for (const start = outcomeOf(starting); start.outcome === 'open';) await pass(5);
      this.node = await starting;
    });
    afterEach(async () => {
      this.onSave = null;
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
  async start<Value = string>(options: StartOptions<Value> = {}, handler?: EventHandler<Value>) {
    const instance = this.startAtOnce(options, handler);
    await pass(100);
    return instance;
  }

  startAtOnce<Value = string>(
    { name = 'c', joinsProcess = false, ...options }: StartOptions<Value> = {},
    handler?: EventHandler<Value>,
  ) {
    if (!joinsProcess) ProcessCalls['present'] = null;
    const instance = new TestedInstance<Value>(this.newClient(), ({ client, runs }, onError) =>
      consume(client.log, name, { ...callbacksOf(onError, options), ...options }, (event, context) => {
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
    ProcessCalls['present'] = null;
    const instance = new TestedInstance<Value>(this.newClient(), ({ client, batches }, onError) =>
      consumeBatches(client.log, 'c', { ...callbacksOf(onError, options), ...options }, (events, context) => {
        batches.push(events.map(({ value }) => String(value)).join(' '));
        return handler?.(events, context);
      }),
    );
    this.consumers.push(instance.consumer);
    await pass(100);
    return instance;
  }

  /** Deletes the leader's lock. It forgets all that it has not saved, as a new leader would not know it. */
  async beginEpoch(): Promise<void> {
    await awaited(this.log.kv(RECORDS).delete('lock'));
    this.onSave = null;
  }

  /** Ends an instance together with its leader, as in a process that has called `startNode`. */
  async crashWith(instance: TestedInstance<unknown>): Promise<void> {
    this.onSave = never;
    instance.die();
    await awaited(
      this.log.transaction((tx) => [`${RECORDS}lock`, instance.pair].forEach((key) => tx.kv().delete(key))),
    );
    await pass(20);
    this.onSave = null;
  }

  /** The keys of the pairs under {@link RECORDS}, without the IDs of workers. */
  async recordKeys(): Promise<string[]> {
    const pairs = await awaited(all(this.log.kv(RECORDS).list()));
    return pairs.map(({ key }) => key.replace(/^worker\/.*/, 'worker'));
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

  /** The state of the consumer, with its events. */
  async status(options: { name?: string; after?: number } = {}) {
    const [status] = (await awaited(listConsumers(this.log, { name: 'c', ...options }))).consumers;
    if (status === undefined) throw new Error('no consumer');
    return status;
  }

  /** The records of single events: the kind of each waiting one, or `dead`. */
  async eventRecords(): Promise<string[]> {
    const pairs = await awaited(all(this.log.kv('_mokka/events/').list()));
    return pairs.map(({ key }) => /\/(dead|failing|blamed|paused|allKeys|ready)\//.exec(key)?.[1] ?? key);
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
