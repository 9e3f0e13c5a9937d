import type { PushApi } from '../../../../src/api';
import { buildEntry } from '../../../../src/entry/Entry';
import { encodePayload, payloadId } from '../../../../src/entry/payload';
import { PUSH_RETRY_MS, SEQUENCES_MAX } from '../../../../src/limits/pushes';
import { PUSH_BYTES_OWN } from '../../../../src/mokka/pushes/WaitingCallers';
import { PUSH_DEFERRED_RETRY_MS } from '../../../../src/mokka/pushes/LogApi';
import { LOG_LIMITS } from '../../../../src/mokka/context';
import type { Refusal } from '../../../../src/mokka/messages/shapes';
import { SequencePositions } from '../../../../src/mokka/pushes/PushIntake';
import { COMMITTED, follower, IDENTITY, refuseCall } from './follower';

const SESSION = '00c0ffee00c0ffee';
const SINCE = 3;

function pusher(limits = LOG_LIMITS) {
  const node = follower('leader', limits);
  let index = COMMITTED;
  return {
    ...node,
    /** Resolves with the index, or the code of the error. */
    push: (api: PushApi, nonce: number, options: object = {}) =>
      api
        .push(
          'key',
          { value: 'value', nonce },
          { session: SESSION, since: `${IDENTITY}-${SINCE}`, ...options },
        )
        .then(
          (entry) => entry.index,
          (error: unknown) => (error as { code: string }).code,
        ),
    /** The nonces that were sent since the last call. */
    forwarded: () =>
      node.sent
        .splice(0)
        .flatMap((message) =>
          'pushes' in message ? message.pushes.map(({ payload }) => payloadId(payload).nonce) : [],
        ),
    store: (nonce: number) => {
      const header = { index: ++index, term: 1, logNumber: index, createdAt: 0 };
      node.commit(
        buildEntry(
          header,
          encodePayload({ id: { session: SESSION, nonce }, key: 'key', value: 'value' }),
          null,
        ),
      );
    },
    refuse: (nonce: number, refused: Refusal) => {
      const answer = { session: SESSION, nonce, refused, since: SINCE, lastLogNumber: null };
      refuseCall(node.api, answer, index);
    },
  };
}

describe('the pushes of a sequence', () => {
  test('are in flight together, each with its position and the number of committed ones', () => {
    const { api, push, sent, store } = pusher();
    const sequence = api.sequence();
    for (const nonce of [1, 2]) void push(sequence, nonce);
    store(1);
    void push(sequence, 3);
    expect(sent).toMatchObject(
      [
        [0, 0],
        [1, 0],
        [2, 1],
      ].map(([position, committed]) => ({ first: { position, committed } })),
    );
  });

  test('wait for an earlier push in flight that one of them repeats', async () => {
    const { api, push, forwarded, store } = pusher();
    void push(api, 1);
    const sequence = api.sequence();
    const [repeat] = [push(sequence, 1), push(sequence, 2)];
    expect(forwarded()).toEqual([1]);
    store(1);
    expect([await repeat, forwarded()]).toEqual([COMMITTED + 1, [2]]);
  });

  test('after a refused one fail as not stored, also those that come later; earlier ones go on', async () => {
    const { api, push, refuse, store } = pusher();
    const sequence = api.sequence();
    const results = [1, 2, 3].map((nonce) => push(sequence, nonce));
    refuse(2, 'STORE_FULL');
    results.push(push(sequence, 4));
    store(1);
    expect(await Promise.all(results)).toEqual([COMMITTED + 1, 'STORE_FULL', 'BUSY', 'BUSY']);
  });

  test('after one that was refused as BUSY are not sent, even when the node has capacity again', async () => {
    const { api, push, forwarded, store } = pusher({
      ...LOG_LIMITS,
      PUSHES_WAITING_BYTES_MAX: 2 * PUSH_BYTES_OWN,
    });
    void push(api, 9);
    const sequence = api.sequence();
    expect(await push(sequence, 1)).toBe('BUSY');
    store(9);
    const later = push(sequence, 2);
    expect(forwarded()).toEqual([9]);
    expect(await later).toBe('BUSY');
  });

  test('that were sent after one without an answer stay in doubt when their repeat is refused', async () => {
    const { api, push, pass, refuse } = pusher();
    const sequence = api.sequence();
    void push(sequence, 1, { deadline: 100 });
    void push(sequence, 2);
    pass(200);
    const repeat = push(api, 2);
    refuse(2, 'STORE_FULL');
    expect(await repeat).toBe('UNKNOWN_OUTCOME');
  });

  test('wait for a repeat of an earlier push of the same sequence to be committed', () => {
    const { api, push, forwarded, store } = pusher();
    const sequence = api.sequence();
    for (const nonce of [1, 1, 2]) void push(sequence, nonce);
    expect(forwarded()).toEqual([1]);
    store(1);
    expect(forwarded()).toEqual([2]);
  });

  test('share no message with other pushes when all are sent again', () => {
    const { api, push, sent } = pusher();
    void push(api, 9);
    void push(api.sequence(), 1);
    sent.length = 0;
    api.leaderChanged();
    expect(sent.map(({ type }) => type)).toEqual(['forward', 'forwardInOrder']);
  });

  test('after a malformed one are not sent', async () => {
    const { api, push, forwarded } = pusher();
    const sequence = api.sequence();
    expect(await Promise.all([push(sequence, -1), push(sequence, 2)])).toEqual(['BAD_ARGUMENT', 'BUSY']);
    expect(forwarded()).toEqual([]);
  });

  test.each([
    [2, 'UNKNOWN_OUTCOME'],
    [1, 'BUSY'],
  ])(
    'after one without an answer are in doubt only if they were sent: %i in flight',
    async (FORWARDS_IN_FLIGHT_MAX, code) => {
      const { api, push, pass } = pusher({ ...LOG_LIMITS, FORWARDS_IN_FLIGHT_MAX });
      const sequence = api.sequence();
      const results = [push(sequence, 1, { deadline: 100 }), push(sequence, 2)];
      pass(200);
      expect(await Promise.all(results)).toEqual(['UNKNOWN_OUTCOME', code]);
    },
  );

  test('are all searched for when the first is too old, and the missing ones are sent with the index reached', async () => {
    const { api, push, sent, refuse, store } = pusher();
    store(1);
    const sequence = api.sequence();
    const [found] = [1, 2, 3].map((nonce) => push(sequence, nonce));
    sent.length = 0;
    refuse(1, 'STALE_NONCE');
    expect(await found).toBe(COMMITTED + 1);
    const pushes = sent.flatMap((message) => ('pushes' in message ? message.pushes : []));
    expect(pushes.map(({ since }) => since)).toEqual([COMMITTED + 1, COMMITTED + 1]);
  });
});

