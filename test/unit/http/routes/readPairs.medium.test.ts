import { servedNode, type ServedNode } from '../../../support/embedded/servedNode';
import { errorOf } from '../../../support/fakes/clientFixture';

const LONG = 400_000;

let node: ServedNode;
beforeAll(async () => (node = await servedNode()));
afterAll(() => node.stop());

interface Results {
  readonly results: ({ key: string; value: string; index: number } | null)[];
  readonly next: number | null;
  readonly index: number;
}

const post = (body: string, headers = {}) => node.fetch('/v1/read', { method: 'POST', body, headers });
const read = async (keys: string[]) => (await (await post(JSON.stringify({ keys }))).json()) as Results;

test('POST /v1/read has a result for each key in their order, and the index of the last log', async () => {
  const { index, createdAt } = await node.log.kv().put('a', 'é');
  const last = await node.log.append('a', 'no pair');
  const pair = { key: 'a', value: 'é', index, createdAt };
  const refused = (code: string) => ({ error: { code, message: expect.any(String) as string } });
  expect(await read(['missing', 'a', 'x'.repeat(1025), '', '\ud83c', 'a'])).toEqual({
    results: [null, pair, refused('TOO_LARGE'), refused('BAD_ARGUMENT'), refused('BAD_ARGUMENT'), pair],
    next: null,
    index: last.index,
  });
  expect(await read([])).toEqual({ results: [], next: null, index: last.index });
});

test('an answer ends before the pair that passes 1 MiB, but has at least one', async () => {
  await node.log.kv().put('long', 'l'.repeat(LONG));
  await node.log.kv().put('longest', 'l'.repeat(1024 * 1024));
  expect(await read(['long', 'long', 'missing', 'long', 'missing'])).toMatchObject({
    results: [{ key: 'long' }, { key: 'long' }, null],
    next: 3,
  });
  expect(await read(['longest', 'long'])).toMatchObject({ results: [{ key: 'longest' }], next: 1 });
});

test('while pairs change, an answer that takes several turns shows them as of its index', async () => {
  const keys = Array.from({ length: 8 }, (_, at) => `turn/${at}`);
  const puts: { key: string; index: number }[] = [];
  const put = async (key: string) =>
    puts.push({ key, index: (await node.log.kv().put(key, 'v'.repeat(100_000))).index });
  await Promise.all(keys.map(put));
  const writing = (async () => {
    for (let round = 0; round < 5; round++) for (const key of keys.toReversed()) await put(key);
  })();
  const answers = [];
  while (puts.length < 6 * keys.length) answers.push(await read(keys));
  await writing;
  for (const { results, index } of answers)
    expect(results.map((pair) => pair?.index)).toEqual(
      keys.map((key) => puts.findLast((each) => each.key === key && each.index <= index)?.index),
    );
});

test.each([
  ['a list alone', '["a"]', 'expected object'],
  ['no keys', '{}', 'keys must be a list of strings'],
  ['a number as a key', '{"keys":["a",1]}', 'keys.1 must be a string'],
  ['an unknown field', '{"keys":[],"at":3}', '"at"'],
  ['1,001 keys', JSON.stringify({ keys: Array(1001).fill('a') }), 'at most 1000 keys'],
  ['5,000 keys', JSON.stringify({ keys: Array(5000).fill('a') }), 'at most 1000 keys'],
])('a read with %s is refused, and the error names the cause', async (_, body, cause) => {
  expect(await (await post(body)).json()).toMatchObject({
    status: 400,
    detail: expect.stringContaining(cause) as string,
  });
});

test.each([
  ['node:http', () => node.connect()],
  ['fetch', () => node.connect({ fetch })],
  ['node.log', () => node.log],
])('by %s, each of many concurrent gets has its own result, codec and error', async (_, clientOf) => {
  const log = clientOf();
  const long = ['1', '2', '3', '4', '5', '6', '7'];
  await Promise.all([
    log.kv().put('own/json', '[1]'),
    log.kv().put('own/text', '{'),
    ...long.map((key) => log.kv('own/').put(key, key.repeat(LONG))),
  ]);
  await log.kv().get('first');
  const [text, json] = [log.kv('own/'), log.kv<unknown>('own/', JSON)];
  const [one, other, ...rest] = await Promise.all([
    json.get('json'),
    json.get('json'),
    text.get('json'),
    errorOf(json.get('text')),
    errorOf(text.get('x'.repeat(1025))),
    ...long.map(async (key) => (await text.get(key))?.value === key.repeat(LONG)),
    text.get('missing'),
  ]);
  expect([one, other]).toMatchObject(Array(2).fill({ key: 'json', value: [1] }));
  expect(one?.value).not.toBe(other?.value);
  expect(rest).toMatchObject([
    { value: '[1]' },
    { code: 'BAD_ARGUMENT' },
    { code: 'TOO_LARGE' },
    ...long.map(() => true),
    null,
  ]);
});

test('a loop of gets by node.log lets the event loop turn', async () => {
  let turns = 0;
  for (let count = 0; count < 20; count++) {
    setImmediate(() => turns++);
    await node.log.kv().get('first');
  }
  expect(turns).toBe(20);
});

test('a node offers reads of many keys, so that a client sends 200 gets in one request', async () => {
  const paths: string[] = [];
  const counting: typeof fetch = (url, init) => {
    paths.push(new URL(url as string).pathname);
    return fetch(url, init);
  };
  const pairs = node.connect({ fetch: counting }).kv();
  await pairs.get('first');
  await Promise.all(Array.from({ length: 200 }, (_, at) => pairs.get(`key ${at}`)));
  expect(paths).toEqual(['/v1/kv', '/v1/read']);
});
