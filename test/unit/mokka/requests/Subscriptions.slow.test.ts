import { getEventListeners } from 'node:events';
import * as fc from 'fast-check';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { RequestError } from '../../../../src/shared/requestErrors';
import { FOLLOW_TURN_BYTES_MAX, READERS_MAX } from '../../../../src/limits/reads';
import {
  FOLLOW_TURN_PAGES_MAX,
  FOLLOW_PAGE_ENTRIES_MAX,
  type FollowedLogs,
} from '../../../../src/mokka/requests/FollowedPages';
import { buildEntry, toLogEntry, type Entry } from '../../../../src/entry/Entry';
import { encodePayload } from '../../../../src/entry/payload';
import { Subscriptions } from '../../../../src/mokka/requests/Subscriptions';
import { allCandidates } from '../../../support/fakes/allCandidates';

/** A log of so many entries, that counts what is read of it. */
class CountedLogs implements FollowedLogs {
  last = 0;
  reads = 0;
  returned = 0;
  stopped = false;
  readonly readOfKey = jest.fn();
  readonly candidates = allCandidates;

  get committedLogNumber(): number {
    return this.last;
  }

  readFrom(index: number, _maxBytes: number, maxCount: number): Entry[] {
    if (this.stopped) throw new RequestError('NODE_UNREACHABLE', 'this node has stopped');
    const count = Math.max(0, Math.min(maxCount, this.last - index + 1));
    this.reads++;
    this.returned += count;
    return Array.from({ length: count }, (_, at) => logOf(index + at));
  }
}

function logOf(index: number): Entry {
  const payload = encodePayload({ id: { session: '00000000000000aa', nonce: index }, key: 'k', value: 'v' });
  return buildEntry({ index, term: 1, logNumber: index, createdAt: 0 }, payload, null);
}

let logs: CountedLogs;
let followers: Subscriptions;

beforeEach(() => {
  logs = new CountedLogs();
  followers = new Subscriptions(logs);
});

function commit(count: number): void {
  logs.last += count;
  followers.committedTo(logs.last);
}

/** Follows until the log `to` has come; the indexes that came. */
async function indexesTo(to: number, from = 1): Promise<number[]> {
  const indexes: number[] = [];
  for await (const { index } of followers.follow({ from })) {
    indexes.push(index);
    if (index === to) break;
  }
  return indexes;
}

const range = (from: number, to: number): number[] =>
  Array.from({ length: to - from + 1 }, (_, at) => from + at);

test('each log comes once, in order and without a gap, whenever it is committed and whoever else follows', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.integer({ min: 1, max: 700 }), { minLength: 1, maxLength: 6 }),
      fc.integer({ min: 1, max: 40 }),
      async (commits, from) => {
        logs = new CountedLogs();
        followers = new Subscriptions(logs);
        const end = commits.reduce((sum, count) => sum + count, 40);
        const following = [indexesTo(end), indexesTo(end, from)];
        for (const count of [40, ...commits]) {
          await nextTurn();
          commit(count);
        }
        expect(await Promise.all(following)).toEqual([range(1, end), range(from, end)]);
      },
    ),
    { numRuns: 30 },
  );
});

test('a subscriber that stops taking logs holds one page, and not the log', async () => {
  commit(100_000);
  const stalled = followers.follow();
  expect((await stalled.next()).value).toEqual(toLogEntry(logOf(1)));
  commit(100_000);
  await nextTurn();
  expect(logs.returned).toBe(FOLLOW_PAGE_ENTRIES_MAX);
  await stalled.return();
});

test('a waiting subscriber reads nothing until its log is committed', async () => {
  commit(5);
  const following = indexesTo(9, 8);
  for (let committed = 6; committed < 8; committed++) {
    await nextTurn();
    commit(1);
  }
  await nextTurn();
  expect(logs.reads).toBe(1);
  commit(2);
  expect(await following).toEqual([8, 9]);
});

test.each([
  ['before it begins', 0],
  ['while it waits', 3],
  ['between two logs', 2],
])('a signal ends a subscriber %s', async (_when, taken) => {
  commit(3);
  const control = new AbortController();
  const following = followers.follow({ signal: control.signal });
  for (let index = 1; index <= taken; index++)
    expect((await following.next()).value).toEqual(toLogEntry(logOf(index)));
  const next = taken === 3 ? following.next() : undefined;
  await nextTurn();
  control.abort();
  expect(await (next ?? following.next())).toEqual({ done: true, value: undefined });
});

test('a node that stops ends each subscriber with its error, the waiting ones at once', async () => {
  commit(2);
  const waiting = indexesTo(3);
  await nextTurn();
  logs.stopped = true;
  followers.readAgain();
  await expect(waiting).rejects.toMatchObject({ code: 'NODE_UNREACHABLE' });
  await expect(indexesTo(1)).rejects.toMatchObject({ code: 'NODE_UNREACHABLE' });
});

