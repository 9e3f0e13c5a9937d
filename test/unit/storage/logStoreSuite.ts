import * as fc from 'fast-check';
import { InvariantError } from '../../../src/shared/errors';
import { VALUE_BYTES_MAX } from '../../../src/limits/log';
import { EntryKind, hasKey, type Entry } from '../../../src/entry/Entry';
import type { MemberRegister } from '../../../src/storage/MemberRegister';
import type { LogStore } from '../../../src/storage/LogStore';
import { append, asVoter, saveTerm, type Call } from './calls';
import {
  buildLog,
  empty,
  indexesOfKey,
  KEYS,
  lastOfKey,
  logs,
  someSpecs,
} from '../../support/storage/logFixture';
import { runs } from '../../support/runs';

/** A store's disk, and the ways to come to it. */
export interface Disk {
  /** A store on what the disk holds. The caller closes it before it opens another. */
  open(): Promise<LogStore>;
  /** Makes the calls in a process of their own that is killed the moment the last one returns. */
  callAndCrash(calls: readonly Call[]): Promise<void>;
}

/** The contract of every LogStore. `makeDisk` gives an empty disk. */
export function logStoreSuite(name: string, makeDisk: () => Disk): void {
  describe(`${name} as a LogStore`, () => {
    let disk: Disk;
    let store: LogStore;

    beforeEach(async () => {
      disk = makeDisk();
      store = await disk.open();
    });

    afterEach(() => store.close());

    async function reopen(): Promise<void> {
      store.close();
      store = await disk.open();
    }

    async function crashAfter(...calls: Call[]): Promise<void> {
      store.close();
      await disk.callAndCrash(calls);
      store = await disk.open();
    }

    function expectLog(entries: readonly Entry[]): void {
      expect(bytesOf(store.read(1, Infinity, Infinity))).toEqual(bytesOf(entries));
      expect(store.last?.bytes).toEqual(entries.at(-1)?.bytes);
    }

    test('is empty at first', () => {
      expect(store.hardState).toEqual({ term: 0, votedFor: null });
      expect(store.membership).toBe('none');
      expect(store.commitIndex).toBe(0);
      expect(store.last).toBeNull();
      expect(store.entryAt(1)).toBeNull();
      expect(store.read(1, 1000, 10)).toEqual([]);
      expect(store.indexOfLog(1)).toBeNull();
    });

    test('keeps the cluster’s level, which only rises', async () => {
      expect(store.level).toBe(0);
      expect(() => store.setLevel?.(1)).toThrow(InvariantError);
      store.setMembership('rejoining');
      store.setLevel?.(1);
      store.setIdentity('ab'.repeat(16));
      await reopen();
      expect(store.level).toBe(1);
      store.setMembership('voter');
      await reopen();
      expect([store.level, store.membership, store.identity]).toEqual([1, 'voter', 'ab'.repeat(16)]);
      expect(() => store.setLevel?.(0)).toThrow(InvariantError);
    });

    test('keeps the members of the cluster, and replaces them only by newer ones', async () => {
      expect(store.memberRegister).toBeNull();
      const key = 'ab'.repeat(65);
      const first: MemberRegister = {
        term: 2,
        version: 1,
        members: [
          { number: 0, address: `tcp://10.0.0.1:2000/${key}`, role: 'leaving' },
          { number: 3, address: `tcp://[::1]:2000/${key}`, role: 'learner', replaces: 0 },
        ],
        nextNumber: 4,
        electors: [key],
      };
      store.setMembership('voter');
      expect(() => store.setMemberRegister?.(first)).toThrow(InvariantError);
      store.setLevel?.(1);
      store.setMemberRegister?.(first);
      store.setIdentity('ab'.repeat(16));
      await reopen();
      expect(store.memberRegister).toEqual(first);
      expect(() => store.setMemberRegister?.(first)).toThrow(InvariantError);
      expect(() => store.setMemberRegister?.({ ...first, term: 1, version: 2 })).toThrow(InvariantError);
      store.setMemberRegister?.({ ...first, term: 3, version: 0 });
      await reopen();
      expect([store.memberRegister?.term, store.memberRegister?.version]).toEqual([3, 0]);
    });

    test('keeps membership, term and vote over a reopening', async () => {
      store.setMembership('rejoining');
      store.saveHardState({ term: 3, votedFor: 'abc' });
      await reopen();
      expect(store.membership).toBe('rejoining');
      expect(store.hardState).toEqual({ term: 3, votedFor: 'abc' });
      store.setMembership('voter');
      await reopen();
      expect(store.membership).toBe('voter');
    });

    test('never changes its cluster’s identity', async () => {
      const identity = '0123456789abcdef'.repeat(2);
      expect(store.identity).toBeNull();
      expect(() => store.setIdentity(identity)).toThrow(InvariantError);
      store.setMembership('rejoining');
      store.setIdentity(identity);
      store.setMembership('voter');
      await reopen();
      expect(store.identity).toBe(identity);
      expect(store.membership).toBe('voter');
      store.setIdentity(identity);
      expect(() => store.setIdentity('f'.repeat(32))).toThrow(InvariantError);
      expect(store.identity).toBe(identity);
    });

    test('keeps entries and commitIndex over a reopening', async () => {
      const entries = buildLog([empty(1), ...logs(3), empty(2), ...logs(2, 2)]);
      store.setMembership('voter');
      store.append(entries, 4);
      await reopen();
      expectLog(entries);
      expect(store.commitIndex).toBe(4);
      expect(store.last?.kind).toBe(EntryKind.Log);
      expect(store.entryAt(5)?.kind).toBe(EntryKind.Empty);
      expect(store.entryAt(7)?.bytes).toEqual(entries[6]?.bytes);
      expect(store.entryAt(8)).toBeNull();
    });

    test('an empty append saves commitIndex alone', async () => {
      const entries = buildLog(logs(3));
      store.setMembership('voter');
      store.append(entries, 0);
      store.append([], 3);
      await reopen();
      expect(store.commitIndex).toBe(3);
      expectLog(entries);
    });

    test('a conflicting suffix is replaced, its empties too (Raft 5.3)', async () => {
      const old = buildLog([empty(1), ...logs(2), empty(2), ...logs(40, 2)]);
      store.setMembership('voter');
      store.append(old, 2);
      const kept = old.slice(0, 2);
      const fresh = buildLog([...logs(1, 3), empty(3), ...logs(1, 3)], kept.at(-1));
      store.append(fresh, 2);
      for (const when of ['at once', 'reopened']) {
        if (when === 'reopened') await reopen();
        expectLog([...kept, ...fresh]);
        expect([1, 2, 3, 4].map((logNumber) => store.indexOfLog(logNumber))).toEqual([2, 3, 5, null]);
      }
    });

    test('the whole uncommitted log may be replaced', async () => {
      store.setMembership('voter');
      store.append(buildLog(logs(5)), 0);
      const fresh = buildLog([empty(2)]);
      store.append(fresh, 1);
      await reopen();
      expectLog(fresh);
      expect(store.indexOfLog(1)).toBeNull();
    });

    test('read returns as many entries as fit, and at least one', () => {
      const entries = buildLog(logs(10));
      const size = entries[0]?.bytes.length ?? 0;
      store.setMembership('voter');
      store.append(entries, 0);
      expect(indexesOf(store.read(2, 3 * size, 10))).toEqual([2, 3, 4]);
      expect(indexesOf(store.read(2, 3 * size - 1, 10))).toEqual([2, 3]);
      expect(indexesOf(store.read(2, 1, 10))).toEqual([2]);
      expect(indexesOf(store.read(2, Infinity, 2))).toEqual([2, 3]);
      expect(indexesOf(store.read(9, Infinity, 10))).toEqual([9, 10]);
      expect(store.read(11, Infinity, 10)).toEqual([]);
      expect(() => store.read(0, Infinity, 10)).toThrow(InvariantError);
    });

    test('the logs of a key are found, the latest first, whatever its text', async () => {
      const specs = KEYS.flatMap((key) => [
        { term: 1, key },
        empty(1),
        { term: 1, key: `${key.slice(0, 9)}x` },
      ]);
      const entries = buildLog([...specs, ...specs]);
      store.setMembership('voter');
      store.append(entries, 10);
      for (const when of ['at once', 'reopened']) {
        if (when === 'reopened') await reopen();
        for (const [at, key] of KEYS.entries()) {
          const [first, second] = [3 * at + 1, 3 * at + 1 + specs.length];
          expect([when, key, indexesOfKey(store, key)]).toEqual([when, key, [second, first]]);
          const below = [second + 1, second, first + 1, first].map((index) => lastOfKey(store, key, index));
          expect(bytesOf(below)).toEqual(
            bytesOf([second, first, first, 0].map((index) => entries[index - 1] ?? null)),
          );
        }
        for (const key of ['', 'k\0', 'K', 'keys', 'x'.repeat(5000)])
          expect(indexesOfKey(store, key)).toEqual([]);
      }
    });

    test('a conflicting suffix is not found by its keys any more', async () => {
      const key = (name: string, term: number): { term: number; key: string } => ({ term, key: name });
      store.setMembership('voter');
      store.append(buildLog([key('a', 1), key('b', 1), key('a', 1), key('b', 1)]), 2);
      store.append(buildLog([key('c', 2), key('a', 2)], store.entryAt(2)), 2);
      for (const when of ['at once', 'reopened']) {
        if (when === 'reopened') await reopen();
        expect(['a', 'b', 'c'].map((name) => indexesOfKey(store, name))).toEqual([[4, 1], [2], [3]]);
      }
    });

    test('stores entries of the largest size, and entries that were read stay valid after more reads and writes', async () => {
      const entries = buildLog([...logs(2, 1, VALUE_BYTES_MAX), ...logs(3), ...logs(1, 1, 40_000)]);
      store.setMembership('voter');
      store.append(entries, 0);
      await reopen();
      const read = [1, 2, 3, 6].map((index) => store.entryAt(index));
      store.append(buildLog(logs(50, 1, 2000), entries.at(-1)), 0);
      store.read(1, Infinity, Infinity);
      expect(bytesOf(read)).toEqual(bytesOf([0, 1, 2, 5].map((at) => entries[at] ?? null)));
    });

    test('keeps the data of a call when the process is killed right after it', async () => {
      const entries = buildLog([empty(4), ...logs(300, 4), empty(5)]);
      await crashAfter(asVoter, saveTerm(5, 'abc'), append(entries, 200));
      expect(store.membership).toBe('voter');
      expect(store.hardState).toEqual({ term: 5, votedFor: 'abc' });
      expect(store.commitIndex).toBe(200);
      expectLog(entries);
      const fresh = buildLog(logs(2, 6), entries[200]);
      await crashAfter(saveTerm(6), append(fresh, 202), append([], 203));
      expect(store.hardState).toEqual({ term: 6, votedFor: null });
      expect(store.commitIndex).toBe(203);
      expectLog([...entries.slice(0, 201), ...fresh]);
    });

    test('trimTo drops the entries up to the floor, and keeps all after it', async () => {
      const entries = buildLog([empty(1), ...logs(3), empty(2), ...logs(60, 2, 300)]);
      store.setMembership('voter');
      store.append(entries, 40);
      store.trimTo(entryAt(entries, 6));
      for (const when of ['at once', 'reopened']) {
        if (when === 'reopened') await reopen();
        expect([store.floor.index, store.floor.logNumber, store.floor.term]).toEqual([6, 4, 2]);
        expect(bytesOf(store.read(7, Infinity, Infinity))).toEqual(bytesOf(entries.slice(6)));
        expect([5, 6, 7].map((index) => store.entryAt(index)?.index)).toEqual([undefined, undefined, 7]);
        expect([3, 4, 5].map((logNumber) => store.indexOfLog(logNumber))).toEqual([null, null, 7]);
        expect(indexesOfKey(store, 'key').at(-1)).toBe(7);
        expect(() => store.read(6, Infinity, 10)).toThrow(InvariantError);
      }
      store.trimTo(entryAt(entries, 40));
      store.append(buildLog(logs(3, 5), entries[40]), 41);
      await reopen();
      expect(store.floor.index).toBe(40);
      expect(store.last?.index).toBe(44);
      expect(store.indexOfLog(40)).toBe(42);
    });

    test('beginAt replaces the log with one after a floor above commitIndex, and appends continue from there', async () => {
      const old = buildLog([empty(1), ...logs(30)]);
      const whole = buildLog([...logs(60, 2), empty(3), ...logs(3, 3)]);
      store.setMembership('rejoining');
      store.append(old, 20);
      const floor = entryAt(whole, 25);
      store.beginAt(floor, whole.slice(25, 30));
      for (const when of ['at once', 'reopened']) {
        if (when === 'reopened') await reopen();
        expect([store.floor.index, store.commitIndex, store.last?.index]).toEqual([25, 25, 30]);
        expect(bytesOf(store.read(26, Infinity, Infinity))).toEqual(bytesOf(whole.slice(25, 30)));
        expect(store.indexOfLog(25)).toBeNull();
        expect(indexesOfKey(store, 'key')).toEqual([30, 29, 28, 27, 26]);
      }
      store.append(whole.slice(30), 60);
      await reopen();
      expect(store.last?.bytes).toEqual(whole.at(-1)?.bytes);
      expect(store.indexOfLog(61)).toBe(62);
    });

    test('a trim that breaks the contract throws and changes nothing', async () => {
      const entries = buildLog(logs(5));
      const other = buildLog(logs(5, 1, 6));
      const refuse = (call: () => void): void => expect(call).toThrow(InvariantError);
      store.setMembership('voter');
      store.append(entries, 4);
      refuse(() => store.trimTo(entryAt(entries, 5)));
      refuse(() => store.trimTo(entryAt(other, 3)));
      refuse(() => store.beginAt(entryAt(other, 4), other.slice(4)));
      refuse(() => store.beginAt(entryAt(other, 5), []));
      store.append([], 5);
      refuse(() => store.trimTo(entryAt(entries, 5)));
      store.trimTo(entryAt(entries, 3));
      refuse(() => store.trimTo(entryAt(entries, 3)));
      refuse(() => store.trimTo(entryAt(entries, 2)));
      await reopen();
      expect([store.floor.index, store.commitIndex, store.last?.index]).toEqual([3, 5, 5]);
    });

    test('a call that breaks the contract throws and changes nothing', async () => {
      const entries = buildLog([...logs(2), ...logs(2, 3)]);
      const refuse = (call: () => void): void => expect(call).toThrow(InvariantError);
      refuse(() => store.saveHardState({ term: 1, votedFor: null }));
      refuse(() => store.append(entries, 0));
      refuse(() => store.setMembership('none'));
      store.setMembership('voter');
      refuse(() => store.setMembership('none'));
      refuse(() => store.append(entries.slice(1), 0));
      store.saveHardState({ term: 3, votedFor: null });
      refuse(() => store.saveHardState({ term: 2, votedFor: null }));
      store.append(entries, 2);
      refuse(() => store.append([], 1));
      refuse(() => store.append([], 5));
      refuse(() => store.append(entries.slice(1), 2));
      refuse(() => store.append(buildLog(logs(3, 3), entries[3]).slice(1), 2));
      refuse(() => store.append(buildLog(logs(1, 2), entries[3]), 2));
      const [one, , three] = buildLog(logs(3, 3), entries[3]);
      if (one !== undefined && three !== undefined) refuse(() => store.append([one, three], 2));
      await reopen();
      expectLog(entries);
      expect(store.hardState).toEqual({ term: 3, votedFor: null });
      expect(store.commitIndex).toBe(2);
    });

    test('refuses every call after close, and closing again does nothing', () => {
      store.close();
      store.close();
      expect(() => store.entryAt(1)).toThrow(InvariantError);
      expect(() => store.read(1, 1, 1)).toThrow(InvariantError);
      expect(() => store.append([], 0)).toThrow(InvariantError);
      expect(() => store.lastOfKey(Buffer.from('key'), 2)).toThrow(InvariantError);
      expect(() => store.setMembership('voter')).toThrow(InvariantError);
      expect(() => store.saveHardState({ term: 1, votedFor: null })).toThrow(InvariantError);
    });

    test('any sequence of appends and reopenings equals a plain array', async () => {
      await fc.assert(
        fc.property(fc.array(step, { maxLength: 12 }), async (steps) => {
          const own = makeDisk();
          let subject = await own.open();
          subject.setMembership('voter');
          let model: Entry[] = [];
          let committed = 0;
          for (const { reopenFirst, cut, commit, specs } of steps) {
            if (reopenFirst) {
              subject.close();
              subject = await own.open();
            }
            const kept = model.slice(0, Math.max(committed, model.length - cut));
            const term = (kept.at(-1)?.term ?? 0) + 1;
            const fresh = buildLog(
              specs.map((spec) => ({ ...spec, term })),
              kept.at(-1) ?? null,
            );
            if (fresh.length > 0) model = [...kept, ...fresh];
            committed = Math.min(model.length, committed + commit);
            subject.append(fresh, committed);
            expectEqual(subject, model, committed);
          }
          subject.close();
        }),
        { numRuns: runs(25, 10), seed: SEED },
      );
    });
  });
}

