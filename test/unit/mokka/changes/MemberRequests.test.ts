import type { MemberChange } from '../../../../src/api';
import { LAGS_DEADLINE_MS, READ_CONFIRM_RETRY_MS } from '../../../../src/limits/reads';
import { MemberRequests, type MemberRequestsParts } from '../../../../src/mokka/changes/MemberRequests';
import type { LogMessage } from '../../../../src/mokka/messages/LogMessage';
import { contextWith } from '../contextWith';

const REMOVE: MemberChange = { type: 'remove', node: 2 };

/** A follower of `leader` whose register has the version 4. */
function follower(changes = {}) {
  const state = { now: 0, version: 4, leader: 'leader' as string | null };
  const sent: LogMessage[] = [];
  const parts = {
    log: {
      leads: false,
      get leader() {
        return state.leader;
      },
    },
    gate: { refusal: () => null },
    members: {
      get version() {
        return { term: 1, version: state.version };
      },
    },
    ...contextWith({
      send: (_to, message) => sent.push(message),
      clock: { now: () => state.now },
    }),
    changes: { tick: () => undefined, ...changes },
    joined: { withAddresses: () => ({ version: state.version, members: [] }) },
    reads: { db: { getState: () => ({ getStatus: () => Promise.resolve([]) }) } },
  };
  const requests = new MemberRequests(parts as unknown as MemberRequestsParts);
  const answer = (version: number): void => {
    const id = sent.flatMap((message) => ('id' in message ? [message.id] : [])).at(-1) ?? 0;
    requests.receive('leader', { type: 'membersChanged', id, version, refusal: null });
  };
  return { state, sent, requests, answer };
}

/** Whether a promise is settled once all that is due has run. */
async function isSettled(promise: Promise<unknown>): Promise<boolean> {
  let settled = false;
  void promise.finally(() => (settled = true));
  await new Promise(setImmediate);
  return settled;
}

test.each([
  ['shown', null],
  ['changed', REMOVE],
])('members are %s as the leader knows them, though this node has an older register', async (_, change) => {
  const { state, sent, requests, answer } = follower();
  const members = change === null ? requests.getMembers() : requests.changeMembers(change);
  requests.tick(state.now);
  expect(sent).toMatchObject([{ type: 'changeMembers', change }]);
  answer(5);
  requests.tick(++state.now);
  expect(await isSettled(members)).toBe(false);
  state.version = 5;
  requests.tick(++state.now);
  expect(await members).toMatchObject({ version: 5 });
});

test('a request without an answer is sent again', () => {
  const { state, sent, requests } = follower();
  void requests.getMembers();
  for (state.now = 0; state.now <= READ_CONFIRM_RETRY_MS; state.now++) requests.tick(state.now);
  expect(sent).toHaveLength(2);
});

test.each([
  ['does not answer', 'leader'],
  ['is unknown', null],
])('members are shown as this node knows them where the leader %s', async (_, leader) => {
  const { state, requests } = follower();
  state.leader = leader;
  const members = requests.getMembers();
  requests.tick(LAGS_DEADLINE_MS - 1);
  expect(await isSettled(members)).toBe(leader === null);
  requests.tick(LAGS_DEADLINE_MS);
  expect(await members).toMatchObject({ version: 4 });
});

test('a node that stops returns the members that it knows, and rejects changes as UNKNOWN_OUTCOME', async () => {
  const { requests } = follower();
  const [shown, changed] = [requests.getMembers(), requests.changeMembers(REMOVE)];
  requests.close();
  expect(await shown).toMatchObject({ version: 4 });
  await expect(changed).rejects.toMatchObject({ code: 'UNKNOWN_OUTCOME' });
});

test.each([
  ['an answer', null, 'changed'],
  ['a refusal', { code: 'CHANGE_REFUSED', message: 'node 1 is silent' }, 'refused'],
] as const)('%s of the leader ends only the request that it names', async (_, refusal, outcome) => {
  const { sent, requests } = follower();
  const other = requests.getMembers();
  const named = requests.changeMembers(REMOVE).then(
    () => 'changed',
    () => 'refused',
  );
  requests.tick(0);
  const [, id = 0] = sent.flatMap((message) => ('id' in message ? [message.id] : []));
  requests.receive('leader', { type: 'membersChanged', id, version: 4, refusal });
  requests.tick(1);
  expect([await named, await isSettled(other)]).toEqual([outcome, false]);
});

test('a tick lets the changes of members go on, also while no request waits', () => {
  const tick = jest.fn();
  follower({ tick }).requests.tick(0);
  expect(tick).toHaveBeenCalledTimes(1);
});

describe('a request that its node sends several times', () => {
  const message = { type: 'changeMembers', id: 7, change: REMOVE } as const;

  function asked({ isTaken }: { isTaken: boolean }) {
    const decisions: ((outcome: unknown) => void)[] = [];
    const request = (_: MemberChange, done: (outcome: unknown) => void) => {
      decisions.push(done);
      return isTaken;
    };
    const { requests, sent } = follower({ request });
    requests.receive('peer', message);
    return { requests, sent, decisions };
  }

  test('is decided once, so a refused change is not made later', () => {
    const { requests, sent, decisions } = asked({ isTaken: true });
    const refusal = { code: 'CHANGE_REFUSED', message: 'node 1 is silent' };
    requests.receive('peer', message);
    decisions[0]?.(refusal);
    requests.receive('peer', message);
    expect(decisions).toHaveLength(1);
    expect(sent).toMatchObject([{ refusal }, { refusal }]);
    requests.receive('peer', { ...message, id: 8 });
    requests.receive('another peer', message);
    expect(decisions).toHaveLength(3);
  });

  test.each([
    ['too many waited', false],
    ['the term ended', true],
  ])('is taken again if %s', (_, isTaken) => {
    const { requests, decisions } = asked({ isTaken });
    if (isTaken) decisions[0]?.('no leader');
    requests.receive('peer', message);
    expect(decisions).toHaveLength(2);
  });
});
