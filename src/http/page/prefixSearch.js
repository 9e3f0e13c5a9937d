/**
 * Finds where the last logs of a prefix begin. A node searches for a prefix only forwards. This file needs no
 * browser.
 */

/** The search goes back by this many logs at most. A node without search indexes has to scan them. */
export const SEARCHED_LOGS_MAX = 100_000;

/**
 * The index from which a stream brings the last `count` logs of a prefix, and at most as many before them.
 * Each request halves the range, so there are twelve at most.
 *
 * @param {{ first: number, last: number, count: number }} range
 * @param {(from: number) => Promise<{ logs: unknown[], next: number }>} pageFrom reads up to `count` logs of
 * the prefix
 * @returns {Promise<{ from: number, isComplete: boolean }>} `isComplete` is false if the limits ended the
 * search early
 */
export async function searchLast({ first, last, count }, pageFrom) {
  let from = Math.max(first, last - SEARCHED_LOGS_MAX + 1);
  if (last - from < count) return { from, isComplete: true };
  let page = await pageFrom(from);
  // A page also ends early at the node's limits of bytes and time.
  let tooLate = page.next > last ? from : last + 1;
  while (tooLate - from > count) {
    const middle = Math.floor((from + tooLate) / 2);
    const found = await pageFrom(middle);
    if (found.logs.length < count && found.next > last) tooLate = middle;
    else {
      from = middle;
      page = found;
    }
  }
  return { from, isComplete: from === first || page.logs.length === count };
}
