import { TRANSACTIONS } from '../../../../src/mokka/members/ClusterLevel';
import { LeaderLevel } from '../../../../src/mokka/pairs/LeaderLevel';

test('a leader allows a feature only once a quorum has saved its level, and tries again after a failure', () => {
  const outcomes = [false, true];
  const level = new LeaderLevel(
    {
      obstacleTo: () => null,
      isOpenToAll: () => true,
      raise: (_feature, done) => done(outcomes.shift() ?? false),
    },
    { isKnown: true },
    { unread: 0 },
  );
  const allowed = [1, 2].map(() => (level.prepare(TRANSACTIONS), level.allows(TRANSACTIONS)));
  expect(allowed).toEqual([false, true]);
});
