import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  CANDIDATES_MAX,
  FOLLOW_TURN_BYTES_MAX,
  KEY_STEP_BYTES,
  KEY_STEPS_A_TURN,
} from '../../../../src/limits/reads';
import {
  FOLLOW_TURN_PAGES_MAX,
  FOLLOW_PAGE_BYTES_MAX,
  FollowedPages,
} from '../../../../src/mokka/requests/FollowedPages';
import { buildLog, logs } from '../../../support/storage/logFixture';

const PAGE = buildLog(logs(1));

test('a shared page is not returned once its logs may not be read', () => {
  let readable = PAGE;
  const pages = new FollowedPages({ readFrom: () => readable, readOfKey: jest.fn(), candidates: jest.fn() });
  expect(pages.select(1, null).entries).toBe(PAGE);
  readable = [];
  expect(pages.select(1, null).entries).toEqual([]);
});

test('a new reader waits behind earlier ones, even if the turn has bytes left', async () => {
  const pages = new FollowedPages({ readFrom: () => PAGE, readOfKey: jest.fn(), candidates: jest.fn() });
  for (let count = 0; count < FOLLOW_TURN_PAGES_MAX; count++) pages.select(1, null);
  expect([pages.turn(), pages.turn()]).not.toContain(null);
  await nextTurn();
  expect(pages.turn()).not.toBeNull();
});

test('each log that is found by key counts as a page, so that few are read from the disk in a turn', () => {
  const entries = buildLog(logs(FOLLOW_TURN_BYTES_MAX / FOLLOW_PAGE_BYTES_MAX));
  const pages = new FollowedPages({
    readFrom: jest.fn(),
    readOfKey: () => ({ entries, next: 1000 }),
    candidates: jest.fn(),
  });
  pages.select(1, { bytes: Buffer.from('key'), isPrefix: false });
  expect(pages.turn()).not.toBeNull();
});

test('searches for a prefix that find nothing use up the budget of a turn', () => {
  const candidates = (_: Buffer, from: number) => ({ first: from + 1000, count: 0 });
  const pages = new FollowedPages({ readFrom: jest.fn(), readOfKey: jest.fn(), candidates });
  for (let count = 0; count < FOLLOW_TURN_PAGES_MAX; count++) {
    expect(pages.turn()).toBeNull();
    expect(pages.select(1, { bytes: Buffer.from('k'), isPrefix: true }).next).toBe(
      1 + 1000 * KEY_STEPS_A_TURN,
    );
  }
  expect(pages.turn()).not.toBeNull();
});

test('a search for a prefix takes fewer steps in a turn if they read much', () => {
  const candidates = (_: Buffer, from: number) => ({ first: from + 1, count: 0, bytes: 7 * KEY_STEP_BYTES });
  const pages = new FollowedPages({ readFrom: jest.fn(), readOfKey: jest.fn(), candidates });
  expect(pages.select(1, { bytes: Buffer.from('k'), isPrefix: true }).next).toBe(1 + KEY_STEPS_A_TURN / 8);
});

test.each([
  ['has read KEY_STEP_BYTES', 1, KEY_STEP_BYTES],
  ['has scanned a page', CANDIDATES_MAX, 5],
])('a search for a prefix ends its turn when it %s', (_, count, valueBytes) => {
  const entries = buildLog([
    { term: 1, valueBytes },
    { term: 1, valueBytes },
  ]);
  const pages = new FollowedPages({
    readFrom: (from) => entries.slice(from - 1, from),
    readOfKey: jest.fn(),
    candidates: (_prefix, first) => ({ first, count }),
  });
  expect(pages.select(1, { bytes: Buffer.from('k'), isPrefix: true }).next).toBe(2);
});

test('searches for a prefix at the end of the log use no budget', () => {
  const candidates = (_: Buffer, first: number) => ({ first, count: 0 });
  const pages = new FollowedPages({ readFrom: jest.fn(), readOfKey: jest.fn(), candidates });
  for (let count = 0; count < FOLLOW_TURN_PAGES_MAX; count++)
    pages.select(1, { bytes: Buffer.from('k'), isPrefix: true });
  expect(pages.turn()).toBeNull();
});
