import { ConditionFailedError, keepHolding, RequestError, type LogClient } from '../../../src/client';
import { all } from '../../support/all';
import { clientOf, errorOf, fake, stopFakes } from '../../support/fakes/clientFixture';
import { refuse } from '../../support/fakes/FakeNode';

afterEach(stopFakes);

type Call = (log: LogClient) => Promise<unknown>;

const OF_A_KEY: Record<string, Call> = {
  append: (log) => log.append('users/ann', ''),
  appendMany: (log) => log.appendMany([{ key: 'users/ann', value: '' }]),
  latest: (log) => log.latest('users/ann'),
  history: (log) => log.history('users/ann'),
  'append of an event': (log) => log.events('users/').append('ann', ''),
  'latest of events': (log) => log.events('users/').latest('ann'),
  put: (log) => log.kv('users/').put('ann', ''),
  delete: (log) => log.kv('users/').delete('ann'),
  'get of a pair': (log) => log.kv('users/').get('ann'),
  hold: (log) => log.kv('users/').hold('ann', '', { ttlMs: 5000, deadline: 0 }),
  'a commit': (log) => log.transaction((tx) => tx.kv('users/').put('ann', '')),
  'a read of a transaction': (log) => log.transaction((tx) => tx.kv('users/').get('ann')),
};

const OTHERS: Record<string, Call> = {
  get: (log) => log.get(1),
  info: (log) => log.info(),
  trim: (log) => log.trim(1),
  entries: (log) => log.entries(),
  scan: (log) => all(log.scan()),
  follow: (log) => all(log.follow()),
  'scan of events': (log) => all(log.events().scan()),
  'follow of events': (log) => all(log.events().follow()),
  list: (log) => all(log.kv().list()),
  watch: (log) => all(log.kv().watch()),
};

async function registerUser(call: Call, log: LogClient): Promise<void> {
  await call(log);
}

async function refused(status: number, code: string, fields = {}, deadline = 60_000): Promise<LogClient> {
  return clientOf([await fake((_request, answer) => refuse(answer, status, code, fields))], { deadline });
}

describe.each([
  ['a refusal', () => refused(403, 'FORBIDDEN')],
  ['its deadline', () => refused(503, 'NO_LEADER', {}, 30)],
])('after %s', (_, connect) => {
  test.each(Object.entries({ ...OF_A_KEY, ...OTHERS }))(
    'the error of %s leads to its caller',
    async (name, call) => {
      const { message, stack } = await errorOf(registerUser(call, await connect()));
      expect(stack).toContain('registerUser');
      expect(message.split('"users/ann"')).toHaveLength(name in OF_A_KEY ? 2 : 1);
    },
  );
});

test('the error of keepHolding leads to its caller', async () => {
  const call: Call = (log) => keepHolding(log.kv(), 'ann', '', { ttlMs: 5000 }, () => undefined);
  expect((await errorOf(registerUser(call, await refused(403, 'FORBIDDEN')))).stack).toMatch(
    /"ann".*registerUser/s,
  );
});

test('calls that fail together each name their own key, and a long one is cut', async () => {
  const log = await refused(403, 'FORBIDDEN');
  const errors = await Promise.all(['a', 'b'.repeat(900)].map((key) => errorOf(log.append(key, ''))));
  expect(errors.map(({ message }) => /\(key .*/.exec(message)?.[0])).toEqual([
    '(key "a")',
    `(key "${'b'.repeat(200)}"…)`,
  ]);
});

test('a key of 200 characters is not cut, and a key that the node names is not repeated', async () => {
  const [log, long] = [await refused(403, 'FORBIDDEN', { detail: 'not "a"' }), 'b'.repeat(200)];
  expect((await errorOf(log.latest(long))).message).toContain(`(key "${long}")`);
  expect((await errorOf(log.latest('a'))).message.split('"a"')).toHaveLength(2);
});

test('an error keeps its class and its fields', async () => {
  const error = await errorOf(
    (await refused(412, 'CONDITION_FAILED', { lastIndex: 7 })).append('a', '', { ifLast: 1 }),
  );
  expect(error).toBeInstanceOf(ConditionFailedError);
  expect(JSON.stringify(error)).toBe(JSON.stringify(new ConditionFailedError(7, '')));
  expect(error.stack).toMatch(/^ConditionFailedError: /);
});

test('the reason of a signal and the error of a function stay the same objects', async () => {
  const [log, own, stop] = [
    await refused(503, 'NO_LEADER'),
    new RequestError('BUSY', 'own'),
    new AbortController(),
  ];
  const calls = [log.append('a', '', { signal: stop.signal }), log.transaction(() => Promise.reject(own))];
  stop.abort(own);
  for (const error of await Promise.all(calls.map(errorOf))) expect(error).toBe(own);
});

test('a misspelt option of keepHolding is named', async () => {
  const options = { ttlMs: 5000, gracems: 1 };
  const held = keepHolding((await refused(403, 'FORBIDDEN')).kv(), 'ann', '', options, () => undefined);
  expect((await errorOf(held)).message).toContain('graceMs');
});

test('an error that names one key of a transaction gets no other', async () => {
  const log = await refused(403, 'FORBIDDEN', { detail: 'the key "b" is not allowed', prefixes: ['a'] });
  const error = await errorOf(log.transaction((tx) => ['a', 'b'].forEach((key) => tx.append(key, ''))));
  expect(error.message.match(/"."/g)).toEqual(['"b"']);
});
