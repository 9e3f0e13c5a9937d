import { runClientSchedule } from './ClientSchedule';
import {
  appendsToLock,
  CONSUMER_SEEDS,
  HARM_SEEDS,
  OPERATOR_SEEDS,
  usesBusyKey,
  usesConsumer,
  usesLocks,
  usesPairs,
  usesTransactions,
  profileOf,
  WITH_DEATHS,
  WITH_WAITS_AND_BATCHES,
} from './profiles';

// One schedule for each feature, since new seeds may miss some. None of them guards a mended fault.
test.each([
  ['pairs', 'direct', usesPairs, 0],
  ['transactions', 'storm', usesTransactions, 0],
  ['a busy key', 'slow-syncs', usesBusyKey, 0],
  ['locks', 'balancer', usesLocks, 0],
  ['plain logs on the key of a lock', 'direct', appendsToLock, 0],
  ['a consumer', 'slow-syncs', usesConsumer, 0],
  ['a consumer and bad events', 'calm', usesConsumer, HARM_SEEDS],
  ['a consumer and its operator', 'distant', usesConsumer, OPERATOR_SEEDS],
  ['a consumer that waits', 'direct', usesConsumer, CONSUMER_SEEDS + WITH_WAITS_AND_BATCHES],
  ['dead events and their operator', 'direct', usesConsumer, OPERATOR_SEEDS + WITH_DEATHS],
])('the client keeps its rules with %s in the profile %s', async (_, profile, hasFeature, from) => {
  let seed = from;
  while (!hasFeature(seed) || profileOf(seed).name !== profile) seed++;
  const { failure } = await runClientSchedule({ seed, plant: null, words: false });
  expect({ seed, failure }).toEqual({ seed, failure: null });
});
