import { runSchedule } from './simulator/Schedule';

/** At least one schedule of each kind, and some whose write fails at a start, or while a feature is used. */
const FIXED_SEEDS = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 2_009_469, 5_000_470, 5_001_674];

test.each(FIXED_SEEDS)('the schedule of seed %d passes', async (seed) => {
  const schedule = { seed, size: null, plant: null, only: null, words: false };
  expect((await runSchedule(schedule)).failure).toBeNull();
});

test.each([30_002, 30_006, 30_012, 30_066])('the schedule of seed %d has pairs, and passes', async (seed) => {
  const schedule = { seed, size: null, plant: null, only: null, words: false };
  expect(await runSchedule(schedule)).toMatchObject({ failure: null, plan: { settings: { pairs: true } } });
});

test.each([40_001, 40_002, 40_011])('the schedule of seed %d moves money, and passes', async (seed) => {
  const { failure, words } = await runSchedule({ seed, size: null, plant: null, only: null, words: true });
  expect(failure).toBeNull();
  expect(words.join('\n')).toMatch(/the transaction \d+ on node \d gives \[/);
});
