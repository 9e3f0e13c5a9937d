import * as fc from 'fast-check';
import { NEW_KEYS_A_STEP, WatchedKeys } from '../../../../src/mokka/log/WatchedKeys';
import { WATCHED_KEYS_MAX } from '../../../../src/limits/pushes';
import { hasKey, type Entry } from '../../../../src/entry/Entry';
import { encodePayload } from '../../../../src/entry/payload';
import { GENESIS } from '../../../../src/entry/LogPoint';
import { MemoryLogStore } from '../../../../src/storage/MemoryLogStore';
import { buildLog } from '../../../support/storage/logFixture';
import { runs } from '../../../support/runs';

const SEED = 20_261_128;

const payloadOf = (key: string): Buffer =>
  encodePayload({ id: { session: '00000000000000aa', nonce: 1 }, key, value: 'v' });

/** A leader's log: what is staged, and what is in the store. */
class Log {
  readonly store = new MemoryLogStore();
  readonly keys = new WatchedKeys(this.store);
  staged: Entry[] = [];
  all: Entry[] = [];

  constructor() {
    this.store.setMembership('voter');
  }

  stage(key: string): void {
    const last = this.all.at(-1) ?? null;
    const entries = buildLog([key === '' ? { term: 1, empty: true } : { term: 1, key }], last);
    for (const entry of entries) {
      this.staged.push(entry);
      this.all.push(entry);
      this.keys.staged(entry);
    }
  }

  save(count: number): void {
    this.store.append(this.staged.slice(0, count), 0);
    this.staged = this.staged.slice(count);
  }

  watch(key: string, isNext = true): boolean {
    return this.keys.watch(payloadOf(key), this.staged, isNext);
  }

  lastOf(key: string): number {
    return this.all.findLast((entry) => hasKey(entry, Buffer.from(key)))?.logNumber ?? 0;
  }
}

test('a watched key has the same last log as a plain scan of the log finds, at any time', async () => {
  const key = fc.constantFrom('a', 'b', 'c', 'd', '');
  const step = fc.oneof(
    { weight: 4, arbitrary: fc.record({ stage: key }) },
    { weight: 2, arbitrary: fc.record({ save: fc.nat(40) }) },
    { weight: 2, arbitrary: fc.record({ watch: key, isNext: fc.boolean() }) },
    { weight: 2, arbitrary: fc.record({ search: fc.nat(2) }) },
    { weight: 1, arbitrary: fc.record({ judge: key }) },
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 200, size: 'max' }), (steps) => {
      const log = new Log();
      for (const next of steps) {
        if ('stage' in next) log.stage(next.stage);
        else if ('save' in next) log.save(next.save);
        else if ('search' in next) log.keys.search(next.search);
        else if ('judge' in next) log.keys.checked(payloadOf(next.judge === '' ? 'a' : next.judge));
        else if (next.watch !== '') log.watch(next.watch, next.isNext);
        for (const each of ['a', 'b', 'c', 'd']) {
          const known = log.keys.lastOf(payloadOf(each));
          if (known !== null) expect([each, known]).toEqual([each, log.lastOf(each)]);
        }
      }
      for (const each of ['a', 'b', 'c', 'd']) {
        for (let left = 1000; !log.watch(each); left--) {
          expect(left).toBeGreaterThan(0);
          log.keys.search(1);
        }
        expect(log.keys.lastOf(payloadOf(each))).toBe(log.lastOf(each));
      }
    }),
    { numRuns: runs(200, 60), seed: SEED },
  );
});

test('the last log of a key without a log after the floor is reported as trimmed', () => {
  const log = new Log();
  for (const key of ['a', 'b', 'a', 'c', 'b']) log.stage(key);
  log.save(5);
  log.store.append([], 5);
  const floor = log.store.entryAt(3);
  if (floor === null) throw new Error('no entry');
  log.store.trimTo(floor);
  for (const key of ['a', 'b', 'c', 'd']) log.watch(key);
  log.keys.search(100);
  expect(['a', 'b', 'c', 'd'].map((key) => log.keys.lastOf(payloadOf(key)))).toEqual([
    'trimmed',
    5,
    4,
    'trimmed',
  ]);
  log.stage('d');
  expect(log.keys.lastOf(payloadOf('d'))).toBe(6);
});

