import { IDENTITY } from '../shared/contract';
import { invariant } from '../shared/errors';
import {
  EntryKind,
  entryHash,
  followsHash,
  isOfErasure,
  isPlainLog,
  isRunOrTtl,
  type Entry,
} from '../entry/Entry';
import { GENESIS, type LogPoint } from '../entry/LogPoint';
import { continuesRun, endsRun, runEnd } from '../entry/run';
import type { Membership } from '../api';
import { ERASURE_LEVEL, TRANSACTIONS_LEVEL, type HardState, type LogStore } from './LogStore';
import { compareRegisters, NO_REGISTER, REGISTER_LEVEL, type MemberRegister } from './MemberRegister';

/**
 * The checks which every LogStore makes before it writes. A failed check is a bug of the caller, and nothing
 * is written.
 */

/** Checks a new membership: a node never returns to 'none'. */
export function checkMembership(
  store: LogStore,
  next: Membership,
): asserts next is Exclude<Membership, 'none'> {
  invariant(next !== 'none', () => `membership from '${store.membership}' back to 'none'`);
}

/** Checks a cluster's identity: a node belongs to one cluster as long as it has its data. */
export function checkIdentity(store: LogStore, next: string): void {
  checkMarked(store);
  invariant(
    IDENTITY.test(next) && (store.identity === null || store.identity === next),
    () => `identity from ${String(store.identity)} to ${next}`,
  );
}

/** Checks that a store may be marked as restored: its cluster's identity must not be known yet. */
export function checkRestored(store: LogStore): void {
  checkMarked(store);
  invariant(store.identity === null, () => `restored, and of the cluster ${String(store.identity)}`);
}

export function checkLevel(store: LogStore, next: number): void {
  checkMarked(store);
  const { level = 0 } = store;
  invariant(Number.isSafeInteger(next) && next >= level, () => `level from ${level} to ${next}`);
}

/**
 * Checks that a register of members is newer than the saved one. The store must have a level above 0, because
 * the marker file of level 0 has no field for a register.
 */
export function checkMemberRegister(store: LogStore, next: MemberRegister): void {
  checkMarked(store);
  const { level = 0, memberRegister } = store;
  const before = memberRegister ?? NO_REGISTER;
  invariant(
    level >= REGISTER_LEVEL && compareRegisters(next, before) > 0,
    () => `register from ${before.term}.${before.version} to ${next.term}.${next.version} at level ${level}`,
  );
}

/** Checks term and vote: the membership must not be 'none', and the term never decreases (Raft 5.1). */
export function checkHardState(store: LogStore, next: HardState): void {
  checkMarked(store);
  const { term } = store.hardState;
  invariant(
    Number.isSafeInteger(next.term) && next.term >= term,
    () => `hard state from term ${term} to ${next.term}`,
  );
}

/**
 * Checks an append: no gaps in indexes and log numbers, terms in order, no committed entry removed (Raft 5.3,
 * 5.4). Neither the entries nor commitIndex end inside a run.
 */
export function checkAppend(store: LogStore, entries: readonly Entry[], commitIndex: number): void {
  checkMarked(store);
  const { commitIndex: committed } = store;
  const end = lastIndex(store);
  const first = entries[0]?.index ?? end + 1;
  invariant(
    first > committed && first <= end + 1,
    () => `append at ${first}; committed ${committed}, last ${end}`,
  );
  checkOrder(entries, first === end + 1 ? store.last : pointAt(store, first - 1));
  const last = first + entries.length - 1;
  invariant(
    Number.isSafeInteger(commitIndex) && commitIndex >= committed && commitIndex <= last,
    () => `commitIndex from ${committed} to ${commitIndex}; last ${last}`,
  );
  checkRuns(store, entries);
  if (commitIndex === committed || (store.level ?? 0) < TRANSACTIONS_LEVEL) return;
  const lastCommitted = commitIndex < first ? store.entryAt(commitIndex) : entries[commitIndex - first];
  invariant(!lastCommitted || endsRun(lastCommitted), () => `commitIndex ${commitIndex} is inside a run`);
}

/** Checks a trim: the floor is a committed entry of the log, and above the previous floor. */
export function checkTrim(store: LogStore, floor: LogPoint): void {
  checkMarked(store);
  const { commitIndex, floor: before } = store;
  const end = lastIndex(store);
  invariant(
    floor.index > before.index && floor.index <= commitIndex && floor.index < end,
    () => `trim to ${floor.index}; floor ${before.index}, committed ${commitIndex}, last ${end}`,
  );
  const own = store.entryAt(floor.index);
  invariant(
    own !== null && own.logNumber === floor.logNumber && entryHash(own).equals(entryHash(floor)),
    () => `trim to another entry at ${floor.index} than the log has`,
  );
}

