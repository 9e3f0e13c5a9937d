/**
 * Finds the last logs that are not hidden. A node cannot leave out a prefix, so the page reads the hidden
 * logs too. This file needs no browser.
 */

/** The search goes back by this many logs at most. So many records of consumers have about 10 MB. */
const READ_LOGS_MAX = 20_000;
/** Limits the search among large logs. It is enough for a full list if each log fills a page. */
const REQUESTS_MAX = 60;
/** The most logs in a node's page, as in src/shared/limits.ts. */
const PAGE_LOGS_MAX = 1000;

/** @typedef {import('./words.js').Entry} Entry */

/**
 * Reads pages backwards from `last`, until it has `count` logs to show.
 *
 * @param {{ first: number, last: number, count: number }} range
 * @param {(from: number, limit: number) => Promise<{ logs: Entry[], next: number }>} pageFrom
 * @param {(entry: Entry) => boolean} isShown
 * @returns {Promise<{ logs: Entry[], from: number, isComplete: boolean }>} the logs to show from `from` on.
 * `isComplete` is false if the limits ended the search early
 */
export async function searchShown({ first, last, count }, pageFrom, isShown) {
  const lowest = Math.max(first, last - READ_LOGS_MAX + 1);
  /** @type {Entry[]} */
  const logs = [];
  /**
   * The pages that have ended before `from`: at the node's limit of bytes, or because the entry of an
   * election or a trim has counted as a log. Each waits until the gap after it is read.
   *
   * @type {{ start: number, next: number, shown: Entry[] }[]}
   */
  const early = [];
  let from = last + 1;
  let size = count;
  for (let requests = 0; requests < REQUESTS_MAX && from > lowest && logs.length < count; requests++) {
    const start = Math.max(early.at(-1)?.next ?? lowest, from - size);
    const page = await pageFrom(start, from - start);
    const shown = page.logs.filter((entry) => entry.index < from && isShown(entry));
    if (page.next < from) size = Math.max(1, page.next - start);
    else if (shown.length < size) size = Math.min(2 * size, PAGE_LOGS_MAX);
    early.push({ start, next: page.next, shown });
    for (let near = early.at(-1); near !== undefined && near.next >= from; near = early.at(-1)) {
      logs.unshift(...near.shown);
      from = near.start;
      early.pop();
    }
  }
  return { logs, from, isComplete: from <= first || logs.length >= count };
}
