import { isDate, wrongType } from '../arguments/checkArguments';
import { checkOptions } from '../arguments/checkOptions';
import { RETRY_LATER_MS } from './consumerLimits';

/** A program may have two copies of this package, so `instanceof` would not do. Keep this key's value. */
const PAUSE = Symbol.for('mokka-cluster:retry later');

/** The second argument of {@link RetryLater}. */
export interface RetryLaterOptions {
  /**
   * Starts no call for any key until then, as for a target with one rate limit. Running calls go on, and a
   * conflict of their `tx` still repeats them. Other busy instances learn of it within some tens of ms.
   */
  readonly allKeys?: boolean | undefined;
}

/**
 * Throw it in a consumer's handler, to get the event again later. That is no failure: it uses no attempt, and
 * calls no `onError`. The writes through `tx` are dropped.
 */
export class RetryLater extends Error {
  override readonly name: string = 'RetryLater';

  /**
   * @param when the pause in ms, or its end. NaN, 0 or a past time mean a second. There is no upper limit.
   * @throws RequestError BAD_ARGUMENT
   */
  constructor(when: number | Date, options: RetryLaterOptions = {}) {
    // The text of a Retry-After header is in seconds, and must not be read as ms.
    if (typeof when !== 'number' && !isDate(when))
      throw wrongType('RetryLater takes a number of ms, or a Date', when);
    checkOptions('RetryLater', options);
    const { allKeys } = options;
    super('the event should run again later; only a consumer of mokka-cluster 0.8.0 or newer can do that');
    Object.defineProperty(this, PAUSE, { value: { when, allKeys } });
  }
}

export interface Pause {
  readonly ms: number;
  readonly allKeys: boolean;
}

/** The pause that a thrown {@link RetryLater} asks for, from now on; null for any other value. */
export function pauseIn(thrown: unknown): Pause | null {
  try {
    const pause = (thrown as { [PAUSE]?: { when: number | Date } & RetryLaterOptions })[PAUSE];
    if (pause === undefined) return null;
    const ms = isDate(pause.when) ? pause.when.getTime() - Date.now() : pause.when;
    return { ms: ms > 0 ? ms : RETRY_LATER_MS, allKeys: pause.allKeys === true };
  } catch {
    // A handler may throw anything, such as null or a revoked proxy.
    return null;
  }
}
