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

test('the simulator does not count a failed write as kept when its process dies in the same event', async () => {
  const schedule = { seed: 100_559, size: 3, plant: null, only: null, words: false };
  expect((await runSchedule(schedule)).failure).toBeNull();
});

test('a leader whose clock is hours behind, and that knows one other clock, dates no log too early', async () => {
  const schedule = { seed: 172_849_764, size: null, plant: null, only: null, words: false };
  expect((await runSchedule(schedule)).failure).toBeNull();
});

test.each([
  ['keeps the only disk that knows of a third voter', 9_742_417],
  ['restarts a wiped founder whose first file lists only removed members', 431_403_139],
  ['heals a majority without the replaced one of seven voters', 725_226_294],
  ['keeps the only disk from which a former leader can learn that its removal was undone', 3_494_488_639],
  ['trims by age after a leader whose clock was seconds ahead', 2_198_676_908],
  ['checks a new leader whose store has failed unnoticed', 3_100_001_385],
  ['waits for new members whose limits let them copy one entry for each sync', 771_140_143],
  ['keeps its leader while a follower is cut off, and appends wait for syncs', 50_126],
])('a schedule %s', async (_what, seed) => {
  const schedule = { seed, size: null, plant: null, only: null, words: false };
  expect((await runSchedule(schedule)).failure).toBeNull();
});
