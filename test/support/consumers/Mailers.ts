import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  connect,
  listConsumers,
  type ConsumeOptions,
  type ConsumerStatus,
  type LogClient,
} from '../../../src/client';
import { SERVES_WITHIN_MS } from '../cluster/Cluster';
import type { HttpCluster } from '../cluster/HttpCluster';
import { StartedProgram } from '../processes/StartedProgram';
import { temporaryFolder } from '../temporaryFolder';
import { until } from '../until';

/** The values of the events count from 0, and go to this many keys in turn. */
export const KEYS = 20;

/** Longer than any wait of these tests, ms. A lock with this TTL never expires in them. */
export const NEVER_MS = 300_000;

/** The behaviour of mailer.cjs beside sending a mail for each event. */
interface Behaviour {
  readonly options?: Pick<
    ConsumeOptions,
    'ttlMs' | 'retryMs' | 'timeoutMs' | 'concurrency' | 'order' | 'minAgeMs' | 'shared'
  >;
  /** It uses `consumeBatches` with this `maxEvents`, and mails the events of a batch in turn. */
  readonly batchesOf?: number;
  /**
   * Each call first posts to this URL. At a 429 it throws the `RetryLater` of `module`; by default today's.
   */
  readonly target?: { readonly url: string; readonly module?: string };
  /** It has an `onError`, which prints to stderr. */
  readonly hasOnError?: boolean;
  readonly token?: string;
  /** The path of a release's client; by default today's. */
  readonly module?: string;
  /** The event with this value always fails. */
  readonly failsAt?: number;
  /** All events with lower values always fail. */
  readonly failsBelow?: number;
  /** The event with this value ends the process, by an unhandled rejection. */
  readonly crashesAt?: number;
  /** The event with this value throws in a callback, and never ends. The program then stops in order. */
  readonly throwsInCallbackAt?: number;
  /** Each call blocks the event loop for this long after an await; or only that of the event `at`. */
  readonly computes?: { readonly ms: number; readonly at?: number };
  /** The first attempt of the event with this value never ends. */
  readonly hangsAt?: number;
  /** Each call blocks the event loop for this long. */
  readonly blocksMs?: number;
  /** Each call takes this long after its mail. */
  readonly waitsMs?: number;
  /** Each call adds its value to a list for its key, through `tx`. */
  readonly usesTx?: boolean;
  /** Each call appends its value to this key, through `tx`. */
  readonly appendsTo?: string;
  /** The process sends itself a signal in this call, so the signal comes amid the work on any machine. */
  readonly gets?: { readonly signal: NodeJS.Signals; readonly atCall: number };
}

/** The effect of a call outside the cluster. */
interface Mail {
  readonly pid: number;
  readonly id: string;
  readonly value: number;
  readonly attempt: number;
  /** The time from the event's `createdAt` to the start of the call. */
  readonly ageMs: number;
}

/** A call of the handler of `consumeBatches`. */
interface Batch {
  readonly values: readonly number[];
  readonly lastIndex: number;
  readonly finishedBefore: number | null;
}

const open: Mailers[] = [];

afterEach(() => Promise.all(open.splice(0).map((mailers) => mailers.end())));

/** The processes of one consumer, with its events and their effects. They end with the test. */
export class Mailers {
  readonly log: LogClient;
  /** The values of the events in the log. */
  values: number[] = [];
  private appended = 0;
  private readonly instances: StartedProgram[] = [];
  readonly client: { readonly endpoints: string[]; readonly token: string };
  readonly files: Readonly<Record<'gate' | 'mails' | 'batches', string>>;
  readonly keyPrefix: string;

  constructor(
    http: HttpCluster,
    private readonly name: string,
  ) {
    const folder = temporaryFolder();
    this.files = {
      gate: join(folder, 'gate'),
      mails: join(folder, 'mails'),
      batches: join(folder, 'batches'),
    };
    this.client = {
      endpoints: [0, 1, 2].map((node) => `http://127.0.0.1:${http.portOf(node)}`),
      token: http.token,
    };
    this.keyPrefix = `${name}/order/`;
    this.log = connect({ ...this.client, deadline: SERVES_WITHIN_MS });
    writeFileSync(this.files.mails, '');
    writeFileSync(this.files.batches, '');
    this.allow(Infinity);
    open.push(this);
  }

  /** The mails of all instances, in the order in which they were sent. */
  get mails(): Mail[] {
    return linesOf(this.files.mails).map((line) => JSON.parse(line) as Mail);
  }

  /** The batches of all instances, in the order in which they began. */
  get batches(): Batch[] {
    return linesOf(this.files.batches).map((line) => JSON.parse(line) as Batch);
  }

