/** Forward reads that return only the logs of a key, or of the keys with a prefix. */
import type { KeyOptions, WithReserved } from '../../api';
import { hasKeyPrefix, isErased, isReservedLog, type Entry } from '../../entry/Entry';
import { keyBytes } from '../../entry/payload';
import { CANDIDATES_MAX, KEY_STEP_BYTES, KEY_STEPS_A_TURN } from '../../limits/reads';
import { badArgument } from '../../shared/requestErrors';
import type { Candidates } from '../../storage/LogStore';
import type { LocalLog } from '../log/LocalLog';
import { wrongArgument } from '../pushes/checkPush';
import { hidesReserved } from '../../shared/consumers/records';

/** Checked {@link KeyOptions}. */
export interface KeyFilter {
  /** The key or the prefix, UTF-8. */
  readonly bytes: Buffer;
  readonly isPrefix: boolean;
}

/**
 * The result of one step of a read: the selected logs of a range, and the number of the log after the range.
 */
export interface Selected {
  readonly entries: readonly Entry[];
  readonly next: number;
}

/** Returns null if all logs are selected. @throws RequestError BAD_ARGUMENT, TOO_LARGE */
export function keyFilterOf({ key, keyPrefix }: KeyOptions): KeyFilter | null {
  if (key !== undefined && keyPrefix !== undefined) throw badArgument('give a key or a keyPrefix, not both');
  if (key !== undefined) return { bytes: keyBytes(key), isPrefix: false };
  if (keyPrefix === undefined || keyPrefix === '') return null;
  if (typeof keyPrefix !== 'string') throw wrongArgument('keyPrefix must be a string', keyPrefix);
  return { bytes: keyBytes(keyPrefix), isPrefix: true };
}

/** Whether a read leaves out the keys under `_mokka/`. Check its options with {@link keyFilterOf} first. */
export function isHiding(options: KeyOptions & WithReserved): boolean {
  return options.withReserved !== true && hidesReserved(options);
}

/** The results of {@link withoutReserved}. Live readers share a page, and must share its text too. */
const shownOf = new WeakMap<readonly Entry[], readonly Entry[]>();

export function withoutReserved(selected: Selected): Selected {
  const { entries, next } = selected;
  if (!entries.some(isReservedLog)) return selected;
  const shown = shownOf.getOrInsertComputed(entries, () => entries.filter((entry) => !isReservedLog(entry)));
  return { entries: shown, next };
}

/**
 * Searches the store's index for logs of a key, for one turn of the event loop.
 *
 * @param from Raft's index of the first entry to search
 * @param to Raft's index of the last entry to search
 */
export function searchForwards(
  log: Pick<LocalLog, 'firstOfKey' | 'logNumberAt'>,
  key: Buffer,
  from: number,
  to: number,
): Selected {
  const entries: Entry[] = [];
  let at = from;
  for (let left = KEY_STEPS_A_TURN; left > 0 && at <= to; left--) {
    const found = log.firstOfKey(key, at);
    if (typeof found === 'number') at = found;
    else {
      if (found.index <= to) entries.push(found);
      left -= Math.floor(found.bytes.length / KEY_STEP_BYTES);
      at = found.index + 1;
    }
  }
  const searchedTo = Math.min(at - 1, to);
  const last = entries.at(-1);
  return { entries, next: (last?.index === searchedTo ? last.logNumber : log.logNumberAt(searchedTo)) + 1 };
}

/** The reads that a search for a prefix needs. Their positions are log numbers. */
export interface PrefixedLogs {
  candidates(prefix: Buffer, logNumber: number): Candidates;
  readFrom(logNumber: number, maxBytes: number, maxCount: number): Entry[];
}

/**
 * Searches for the logs with a prefix from a log number on, for one turn of the event loop. `next` is `from`
 * only if this node knows no such log yet. Erased logs are left out.
 *
 * @param scan reads a page of logs, where the store names too many candidates to read them one by one
 */
export function searchPrefix(
  logs: PrefixedLogs,
  prefix: Buffer,
  from: number,
  scan: (from: number) => readonly Entry[],
): Selected {
  const entries: Entry[] = [];
  let next = from;
  for (let left = KEY_STEPS_A_TURN, bytes = 0; left > 0 && bytes < KEY_STEP_BYTES; left--) {
    const { first, count, bytes: searched = 0 } = logs.candidates(prefix, next);
    left -= Math.floor(searched / KEY_STEP_BYTES);
    const isScanned = count >= CANDIDATES_MAX;
    const read = isScanned ? scan(first) : count === 0 ? [] : logs.readFrom(first, KEY_STEP_BYTES, count);
    for (const entry of read) {
      bytes += entry.bytes.length;
      if (hasKeyPrefix(entry, prefix) && !isErased(entry)) entries.push(entry);
    }
    const isEnd = first + read.length === next;
    next = first + read.length;
    if (isScanned || isEnd) break;
  }
  return { entries, next };
}
