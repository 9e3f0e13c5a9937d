import type { PushApi } from '../../../../src/api';
import { PUSH_RETRY_MS, UNANSWERED_PUSHES_MAX } from '../../../../src/limits/pushes';
import { LOG_LIMITS } from '../../../../src/mokka/context';
import { committedPush, type OfCall, type Refusal } from '../../../../src/mokka/messages/shapes';
import { UnansweredPushes } from '../../../../src/mokka/pushes/PendingPushes';
import { COMMITTED, entryOf, follower, IDENTITY, refuseCall, SESSION } from './follower';

const ID = { session: '00c0ffee00c0ffee', nonce: 1 };

/** A follower whose leader answers only when the test says so. */
function pusher() {
  const { api, pass } = follower();
  const push = (options: object, nonce = ID.nonce) =>
    api
      .push('key', { value: 'value', nonce }, { session: ID.session, ...options })
      .catch((error: unknown) => error);
  const refuse = (refused: Refusal, lastLogNumber: number | null, nonce = ID.nonce) =>
    refuseCall(api, { ...ID, nonce, refused, since: null, lastLogNumber });
  return { push, refuse, pass };
}

test.each([
  [{ ifLast: 2 }, 'CONDITION_FAILED', 1, 'UNKNOWN_OUTCOME'],
  [{ ifKeyLast: 2 }, 'CONDITION_FAILED', 1, 'UNKNOWN_OUTCOME'],
  [{ ifKeyLast: 2 }, 'TRIMMED', 1, 'UNKNOWN_OUTCOME'],
  [{}, 'STORE_FULL', null, 'UNKNOWN_OUTCOME'],
  [{ ifLast: 2 }, 'CONDITION_FAILED', 3, 'CONDITION_FAILED'],
  [{}, 'STALE_NONCE', null, 'STALE_NONCE'],
] as const)(
  'the repeat of an unanswered push with %j, refused by %s at log %s, gets %s',
  async (condition, refusal, last, code) => {
    const { push, refuse, pass } = pusher();
    const first = push({ ...condition, deadline: 100 });
    pass(200);
    expect(await first).toMatchObject({ code: 'UNKNOWN_OUTCOME' });
    const [repeat, other] = [push(condition), push(condition, 2)];
    refuse(refusal, last);
    refuse(refusal, last, 2);
    expect([await repeat, await other]).toMatchObject([{ code }, { code: refusal }]);
  },
);

test.each([
  [{ ifLast: 2 }, 'CONDITION_FAILED'],
  [{ ifLast: 3 }, 'BUSY'],
  [{ ifKeyLast: 2 }, 'BUSY'],
  [{}, 'BUSY'],
])('if a push with ifLast 2 is refused, its waiting repeat with %j gets %s', async (condition, code) => {
  const { push, refuse } = pusher();
  const results = Promise.all([push({ ifLast: 2 }), push(condition)]);
  refuse('CONDITION_FAILED', 3);
  expect(await results).toMatchObject([{ code: 'CONDITION_FAILED' }, { code }]);
});

test('the second refusal of a push that was sent twice does not fail its repeat with a new condition', async () => {
  const { push, refuse, pass } = pusher();
  const first = push({ ifLast: 2 });
  pass(PUSH_RETRY_MS);
  refuse('CONDITION_FAILED', 5);
  expect(await first).toMatchObject({ code: 'CONDITION_FAILED', lastIndex: 5 });
  const repeat = push({ ifLast: 5 });
  refuse('CONDITION_FAILED', 5);
  expect(await repeat).toMatchObject({ code: 'UNKNOWN_OUTCOME' });
});

test('the repeat of a push whose only try was answered gets a final refusal', async () => {
  const { push, refuse } = pusher();
  for (let call = 0; call < 2; call++) {
    const pushed = push({ ifLast: 2 });
    refuse('CONDITION_FAILED', 1);
    expect(await pushed).toMatchObject({ code: 'CONDITION_FAILED' });
  }
});

test('the repeat of a push that was never sent gets a final refusal', async () => {
  const { api, pass } = follower(null);
  const push = (deadline: number) =>
    api.push('key', { value: 'value', nonce: ID.nonce }, { session: ID.session, ifLast: 2, deadline });
  const first = push(100);
  pass(200);
  await expect(first).rejects.toMatchObject({ code: 'NO_LEADER' });
  const repeat = push(100);
  refuseCall(api, { ...ID, refused: 'CONDITION_FAILED', since: null, lastLogNumber: 1 });
  await expect(repeat).rejects.toMatchObject({ code: 'CONDITION_FAILED' });
});

test('the repeat of an unanswered push without a session is not sent again when it is stale', async () => {
  const { api, pass, sent } = follower();
  const push = () => api.push('key', { value: 'value', nonce: 7 }, { deadline: 100 });
  const first = push();
  pass(200);
  await expect(first).rejects.toMatchObject({ code: 'UNKNOWN_OUTCOME' });
  const repeat = push().catch((error: unknown) => error);
  refuseCall(
    api,
    { session: SESSION, nonce: 7, refused: 'STALE_NONCE', since: COMMITTED, lastLogNumber: null },
    COMMITTED + 6,
  );
  expect(sent).toHaveLength(2);
  pass(200);
  expect(await repeat).toMatchObject({ code: 'UNKNOWN_OUTCOME' });
});