test('a watched key without a log after a new floor is reported as trimmed, whether it had a log or none', () => {
  const log = new Log();
  for (const key of ['a', 'b', 'a', 'c', 'b']) log.stage(key);
  log.save(5);
  log.store.append([], 5);
  const known = (): unknown[] => ['a', 'b', 'c', 'd'].map((key) => log.keys.lastOf(payloadOf(key)));
  for (const key of ['a', 'b', 'c', 'd']) log.watch(key);
  log.keys.search(100);
  expect(known()).toEqual([3, 5, 4, 0]);
  const floor = log.store.entryAt(3);
  if (floor === null) throw new Error('no entry');
  log.store.trimTo(floor);
  expect(known()).toEqual(['trimmed', 5, 4, 'trimmed']);
});

test('a key is searched for down to the entry after the floor, and no further', () => {
  for (const floor of [0, 3]) {
    const entries = buildLog(Array.from({ length: 8 }, (_, at) => ({ term: 1, key: `key-${at + 1}` })));
    // A step looks at the entry right before its bound.
    const keys = new WatchedKeys({
      last: entries[7] ?? null,
      floor: floor === 0 ? GENESIS : { index: floor, term: 1, logNumber: floor, bytes: Buffer.alloc(32) },
      lastOfKey: (key, below) => {
        const entry = entries[below - 2];
        if (entry === undefined || below - 1 <= floor) throw new Error(`a step below ${below}`);
        return hasKey(entry, key) ? entry : below - 1;
      },
    });
    const lastOf = (key: string): unknown => {
      keys.watch(payloadOf(key), [], true);
      keys.search(100);
      return keys.lastOf(payloadOf(key));
    };
    expect(lastOf(`key-${floor + 1}`)).toBe(floor + 1);
    expect(lastOf('key-8')).toBe(8);
    expect(lastOf('none')).toBe(floor === 0 ? 0 : 'trimmed');
  }
});

test('one step ends the searches of NEW_KEYS_A_STEP keys without a log, or of one with a log', () => {
  const [entry = null] = buildLog([{ term: 1 }]);
  const searchesOf = (result: Entry | number) => {
    const lastOfKey = jest.fn(() => result);
    const keys = new WatchedKeys({ last: entry, floor: GENESIS, lastOfKey });
    for (let count = 0; count < 100; count++) keys.watch(payloadOf(`key-${count}`), [], false);
    keys.search(1);
    return lastOfKey.mock.calls.length;
  };
  expect([1, entry ?? 0, 2].map(searchesOf)).toEqual([NEW_KEYS_A_STEP, 1, 1]);
});

test('the key of the next push is searched for at once, with the steps that the last turn has left', () => {
  const [entry = null] = buildLog([{ term: 1 }]);
  const keys = new WatchedKeys({ last: entry, floor: GENESIS, lastOfKey: () => 1 });
  keys.search(1);
  const known = Array.from({ length: 20 }, (_, at) => keys.watch(payloadOf(`key-${at}`), [], true));
  expect([known.indexOf(false), keys.isSearching]).toEqual([NEW_KEYS_A_STEP, true]);
});

test('the next push gets a watch even at the limit, and clear drops all watches', () => {
  const log = new Log();
  log.stage('found');
  log.save(1);
  for (let count = 0; count < WATCHED_KEYS_MAX; count++) log.watch(`waits-${count}`, false);
  expect(log.watch('one more', false)).toBe(false);
  log.watch('found');
  expect(log.keys.isSearching).toBe(true);
  log.keys.search(1);
  expect(log.keys.lastOf(payloadOf('found'))).toBe(1);
  log.keys.clear();
  expect(log.keys.isSearching).toBe(false);
  expect(log.keys.lastOf(payloadOf('found'))).toBeNull();
});
