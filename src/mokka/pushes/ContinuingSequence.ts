import type { OrderedPushes, PushApi, PushOptions } from '../../api';
import { passableIndex } from '../../client/appends/isPassed';
import { Deque } from '../../collections/Deque';
import type { LogEntry } from '../../entry/Entry';
import { isConflict, toError } from '../../errors';
import { PUSHES_AFTER_CONFLICT } from '../../limits/pushes';
import { earlierFailed } from './pushErrors';

/** One call of `push`. */
interface Call {
  readonly key: string;
  readonly value: Parameters<PushApi['push']>[1];
  readonly options: PushOptions;
  readonly resolve: (entry: LogEntry) => void;
  readonly reject: (error: Error) => void;
  /** That of its try in the present sequence; null while there is none. */
  result: LogEntry | Error | null;
}

/**
 * Pushes in order that go on after a conflict: a condition that a committed log has passed. No try of such a push is ever stored,
 * at any node. So it cannot be stored after later pushes. Any other failure ends them.
 *
 * A conflict ends a PushSequence as each failure does. The later pushes then begin a new one, so a leader needs no rule for this.
 */
export class ContinuingSequence implements PushApi {
  private sequence: PushApi;
  /** The calls without an answer. The first `tried` of them are in the sequence. */
  private calls = new Deque<Call>();
  private tried = 0;
  /** Small after a conflict, because the next one makes all tries after it useless. It grows with each stored push. */
  private triedMax = Infinity;
  private hasFailed = false;

  constructor(private readonly api: PushApi & OrderedPushes) {
    this.sequence = api.sequence();
  }

  push(key: string, value: Call['value'], options: PushOptions = {}): Promise<LogEntry> {
    if (this.hasFailed) return Promise.reject(earlierFailed(false));
    return new Promise((resolve, reject) => {
      this.calls.push({ key, value, options, resolve, reject, result: null });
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

function resultOf(api: PushApi, { key, value, options }: Call): Promise<LogEntry | Error> {
  return api.push(key, value, options).catch(toError);
}

function answer({ resolve, reject }: Call, result: LogEntry | Error): void {
  if (result instanceof Error) reject(result);
  else resolve(result);
}
