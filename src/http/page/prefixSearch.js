/** Finds the last logs of a prefix, although a node searches only forwards. This file needs no browser. */

/** @typedef {import('./words.js').Entry} Entry */
/** @typedef {{ logs: Entry[], next: number, upToDate?: boolean }} LogPage */
/** @typedef {{ first: number, end: number, count: number }} Range `end` is the index after the last one */
/** @typedef {(from: number) => Promise<LogPage>} PageFrom reads the first logs of the prefix from an index on */

/**
 * The last `count` logs of a prefix in a range, in their order. It reads the last `count` indexes first,
 * which is enough if all logs have the prefix.
 *
 * @param {Range} range
 * @param {PageFrom} pageFrom
 */
export function searchLast(range, pageFrom) {
  return searchParts(range, Math.max(range.first, range.end - range.count), pageFrom);
}

/**
 * Searches from `middle` on, and before it only if logs are still missing.
 *
 * @param {Range} range
 * @param {number} middle
 * @param {PageFrom} pageFrom
 * @returns {Promise<Entry[]>}
 */
async function searchParts({ first, end, count }, middle, pageFrom) {
  const later = await searchPart({ first: middle, end, count }, pageFrom);
  return [...(await searchPart({ first, end: middle, count: count - later.length }, pageFrom)), ...later];
}

/**
 * Reads a page, and halves the rest of the range if the page ends early: at its limit of logs, bytes or time.
 *
 * @param {Range} range
 * @param {PageFrom} pageFrom
 */
async function searchPart({ first, end, count }, pageFrom) {
  if (first >= end || count === 0) return [];
  const { logs, next, upToDate } = await pageFrom(first);
  const rest = { first: next, end, count };
  const later =
    upToDate || next >= end ? [] : await searchParts(rest, Math.floor((next + end) / 2), pageFrom);
  return [...logs.filter(({ index }) => index < end), ...later].slice(-count);
}