/** Printed by fast-check with a counterexample; fixed, so that a run can be repeated. */
const SEED = 20_261_125;

const step = fc.record({
  reopenFirst: fc.boolean(),
  cut: fc.oneof(fc.constant(0), fc.nat(60)),
  commit: fc.nat(10),
  specs: someSpecs(40, [200, 9000]),
});

function expectEqual(store: LogStore, model: readonly Entry[], committed: number): void {
  expect(store.commitIndex).toBe(committed);
  expect(bytesOf(store.read(1, Infinity, Infinity))).toEqual(bytesOf(model));
  const logsOfModel = model.filter(({ kind }) => kind === EntryKind.Log);
  for (const { logNumber, index } of logsOfModel) expect(store.indexOfLog(logNumber)).toBe(index);
  expect(store.indexOfLog(logsOfModel.length + 1)).toBeNull();
  for (const key of KEYS) {
    const ofKey = model.filter((entry) => hasKey(entry, Buffer.from(key)));
    expect(indexesOfKey(store, key)).toEqual(indexesOf(ofKey).reverse());
  }
}

function entryAt(entries: readonly Entry[], index: number): Entry {
  const entry = entries[index - 1];
  if (entry === undefined) throw new Error(`no entry ${index}`);
  return entry;
}

function bytesOf(entries: readonly (Entry | null)[]): (string | undefined)[] {
  return entries.map((entry) => entry?.bytes.toString('base64'));
}

function indexesOf(entries: readonly Entry[]): number[] {
  return entries.map(({ index }) => index);
}
