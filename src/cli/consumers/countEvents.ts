import type { LogClient } from '../../client';
import { isEvent } from '../../shared/consumers/records';
import { ForbiddenKeyError, TrimmedError } from '../../shared/requestErrors';
import { countOf } from '../../system/ProgressLine';

/**
 * `consumers reset` and `remove` end a count at this many events, or after this many ms. A person waits for
 * it, and the count reads each event.
 */
export const CONSUMER_QUESTION_EVENTS_MAX = 10_000;
export const CONSUMER_QUESTION_MS_MAX = 5000;

export interface EventCount {
  readonly count: number;
  /** false: the count has ended at a limit, a trim has overtaken it, or the token may not read the events. */
  readonly isExact: boolean;
}

/** Counts the selected events in a range of the log. */
export async function countEvents(
  log: LogClient,
  range: { readonly keyPrefix: string; readonly from: number; readonly to: number },
  selects: (key: string, index: number) => boolean,
): Promise<EventCount> {
  const signal = AbortSignal.timeout(CONSUMER_QUESTION_MS_MAX);
  let count = 0;
  try {
    for await (const entry of range.from > range.to ? [] : log.scan({ ...range, signal }))
      if (isEvent(entry) && selects(entry.log.key, entry.index) && ++count === CONSUMER_QUESTION_EVENTS_MAX)
        return { count, isExact: false };
    return { count, isExact: !signal.aborted };
  } catch (thrown) {
    if (signal.aborted || thrown instanceof ForbiddenKeyError || thrown instanceof TrimmedError)
      return { count, isExact: false };
    throw thrown;
  }
}

/** A count with its noun, as in `at least 10,000 waiting events`. */
export function inWords(noun: string, { count, isExact }: EventCount): string {
  if (!isExact && count === 0) return `an unknown number of ${noun}s`;
  return `${isExact ? '' : 'at least '}${countOf(count, noun)}`;
}