/** Checks a replacement of the whole Raft log (`beginAt`): the new floor is above all committed entries. */
export function checkBegin(store: LogStore, floor: LogPoint, entries: readonly Entry[]): void {
  checkMarked(store);
  const { commitIndex } = store;
  invariant(
    floor.index > commitIndex && entries.length > 0,
    () => `begin at ${floor.index} with ${entries.length} entries; committed ${commitIndex}`,
  );
  checkOrder(entries, floor);
  checkRuns(store, entries);
}

/**
 * The commitIndex of a Raft log that begins with these entries. A floor is committed, and so is the rest of
 * its run.
 */
export function commitIndexAfter(floor: LogPoint, entries: readonly Entry[]): number {
  const [first] = entries;
  return first !== undefined && continuesRun(first) ? runEnd(first) : floor.index;
}

/** The entry or the floor at an index; null when the log has neither there. */
export function pointAt(store: LogStore, index: number): LogPoint | null {
  return index === store.floor.index ? store.floor : store.entryAt(index);
}

/**
 * Why an entry cannot follow `previous` (null: it is the first of the log); null when it can. The hash is not
 * checked.
 */
export function orderFault(entry: Entry, previous: LogPoint | null): string | null {
  const { index, logNumber, term } = previous ?? GENESIS;
  if (entry.index !== index + 1) return `position ${entry.index} follows ${index}`;
  if (entry.term < term) return `term ${entry.term} follows ${term}`;
  if (entry.logNumber !== logNumber + (entry.kind === EntryKind.Log ? 1 : 0))
    return `index ${entry.logNumber} follows ${logNumber}`;
  // A floor does not say whether it is inside a run, so runs are checked only after a full entry.
  return previous !== null && isEntry(previous) ? runFault(entry, previous) : null;
}

function isEntry(point: LogPoint): point is Entry {
  return 'kind' in point;
}

function runFault(entry: Entry, previous: Entry): string | null {
  if (isPlainLog(entry) && isPlainLog(previous)) return null;
  if (endsRun(previous)) return continuesRun(entry) ? 'a transaction lacks its beginning' : null;
  const isNext = continuesRun(entry) && runEnd(entry) === runEnd(previous) && entry.term === previous.term;
  return isNext ? null : 'a transaction lacks its end';
}

/** Why an entry cannot follow `previous`, by {@link orderFault} or by its hash; null when it can. */
export function chainFault(entry: Entry, previous: LogPoint | null): string | null {
  const fault = orderFault(entry, previous);
  if (fault !== null) return fault;
  return followsHash(entry, previous) ? null : 'the hash is wrong';
}

/**
 * Why an entry cannot be at `index` after `previous`; null when it can. If `previous` is null, the entry
 * before is trimmed and unknown, and only the index is checked.
 */
export function knownFault(entry: Entry, index: number, previous: LogPoint | null): string | null {
  return previous === null && entry.index === index ? null : chainFault(entry, previous);
}

/** The index of a store's last entry, 0 when it is empty. */
export function lastIndex(store: LogStore): number {
  return store.last?.index ?? 0;
}

function checkOrder(entries: readonly Entry[], after: LogPoint | null): void {
  let previous = after;
  let fault: string | null = null;
  const describe = (): string => String(fault);
  for (const entry of entries) {
    fault = orderFault(entry, previous);
    invariant(fault === null, describe);
    previous = entry;
  }
}

/**
 * Checks that entries do not end inside a run, and that the store's level allows their features. The
 * level must be saved first, so that earlier releases refuse the store before they read such an entry.
 */
function checkRuns({ level = 0 }: LogStore, entries: readonly Entry[]): void {
  const last = entries.at(-1);
  if (last === undefined) return;
  invariant(endsRun(last), () => `entries end at ${last.index}, inside a run`);
  invariant(
    level >= TRANSACTIONS_LEVEL || !entries.some(isRunOrTtl),
    () => `a run or a TTL at level ${level}`,
  );
  invariant(level >= ERASURE_LEVEL || !entries.some(isOfErasure), () => `an erasure at level ${level}`);
}

function checkMarked(store: LogStore): void {
  invariant(store.membership !== 'none', () => 'write in a store that is not marked');
}
