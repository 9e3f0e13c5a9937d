import { PUSH_DEADLINE_MS, PUSH_RETRY_MS } from '../../../../src/limits/pushes';
import { LOG_LIMITS } from '../../../../src/mokka/context';
import { entryOf, follower, SESSION } from './follower';

describe('a push', () => {
  const ended = (push: Promise<unknown>): (() => string | null) => {
    let code: string | null = null;
    push.then(
      () => (code = 'ok'),
      (thrown: unknown) => (code = String(Reflect.get(Object(thrown), 'code'))),
    );
    return () => code;
  };
  const pass = async ({ pass: tick }: ReturnType<typeof follower>, ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 50) tick(50);
    await Promise.resolve();
    await Promise.resolve();
  };

  test('without a deadline waits while others are answered, and then for PUSH_DEADLINE_MS', async () => {
    const follows = follower('leader', { ...LOG_LIMITS, FORWARDS_IN_FLIGHT_MAX: 1 });
    const pushes = [1, 2, 3, 4, 5, 6].map((nonce) =>
      ended(follows.api.push('key', { value: 'value', nonce })),
    );
    const impatient = ended(follows.api.push('key', { value: 'v' }, { deadline: PUSH_DEADLINE_MS }));
    for (let nonce = 1; nonce <= 4; nonce++) {
      await pass(follows, 0.9 * PUSH_DEADLINE_MS);
      expect(impatient()).toBe(nonce === 1 ? null : 'BUSY');
      follows.commit(entryOf({ session: SESSION, nonce }, 'value'));
    }
    await pass(follows, 0.9 * PUSH_DEADLINE_MS);
    expect(pushes.map((push) => push())).toEqual(['ok', 'ok', 'ok', 'ok', null, null]);
    await pass(follows, 0.2 * PUSH_DEADLINE_MS);
    expect(pushes.slice(4).map((push) => push())).toEqual(['UNKNOWN_OUTCOME', 'BUSY']);
  });

  test('without a deadline is not ended by the time for which its program blocks the event loop', async () => {
    const follows = follower();
    const push = ended(follows.api.push('key', { value: 'value' }));
    follows.pass(3 * PUSH_DEADLINE_MS);
    await pass(follows, 0.4 * PUSH_DEADLINE_MS);
    expect(push()).toBeNull();
    await pass(follows, 0.2 * PUSH_DEADLINE_MS);
    expect(push()).toBe('UNKNOWN_OUTCOME');
  });

  test('with the deadline Infinity waits for ever', async () => {
    const follows = follower(null);
    const push = ended(follows.api.push('key', { value: 'value' }, { deadline: Infinity }));
    await pass(follows, 20 * PUSH_DEADLINE_MS);
    expect(push()).toBeNull();
    follows.api.close();
  });

  test('with the deadline 0 is tried once, and waits PUSH_RETRY_MS for the answer', async () => {
    const follows = follower();
    const pushes = [7, 8].map((nonce) =>
      ended(follows.api.push('key', { value: 'value', nonce }, { deadline: 0 })),
    );
    await pass(follows, PUSH_RETRY_MS - 50);
    follows.commit(entryOf({ session: SESSION, nonce: 7 }, 'value'));
    await pass(follows, 50);
    expect(pushes.map((push) => push())).toEqual(['ok', 'UNKNOWN_OUTCOME']);
    expect(follows.sent).toHaveLength(2);
  });

  test('with the deadline 0 ends at once if there is no leader', async () => {
    const follows = follower(null);
    const push = ended(follows.api.push('key', { value: 'value' }, { deadline: 0 }));
    await pass(follows, 50);
    expect(push()).toBe('NO_LEADER');
  });
});
