import { newSeeds } from '../../support/share';
import { runClientSchedule } from './ClientSchedule';
import {
  CONSUMER_SEEDS,
  HARM_SEEDS,
  OPERATOR_SEEDS,
  PROFILES,
  WITH_DEATHS,
  WITH_WAITS_AND_BATCHES,
} from './profiles';

/** Four seeds with locks, each with faults. */
const WITH_LOCKS = newSeeds(4).map((seed) => (seed % 1_000_000) * 1000 + 600 + (seed % 6));

/** Four seeds with a consumer. At least two of them have faults. */
const WITH_CONSUMER = newSeeds(4).map((seed) => CONSUMER_SEEDS + 3 * seed);

const WITH_HARM = newSeeds(4).map((seed) => HARM_SEEDS + 3 * seed);

const WITH_OPERATOR = newSeeds(4).map((seed) => OPERATOR_SEEDS + 3 * seed);

/** The same kinds, with `minAgeMs`, RetryLater and batches. */
const WITH_WAITS = [...WITH_CONSUMER, ...WITH_HARM, ...WITH_OPERATOR].map(
  (seed) => seed + WITH_WAITS_AND_BATCHES,
);

/** Half of those, with dead events. */
const WITH_DEAD_EVENTS = [...WITH_CONSUMER, ...WITH_HARM, ...WITH_OPERATOR, ...WITH_WAITS]
  .filter((_, at) => at % 2 === 0)
  .map((seed) => seed + WITH_DEATHS);

/** Each profile twice. */
test.each([
  ...newSeeds(2 * PROFILES.length),
  ...WITH_LOCKS,
  ...WITH_CONSUMER,
  ...WITH_HARM,
  ...WITH_OPERATOR,
  ...WITH_WAITS,
  ...WITH_DEAD_EVENTS,
])('the client keeps its rules in the new schedule of seed %d', async (seed) => {
  expect((await runClientSchedule({ seed, plant: null, words: false })).failure).toBeNull();
});
