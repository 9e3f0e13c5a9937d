import type { Shape } from '../../shared/shapes';
import { randomSession } from '../arguments/sessions';
import { ConditionFailedError, TrimmedError } from '../../shared/requestErrors';
import type { HeldLock } from '../locks/HeldLock';
import type { Lock, Pair } from '../pairContract';
import { WRITER_PLAN } from '../transactions/ReadPlan';
import type { TransactionAttempt } from '../transactions/TransactionAttempt';
import { otherOption, unusableRecord } from './consumerErrors';
import { theConsumer } from '../../shared/consumers/consumerWords';
import { READ_DEADLINE_MS } from './consumerLimits';
import {
  formatRecord,
  isControl,
  isFailure,
  isMark,
  parseProgress,
  parseRecord,
  type Control,
  type Failure,
  type MarkedEvent,
  type Progress,
} from '../../shared/consumers/records';
import type { Settings } from './settings';

/** A consumer's records, for the instance that holds its lock. Call {@link open} first. */
export class ConsumerStore {
  /** Only this class sets these three. */
  generation = '';
  skippedTo = 0;
  retries = 0;
  private skipped: ReadonlySet<number> = new Set();
  /** Holds while the control pair is the one that they come from. */
  private condition = { key: '', ifIndex: 0 };
  private readonly holding: Lock;

  constructor(
    private readonly settings: Settings,
    private readonly lock: HeldLock,
    /** Ends the reads. */
    private readonly signal: AbortSignal,
  ) {
    this.holding = lock.forCaller(lock.key);
  }

  private get request(): { deadline: number; signal: AbortSignal } {
    return { deadline: READ_DEADLINE_MS, signal: this.signal };
  }

  /** Returns the saved progress. For a new consumer it begins a generation, at the index from `findStart`. */
  async open(findStart: () => Promise<number>): Promise<Progress> {
    const { settings, holding } = this;
    const { log, keys, keyPrefix, order } = settings;
    const { result, logs } = await log.transaction(
      async (tx) => {
        const pairs = tx.kv();
        const [control, saved] = await Promise.all([pairs.get(keys.control), pairs.get(keys.progress)]);
        if (control !== null) return { control, progress: progressIn(settings, control, saved) };
        const generation = randomSession();
        const next = await findStart();
        const lock = holding.index;
        const start = { generation, next, behind: {}, marksFrom: lock + 1, needed: next };
        const progress = { ...start, work: { lock }, minAgeMs: settings.minAgeMs || undefined };
        const value = formatRecord({ generation, keyPrefix, order });
        pairs.put(keys.control, value);
        pairs.put(keys.progress, formatRecord(progress));
        return { control: { key: keys.control, value, index: 0 }, progress };
      },
      { ...this.request, holding },
    );
    this.generation = result.progress.generation;
    this.takeControl({ ...result.control, index: logs[0]?.index ?? result.control.index });
    return result.progress;
  }

  /**
   * Reads the marks of all predecessors. None can come after the put of this lock, because their commits have
   * their own locks as conditions. Returns the floor of the last trim that has hidden marks; 0 if none has.
   */
  async readMarks(from: number, take: (event: MarkedEvent, at: number) => void): Promise<number> {
    const { log, keys } = this.settings;
    const { index: to, identity } = this.lock;
    try {
      for await (const entry of log.scan({ ...this.request, key: keys.marks, from, to, identity })) {
        const mark = this.ofGeneration(entry.log.value.value, isMark);
        for (const event of mark?.done ?? []) take(event, entry.index);
      }
      return 0;
    } catch (thrown) {
      if (!(thrown instanceof TrimmedError)) throw thrown;
      return Math.max(thrown.floor, await this.readMarks(thrown.floor + 1, take));
    }
  }

  /** The saved failures, by the indexes of their events; null for a pair that is of no use. */
  async readFailures(): Promise<Map<number, Failure | null>> {
    const { log, keys } = this.settings;
    const failures = new Map<number, Failure | null>();
    for await (const { key, value } of log.kv(keys.failing).list(this.request))
      failures.set(Number(key), this.ofGeneration(value, isFailure));
    return failures;
  }

