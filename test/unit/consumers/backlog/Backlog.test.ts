import { backlogOf as backlogUpTo, entryAt, keyAt } from './parts';

const backlogOf = (behind: Record<string, number>) => backlogUpTo(behind, 10);

test.each([
  ['before the first event of its key is ignored', 'a', 4, { a: 5 }, 31],
  ['of a key that has caught up is ignored', 'b', 9, { a: 5 }, 31],
  ['of the first event of its key still counts', 'a', 5, { a: 5 }, 20],
  ['of a later event moves its key there', 'a', 9, { a: 9 }, 20],
  ['of an unread event leaves its key to the main reader', 'a', 10, {}, 20],
])('an inherited mark %s', (_, keyHash, index, behind, marksFrom) => {
  const backlog = backlogOf({ a: 5 });
  backlog.inheritMark({ keyHash, index }, 20);
  expect(backlog.progress(30)).toEqual(expect.objectContaining({ behind, marksFrom }));
});

test('inherited marks no longer count when their events were skipped with the trimmed ones', () => {
  const backlog = backlogOf({ a: 5 });
  backlog.inheritMark({ keyHash: 'a', index: 5 }, 20);
  backlog.inheritMark({ keyHash: 'b', index: 10 }, 21);
  for (const key of backlog.behind.values()) backlog.resume(key, 6);
  expect(backlog.progress(30).marksFrom).toBe(21);
  backlog.passTo(11);
  expect(backlog.progress(30).marksFrom).toBe(31);
});

test('trimmed marks count until no event up to their floor is needed', () => {
  const backlog = backlogOf({});
  backlog.marksFloor = 10;
  expect(backlog.progress(30).marksFrom).toBe(1);
  backlog.passTo(11);
  expect(backlog.progress(30).marksFrom).toBe(31);
});

test('a late read does not move the position back', () => {
  const backlog = backlogOf({});
  backlog.passTo(9);
  expect(backlog.next).toBe(10);
});

test('a result that the progress cannot show needs a mark, until it has one', () => {
  const backlog = backlogOf({ a: 5 });
  backlog.finish('b', 12);
  expect(backlog.unmarkedAhead).toEqual([{ keyHash: 'b', index: 12 }]);
  backlog.finish('b', 12, 20);
  expect([backlog.unmarkedAhead, backlog.progress(30).marksFrom]).toEqual([[], 20]);
});

test.each([
  [1, 1_048_576],
  [1024, 32_768],
])('each of %d keys that are behind may keep %d bytes in memory', (length, budget) => {
  const behind = Object.fromEntries(Array.from({ length }, (_, n) => [n, 1]));
  expect(backlogOf(behind).keyBudget).toBe(budget);
});

test('an event that is done frees its part of the budget', () => {
  const key = keyAt(Infinity);
  const add = (index: number) => key.add(entryAt(index, 10_000), 25_000);
  [1, 2].forEach(add);
  key.dropTo(1);
  [3, 4].forEach(add);
  expect([key.events.map(({ logNumber }) => logNumber), key.isWhole]).toEqual([[2, 3], false]);
});
