import type {
  OrderedPushes,
  PushApi,
  PushOptions,
  Transaction,
  TransactionApi,
  TransactionOptions,
} from '../../api';
import { passableIndex, isConflict } from '../../shared/isPassed';
import { Deque } from '../../collections/Deque';
import type { LogEntry } from '../../entry/Entry';
import { toError } from '../../shared/errors';
import { earlierFailed } from './pushErrors';

/**
 * Pushes of an ordered sequence that are tried at once after one of them has failed its condition. Another
 * such failure makes the tries after it useless.
 */
export const PUSHES_AFTER_CONFLICT = 16;

type Api = PushApi & TransactionApi;
type Stored = LogEntry | LogEntry[];

/** One call of `push` or `transact`. */
interface Call {
  /** Sends a new try of the call. */
  readonly send: (api: Api) => Promise<Stored>;
  /** Gives the caller the result of the last try. */
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
  /** The key of a push. For a transaction it is null, and `options` is empty. */
  readonly key: string | null;
  readonly options: PushOptions;
  /** The result of the call's try in the present sequence; null while there is none. */
  result: Stored | Error | null;
}

/**
 * Ordered pushes that continue after a conflict. A conflict is a condition that failed because a later log is
 * committed. No try of such a push is ever stored, at any node, so it cannot be stored after later pushes.
 * Any other failure fails all later pushes too.
 *
 * A conflict ends a PushSequence as each failure does. The later pushes then begin a new PushSequence, so a
 * leader needs no rule for this.
 */
export class ContinuingSequence implements Api {
  private sequence: Api;
  /** The calls without an answer. The first `tried` of them are in the sequence. */
  private calls = new Deque<Call>();
  private tried = 0;
  /**
   * The most calls that may be in flight. It is small after a conflict, because another conflict would waste
   * all later tries. It grows with each stored push.
   */
  private triedMax = Infinity;
  private hasFailed = false;

  constructor(private readonly api: Api & OrderedPushes) {
    this.sequence = api.sequence();
  }

  push(key: string, value: Parameters<PushApi['push']>[1], options: PushOptions = {}): Promise<LogEntry> {
    return this.add((api) => api.push(key, value, options), key, options);
  }

  transact(transaction: Transaction, options?: TransactionOptions): Promise<LogEntry[]> {
    return this.add((api) => api.transact(transaction, options), null, {});
  }

  private add<Result extends Stored>(
    tryAt: (api: Api) => Promise<Result>,
    key: string | null,
    options: PushOptions,
  ): Promise<Result> {
    if (this.hasFailed) return Promise.reject(earlierFailed(false));
    return new Promise((resolve, reject) => {
      let last: Promise<Result>;
      const send = (api: Api): Promise<Result> => (last = tryAt(api));
      this.calls.push({ send, resolve: () => resolve(last), reject, key, options, result: null });
      this.tryMore();
    });
  }

  private tryMore(): void {
    const { sequence } = this;
    while (this.tried < this.triedMax && !this.hasFailed) {
      const call = this.calls.at(this.tried);
      if (call === undefined) return;
      this.tried++;
      call.result = null;
      void resultOf(sequence, call).then((result) => {
        if (sequence !== this.sequence) return;
        call.result = result;
        this.answerFirst();
      });
    }
  }

  /**
   * Settles the leading calls that have a result, in the order of the calls. So all pushes before a conflict
   * are stored when the next sequence begins.
   */
  private answerFirst(): void {
    for (let call = this.calls.at(0); call?.result != null && this.tried > 0; call = this.calls.at(0)) {
      const { result } = call;
      this.calls.shift();
      this.tried--;
      answer(call, result);
      if (!(result instanceof Error)) this.triedMax++;
      else if (!this.hasFailed && this.goesOnAfter(result, call)) void this.restart(call);
      else this.fail();
    }
    this.tryMore();
  }

  private goesOnAfter(error: Error, { options }: Call): boolean {
    return isConflict(error, passableIndex(options));
  }

  private async restart(refused: Call): Promise<void> {
    this.sequence = this.api.sequence();
    this.tried = this.triedMax = 0;
    const answered = new Set<Call>();
    // Calls that conflict with the same log cannot be appended any more, so they need no order. They are
    // still sent, because an earlier try may be stored.
    const passed = this.calls.list().filter((call) => this.isPassedToo(call, refused));
    await Promise.all(passed.map((call) => this.tryAlone(call, answered)));
    if (answered.size > 0) this.calls = new Deque(this.calls.list().filter((call) => !answered.has(call)));
    this.triedMax = PUSHES_AFTER_CONFLICT;
    this.tryMore();
  }

  /**
   * Whether the log that made the condition of `refused` fail also conflicts with the condition of a later
   * call.
   */
  private isPassedToo({ key, options }: Call, refused: Call): boolean {
    if (refused.key === null) return false;
    const isSameKey = key === refused.key && refused.options.ifKeyLast !== undefined;
    return isConflict(refused.result, options.ifLast ?? (isSameKey ? options.ifKeyLast : undefined));
  }

  /**
   * Tries a call outside the sequence, and settles it on a success or a conflict. After any other failure,
   * the call keeps its position in the sequence.
   */
  private async tryAlone(call: Call, answered: Set<Call>): Promise<void> {
    const result = await resultOf(this.api, call);
    if (result instanceof Error && !this.goesOnAfter(result, call)) return;
    answered.add(call);
    answer(call, result);
  }

  /**
   * Rejects the calls that were not sent yet. Those that were sent get their errors from the PushSequence.
   */
  private fail(): void {
    if (this.hasFailed) return;
    this.hasFailed = true;
    const skipped = earlierFailed(false);
    while (this.calls.length > this.tried) this.calls.pop()?.reject(skipped);
  }
}

function resultOf(api: Api, { send }: Call): Promise<Stored | Error> {
  return send(api).catch(toError);
}

function answer({ resolve, reject }: Call, result: Stored | Error): void {
  if (result instanceof Error) reject(result);
  else resolve();
}
