import type { MemberChange } from '../../../../src/api';
import { MEMBER_CHANGES_WAITING_MAX } from '../../../../src/limits/election';
import { MemberChanges, type ChangingLeader } from '../../../../src/mokka/changes/MemberChanges';
import { Members } from '../../../../src/mokka/members/Members';
import type { ChangeRefusal } from '../../../../src/mokka/messages/shapes';
import type { RegisteredMember } from '../../../../src/storage/MemberRegister';
import { MemoryLogStore } from '../../../../src/storage/MemoryLogStore';

const [a, b, c, d] = ['0a', '0b', '0c', '0d'].map((byte) => byte.repeat(65)) as [
  string,
  string,
  string,
  string,
];
const addressOf = (key: string): string => `tcp://10.0.0.1:2000/${key}`;
const founders: RegisteredMember[] = [a, b, c].map((key, number) => ({
  number,
  address: `tcp://10.0.0.1:${2001 + number}/${key}`,
  role: 'voter',
}));
const ADD: MemberChange = { type: 'add', address: addressOf(d) };

/** Node a leads term 3 of a, b and c, unless a test says else. */
let members: Members;
let saved: { isSaved: boolean };
let leader: { -readonly [Name in keyof ChangingLeader]: ChangingLeader[Name] };
let changes: MemberChanges;
let begun: ((refusal: ChangeRefusal | null) => void)[];
let outcomes: unknown[];

function saveRegister(
  next: { members: readonly RegisteredMember[]; nextNumber: number },
  version: number,
): void {
  members.adopt({ ...next, members: [...next.members], term: 3, version, electors: [a, b, c] });
}

function ask(change: MemberChange): void {
  changes.request(change, (outcome) => outcomes.push(outcome));
}

/** The cluster has a register already. */
function beginFirst(): void {
  saveRegister({ members: founders, nextNumber: 3 }, 0);
}

beforeEach(() => {
  const store = new MemoryLogStore();
  store.setMembership('voter');
  store.setLevel(1);
  const nodes = new Map([b, c].map((key) => [key, null]));
  const first = (): { members: RegisteredMember[]; nextNumber: number } => ({
    members: founders,
    nextNumber: 3,
  });
  members = new Members({ store, self: a, nodes, changed: null, founders: first });
  saved = { isSaved: true };
  begun = [];
  outcomes = [];
  leader = {
    withAddresses: (register) => register,
    self: a,
    term: 3,
    isCommitShared: true,
    hears: (key) => key !== d,
    behind: () => 0,
    lacksDisk: () => false,
    hasRegister: () => true,
    begin: (done) => void begun.push(done),
    change: (next) => saveRegister(next, members.version.version + 1),
    handOver: jest.fn(),
  };
  changes = new MemberChanges(members, saved, leader);
});

test('the first change waits until the cluster is prepared for it', () => {
  ask(ADD);
  changes.tick();
  expect([begun.length, members.register, outcomes]).toEqual([1, null, []]);
  beginFirst();
  begun[0]?.(null);
  changes.tick();
  expect(members.find(d)).toMatchObject({ number: 3, role: 'learner' });
});

test('a change that is refused or done already does not prepare the cluster', () => {
  ask({ type: 'remove', node: 7 });
  ask({ type: 'add', address: founders[1]?.address ?? '' });
  expect(outcomes).toEqual([
    { code: 'NOT_FOUND', message: 'there is no node 7: the members are 0, 1, 2' },
    null,
  ]);
  expect(begun).toEqual([]);
});

test('a refusal to prepare the cluster answers all waiting changes', () => {
  ask(ADD);
  ask({ type: 'remove', node: 2 });
  const refusal = { code: 'CHANGE_REFUSED', message: 'node 2 runs 0.2.0: upgrade it first' } as const;
  begun[0]?.(refusal);
  expect(outcomes).toEqual([refusal, refusal]);
});

test('a change is answered when a majority has saved it, and the next one waits for that', () => {
  beginFirst();
  ask(ADD);
  saved.isSaved = false;
  ask({ type: 'remove', node: 2 });
  changes.tick();
  expect([members.version.version, outcomes]).toEqual([1, []]);
  saved.isSaved = true;
  changes.tick();
  expect([members.version.version, outcomes]).toEqual([2, [null]]);
});

test.each([
  ['a majority has not saved the present members', () => (saved.isSaved = false)],
  [
    'a majority lacks a committed entry, or none of this term is committed',
    () => (leader.isCommitShared = false),
  ],
])('nothing changes while %s', (_, prepare) => {
  beginFirst();
  prepare();
  ask(ADD);
  changes.tick();
  expect(members.version.version).toBe(0);
});

test('a register of an earlier term is not changed', () => {
  beginFirst();
  leader.term = 4;
  ask(ADD);
  expect(members.version.version).toBe(0);
});

test('a request to a node that no longer leads ends with "no leader"', () => {
  beginFirst();
  saved.isSaved = false;
  ask(ADD);
  leader.term = null;
  changes.tick();
  ask(ADD);
  expect(outcomes).toEqual(['no leader', 'no leader']);
});

test('requests above the limit are dropped, since they come again', () => {
  beginFirst();
  saved.isSaved = false;
  for (let count = 0; count <= MEMBER_CHANGES_WAITING_MAX; count++) ask(ADD);
  leader.term = null;
  changes.tick();
  expect(outcomes).toHaveLength(MEMBER_CHANGES_WAITING_MAX);
});

test('a leader that is to leave hands over', () => {
  beginFirst();
  ask({ type: 'remove', node: 0 });
  changes.tick();
  changes.tick();
  expect(leader.handOver).toHaveBeenCalled();
  expect(members.isVoter(a)).toBe(true);
});
