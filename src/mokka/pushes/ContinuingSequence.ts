import type {
  OrderedPushes,
  PushApi,
  PushOptions,
  Transaction,
  TransactionApi,
  TransactionOptions,
} from '../../api';
import { passableIndex } from '../../client/appends/isPassed';
import { Deque } from '../../collections/Deque';
import type { LogEntry } from '../../entry/Entry';
import { isConflict, toError } from '../../errors';
import { PUSHES_AFTER_CONFLICT } from '../../limits/pushes';
import { earlierFailed } from './pushErrors';

type Api = PushApi & TransactionApi;
type Stored = LogEntry | LogEntry[];

/** One call of `push` or `transact`. */
interface Call {
  /** Tries it once more. */
  readonly send: (api: Api) => Promise<Stored>;
  /** Gives the caller the result of the last try. */
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
  /** Those of a push. A transaction has neither. */
  readonly key: string | null;
  readonly options: PushOptions;
  /** That of its try in the present sequence; null while there is none. */
  result: Stored | Error | null;
}

/**
 * Pushes in order that go on after a conflict: a condition that a committed log has passed. No try of such a push is ever stored,
 * at any node. So it cannot be stored after later pushes. Any other failure ends them.
 *
 * A conflict ends a PushSequence as each failure does. The later pushes then begin a new one, so a leader needs no rule for this.
 */
export class ContinuingSequence implements Api {
  private sequence: Api;
  /** The calls without an answer. The first `tried` of them are in the sequence. */
  private calls = new Deque<Call>();
  private tried = 0;
  /** Small after a conflict, because the next one makes all tries after it useless. It grows with each stored push. */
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

  /** Results count in the order of the calls. So all pushes before a conflict are stored when the next sequence begins. */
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
    // These cannot be appended any more, so they need no order. The leader must still say whether an earlier try is stored.
    const passed = this.calls.list().filter((call) => this.isPassedToo(call, refused));
    await Promise.all(passed.map((call) => this.tryAlone(call, answered)));
    if (answered.size > 0) this.calls = new Deque(this.calls.list().filter((call) => !answered.has(call)));
    this.triedMax = PUSHES_AFTER_CONFLICT;
    this.tryMore();
  }

  /** Whether the log that has passed the condition of `refused` has passed that of a later call. */
  private isPassedToo({ key, options }: Call, refused: Call): boolean {
    if (refused.key === null) return false;
    const isSameKey = key === refused.key && refused.options.ifKeyLast !== undefined;
    return isConflict(refused.result, options.ifLast ?? (isSameKey ? options.ifKeyLast : undefined));
  }

  /** After a failure that is no conflict, the call keeps its turn in the sequence. */
  private async tryAlone(call: Call, answered: Set<Call>): Promise<void> {
    const result = await resultOf(this.api, call);
    if (result instanceof Error && !this.goesOnAfter(result, call)) return;
    answered.add(call);
    answer(call, result);
  }

  /** The calls in the sequence get their errors from it. */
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
