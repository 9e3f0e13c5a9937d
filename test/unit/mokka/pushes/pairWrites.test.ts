import { RequestError } from '../../../../src/shared/requestErrors';
import { LOG_LIMITS } from '../../../../src/mokka/context';
import type { RefusedAnswer } from '../../../../src/mokka/messages/shapes';
import type { LogApi } from '../../../../src/mokka/pushes/LogApi';
import { NewPushes } from '../../../../src/mokka/pushes/NewPushes';
import { follower, IDENTITY, refuseCall, SESSION } from './follower';

const put = (api: LogApi, options: object = {}) =>
  api.push('key', { value: 'v', nonce: 1 }, { session: SESSION, kv: 'put', ...options });

function refuse(api: LogApi, answer: Pick<RefusedAnswer, 'refused' | 'lastLogNumber' | 'atPairLimit'>) {
  refuseCall(api, { session: SESSION, nonce: 1, since: null, ...answer });
}

test.each([
  { kv: 'get' },
  { kv: 'delete' },
  { ifIndex: -1 },
  { ifLast: 1 },
  { ifKeyLast: 1 },
  ...[999, 1000.5, '1000', null, Date.UTC(2026)].map((ttlMs) => ({ ttlMs })),
])('a write of a value with %j is BAD_ARGUMENT', async (options) => {
  const { api, sent } = follower();
  const pushed = put(api, options);
  expect(sent).toEqual([]);
  await expect(pushed).rejects.toMatchObject({ code: 'BAD_ARGUMENT' });
});

test('a put with another identity is POSITION_FOREIGN and is not sent, whatever its since', async () => {
  const { api, sent } = follower();
  const identity = '0f'.repeat(16);
  for (const since of [`${IDENTITY}-1`, `${identity}-1`])
    await expect(put(api, { identity, since })).rejects.toMatchObject({ code: 'POSITION_FOREIGN' });
  expect(sent).toEqual([]);
});

test('at a node that does not know its identity, a put with one is NO_LEADER, and a plain push ignores it', () => {
  const pushes = new NewPushes(SESSION, {
    log: { localLog: { identity: null } },
    gate: { isNotYetOpen: false, refusal: () => null },
    wallClock: { now: () => 1 },
  });
  expect(() => pushes.ofPush('key', { value: '' }, { kv: 'put', identity: IDENTITY })).toThrow(
    expect.objectContaining({ code: 'NO_LEADER' }) as Error,
  );
  expect(pushes.ofPush('key', { value: '' }, { identity: IDENTITY })).toMatchObject({ key: 'key' });
});

test('a repeat of a waiting put with another TTL is NONCE_REUSED, and a delete takes no TTL', async () => {
  const { api } = follower();
  const first = put(api, { ttlMs: 1000 });
  await expect(put(api, { ttlMs: 2000 })).rejects.toMatchObject({ code: 'NONCE_REUSED' });
  await expect(api.push('key', { value: '' }, { kv: 'delete', ttlMs: 1000 })).rejects.toThrow(
    'takes no ttlMs',
  );
  api.close();
  await expect(first).rejects.toBeInstanceOf(RequestError);
});

test('a put that is refused at the limit of pairs advises to delete pairs', async () => {
  const { api } = follower();
  const pushed = put(api);
  refuse(api, { refused: 'STORE_FULL', lastLogNumber: null, atPairLimit: true });
  await expect(pushed).rejects.toThrow('nothing was stored: delete pairs');
});

test.each([
  [0, 5, 'UNKNOWN_OUTCOME'],
  [3, 0, 'UNKNOWN_OUTCOME'],
  [3, 3, 'UNKNOWN_OUTCOME'],
  [3, 5, 'CONDITION_FAILED'],
])('a put that was sent twice, expects the index %i and finds %i is %s', async (ifIndex, found, code) => {
  const { api } = follower();
  const pushed = put(api, { ifIndex });
  api.leaderChanged();
  refuse(api, { refused: 'CONDITION_FAILED', lastLogNumber: found });
  await expect(pushed).rejects.toMatchObject({ code });
});

test('a put with ifPresent that was sent twice and finds no pair is in doubt', async () => {
  const { api } = follower();
  const pushed = put(api, { ifPresent: true });
  api.leaderChanged();
  refuse(api, { refused: 'CONDITION_FAILED', lastLogNumber: 0 });
  await expect(pushed).rejects.toMatchObject({ code: 'UNKNOWN_OUTCOME' });
  await expect(pushed).rejects.toThrow('there is no such pair, but the condition expects one;');
});

test.each([{ ifIndex: 3 }, { ifPresent: true }, { kv: 'put', ifPresent: false }])(
  'a push with %j is sent without a condition',
  (options: object) => {
    const { api, sent } = follower();
    void api.push('key', { value: 'v' }, options);
    expect(sent).toMatchObject([{ pushes: [{ ifLast: null, ifKeyLast: null }] }]);
  },
);

test('if a member cannot keep pairs, a sent put is in doubt, and a new one is refused', async () => {
  const level = { obstacle: null as RequestError | null };
  const { api, sent } = follower('leader', LOG_LIMITS, { obstacleTo: () => level.obstacle });
  const first = put(api);
  level.obstacle = new RequestError('CHANGE_REFUSED', 'node 1 cannot keep pairs');
  api.leaderChanged();
  const results = Promise.allSettled([first, api.push('other', { value: '', nonce: 2 }, { kv: 'put' })]);
  expect(sent).toHaveLength(1);
  expect(await results).toMatchObject([{ reason: { code: 'UNKNOWN_OUTCOME' } }, { reason: level.obstacle }]);
});
