import { describeOneOfMany } from '../answers/answers';
import { atCaller } from '../atCaller';
import { RequestError, type RequestErrorCode } from '../../shared/requestErrors';
import { AppendManyError } from '../clientErrors';
import { CLIENT_BATCH_LOGS_MAX } from '../clientLimits';
import type { Appended, NewLog } from '../contract';
import type { LogEntry } from '../../shared/contract';
import { describeCause } from '../transports/Transport';
import { onAbort, together } from '../waits';
import type { Append, AppendState } from './Append';
import type { AppendQueue } from './AppendQueue';
import type { NamedLog } from './appendRequests';
import { lengthOf } from './BatchLength';
import { passableIndex } from '../../shared/isPassed';

/**
 * How long, in ms, `appendMany` reads its iterable without yielding to the event loop. A request needs
 * several turns of the loop.
 */
const CLIENT_READ_SOURCE_MS = 10;

/** Checks a log, and makes its append. @throws RequestError BAD_ARGUMENT */
export type AppendOf = (
  log: NewLog,
  resolve: Append['resolve'],
  reject: Append['reject'],
) => NamedLog & AppendState;

/**
 * One call of `appendMany`. It takes logs from their source while fewer than two batches of them wait: one is
 * in flight, and the next is ready. The first failure cancels all later logs synchronously, so none of them
 * is sent without the failed log.
 */
export class ManyAppends {
  /** The appends without a result, in order, each with the log that the source gave. */
  private readonly waiting = new Map<Append, NewLog>();
  /** The log that was taken from the source but failed its checks, if there is one. */
  private readonly invalid: NewLog[] = [];
  /** Resolves when the source has given its last log: see {@link AppendManyError.pending}. */
  private readonly pending = Promise.withResolvers<NewLog | null>();
  private waitingLength = 0;
  private count = 0;
  private last: LogEntry | null = null;
  private hasFailed = false;
  /** The key of the first log that a node has not stored. */
  private refusedKey: string | undefined;
  private wake: () => void = () => undefined;
  private reject: (error: AppendManyError) => void = () => undefined;

  constructor(
    private readonly queue: AppendQueue,
    private readonly appendOf: AppendOf,
  ) {}

  /**
   * Appends all logs. A failure rejects at once, even while the source waits for its next log.
   *
   * @param gone aborted when the embedded node of `node.log` has ended for good
   */
  async run(
    logs: Iterable<NewLog> | AsyncIterable<NewLog>,
    signal: AbortSignal | undefined,
    gone: AbortSignal,
  ): Promise<Appended> {
    const abort = (): void => this.fail('UNKNOWN_OUTCOME', signal?.reason);
    const giveUp = (): void => this.refused(gone.reason);
    const cancel = together(onAbort(signal, abort), onAbort(gone, giveUp));
    try {
      await new Promise<void>((resolve, reject) => {
        this.reject = reject;
        if (signal?.aborted === true) abort();
        if (gone.aborted) giveUp();
        void this.feed(logs).then(resolve);
      });
      return { count: this.count, last: this.last };
    } catch (thrown) {
      throw atCaller(thrown, signal, this.refusedKey);
    } finally {
      cancel();
    }
  }

  private async feed(logs: Iterable<NewLog> | AsyncIterable<NewLog>): Promise<void> {
    let turn = nextTurn();
    try {
      for await (const log of this.hasFailed ? [] : logs) {
        if (this.hasFailed) this.pending.resolve(log);
        else this.add(log);
        if (performance.now() >= turn.dueAt) {
          await turn.passed;
          turn = nextTurn();
        }
        while (this.isFull) await this.progress();
        if (this.hasFailed) return;
      }
      await this.drained();
    } catch (thrown) {
      // The logs before a bad one, or before an error of the source, are stored first.
      await this.drained();
      this.fail('BAD_ARGUMENT', thrown);
    } finally {
      turn.cancel();
      this.pending.resolve(null);
    }
  }

  private get isFull(): boolean {
    return this.waiting.size >= 2 * CLIENT_BATCH_LOGS_MAX || this.waitingLength >= 2 * this.queue.batchLength;
  }

  private add(log: NewLog): void {
    const stored = (entry: LogEntry): void => {
      this.waiting.delete(append);
      this.waitingLength -= lengthOf(append);
      this.count++;
      this.last = entry;
      this.wake();
    };
    const append = this.checked(log, stored);
    this.waiting.set(append, log);
    this.waitingLength += lengthOf(append);
    this.queue.add(append);
  }

  private checked(log: NewLog, stored: Append['resolve']): Append {
    try {
      const append = this.appendOf(log, stored, this.refused);
      return passableIndex(append) === undefined ? append : Object.assign(append, { stopsRest: true });
    } catch (thrown) {
      this.invalid.push(log);
      throw thrown;
    }
  }

  private readonly refused = (cause: unknown): void => {
    const [first] = this.waiting.keys();
    this.refusedKey ??= first !== undefined && 'key' in first ? first.key : undefined;
    this.fail(cause instanceof RequestError ? cause.code : 'INTERNAL', cause);
  };

  private fail(code: RequestErrorCode, cause: unknown): void {
    if (this.hasFailed) return;
    this.hasFailed = true;
    const inDoubt = [...this.waiting.keys()].map((append) => this.queue.cancel(append)).lastIndexOf(true) + 1;
    const taken = { unconfirmed: [...this.waiting.values(), ...this.invalid], pending: this.pending.promise };
    this.waiting.clear();
    this.waitingLength = 0;
    this.wake();
    // A later log can only be stored if the failed one is. So if that log is definitely not stored, no log is
    // uncertain.
    const uncertain = code === 'UNKNOWN_OUTCOME' ? inDoubt : code === 'INTERNAL' ? Math.max(1, inDoubt) : 0;
    const stored = this.count;
    const why = cause instanceof RequestError ? describeOneOfMany(cause) : describeCause(cause);
    const advice = stored + uncertain === 0 ? '' : '; a repeat of the whole call can store logs twice';
    const { length } = taken.unconfirmed;
    const left =
      length > 1
        ? `; ${length} logs were taken from the source and not confirmed: find them in the error's unconfirmed`
        : '';
    const message = `${storedInWords(stored, uncertain)}: ${why}${advice}${left}`;
    this.reject(new AppendManyError(code, message, { stored, uncertain, last: this.last }, cause, taken));
  }

  private async drained(): Promise<void> {
    while (this.waiting.size > 0) await this.progress();
  }

  private progress(): Promise<void> {
    return new Promise((resolve) => (this.wake = resolve));
  }
}

/**
 * Plans when to yield to the event loop. A source that never waits would keep requests and timers from
 * running. The timer is set in advance, so it is already due when it is awaited, and adds no delay.
 */
function nextTurn(): { readonly dueAt: number; readonly passed: Promise<void>; readonly cancel: () => void } {
  let timer: ReturnType<typeof setTimeout>;
  const passed = new Promise<void>((resolve) => (timer = setTimeout(resolve, 0)));
  return { dueAt: performance.now() + CLIENT_READ_SOURCE_MS, passed, cancel: () => clearTimeout(timer) };
}

function storedInWords(stored: number, uncertain: number): string {
  const first = (count: number): string => (count === 1 ? 'the first log' : `the first ${count} logs`);
  if (stored === 0) return uncertain === 0 ? 'no log is stored' : `${first(uncertain)} may be stored`;
  const rest = uncertain === 0 ? 'no later one is' : `the next ${uncertain} may be`;
  return `${first(stored)} ${stored === 1 ? 'is' : 'are'} stored, and ${rest}`;
}
