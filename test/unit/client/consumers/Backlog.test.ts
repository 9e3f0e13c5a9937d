import type { LogEntry } from '../../../../src';
import { Backlog } from '../../../../src/client/consumers/Backlog';
import { BehindKey } from '../../../../src/client/consumers/BehindKey';

const backlogOf = (behind: Record<string, number>) =>
  new Backlog({ generation: 'g', next: 10, behind, marksFrom: 1, needed: 1 }, String, 30);

test.each([
  ['before the first event of its key is ignored', 'a', 4, { a: 5 }, 31],
  ['of a key that has caught up is ignored', 'b', 9, { a: 5 }, 31],
  ['of the first event of its key still counts', 'a', 5, { a: 5 }, 20],
  ['of a later event moves its key there', 'a', 9, { a: 9 }, 20],
  ['of an unread event leaves its key to the main reader', 'a', 10, {}, 20],
])('an inherited mark %s', (_, keyHash, index, behind, marksFrom) => {
  const backlog = backlogOf({ a: 5 });
  backlog.inheritMark({ keyHash, index }, 20);
  expect(backlog.progress()).toEqual(expect.objectContaining({ behind, marksFrom }));
});

test('inherited marks no longer count when their events were skipped with the trimmed ones', () => {
  const backlog = backlogOf({ a: 5 });
  backlog.inheritMark({ keyHash: 'a', index: 5 }, 20);
  backlog.inheritMark({ keyHash: 'b', index: 10 }, 21);
  for (const key of backlog.behind.values()) backlog.resume(key, 6);
  expect(backlog.progress().marksFrom).toBe(21);
  backlog.passTo(11);
  expect(backlog.progress().marksFrom).toBe(31);
});

test('trimmed marks count until no event up to their floor is needed', () => {
  const backlog = backlogOf({});
  backlog.marksFloor = 10;
  expect(backlog.progress().marksFrom).toBe(1);
  backlog.passTo(11);
  expect(backlog.progress().marksFrom).toBe(31);
});

test('a late read does not move the position back', () => {
  const backlog = backlogOf({});
  backlog.passTo(9);
  expect(backlog.next).toBe(10);
});

test('a commit that has failed no longer holds back the index from which marks count', () => {
  const [backlog, key] = [backlogOf({}), new BehindKey('a', 5)];
  backlog.beginCommit(key);
  backlog.committedTo(40);
  expect(backlog.progress().marksFrom).toBe(31);
  backlog.failed(key, { attempts: 1, error: '' });
  expect(backlog.progress().marksFrom).toBe(41);
});

test.each([
  [1, 262_144],
  [1024, 8192],
])('each of %d keys that are behind may keep %d characters in memory', (length, budget) => {
  const behind = Object.fromEntries(Array.from({ length }, (_, n) => [n, 1]));
  expect(backlogOf(behind).keyBudget).toBe(budget);
});

test('an event that is done frees its part of the budget', () => {
  const key = new BehindKey('a');
  const log = { key: 'a', value: { value: 'x'.repeat(10_000) } };
  const add = (index: number) => key.add({ index, log } as LogEntry, 25_000);
  add(1);
  add(2);
  key.shift();
  add(3);
  key.shift();
  expect(key.event?.index).toBe(3);
});
