import type { ConsumerStatus } from '../../../src/shared/consumers/consumerStatus';

/** The status of a stopped consumer that has nothing to do. */
export const IDLE_CONSUMER: ConsumerStatus = {
  name: 'idle',
  keyPrefix: '',
  instance: null,
  waiting: 0,
  hasMoreWaiting: false,
  oldest: null,
  failingKeys: 0,
  pausedKeys: 0,
  allKeysUntil: null,
  deadEvents: 0,
  pausedAt: null,
  isAtLimit: false,
  needed: 1,
  isPassedByTrim: false,
  holdsRetention: false,
  fault: null,
  problems: [],
};
