import { connect, type LogClient, type NewLog } from '../../../src/client';
import { all } from '../../support/all';
import { servedNode, type ServedNode } from '../../support/embedded/servedNode';
import { clientOf, errorOf, fake, inOrder, stopFakes } from '../../support/fakes/clientFixture';
import { entry, refuse, respond } from '../../support/fakes/FakeNode';

let node: ServedNode;
beforeAll(async () => (node = await servedNode()));
afterAll(() => node.stop());
afterEach(stopFakes);
afterEach(() => jest.restoreAllMocks());

test.each([
  ['node:http', {}],
  ['fetch', { fetch }],
])('by %s, each key that a put accepts is read, listed and deleted', async (_, options) => {
  const pairs = node.connect(options).kv();
  const keys = ['\0', '\n', ' +&=#', '%', '.', '..', '?', '__proto__', 'a//b', '\ufeff', '🍵'.repeat(256)];
  const stored = await Promise.all(
    keys.map(async (key) => ({ key, value: '', index: (await pairs.put(key, '')).index })),
  );
  expect(await all(pairs.list())).toStrictEqual(stored);
  for (const pair of stored) {
    expect(await pairs.get(pair.key)).toStrictEqual(pair);
    expect(await node.connect(options).kv(pair.key).get('')).toStrictEqual({ ...pair, key: '' });
    await pairs.delete(pair.key);
    expect(await pairs.get(pair.key)).toBeNull();
  }
});

test('a codec that fails gives an error with the whole key', async () => {
  await node.log.kv().put('codec/a', '{');
  const pairs = node.log.kv<unknown>('codec/', JSON);
  const calls = [
    pairs.put('a', 1n),
    pairs.put('a', undefined),
    node.log.kv().put('codec/a', {} as never),
    pairs.get('a'),
    pairs.list().next(),
    pairs.watch().next(),
  ];
  for (const { code, message } of await Promise.all(calls.map(errorOf)))
    expect([code, message]).toEqual(['BAD_ARGUMENT', expect.stringContaining('"codec/a"')]);
});

test.each<[string, (log: LogClient) => unknown]>([
  ['a codec as the prefix', (log) => log.kv(JSON as never)],
  ['half a codec', (log) => log.kv('', { parse: Number } as never)],
  ['half a character as the prefix', (log) => log.kv('\ud83c')],
  ['a missing key', (log) => log.kv('a').delete(undefined as never)],
  ['an empty whole key', (log) => log.kv().get('')],
  ['a misspelt ifIndex', (log) => log.kv().put('a', '', { ifindex: 0 } as never)],
  ['null as ifIndex', (log) => log.kv().put('a', '', { ifIndex: null } as never)],
  ['0 as the options', (log) => log.kv().put('a', '', 0 as never)],
  ['the condition of an append', (log) => log.kv().delete('a', { ifKeyLast: 0 } as never)],
  [
    'a prefix for list',
    (log) =>
      log
        .kv()
        .list('a' as never)
        .next(),
  ],
  [
    'a position for watch',
    (log) =>
      log
        .kv()
        .watch({ from: 1 } as never)
        .next(),
  ],
])('kv refuses %s', async (_, call) => {
  expect((await errorOf(Promise.resolve(node.log).then(call))).code).toBe('BAD_ARGUMENT');
});

test('appendMany takes puts and deletes, and stops at a failed ifIndex', async () => {
  const put = (key: string): NewLog => ({ key: `many/${key}`, value: '', kv: 'put' });
  const own = { key: 'many/own', value: '', k: 1 };
  const logs: NewLog[] = [
    own,
    put('a'),
    put('b'),
    { ...put('a'), kv: 'delete' },
    { ...put('b'), ifIndex: 1 },
    put('c'),
  ];
  await expect(node.log.appendMany(logs)).rejects.toMatchObject({ code: 'CONDITION_FAILED', stored: 4 });
  expect(await all(node.log.kv('many/').list())).toMatchObject([{ key: 'b' }]);
});

test('appendMany takes a delete without a value, but no put without one', async () => {
  await node.log.kv().put('bare', 'v');
  await node.log.appendMany([{ key: 'bare', kv: 'delete' } as NewLog]);
  expect(await node.log.kv().get('bare')).toBeNull();
  expect((await errorOf(node.log.appendMany([{ key: 'bare', kv: 'put' } as never]))).code).toBe(
    'BAD_ARGUMENT',
  );
});