describe('an answer', () => {
  const entry = entryOf(ID, 'value');
  const refusal = (refused: Refusal, lastLogNumber: number | null = null) => ({
    refused,
    since: null,
    lastLogNumber,
  });

  test.each([
    ['a success', { committed: committedPush(entry) }],
    ['NONCE_REUSED', refusal('NONCE_REUSED')],
    ['CONDITION_FAILED', refusal('CONDITION_FAILED', 1)],
    ['STORE_FULL', refusal('STORE_FULL')],
  ])('that is %s ends only its own call, also if the own log lacks the id', (_what, outcome) => {
    const { api, sent } = follower();
    api
      .push('key', { value: 'value', nonce: ID.nonce }, { session: ID.session, ifLast: 2 })
      .catch(() => undefined);
    const [serial = 0] = sent
      .flatMap((message) => (message.type === 'forward' ? message.pushes : []))
      .map((push) => push.serial);
    const isEndedBy = (call: OfCall): boolean => {
      const lists =
        'committed' in outcome
          ? { committed: [{ ...ID, ...call, ...outcome }], refused: [] }
          : { committed: [], refused: [{ ...ID, ...call, ...outcome }] };
      api.answered({ type: 'answers', term: 1, commitIndex: COMMITTED, ...lists });
      return api.idle;
    };
    expect([isEndedBy({ serial: serial - 1 }), isEndedBy({ serial })]).toEqual([false, true]);
  });
});

describe('in a trimmed log, a push that is refused as too old', () => {
  /** The oldest `since` that a leader accepts. */
  const OLDEST = COMMITTED - 4;
  const TOO_OLD = OLDEST - 1;

  function trimmed() {
    const node = follower('leader', { ...LOG_LIMITS, REMEMBERED_PUSHES_MAX: 4 });
    node.trim(COMMITTED);
    return {
      ...node,
      /** Resolves with the code of the error. */
      push: (since: number, nonce = ID.nonce, api: PushApi = node.api) =>
        api
          .push('key', { value: 'value', nonce }, { session: ID.session, since: `${IDENTITY}-${since}` })
          .catch((error: unknown) => (error as { code: string }).code),
      refuse: (since: number, nonce = ID.nonce) => {
        refuseCall(node.api, { ...ID, nonce, refused: 'STALE_NONCE', since, lastLogNumber: null });
      },
    };
  }

  test.each([
    ['STALE_NONCE', 'was too old before both', TOO_OLD],
    ['UNKNOWN_OUTCOME', 'became too old between them', OLDEST],
  ])('gets %s after two tries if it %s', async (code, _when, since) => {
    const { push, refuse, pass, hearOfCommit } = trimmed();
    const pushed = push(since);
    hearOfCommit(COMMITTED + 1);
    pass(PUSH_RETRY_MS);
    refuse(since);
    expect(await pushed).toBe(code);
  });

  test('gets STALE_NONCE if its only try was sent in time', async () => {
    const { push, refuse } = trimmed();
    const pushed = push(OLDEST);
    refuse(OLDEST);
    expect(await pushed).toBe('STALE_NONCE');
  });

  test('gets STALE_NONCE if only an earlier call, with two tries, was sent in time', async () => {
    const { push, refuse, pass, hearOfCommit } = trimmed();
    const first = push(OLDEST);
    pass(PUSH_RETRY_MS);
    refuse(OLDEST);
    hearOfCommit(COMMITTED + 1);
    const repeat = push(OLDEST);
    refuse(OLDEST);
    expect([await first, await repeat]).toEqual(['UNKNOWN_OUTCOME', 'STALE_NONCE']);
  });

  test.each([
    ['sent in time', ['UNKNOWN_OUTCOME', 'UNKNOWN_OUTCOME'], COMMITTED],
    ['too old as well', ['STALE_NONCE', 'BUSY'], TOO_OLD],
  ])(
    'after two tries, with a later push of its sequence that was %s, gives both %j',
    async (_what, codes, since) => {
      const { api, push, refuse, pass } = trimmed();
      const sequence = api.sequence();
      const results = [push(TOO_OLD, 1, sequence), push(since, 2, sequence)];
      pass(PUSH_RETRY_MS);
      refuse(TOO_OLD);
      expect(await Promise.all(results)).toEqual(codes);
    },
  );

  test('gets STALE_NONCE if only an earlier push of its sequence was sent in time', async () => {
    const { api, push, refuse, pass } = trimmed();
    const sequence = api.sequence();
    const [, old] = [COMMITTED, TOO_OLD].map((since, at) => push(since, at + 1, sequence));
    pass(PUSH_RETRY_MS);
    refuse(TOO_OLD, 2);
    expect(await old).toBe('STALE_NONCE');
  });

  test('gets UNKNOWN_OUTCOME if a later push of its sequence was sent in time, and an earlier one is sent again', async () => {
    const { api, push, refuse, pass, hearOfCommit } = trimmed();
    const sequence = api.sequence();
    const [, old] = [COMMITTED + 1, TOO_OLD, OLDEST].map((since, at) => push(since, at + 1, sequence));
    hearOfCommit(COMMITTED + 1);
    pass(PUSH_RETRY_MS);
    refuse(TOO_OLD, 2);
    expect(await old).toBe('UNKNOWN_OUTCOME');
  });
});

test('an unanswered push is not taken for one of another session with the same nonce', () => {
  const unanswered = new UnansweredPushes();
  unanswered.add(ID);
  expect([ID, { ...ID, session: SESSION }].map((id) => unanswered.has(id))).toEqual([true, false]);
});

test('unanswered pushes are forgotten past their limit, the oldest first', () => {
  const unanswered = new UnansweredPushes();
  for (let nonce = 0; nonce <= 2 * UNANSWERED_PUSHES_MAX; nonce++) unanswered.add({ ...ID, nonce });
  const nonces = [UNANSWERED_PUSHES_MAX - 1, UNANSWERED_PUSHES_MAX, 2 * UNANSWERED_PUSHES_MAX];
  expect(nonces.map((nonce) => unanswered.has({ ...ID, nonce }))).toEqual([false, true, true]);
});
