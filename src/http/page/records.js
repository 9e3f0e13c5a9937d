/** Hides and guards the records of consumers. This file needs no browser. */

/** The keys of the records begin with these, as in src/shared/consumers/records.ts. */
const RESERVED_PREFIX = '_mokka/';
const CONSUMERS_PREFIX = `${RESERVED_PREFIX}consumers/`;
/** Sorts after the key of each record. */
const AFTER_RECORDS = `${RESERVED_PREFIX}\u{10ffff}`;

/** @typedef {import('./pairWords.js').PairPage} PairPage */

/** @param {string} key */
export function isReserved(key) {
  return key.startsWith(RESERVED_PREFIX);
}

/** Whether a prefix selects the records beside other keys. @param {string} prefix */
export function selectsBoth(prefix) {
  return RESERVED_PREFIX.startsWith(prefix) && prefix !== RESERVED_PREFIX;
}

/** The warning before a pair is changed; '' if it is no record. @param {string} key */
export function recordWarning(key) {
  if (!key.startsWith(CONSUMERS_PREFIX)) return '';
  return 'This is a record of a consumer. A change can make it repeat or lose events. To mend or remove it, use npx mokka-cluster consumers.';
}

/**
 * Replaces the records of a page by later pairs. They are next to each other, so one more page passes any
 * number of them.
 *
 * @param {PairPage} first
 * @param {(after: string, limit: number) => Promise<PairPage>} pageAfter
 * @returns {Promise<PairPage>} it has the older `index`, so that a change between the reads is noticed
 */
export async function withoutRecords(first, pageAfter) {
  const pairs = first.pairs.filter(({ key }) => !isReserved(key));
  if (pairs.length === first.pairs.length) return first;
  if (first.next === null) return { ...first, pairs, hidesRecords: true };
  const after = isReserved(first.next) && !first.next.startsWith(AFTER_RECORDS) ? AFTER_RECORDS : first.next;
  const rest = await pageAfter(after, first.pairs.length - pairs.length);
  return { ...first, pairs: [...pairs, ...rest.pairs], next: rest.next, hidesRecords: true };
}