describe('a push with the since of another cluster', () => {
  const FOREIGN = { since: `${'cd'.repeat(16)}-3` };

  test('returns its first index if the log has it, fails if not, and is never sent', async () => {
    const { api, push, pass, forwarded, store } = pusher();
    store(1);
    const results = [push(api, 1, FOREIGN), push(api, 2, FOREIGN)];
    pass(PUSH_RETRY_MS);
    expect([await Promise.all(results), forwarded()]).toEqual([[COMMITTED + 1, 'STALE_NONCE'], []]);
  });
});

describe('a leader', () => {
  const at = (position: number, sequence = 1, committed = 0) => ({ sequence, position, committed });

  test('allows a position after appended or committed ones, and a repeat does not take that back', () => {
    const positions = new SequencePositions();
    for (const position of [0, 1, 0]) positions.appended(at(position));
    const orders = [at(2), at(3), at(3, 1, 3), at(1, 2)];
    expect(orders.map((order) => positions.allows(order))).toEqual([true, false, true, false]);
    positions.clear();
    expect(positions.allows(at(1))).toBe(false);
  });

  test('forgets its older sequences too when its term ends', () => {
    const positions = new SequencePositions();
    for (let sequence = 0; sequence <= SEQUENCES_MAX; sequence++) positions.appended(at(0, sequence));
    positions.clear();
    expect(positions.allows(at(1, 0))).toBe(false);
  });

  test('forgets the oldest sequences past its limit', () => {
    const positions = new SequencePositions();
    for (let sequence = 0; sequence <= 2 * SEQUENCES_MAX; sequence++) positions.appended(at(0, sequence));
    expect([0, SEQUENCES_MAX].map((sequence) => positions.allows(at(1, sequence)))).toEqual([false, true]);
  });
});

test('a push that the leader defers is soon sent again, once, with those behind it', () => {
  const { api, push, forwarded, refuse, pass } = pusher();
  const sequence = api.sequence();
  for (const nonce of [1, 2, 3]) void push(sequence, nonce);
  forwarded();
  refuse(2, 'NO_LEADER');
  const sent = [0.5, 0.5, 1].map((share) => (pass(share * PUSH_DEFERRED_RETRY_MS), forwarded()));
  expect(sent).toEqual([[], [2, 3], []]);
});

test('a push that is deferred while it waits to be sent is sent once', () => {
  const { api, push, forwarded, refuse, store, pass } = pusher({ ...LOG_LIMITS, FORWARDS_IN_FLIGHT_MAX: 1 });
  const sequence = api.sequence();
  for (const nonce of [1, 2]) void push(sequence, nonce);
  refuse(2, 'NO_LEADER');
  store(1);
  pass(PUSH_DEFERRED_RETRY_MS);
  expect(forwarded()).toEqual([1, 2]);
});
