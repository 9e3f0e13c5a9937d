import type { MemberStatus } from '../../../../src/api';
import { clusterMembers } from '../../../../src/mokka/changes/MemberRequests';
import type { RegisteredMember } from '../../../../src/storage/MemberRegister';

const FOUNDERS = { size: 3, fingerprint: 'ab'.repeat(32) };

function member(number: number, more: Partial<RegisteredMember> = {}): RegisteredMember {
  return { number, address: `tcp://10.0.0.1:${2000 + number}/${number}`, role: 'voter', ...more };
}

function status(node: number, role: MemberStatus['role']): MemberStatus {
  return { node, address: '', role, reachable: true, behind: 0, clockOffset: 0, version: '0.3.0' };
}

const learner = member(3, { role: 'learner', replaces: 2 });
const LED = [status(0, 'leader'), status(1, 'follower')];

test('without a leader the list of members is marked as possibly old, with or without a running change', () => {
  const unled = [status(0, 'follower'), status(1, 'unknown')];
  for (const members of [
    [member(0), member(1)],
    [member(0), member(1), learner],
  ])
    expect(clusterMembers({ version: 4, members }, unled, FOUNDERS).waitsFor).toMatch(
      /^this node knows no leader: the list may be old/,
    );
  expect(clusterMembers({ version: 4, members: [member(0), member(1)] }, LED, FOUNDERS).waitsFor).toBeNull();
});

test('a learner replaces a member only while that is there', () => {
  const replaced = (...members: RegisteredMember[]): (number | null)[] =>
    clusterMembers({ version: 4, members }, LED, FOUNDERS).members.map(({ replaces }) => replaces);
  expect(replaced(member(0), member(2), learner)).toEqual([null, null, 2]);
  expect(replaced(member(0), member(1), learner)).toEqual([null, null, null]);
});

test.each([
  [7, 'lacks 7 entries'],
  [0, 'does not vote yet'],
  [null, 'does not vote yet'],
])('a linked learner that is %s behind is not said to receive the log', (behind, state) => {
  const statuses = [...LED, { ...status(3, 'follower'), behind }];
  const { waitsFor } = clusterMembers({ version: 4, members: [member(0), learner] }, statuses, FOUNDERS);
  expect(waitsFor).toBe(`node 3 ${state}: if that persists, run info on node 3`);
});
