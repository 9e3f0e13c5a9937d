import { newSeeds } from '../support/share';
import { runSchedule } from './simulator/Schedule';

test.each(newSeeds(20))('the new schedule of seed %d passes', async (seed) => {
  const { failure } = await runSchedule({ seed, size: null, plant: null, only: null, words: false });
  expect(failure).toBeNull();
});
