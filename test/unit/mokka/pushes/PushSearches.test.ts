import { buildEntry, hasKey, type Entry } from '../../../../src/entry/Entry';
import { encodePayload } from '../../../../src/entry/payload';
import { GENESIS } from '../../../../src/entry/LogPoint';
import { PUSH_SEARCHES_MAX, PushSearches } from '../../../../src/mokka/pushes/PushSearches';
import { makePush } from './makePush';

const SESSION = '00000000000000aa';
const RANGE = 10;

/** A log in which the entry at each index has that nonce. */
function searched(length: number, keyAt: (index: number) => string = () => 'k') {
  const entries = Array.from({ length }, (_, at) => {
    const index = at + 1;
    const payload = encodePayload({ id: { session: SESSION, nonce: index }, key: keyAt(index), value: 'v' });
    return buildEntry({ index, term: 1, logNumber: index, createdAt: 0 }, payload, null);
  });
  const log = {
    commitIndex: length,
    floor: GENESIS,
    keys: [] as string[],
    lastOfKey(key: Buffer, below: number): Entry | number {
      log.keys.push(key.toString());
      return (
        entries.findLast(
          (entry) => entry.index < below && entry.index > log.floor.index && hasKey(entry, key),
        ) ?? 1
      );
    },
  };
  const results: Record<number, string> = {};
  const searches = new PushSearches(log, RANGE, {
    found: ({ id }, { index }) => (results[id.nonce] = `at ${index}`),
    missing: ({ id }, to) => (results[id.nonce] = `not up to ${to}`),
  });
  const add = (nonce: number, since: number, key = 'k') => {
    const push = Object.assign(makePush({ id: { session: SESSION, nonce }, key }), { since });
    searches.add(push, since);
    return push;
  };
  const finish = () => {
    while (searches.hasWork) searches.step(1);
    return results;
  };
  return { log, searches, add, finish };
}

test('a push is found at each index after its since, up to the last committed one', () => {
  for (let index = 4; index <= 35; index++) {
    const { add, finish } = searched(35, (at) => (at % 3 === index % 3 ? 'k' : 'other'));
    add(index, 3);
    expect(finish()).toEqual({ [index]: `at ${index}` });
  }
});

test('pushes of one key share one pass, and a missing one gets the index that it reached', () => {
  const { log, add, finish } = searched(35);
  for (const [nonce, since] of [
    [30, 20],
    [7, 5],
    [99, 5],
  ] as const)
    add(nonce, since);
  expect(finish()).toEqual({ 7: 'at 7', 30: 'at 30', 99: 'not up to 35' });
  expect(log.keys).toHaveLength(30);
});

test.each([[0], [3]])(
  'a trim past its since after %i steps leaves a missing push unknown, and no other',
  (steps) => {
    const { log, searches, add, finish } = searched(35);
    for (const [nonce, since] of [
      [98, 7],
      [99, 8],
      [20, 2],
    ] as const)
      add(nonce, since);
    searches.step(steps);
    log.floor = { ...GENESIS, index: 8 };
    expect(finish()).toEqual({ 20: 'at 20', 98: 'not up to null', 99: 'not up to 35' });
  },
);

test.each([
  ['the same since continues', 0, 80],
  ['another since begins again', 1, 99],
])('the repeat of a push that ended during its search with %s', (_, since, reads) => {
  const { log, searches, add, finish } = searched(100);
  const first = add(999, 0);
  searches.step(RANGE + 5);
  first.ended = true;
  expect(finish()).toEqual({});
  log.keys.length = 0;
  add(999, since);
  expect(finish()).toEqual({ 999: 'not up to 100' });
  expect(log.keys).toHaveLength(reads);
});

test('searches take steps in turn, and no more than their limit run at once', () => {
  const keys = Array.from({ length: PUSH_SEARCHES_MAX + 1 }, (_, at) => `k${at}`);
  const { log, searches, add, finish } = searched(100, (index) => `k${index % keys.length}`);
  for (const [at, key] of keys.entries()) add(1000 + at, 0, key);
  searches.step(2 * PUSH_SEARCHES_MAX);
  expect([...new Set(log.keys)]).toEqual(keys.slice(0, -1));
  expect(Object.keys(finish())).toHaveLength(keys.length);
});

test('the search for a key without logs takes few steps, however long the log is', () => {
  const { log, add, finish } = searched(100 * RANGE);
  add(9999, 0, 'rare');
  expect(finish()).toEqual({ 9999: `not up to ${100 * RANGE}` });
  expect(log.keys).toHaveLength(7);
});
