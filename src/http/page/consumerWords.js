/** The page's texts about consumers. This file needs no browser. */
import { counted, dayAndTime, number, shortKey } from './words.js';

/** @typedef {import('../../shared/consumers/consumerStatus.js').ConsumerStatus} Consumer */
/** @typedef {import('../../shared/consumers/consumerStatus.js').ConsumerList} ConsumerList */
/** @typedef {'failing' | 'paused' | 'dead'} Kind */
/** @typedef {NonNullable<Consumer[Kind]>[number]} ListedEvent */

/** The field of a consumer that counts each kind of event. */
export const TOTALS = /** @type {const} */ ({
  failing: 'failingKeys',
  dead: 'deadEvents',
  paused: 'pausedKeys',
});

/** @type {[string, number][]} */
const UNITS = [
  ['days', 86_400_000],
  ['h', 3_600_000],
  ['min', 60_000],
];

/** @param {number} ms */
function ageWords(ms) {
  const [unit, size] = UNITS.find(([, each]) => ms >= 2 * each) ?? ['s', 1000];
  return `${number(Math.floor(ms / size))} ${unit}`;
}

/** @param {NonNullable<Consumer['workers']>[number]} worker */
function workerWords({ instance, events, isStandby }) {
  if (isStandby) return `${shortKey(instance)} (standby)`;
  return events === null ? shortKey(instance) : `${shortKey(instance)} (${counted(events, 'event')})`;
}

/** The cells after a consumer's name, by the titles of their columns. @param {Consumer} consumer */
export function consumerCells(consumer) {
  const { keyPrefix, instance, workers = [], waiting, hasMoreWaiting, oldest, failingKeys } = consumer;
  const noAge = waiting === 0 ? '–' : 'unknown';
  return {
    events: keyPrefix === '' ? 'all keys' : shortKey(keyPrefix ?? 'unknown'),
    'runs on': workers.map(workerWords).join('\n') || shortKey(instance ?? 'nobody'),
    waiting: waiting === null ? 'unknown' : `${number(waiting)}${hasMoreWaiting ? '+' : ''}`,
    oldest: oldest === null ? noAge : ageWords(oldest.ageMs),
    'failing keys': number(failingKeys),
    'paused keys': number(consumer.pausedKeys),
    'dead events': number(consumer.deadEvents),
  };
}

/** The pauses that let no call start. Each continues the consumer's name. @param {Consumer} consumer */
export function pauseWords({ pausedAt, allKeysUntil }) {
  return [
    ...(pausedAt === null ? [] : [`is paused since ${dayAndTime(pausedAt)}`]),
    ...(allKeysUntil === null ? [] : [`starts no call until ${dayAndTime(allKeysUntil)}`]),
  ];
}

/** @param {ListedEvent} event */
export function stateWords(event) {
  if ('until' in event) return `until ${dayAndTime(event.until)}${event.allKeys ? ', all keys' : ''}`;
  const death =
    'diedAt' in event ? `${event.isRevived ? ', revived' : ''}\ndied ${dayAndTime(event.diedAt)}` : '';
  return counted(event.attempts, 'attempt') + death;
}

/** @param {ConsumerList} list */
export function listSentence({ consumers, unlisted }) {
  if (consumers.length === 0) return 'There are no consumers that this token may see.';
  const more = unlisted === 0 ? '' : ` Not listed: ${number(unlisted)} more.`;
  return `${counted(consumers.length, 'consumer')}.${more} Choose a name to see its events.`;
}

/** @param {Consumer} consumer @param {Kind} kind @param {number} pageNumber from 1 */
export function eventSentence(consumer, kind, pageNumber) {
  const { oldest, [TOTALS[kind]]: total } = consumer;
  const page = pageNumber === 1 ? '' : `Page ${number(pageNumber)}. `;
  const count = total === 0 ? `No event is ${kind}.` : `${page}${counted(total, `${kind} event`)} in all.`;
  if (oldest === null) return count;
  return `${count} The oldest waiting event is #${oldest.index}, with the key ${shortKey(oldest.key)}.`;
}
