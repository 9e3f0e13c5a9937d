import { newSeeds } from '../support/share';
import { runSchedule } from './simulator/Schedule';

test.each(newSeeds(20))('the new schedule of seed %d passes', async (seed) => {
  const { failure } = await runSchedule({ seed, size: null, plant: null, only: null, words: false });
  expect(failure).toBeNull();
});

test.each([
  ['a put with a TTL is not retried at a node of 0.5.0', 288172982],
  ['a packet for one release does not reach the next process of another', 288175442],
  ['the entry of one trim does not make retention copy the same pairs again', 288175902],
  ['a first transaction commits although the only follower is removed meanwhile', 912325512],
])('%s', async (_, seed) => {
  const { failure } = await runSchedule({ seed, size: null, plant: null, only: null, words: false });
  expect(failure).toBeNull();
});
