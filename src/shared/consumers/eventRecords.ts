/**
 * The records of single events: those that wait, and those that are dead. They are released data:
 * docs/consumer-design.md has their format.
 *
 * A key has all that a leader needs to go on. Each node has the keys in memory, and would take many seconds
 * to read half a million values.
 */
import { objectOf, text, whole } from '../shapes';
import { keyHashOf } from './keyHash';
import { RECORD_NUMBER_MAX } from './recordLimits';
import { EVENTS_PREFIX, NAME_END, type Control, type Progress } from './records';

/** The prefixes of the records of one generation. */
export type EventKeys = Readonly<Record<'all' | 'waiting' | 'dead', string>>;

/**
 * Why a key's first event waits. A `blamed` one has failed by ending its worker. `allKeys` is a pause that
 * lets no call start. A `ready` one waits only for a slot, after an earlier event of its key had a record.
 */
const WAIT_KINDS = ['failing', 'blamed', 'paused', 'allKeys', 'ready'] as const;
export type WaitKind = (typeof WAIT_KINDS)[number];

/** The first unfinished event of a key. All earlier events of that key are done. */
export interface WaitingRecord {
  readonly hash: string;
  readonly index: number;
  readonly kind: WaitKind;
  /** The number of its failures. */
  readonly attempts: number;
  /** The end of its pause, ms since 1970. */
  readonly dueAt: number;
  /** Set if the key has no other event before the progress. Nobody then searches the log for one. */
  readonly isOnly: boolean;
}

/** A dead event. `pair` is the index of its record, which each death changes. */
export interface DeadRecord {
  readonly index: number;
  readonly hash: string;
  readonly pair: number;
}

/** The value of a waiting event's record. The error is empty unless the event is failing. */
export interface WaitingValue {
  readonly error: string;
}

/** The value of a dead event's record. */
export interface Death {
  readonly attempts: number;
  readonly error: string;
}

export const isWaitingValue = objectOf<WaitingValue>({ error: text });
export const isDeath = objectOf<Death>({ attempts: whole, error: text });

/**
 * Ends the hash in the marks and records of a key's revived events. No mark of the key itself covers them.
 */
export const REVIVED = '+';

/** Ends the key of a waiting record with `isOnly`. */
export const ONLY = '/only';

/** An index in the key of a dead event has this many digits, so that the keys are in the log's order. */
const INDEX_DIGITS = String(RECORD_NUMBER_MAX).length;

export function eventKeysOf(name: string, generation: string): EventKeys {
  const all = `${EVENTS_PREFIX}${name}${NAME_END}${keyHashOf({ generation, order: 'key' })('')}/`;
  return { all, waiting: `${all}waiting/`, dead: `${all}dead/` };
}

export function isFailing({ kind }: Pick<WaitingRecord, 'kind'>): boolean {
  return kind === 'failing' || kind === 'blamed';
}

export function isPause({ kind }: Pick<WaitingRecord, 'kind'>): boolean {
  return kind === 'paused' || kind === 'allKeys';
}

/** The end of a record's key, after {@link EventKeys.waiting}. */
export function formatWaiting({ hash, index, kind, attempts, dueAt, isOnly }: WaitingRecord): string {
  return [hash, index, kind, attempts, dueAt].join('/') + (isOnly ? ONLY : '');
}

/** Returns null for a key that no leader has written. */
export function parseWaiting(end: string): WaitingRecord | null {
  const [, hash, index, word, attempts, dueAt, only] =
    /^([\w-]{1,12}\+?)\/([1-9]\d{0,14})\/(\w+)\/(\d{1,15})\/(\d{1,15})(\/only)?$/.exec(end) ?? [];
  const kind = WAIT_KINDS.find((each) => each === word);
  if (hash === undefined || kind === undefined) return null;
  return {
    hash,
    index: Number(index),
    kind,
    attempts: Number(attempts),
    dueAt: Number(dueAt),
    isOnly: only !== undefined,
  };
}

/** The end of a record's key, after {@link EventKeys.dead}. Without a hash, it is the prefix of that. */
export function formatDead(index: number, hash = ''): string {
  return `${String(index).padStart(INDEX_DIGITS, '0')}/${hash}`;
}

/** Returns null for a key that no leader has written. */
export function parseDead(end: string, pair: number): DeadRecord | null {
  const [, digits = '', hash] = /^(\d+)\/([\w-]{1,12})$/.exec(end) ?? [];
  const index = Number(digits);
  return hash === undefined || digits.length !== INDEX_DIGITS || index === 0 ? null : { index, hash, pair };
}

/**
 * Whether a waiting record counts. A save writes its records first, so one may be ahead of the progress. And
 * an instance of 0.8.0 may have finished its event.
 */
export function countsIn({ version, next, behind }: Progress, { hash, index }: WaitingRecord): boolean {
  const listed = behind[hash];
  return hash.endsWith(REVIVED) || (index < next && (listed === undefined ? version > 1 : listed <= index));
}

/** Whether an operator has asked for a dead event to run again. */
export function isRevived(
  { revived, revivedTo = 0 }: Pick<Control, 'revived' | 'revivedTo'>,
  { index, pair }: DeadRecord,
): boolean {
  return pair <= revivedTo || revived?.[index] === pair;
}