  /**
   * Follows the control pair until the signal aborts. `onPut` gets the index of each put after {@link open}.
   *
   * @throws when the generation has ended
   */
  async watchControl(onPut: (index: number) => void): Promise<void> {
    const { log, keys } = this.settings;
    const changes = log.kv().watch({ ...this.request, key: keys.control });
    let control: Pair | null = null;
    let known = this.condition.ifIndex;
    for await (const change of changes) {
      if (change.type !== 'ready') control = change.type === 'put' ? change : null;
      this.takeControl(control);
      if (this.condition.ifIndex > known) onPut((known = this.condition.ifIndex));
    }
  }

  /**
   * Runs a transaction whose conditions are the lock, and the control pair as it is known when `write` is
   * called. That pair is read only after a conflict. Returns the index of the last log; 0 if there is none.
   *
   * @param prepare the part of each attempt that may wait. The first attempt calls it at once.
   * @param write ends each attempt
   */
  async transact(
    { deadline, signal }: { readonly deadline: number; readonly signal: AbortSignal },
    write: (attempt: TransactionAttempt) => void,
    prepare?: (attempt: TransactionAttempt) => Promise<void>,
  ): Promise<number> {
    const { log, keys } = this.settings;
    let runs = 0;
    const work = async (attempt: TransactionAttempt): Promise<void> => {
      if (++runs > 1) this.takeControl(await log.kv().get(keys.control, { deadline, signal }));
      attempt.checkOpen();
      await prepare?.(attempt);
      attempt.require(this.condition);
      write(attempt);
    };
    const limit = { deadline, endsAt: performance.now() + deadline, signal };
    const { logs } = await log.transactions.runWith(work, limit, this.holding, WRITER_PLAN);
    return logs.at(-1)?.index ?? 0;
  }

  isSkipped(index: number): boolean {
    return index <= this.skippedTo || this.skipped.has(index);
  }

  /**
   * Whether an operator has accepted the loss of the logs up to a floor. It reads the control pair, because
   * the watch may be late.
   *
   * @throws when the generation has ended. Its position no longer holds trims back then.
   */
  async acceptsTrim(floor: number): Promise<boolean> {
    const { log, keys } = this.settings;
    if (floor > this.skippedTo) this.takeControl(await log.kv().get(keys.control, this.request));
    return floor <= this.skippedTo;
  }

  private takeControl(pair: Pair | null): void {
    if (pair !== null && pair.index <= this.condition.ifIndex) return;
    const control = pair && this.ofGeneration(pair.value, isControl);
    if (pair === null || control === null) throw new GenerationEnded(this.settings, pair?.index ?? 0);
    this.condition = { key: pair.key, ifIndex: pair.index };
    this.skipped = new Set(control.skipped);
    this.skippedTo = control.skippedTo ?? 0;
    this.retries = control.retries ?? 0;
  }

  private ofGeneration<Fields extends Pick<Control, 'generation'>>(
    value: string,
    shape: Shape<Fields>,
  ): Fields | null {
    const record = parseRecord(value, shape);
    return typeof record === 'object' && record.generation === this.generation ? record : null;
  }
}

/** The control pair is gone, or is no longer of the generation that this instance works for. */
export class GenerationEnded extends ConditionFailedError {
  constructor(settings: Settings, index: number) {
    super(index, `${theConsumer(settings)} was reset or removed, so this instance reads its records again`);
  }
}

/** Parses a control pair. @throws RequestError BAD_ARGUMENT unless it fits the settings */
export function controlIn(settings: Settings, { value }: Pair): Control {
  const control = parseRecord(value, isControl);
  if (typeof control === 'string') throw unusableRecord(settings, { record: 'control', flaw: control });
  for (const option of ['keyPrefix', 'order'] as const)
    if (control[option] !== settings[option]) throw otherOption(settings, option, control);
  return control;
}

/** Parses the progress that was read together with this control pair. @throws RequestError BAD_ARGUMENT */
export function progressIn(settings: Settings, control: Pair, saved: Pair | null): Progress {
  const record = controlIn(settings, control);
  const progress = saved === null ? 'missing' : parseProgress(saved, record);
  if (typeof progress === 'string') throw unusableRecord(settings, { record: 'progress', flaw: progress });
  return progress;
}
