import { PUSH_RETRY_MS, UNANSWERED_PUSHES_MAX } from '../../../../src/limits';
import type { Refusal } from '../../../../src/mokka/messages/pushes';
import { UnansweredPushes } from '../../../../src/mokka/pushes/UnansweredPushes';
import { COMMITTED, follower, SESSION } from './follower';

const ID = { session: '00c0ffee00c0ffee', nonce: 1 };

/** A follower whose leader answers only when the test says so. */
function pusher() {
  const { api, pass } = follower();
  const push = (options: object, nonce = ID.nonce) =>
    api
      .push('key', { value: 'value', nonce }, { session: ID.session, ...options })
      .catch((error: unknown) => error);
  const refuse = (refused: Refusal, lastLogNumber: number | null, nonce = ID.nonce) =>
    api.answered({
      type: 'answers',
      term: 1,
      commitIndex: COMMITTED,
      committed: [],
      refused: [{ ...ID, nonce, refused, since: null, lastLogNumber }],
    });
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
  const refused = [{ ...ID, refused: 'CONDITION_FAILED', since: null, lastLogNumber: 1 }] as const;
  api.answered({ type: 'answers', term: 1, commitIndex: COMMITTED, committed: [], refused });
  await expect(repeat).rejects.toMatchObject({ code: 'CONDITION_FAILED' });
});

test('the repeat of an unanswered push without a session is not sent again when it is stale', async () => {
  const { api, pass, sent } = follower();
  const push = () => api.push('key', { value: 'value', nonce: 7 }, { deadline: 100 });
  const first = push();
  pass(200);
  await expect(first).rejects.toMatchObject({ code: 'UNKNOWN_OUTCOME' });
  const repeat = push().catch((error: unknown) => error);
  const refused = [
    { session: SESSION, nonce: 7, refused: 'STALE_NONCE', since: COMMITTED, lastLogNumber: null },
  ] as const;
  api.answered({ type: 'answers', term: 1, commitIndex: COMMITTED + 6, committed: [], refused });
  expect(sent).toHaveLength(2);
  pass(200);
  expect(await repeat).toMatchObject({ code: 'UNKNOWN_OUTCOME' });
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
