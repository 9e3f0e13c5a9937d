import type { MemberChange } from '../../../../src/api';
import { demoMembers } from '../../../../src/config/members/demoCluster';
import { MEMBERS_MAX } from '../../../../src/limits/config';
import { planChange, nextChange, type MembersView } from '../../../../src/mokka/changes/changeRules';
import type { MemberRegister, RegisteredMember } from '../../../../src/storage/MemberRegister';

/** Members are named by their numbers. Node 0 leads. */

function addressOf(number: number, port = 2000 + number): string {
  return `tcp://10.0.0.1:${port}/${(16 + number).toString(16).repeat(65)}`;
}

function member(
  number: number,
  role: RegisteredMember['role'] = 'voter',
  replaces?: number,
): RegisteredMember {
  return { number, address: addressOf(number), role, ...(replaces === undefined ? {} : { replaces }) };
}

function registerOf(...members: RegisteredMember[]): MemberRegister {
  const nextNumber = Math.max(...members.map(({ number }) => number)) + 1;
  return { term: 3, version: 2, members, nextNumber, electors: [] };
}

const THREE = [member(0), member(1), member(2)];

/** The members that do not answer, and how many entries each lacks; by number. */
let silent: number[];
let behind: Record<number, number | null>;

const numberOf = (publicKey: string): number => parseInt(publicKey.slice(0, 2), 16) - 16;
const view: MembersView = {
  self: addressOf(0).split('/').at(-1) ?? '',
  hears: (publicKey) => !silent.includes(numberOf(publicKey)),
  behind: (publicKey) => behind[numberOf(publicKey)] ?? 0,
  lacksDisk: () => false,
  hasRegister: () => true,
};

beforeEach(() => {
  silent = [];
  behind = {};
});

/** The members after the next step, as `number role`; a string for another result. */
function step(...members: RegisteredMember[]): string[] | string | null {
  const next = nextChange(registerOf(...members), view);
  return next?.do === 'save'
    ? next.members.map(({ number, role }) => `${number} ${role}`)
    : (next?.do ?? null);
}

describe('the leader’s next step', () => {
  test('there is none while all are voters', () => {
    expect(step(...THREE)).toBeNull();
  });

  test('a learner becomes a voter when it has caught up, and not before', () => {
    const members = [...THREE, member(3, 'learner')];
    behind = { 3: 1001 };
    expect(step(...members)).toBeNull();
    behind = { 3: null };
    expect(nextChange(registerOf(...members), { ...view, behind: () => null })).toBeNull();
    behind = { 3: 1000 };
    expect(step(...members)).toEqual(['0 voter', '1 voter', '2 voter', '3 voter']);
  });

  test('a replacement is two steps: the new member votes first, then the old one leaves', () => {
    const first = nextChange(registerOf(...THREE, member(3, 'learner', 2)), view);
    expect(first).toEqual({
      do: 'save',
      members: [member(0), member(1), member(2, 'leaving'), member(3)],
    });
    expect(step(member(0), member(1), member(2, 'leaving'), member(3))).toEqual([
      '0 voter',
      '1 voter',
      '3 voter',
    ]);
  });

  test('no voter leaves while the others need one that has lost its data', () => {
    const wiped = { ...view, behind: (key: string) => (numberOf(key) === 1 ? null : 0) };
    const members = registerOf(member(0), member(1), member(2, 'leaving'));
    expect(nextChange(members, wiped)).toBeNull();
    expect(nextChange(members, view)).not.toBeNull();
  });

  test('a silent member is removed before the new one has caught up', () => {
    silent = [2];
    behind = { 3: 5000 };
    expect(step(...THREE, member(3, 'learner', 2))).toEqual(['0 voter', '1 voter', '3 learner']);
  });

  test('a running member that has answered no append yet stays, unless it has lost its disk', () => {
    const members = registerOf(...THREE, member(3, 'learner', 2));
    const late = { ...view, behind: (key: string) => (numberOf(key) < 2 ? 0 : null) };
    expect(nextChange(members, late)).toBeNull();
    expect(nextChange(members, { ...late, lacksDisk: (key) => numberOf(key) === 2 })).toEqual({
      do: 'save',
      members: [member(0), member(1), member(3, 'learner', 2)],
    });
  });

  test('a voter leaves only when a majority of the others has saved the present register', () => {
    const members = registerOf(member(0), member(1), member(2, 'leaving'));
    expect(nextChange(members, { ...view, hasRegister: (key) => numberOf(key) === 2 })).toBeNull();
    expect(nextChange(members, { ...view, hasRegister: (key) => numberOf(key) === 1 })).not.toBeNull();
  });

  test('with seven voters the old one is removed first', () => {
    const seven = Array.from({ length: MEMBERS_MAX }, (_, number) => member(number));
    expect(step(...seven, member(7, 'learner', 6))).toHaveLength(MEMBERS_MAX);
    expect(step(...seven, member(7, 'learner'))).toBeNull();
  });

  test('a leader that is to leave hands over, unless it is the only voter', () => {
    expect(step(member(0, 'leaving'), member(1))).toBe('hand over');
    expect(step(member(0, 'leaving'))).toBeNull();
  });

  test('nothing is done that would leave no majority that answers', () => {
    silent = [1];
    expect(step(member(0), member(1), member(2, 'leaving'))).toBeNull();
    silent = [1, 2];
    expect(step(...THREE, member(3, 'learner'))).toBeNull();
  });
});

