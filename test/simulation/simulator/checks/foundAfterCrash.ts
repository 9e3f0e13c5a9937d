import { isDeepStrictEqual } from 'node:util';
import type { Entry } from '../../../../src/entry/Entry';
import type { LogStore } from '../../../../src/storage/LogStore';
import { MemoryLogStore, type StoreSnapshot } from '../../../../src/storage/MemoryLogStore';
import { applyWrite, type DiskWrite } from '../DiskWrite';

/**
 * What a store holds after a crash: the state after the first few of the writes that were not certain to be on disk, perhaps with a
 * beginning of the next one's entries. Null when it is none of these.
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
    for (let count = 1; count <= next.entries.length; count++)
      yield { ...before, entries: [...kept, ...next.entries.slice(0, count)] };
  }
  if (next.kind === 'begin') {
    const { floor, entries } = next;
    for (let count = 1; count < entries.length; count++)
      yield { ...before, floor, commitIndex: floor.index, entries: entries.slice(0, count) };
  }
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
  return one.length === other.length && one.every(({ bytes }, at) => other[at]?.bytes.equals(bytes) === true);
}
