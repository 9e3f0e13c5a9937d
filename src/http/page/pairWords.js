/** The page's texts about pairs. This file needs no browser. */
import { counted, number, shortKey } from './words.js';

/** @typedef {{ key: string, value: string, index: number, createdAt: number, ttlMs?: number }} Pair */
/** @typedef {{ pairs: Pair[], next: string | null, index: number }} PairPage */

/** The longest `ttlMs` that can be renewed, as in src/shared/limits.ts. */
const RENEWABLE_MS_MAX = 300_000;

/** @type {[string, number][]} */
const UNITS = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
];

/** A duration in a unit that suits it. @param {number} ms */
export function durationWords(ms) {
  const [unit, size] = UNITS.find(([, each]) => ms % each === 0 || ms > 2 * each) ?? ['second', 1000];
  return `${ms % size === 0 ? '' : 'about '}${counted(Math.round(ms / size), unit)}`;
}

/** The warning before a pair is changed; '' if the pair cannot be a lock. @param {Pair | null} pair */
export function holderWarning(pair) {
  if (pair?.ttlMs === undefined || pair.ttlMs > RENEWABLE_MS_MAX) return '';
  return 'This pair can be renewed, so a program may hold it as a lock. If you change or delete it, that holder loses it.';
}

/**
 * Says which pairs a page has.
 *
 * @param {PairPage} page
 * @param {string} prefix
 * @param {number} pageNumber from 1
 */
export function pairPageSentence({ pairs, next, index }, prefix, pageNumber) {
  const which = prefix === '' ? '' : ` with the prefix ${shortKey(prefix)}`;
  const count = pairs.length > 0 ? counted(pairs.length, 'pair') : `No ${pageNumber > 1 ? 'more ' : ''}pairs`;
  const place = pageNumber === 1 && next === null ? '' : `Page ${number(pageNumber)}. `;
  return `${place}${count}${which}${index === 0 ? '' : `, as of #${number(index)}`}.`;
}

/**
 * Says what came between the read of a pair and its change.
 *
 * @param {Pair | null} read
 * @param {Pair | null} now
 * @param {boolean} isRestored
 */
export function conflictSentence(read, now, isRestored) {
  if (isRestored)
    return `The cluster’s data were restored or replaced meanwhile. ${now === null ? 'The key has no pair now.' : 'The pair is now:'}`;
  if (now === null) return 'The pair was deleted meanwhile, or has expired.';
  return read === null ? 'This key has a pair already:' : 'The pair was changed meanwhile. It is now:';
}

/** The keys of consumers' records begin with one of these, as in src/shared/consumers/records.ts. */
const RECORD_PREFIXES = ['_mokka/consumers/', '_mokka/events/'];

/** The warning before a pair is changed; '' if it is no record. @param {string} key */
export function recordWarning(key) {
  if (!RECORD_PREFIXES.some((prefix) => key.startsWith(prefix))) return '';
  return 'This is a record of a consumer. A change can make it repeat or lose events. To mend or remove it, use npx mokka-cluster consumers.';
}
