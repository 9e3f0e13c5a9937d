import { isDeepStrictEqual } from 'node:util';
import { type Entry, entryHash, isErased } from '../../../../src/entry/Entry';
import { endsRun } from '../../../../src/entry/run';
import type { LogStore } from '../../../../src/storage/LogStore';
import { MemoryLogStore, type StoreSnapshot } from '../../../../src/storage/MemoryLogStore';
import { commitIndexAfter } from '../../../../src/storage/storeRules';
import { applyWrite, type DiskWrite } from '../DiskWrite';

/**
 * What a store holds after a crash: the state after the first few of the writes that were not certain to be on disk, perhaps with a
 * beginning of the next one's entries that does not end inside a run. Null when it is none of these.
 */
export function foundAfterCrash(
  store: LogStore,
  certain: StoreSnapshot,
  uncertain: readonly DiskWrite[],
): StoreSnapshot | null {
  const entries = store.read(store.floor.index + 1, Infinity, Infinity);
  const { hardState, membership, identity, level = 0, memberRegister = null, commitIndex, floor } = store;
  const found = { hardState, membership, identity, level, memberRegister, commitIndex, floor, entries };
  for (const outcome of outcomes(certain, uncertain)) if (isSame(found, outcome)) return outcome;
  return null;
}

function* outcomes(certain: StoreSnapshot, uncertain: readonly DiskWrite[]): Generator<StoreSnapshot> {
  const model = MemoryLogStore.from(certain);
  yield certain;
  for (const write of uncertain) {
    yield* partsOf(write, model.snapshot());
    applyWrite(model, write);
    yield model.snapshot();
  }
}

function* partsOf(next: DiskWrite, before: StoreSnapshot): Generator<StoreSnapshot> {
  if (next.kind === 'append' && next.entries[0] !== undefined) {
    const kept = before.entries.slice(0, next.entries[0].index - 1 - before.floor.index);
    for (const part of beginningsOf(next.entries)) yield { ...before, entries: [...kept, ...part] };
  }
  if (next.kind === 'begin') {
    const { floor, entries } = next;
    for (const part of beginningsOf(entries).slice(0, -1))
      yield { ...before, floor, commitIndex: commitIndexAfter(floor, part), entries: part };
  }
}

function beginningsOf(entries: readonly Entry[]): Entry[][] {
  return entries.flatMap((entry, at) => (endsRun(entry) ? [entries.slice(0, at + 1)] : []));
}

function isSame(one: StoreSnapshot, other: StoreSnapshot): boolean {
  return (
    one.membership === other.membership &&
    one.identity === other.identity &&
    (one.level ?? 0) === (other.level ?? 0) &&
    isDeepStrictEqual(one.memberRegister ?? null, other.memberRegister ?? null) &&
    one.commitIndex === other.commitIndex &&
    one.floor.index === other.floor.index &&
    one.floor.bytes.equals(other.floor.bytes) &&
    one.hardState.term === other.hardState.term &&
    one.hardState.votedFor === other.hardState.votedFor &&
    isSameLog(one.entries, other.entries)
  );
}

function isSameLog(one: readonly Entry[], other: readonly Entry[]): boolean {
  return one.length === other.length && one.every((entry, at) => isSameEntry(entry, other[at]));
}

/** The model in memory erases nothing. ErasureChecks checks the erased forms. */
function isSameEntry(one: Entry, other: Entry | undefined): boolean {
  if (other === undefined) return false;
  return isErased(one) ? entryHash(one).equals(entryHash(other)) : one.bytes.equals(other.bytes);
}
