/** Finds the end of the log, or a time in it, by reading single logs. */
import type { LogEntry } from '../../shared/contract';
import { ForbiddenKeyError, TrimmedError } from '../../shared/requestErrors';

type LogTime = Pick<LogEntry, 'createdAt'>;

/**
 * Reads a log; null if a quorum confirmed that there is none. It rejects with the code TRIMMED for a trimmed
 * one, and with FORBIDDEN and `createdAt` for one beyond the token's prefixes.
 */
export type GetLog = (index: number) => Promise<LogTime | null>;

/**
 * Finds the end of the log: the index of a committed log, or 0. No later log was committed before the call.
 *
 * The `committedIndex` of a node may be stale, but a quorum confirms each missing log. So this searches on
 * from a known log until the next one is missing. That takes one read if the node is up to date and nobody
 * adds. The distances between the reads double and then halve, so that the search ends while logs are being
 * added.
 *
 * @param known the index of a committed log, or 0
 * @param max is the result if the log goes that far
 */
export async function lastIndex(known: number, get: GetLog, max = Infinity): Promise<number> {
  let present = Math.min(known, max);
  let missing = max + 1;
  for (let step = 1; present + 1 < missing; step *= 2) {
    const index = Math.min(present + step, Math.floor((present + missing) / 2));
    if ((await get(index).catch(hiddenLog)) === null) missing = index;
    else present = index;
  }
  return present;
}

/**
 * The index of the first log that was made at this time or later; the index after the end if there is none.
 * If a leader's clock went back, the log may pass the time more than once. Then the result is any of these
 * positions.
 *
 * @param time ms since 1970
 * @param known the index of a committed log, or 0
 * @throws TrimmedError if the log before the result is trimmed, because that log may have matched too
 */
export async function indexAt(time: number, known: number, get: GetLog): Promise<number> {
  let earlier = 0;
  let later = (await lastIndex(known, get)) + 1;
  let trimmed: Error | null = null;
  while (earlier + 1 < later) {
    const index = Math.floor((earlier + later) / 2);
    const found = await get(index).catch(hiddenLog);
    if (found instanceof Error) {
      earlier = index;
      trimmed = found;
    } else if (found !== null && found.createdAt < time) {
      earlier = index;
      trimmed = null;
    } else later = index;
  }
  if (trimmed !== null) throw trimmed;
  return later;
}

/** Takes the error for a log that is trimmed, or beyond the token's prefixes. Throws any other. */
function hiddenLog(thrown: unknown): LogTime | Error {
  if (thrown instanceof TrimmedError) return thrown;
  if (thrown instanceof ForbiddenKeyError && thrown.createdAt !== undefined)
    return { createdAt: thrown.createdAt };
  throw thrown;
}