describe('a requested change', () => {
  const ask = (change: MemberChange, ...members: RegisteredMember[]): ReturnType<typeof planChange> =>
    planChange(registerOf(...(members.length > 0 ? members : THREE)), change, view);
  const messageOf = (result: ReturnType<typeof planChange>): string =>
    result !== null && 'message' in result ? result.message : 'no refusal';

  test('a new member begins as a learner, with a number that nobody had', () => {
    const left = { ...registerOf(member(0), member(1)), nextNumber: 5 };
    expect(planChange(left, { type: 'add', address: addressOf(9) }, view)).toEqual({
      members: [member(0), member(1), { number: 5, address: addressOf(9), role: 'learner' }],
      nextNumber: 6,
    });
  });

  test('a change that is done or recorded already changes nothing', () => {
    expect(ask({ type: 'add', address: addressOf(1) })).toBeNull();
    expect(
      ask({ type: 'replace', node: 1, address: addressOf(3) }, ...THREE, member(3, 'learner', 1)),
    ).toBeNull();
    expect(ask({ type: 'remove', node: 1 }, member(0), member(1, 'leaving'), member(2))).toBeNull();
    expect(ask({ type: 'remove', node: 1 }, member(0), member(2))).toBeNull();
  });

  test('a known key with another address is a move', () => {
    expect(messageOf(ask({ type: 'add', address: addressOf(1, 4000) }))).toContain(
      'this is the key of node 1',
    );
    silent = [1];
    const moved = ask({ type: 'add', address: addressOf(1, 4000) });
    expect(moved).toEqual({
      members: [member(0), { ...member(1), address: addressOf(1, 4000) }, member(2)],
      nextNumber: 3,
    });
    expect(messageOf(ask({ type: 'add', address: addressOf(1, 2002) }))).toContain('node 2 has this address');
  });

  test('the single voter moves while it runs, since no other could make the change', () => {
    const address = addressOf(0, 4000);
    const replace = { type: 'replace', node: 0, address } as const;
    expect(ask(replace, member(0))).toEqual({ members: [{ ...member(0), address }], nextNumber: 1 });
    expect(ask(replace, member(0), member(1, 'learner'))).toHaveProperty('members');
    // This may be a new member for which the key of the only one was copied.
    expect(messageOf(ask({ type: 'add', address }, member(0)))).toContain('replace node 0 by this address');
  });

  test('one of two voters is not to be stopped for a move, since no leader would be left', () => {
    const change = { type: 'replace', node: 1, address: addressOf(1, 4000) } as const;
    expect(messageOf(ask(change, member(0), member(1)))).toContain(
      'to move it, remove it, then add it again',
    );
    expect(messageOf(ask(change))).toContain('to move it, stop it first');
    expect(messageOf(ask(change, member(0), member(1, 'learner')))).toContain('to move it, stop it first');
  });

  test('a new key replaces a stolen one at the same address when the old node is stopped', () => {
    const sameAddress = addressOf(9, 2001);
    expect(messageOf(ask({ type: 'replace', node: 1, address: sameAddress }))).toContain(
      'node 1 still runs at',
    );
    silent = [1];
    expect(ask({ type: 'replace', node: 1, address: sameAddress })).toEqual({
      members: [member(0), member(2), { number: 3, address: sameAddress, role: 'learner' }],
      nextNumber: 4,
    });
    expect(messageOf(ask({ type: 'replace', node: 2, address: sameAddress }))).toContain(
      'node 1 has this address',
    );
    expect(messageOf(ask({ type: 'add', address: sameAddress }))).toContain('node 1 has this address');
  });

  test('a learner is replaced and removed at once', () => {
    const members = [...THREE, member(3, 'learner', 2)];
    expect(ask({ type: 'replace', node: 3, address: addressOf(4) }, ...members)).toEqual({
      members: [...THREE, member(4, 'learner', 2)],
      nextNumber: 5,
    });
    expect(ask({ type: 'remove', node: 3 }, ...members)).toEqual({ members: THREE, nextNumber: 4 });
  });

  test('a voter to remove is only marked as leaving, since its removal is a step of its own', () => {
    expect(ask({ type: 'remove', node: 0 })).toEqual({
      members: [member(0, 'leaving'), member(1), member(2)],
      nextNumber: 3,
    });
  });

  test('learners count towards the limit of voters', () => {
    const six = Array.from({ length: MEMBERS_MAX - 1 }, (_, number) => member(number));
    const another = { type: 'add', address: addressOf(9) } as const;
    expect(ask(another, ...six, member(6, 'learner', 1))).toHaveProperty('members');
    expect(messageOf(ask(another, ...six, member(6, 'learner')))).toContain('replace or remove one');
    expect(ask(another, ...six.slice(1), member(0, 'leaving'), member(6, 'learner'))).toHaveProperty(
      'members',
    );
  });

  test('a voter of the largest cluster can be replaced', () => {
    const voters = Array.from({ length: MEMBERS_MAX }, (_, number) => member(number));
    const change = { type: 'replace', node: 1, address: addressOf(20) } as const;
    expect(planChange(registerOf(...voters), change, view)).toHaveProperty('members');
  });

  test('a leaving member cannot be replaced if the cluster is full without it', () => {
    const voters = Array.from({ length: MEMBERS_MAX - 1 }, (_, number) => member(number));
    const members = [...voters, member(10, 'leaving')];
    const change = { type: 'replace', node: 10, address: addressOf(20) } as const;
    expect(planChange(registerOf(...members), change, view)).toHaveProperty('members');
    expect(planChange(registerOf(...members, member(11, 'learner')), change, view)).toMatchObject({
      code: 'CHANGE_REFUSED',
    });
  });

  test('a replacement by an existing member is refused, and not reported as done', () => {
    const change = { type: 'replace', node: 1, address: addressOf(2) } as const;
    expect(messageOf(ask(change))).toContain('remove node 1 if it should leave');
    expect(ask(change, member(0), member(1, 'leaving'), member(2))).toBeNull();
    expect(ask(change, member(0), member(2))).toBeNull();
  });

  test('a key that shares a half with that of a member is refused, with the way out for either mistake', () => {
    const mistyped: RegisteredMember = {
      ...member(3, 'learner'),
      address: `${addressOf(3).slice(0, -2)}00`,
    };
    for (const change of [
      { type: 'add', address: addressOf(3) },
      { type: 'replace', node: 3, address: addressOf(3) },
      { type: 'replace', node: 0, address: addressOf(3) },
      { type: 'add', address: addressOf(3, 4000) },
    ] as const)
      expect(messageOf(ask(change, ...THREE, mistyped))).toMatch(
        /^node 3 has another key, .* remove node 3, then add this one; otherwise copy this key again$/,
      );
    expect(ask({ type: 'remove', node: 3 }, ...THREE, mistyped)).toEqual({ members: THREE, nextNumber: 4 });
    expect(ask({ type: 'add', address: addressOf(3) })).toHaveProperty('members');
  });

  test('refusals name no command, since programs ask over HTTP too', () => {
    const members = [...THREE, member(3, 'learner', 1)];
    const messages = [
      ask({ type: 'replace', node: 1, address: addressOf(9) }, ...members),
      ask({ type: 'replace', node: 1, address: addressOf(2) }),
      ask({ type: 'add', address: addressOf(9, 2001) }),
    ].map(messageOf);
    expect(messages).toEqual([
      expect.stringMatching(/: to cancel that, remove node 3$/),
      expect.stringMatching(/: remove node 1 if it should leave$/),
      expect.stringMatching(/: remove node 1 first, or choose another address$/),
    ]);
  });

  test('a cluster with a demo key gets no member on another machine', () => {
    const [demo] = demoMembers(2000);
    const first: RegisteredMember = { number: 0, address: demo?.address ?? '', role: 'voter' };
    expect(messageOf(ask({ type: 'add', address: addressOf(1) }, first))).toContain(
      'the cluster has a demo key',
    );
    const local = addressOf(1).replace('10.0.0.1', '127.0.0.1');
    expect(ask({ type: 'add', address: local }, first)).toHaveProperty('members');
  });

  test('the last voter that stays cannot be removed', () => {
    const removed = ask({ type: 'remove', node: 0 }, member(0), member(1, 'leaving'));
    expect(messageOf(removed)).toContain('node 0 is the only remaining voter');
  });

  test('refusals name the reason', () => {
    const seven = Array.from({ length: MEMBERS_MAX }, (_, number) => member(number));
    expect(messageOf(ask({ type: 'remove', node: 7 }))).toContain('the members are 0, 1, 2');
    expect(messageOf(ask({ type: 'replace', node: 7, address: addressOf(9) }))).toContain(
      'there is no node 7',
    );
    expect(messageOf(ask({ type: 'remove', node: 0 }, member(0)))).toContain('the only remaining voter');
    expect(messageOf(ask({ type: 'add', address: addressOf(9) }, ...seven))).toContain(
      'replace or remove one',
    );
    const other = ask({ type: 'replace', node: 1, address: addressOf(9) }, ...THREE, member(3, 'learner', 1));
    expect(messageOf(other)).toContain('node 3 is about to replace node 1');
    silent = [1];
    expect(messageOf(ask({ type: 'remove', node: 2 }))).toContain('node 1 is silent');
  });
});
