import { leaderOfMembers, type LeaderOfMembersParts } from '../../../../src/mokka/changes/MemberChanges';
import type { ChangeRefusal } from '../../../../src/mokka/messages/shapes';

const VOTERS = ['a', 'b', 'c'];

/** The answer of the leader a to a first change, when the stores of `unfit` cannot save a register. */
function begin(unfit: readonly string[], away: readonly string[] = []): ChangeRefusal | null | undefined {
  const parts = {
    self: 'a',
    members: { voters: VOTERS, canChange: !unfit.includes('a') },
    reports: { savesNoMembers: (member: string) => member !== 'a' && unfit.includes(member) },
    links: { linkState: (member: string) => ({ connected: !away.includes(member) }) },
    joined: { numberOf: (member: string) => VOTERS.indexOf(member) },
    level: { use: (_feature: unknown, done: (refusal: null) => void) => done(null) },
    election: { memberUpdates: { rewriteInTerm: () => undefined } },
  };
  let answer: ChangeRefusal | null | undefined;
  leaderOfMembers(parts as unknown as LeaderOfMembersParts).begin((refusal) => (answer = refusal));
  return answer;
}

test.each([
  ['node 0', ['a']],
  ['node 1 and node 2', ['b', 'c']],
])('a change is refused, and names %s, when their stores cannot save members', (names, unfit) => {
  expect(begin(unfit)).toEqual({
    code: 'CHANGE_REFUSED',
    message: expect.stringMatching(`^${names} cannot save a change of members`) as string,
  });
});

test('a change begins when the only member whose store cannot save members is away', () => {
  expect(begin(['c'], ['c'])).toBeNull();
});
