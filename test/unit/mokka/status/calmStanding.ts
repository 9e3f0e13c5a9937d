import type { Facts } from '../../../../src/mokka/status/problem';

/** A voter of three without a leader, where nothing else is known to be wrong. */
export const CALM: Facts = {
  membership: 'voter',
  hasLeader: false,
  isRemoved: false,
  lacksRegister: false,
  size: 3,
  quorum: 2,
  isListening: false,
  isCalledByStranger: false,
  refusing: [],
  missing: [],
  foreign: [],
  diverged: null,
  unreachable: [],
  address: 'tcp://10.0.0.1:2000',
  unreachedAt: null,
  leaderOfOthers: null,
  lost: [],
  notReaching: [],
  silent: [],
  slowDisk: null,
};