test.each([
  [
    'full pages',
    FOLLOW_PAGE_ENTRIES_MAX,
    Math.ceil(FOLLOW_TURN_BYTES_MAX / (FOLLOW_PAGE_ENTRIES_MAX * logOf(1).bytes.length)),
  ],
  ['short pages', 1, FOLLOW_TURN_PAGES_MAX],
])('of many readers of %s, only as many as fit get theirs in one turn', async (_, count, pagesATurn) => {
  commit(count);
  let served = 0;
  const following = Array.from({ length: 3 * pagesATurn }, () =>
    followers
      .followPages()
      .next()
      .then(() => served++),
  );
  const counts = [];
  for (let turn = 0; turn < 3; turn++) {
    for (let step = 0; step < 1000; step++) await Promise.resolve();
    counts.push(served);
    await nextTurn();
  }
  await Promise.all(following);
  expect(counts).toEqual([pagesATurn, 2 * pagesATurn, 3 * pagesATurn]);
});

test('readers at the same position get the same page, but not after the node has stopped', async () => {
  const readers = [1, 2, 3].map(() => followers.followPages().next());
  commit(2);
  const [first, ...others] = (await Promise.all(readers)).map(({ value }) => value);
  for (const page of others) expect(page).toBe(first);
  logs.stopped = true;
  await expect(followers.followPages().next()).rejects.toMatchObject({ code: 'NODE_UNREACHABLE' });
});

test('a reader that ends while it waits for its turn lets the others go on', async () => {
  commit(1);
  const readers = Array.from({ length: FOLLOW_TURN_PAGES_MAX + 2 }, () => followers.followPages());
  const pages = readers.map((reader) => reader.next());
  await readers[FOLLOW_TURN_PAGES_MAX]?.return();
  expect((await pages.at(-1))?.value).toHaveLength(1);
});

test('return ends a waiting subscriber at once, and frees its slot', async () => {
  const following = followers.follow();
  const next = following.next();
  await nextTurn();
  await nextTurn();
  expect(followers['waitingForAll']['readers'].size).toBe(1);
  await following.return();
  expect(await next).toEqual({ done: true, value: undefined });
  expect([followers['waitingForAll']['readers'].size, followers['count']]).toEqual([0, 0]);
});

test('a woken subscriber leaves the waiting ones, and an ended one leaves no listener on its signal', async () => {
  const control = new AbortController();
  const { signal } = control;
  const following = followers.follow({ signal });
  for (let index = 1; index <= 20; index++) {
    const next = following.next();
    await nextTurn();
    await nextTurn();
    commit(1);
    expect(await next).toEqual({ done: false, value: toLogEntry(logOf(index)) });
    expect(followers['waitingForAll']['readers'].size).toBe(0);
    expect(getEventListeners(signal, 'abort')).toHaveLength(1);
  }
  await following.return();
  expect(getEventListeners(signal, 'abort')).toHaveLength(0);
});

test.each([null, 'x', 1, { signal: new AbortController() }])('options %p are refused', async (options) => {
  const following = followers.follow(options as object);
  await expect(following.next()).rejects.toMatchObject({ code: 'BAD_ARGUMENT' });
});

test('a subscriber beyond the limit is BUSY, until another has ended', async () => {
  commit(1);
  const all = Array.from({ length: READERS_MAX }, () => followers.follow());
  for (const each of all) await each.next();
  await expect(indexesTo(1)).rejects.toMatchObject({ code: 'BUSY' });
  await all[0]?.return();
  expect(await indexesTo(1)).toEqual([1]);
  for (const each of all) await each.return();
});

test.each([0, -1, 1.5, NaN, Infinity, '1', null])('from %p is refused', async (from) => {
  const following = followers.follow({ from: from as number });
  await expect(following.next()).rejects.toMatchObject({ code: 'BAD_ARGUMENT' });
});

describe('a subscriber with a filter', () => {
  test('scans one page of other keys in a turn of the event loop', async () => {
    commit(100 * FOLLOW_PAGE_ENTRIES_MAX);
    const following = followers.follow({ keyPrefix: 'other' });
    const next = following.next();
    for (let step = 0; step < 1000; step++) await Promise.resolve();
    expect(logs.reads).toBe(1);
    await following.return();
    await next;
  });

  test('reports skipped logs only after the page before them was taken', async () => {
    logs.readOfKey.mockImplementation((_: Buffer, from: number) => ({
      entries: [logOf(from)],
      next: from + 10,
    }));
    const skips: number[] = [];
    const pages = followers.followPages({ key: 'k', onSkip: (next) => skips.push(next) });
    await pages.next();
    expect(skips).toEqual([]);
    expect((await pages.next()).value).toEqual([logOf(11)]);
    await pages.return();
    expect(skips).toEqual([11]);
  });
});