test.each([{ ifLast: 0 }, { kv: 'put', ifIndex: 1 } as const])(
  'appendMany that stores one log and fails at %j does not say that nothing was stored',
  async (condition) => {
    const log = { key: 'second fails', value: 'v' };
    const { message } = await errorOf(node.log.appendMany([log, { ...log, ...condition }]));
    expect(message).toMatch(/^the first log is stored, and no later one is: .*try again/);
    expect(message).toContain('a repeat of the whole call can store logs twice');
    expect(message).not.toContain('nothing was stored');
  },
);

test.each<[string, string, (options: object) => Promise<unknown>]>([
  ...Object.entries({
    ttl: 'ttlMs',
    expireIn: 'ttlMs',
    lease: 'ttlMs',
    keepTtl: 'makes the pair permanent',
    ignore_lease: 'makes the pair permanent',
    preserveExpiry: 'makes the pair permanent',
    NX: 'ifIndex: 0',
    ifNotExists: 'ifIndex: 0',
    cas: 'its index as ifIndex',
    previousSeq: 'its index as ifIndex',
  }).map(([name, way]): [string, string, (options: object) => Promise<unknown>] => [
    name,
    way,
    (options) => node.log.kv().put('lock', 'mine', options),
  ]),
  ['if_not_exists', 'ifKeyLast: 0', (options) => node.log.append('lock', 'mine', options)],
  ['atomic', 'in a transaction', (options) => node.log.appendMany([], options)],
  ['group', 'each reader gets all logs', (options) => node.log.follow(options).next()],
])('a call with the option %s of another store is refused with "%s"', async (name, way, call) => {
  await expect(call({ [name]: 1 })).rejects.toThrow(new RegExp(`${name} is not an option of .*${way}`));
});

test.each([
  [3, 4, 'CONDITION_FAILED'],
  [3, 0, 'UNKNOWN_OUTCOME'],
  [0, 4, 'UNKNOWN_OUTCOME'],
])(
  'after a lost answer, ifIndex %i that meets the index %i ends with %s',
  async (ifIndex, lastIndex, code) => {
    const lost = await fake(
      inOrder(
        (answer) => answer.destroy(),
        (answer) => refuse(answer, 412, 'CONDITION_FAILED', { lastIndex }),
      ),
    );
    expect((await errorOf(clientOf([lost]).kv().put('a', '', { ifIndex }))).code).toBe(code);
  },
);

test.each([
  [504, 'UNKNOWN_OUTCOME', 1],
  [409, 'CHANGE_REFUSED', 0],
  [507, 'STORE_FULL', 0],
])('a put that is refused with %i %s is not tried again', async (status, code, uncertain) => {
  const refusing = await fake((_, answer) => refuse(answer, status, code, { refused: true }));
  const call = clientOf([refusing]).appendMany([{ key: 'a', value: '', kv: 'put', ifIndex: 0 }]);
  expect(await errorOf(call)).toMatchObject({ code, uncertain });
  expect(refusing.requests).toHaveLength(1);
});

test('a put in a batch that stays in doubt fails alone', async () => {
  const answers = ['', { error: { code: 'UNKNOWN_OUTCOME', message: 'in doubt', refused: true } }, entry(5)];
  const headers = { 'mokka-role': 'leader', 'mokka-since': 'mark' };
  const mock = () => Promise.resolve(new Response(JSON.stringify(answers.shift()), { headers }));
  const pairs = connect({ endpoints: node.url, fetch: mock }).kv();
  expect(await Promise.all([errorOf(pairs.put('a', '', { ifIndex: 0 })), pairs.put('b', '')])).toMatchObject([
    { code: 'UNKNOWN_OUTCOME' },
    { index: 5 },
  ]);
});

test('behind a proxy that drops the query, get returns no other pair, and list ends', async () => {
  const page = { pairs: [{ key: 'a', value: '', index: 1 }], next: 'a', index: 1 };
  const pairs = clientOf([await fake((_, answer) => respond(answer, 200, page))], { deadline: 50 }).kv();
  for (const { code } of await Promise.all([pairs.get('b'), all(pairs.list())].map(errorOf)))
    expect(code).toBe('NODE_UNREACHABLE');
});