  /** Returns the index of the last event. */
  async append(count: number): Promise<number> {
    const values = Array.from({ length: count }, () => this.appended++);
    const { last } = await this.log.appendMany(
      values.map((value) => ({ key: this.keyOf(value), value: String(value) })),
    );
    this.values.push(...values);
    return last?.index ?? 0;
  }

  /** An instance handles an event of each key, and stops. Then `count` events come, as by {@link append}. */
  async leaveWaiting(count: number): Promise<number> {
    await this.append(KEYS);
    await this.start();
    await this.expectMailedOnce();
    await this.stop();
    return this.append(count);
  }

  /**
   * Only calls for lower values go on. The others wait, so that a backlog lasts as long as a test needs it.
   */
  allow(below: number): void {
    writeFileSync(this.files.gate, String(below));
  }

  /** Starts an instance. Resolves when it has called `consume`. */
  async start({ token = this.client.token, options, ...behaviour }: Behaviour = {}): Promise<StartedProgram> {
    const { name, files, keyPrefix, client } = this;
    const argument = {
      ...behaviour,
      name,
      files,
      client: { ...client, token },
      options: { ...options, keyPrefix },
    };
    const instance = new StartedProgram([
      process.execPath,
      join(__dirname, 'mailer.cjs'),
      JSON.stringify(argument),
    ]);
    this.instances.push(instance);
    await this.printed(/started/, instance);
    return instance;
  }

  /** Adds a worker that is no mailer.cjs. */
  adopt(instance: StartedProgram): StartedProgram {
    this.instances.push(instance);
    return instance;
  }

  /** Waits until this instance, or any, has printed these words. */
  printed(words: RegExp, by?: StartedProgram): Promise<void> {
    return this.until(`an instance prints ${words.source}`, () => words.test(by?.printed ?? this.output));
  }

  /** Waits until `count` different events have a mail. */
  sent(count: number): Promise<void> {
    return this.until(
      `${count} events have a mail`,
      () => new Set(this.mails.map(({ value }) => value)).size >= count,
    );
  }

  /** Starts instances as a supervisor does, until `count` different events have a mail and one is failing. */
  async supervise(behaviour: Behaviour, count: number): Promise<StartedProgram> {
    let instance = await this.start(behaviour);
    await this.until(`${count} events have a mail, and one is failing`, async () => {
      if (instance.child.exitCode !== null) instance = await this.start(behaviour);
      return (
        new Set(this.mails.map(({ value }) => value)).size >= count &&
        (await this.status())?.failingKeys === 1
      );
    });
    return instance;
  }

  async status(): Promise<ConsumerStatus | undefined> {
    return (await listConsumers(this.log, { name: this.name })).consumers[0];
  }

  /** The most mails for one event. */
  get mostMails(): number {
    const { mails } = this;
    return Math.max(...this.values.map((value) => mails.filter((mail) => mail.value === value).length));
  }

  /** Sends SIGTERM to the instances that no signal has killed, and expects them to exit by themselves. */
  async stop(instances = this.instances.filter(({ child }) => child.signalCode === null)): Promise<void> {
    for (const { child } of instances) child.kill('SIGTERM');
    await this.until('the instances exit', () => instances.every(({ child }) => child.exitCode === 0));
  }

  /** Waits for the mails of these events. Each must come once, in the order of its key. */
  async expectMailedOnce(values = this.values): Promise<void> {
    await this.sent(values.length);
    expect(byKey(this.mails.map(({ value }) => value))).toEqual(byKey(values));
  }

  /** Waits for the writes of `tx` for all events. Each must be stored once, in the order of its key. */
  async expectStoredOnce(): Promise<void> {
    const expected = byKey(this.values);
    const pairs = this.log.kv<number[]>(`${this.name}/lists/`, JSON);
    const lists = () =>
      Promise.all(expected.map(async (_, key) => (await pairs.get(this.keyOf(key)))?.value ?? []));
    await this.until('the last event of each key is stored', async () =>
      (await lists()).every((list, key) => list.at(-1) === expected[key]?.at(-1)),
    );
    expect(await lists()).toEqual(expected);
  }

  async end(): Promise<void> {
    for (const { child } of this.instances) child.kill('SIGKILL');
    await Promise.all([...this.instances.map(({ ended }) => ended), this.log.close()]);
  }

  private get output(): string {
    return this.instances.map(({ printed }) => printed).join('');
  }

  private keyOf(value: number): string {
    return `${this.keyPrefix}${value % KEYS}`;
  }

  async until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    const seen = () => `after ${this.mails.length} mails\n${this.output}`;
    await until(SERVES_WITHIN_MS, what, async () => (await holds()) || undefined, seen);
  }
}

function linesOf(file: string): string[] {
  return readFileSync(file, 'utf8').split('\n').slice(0, -1);
}

function byKey(values: readonly number[]): number[][] {
  return Array.from({ length: KEYS }, (_, key) => values.filter((value) => value % KEYS === key));
}
