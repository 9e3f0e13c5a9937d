import { runInNewContext } from 'node:vm';
import type { ListOptions, Pairs } from '../../../src/client';
import { all } from '../../support/all';
import { servedNode, type ServedNode } from '../../support/embedded/servedNode';
import { errorOf } from '../../support/fakes/clientFixture';
import { textOf } from '../../support/pages';

let node: ServedNode;
beforeAll(async () => {
  node = await servedNode();
  const keys = ['a', 'l/', 'l/a', 'l/b', 'l/c &', 'l/d', 'm'];
  await Promise.all(keys.map((key) => node.log.kv().put(key, key === 'l/b' ? 'no JSON' : '1')));
});
afterAll(() => node.stop());
afterEach(() => jest.restoreAllMocks());

async function keysOf(pairs: Pairs<unknown>, options: ListOptions = {}): Promise<string[]> {
  return (await all(pairs.list(options))).map(({ key }) => key);
}

/** A client that notes the limit of each page that it requests. */
function noting(limits: number[]) {
  const send: typeof fetch = (url, init) => {
    const limit = new URL(url as string).searchParams.get('limit');
    if (limit !== null) limits.push(Number(limit));
    return fetch(url, init);
  };
  return node.connect({ fetch: send });
}

test.each<[string, ListOptions, string[]]>([
  ['l/', { after: null, limit: Infinity }, ['', 'a', 'b', 'c &', 'd']],
  ['l/', { after: '' }, ['a', 'b', 'c &', 'd']],
  ['l/', { after: 'aa', limit: 2 }, ['b', 'c &']],
  ['l/', { after: 'c &', limit: 2 }, ['d']],
  ['l/', { after: 'd' }, []],
  ['', { after: '', limit: 1 }, ['a']],
])('under the prefix %j, list with %j yields %j', async (prefix, options, keys) => {
  expect(await keysOf(node.connect().kv(prefix), options)).toEqual(keys);
});

test('a limit above one page counts for all pages, and list requests no more pairs than it needs', async () => {
  await node.log.appendMany(
    Array.from({ length: 1010 }, (_, at) => ({ key: `n/${at}`, value: '', kv: 'put' as const })),
  );
  const limits: number[] = [];
  expect(await keysOf(noting(limits).kv('n/'), { limit: 1003 })).toHaveLength(1003);
  expect(limits).toEqual([1000, 3]);
});

test('a value that onInvalid skips does not count for the limit', async () => {
  const limits: number[] = [];
  const options = { after: '', limit: 2, onInvalid: () => undefined };
  expect(await keysOf(noting(limits).kv('l/', JSON), options)).toEqual(['a', 'c &']);
  expect(limits).toEqual([2, 1]);
});

test.each([
  ...[0, -1, 1.5, NaN, '0'].map((limit) => ({ limit })),
  ...[7, { key: 'a' }, '\ud800'].map((after) => ({ after })),
])('list refuses %p', async (options) => {
  expect((await errorOf(keysOf(node.log.kv('l/'), options as object))).code).toBe('BAD_ARGUMENT');
});

test('the manual’s copying loop copies each pair once, although one is overwritten and the log is trimmed between pages', async () => {
  const own = node.log.kv('config/');
  await Promise.all(['a', 'b', 'c', 'x', 'y'].map((key) => own.put(key, 'old')));
  const send: typeof fetch = async (url, init) => {
    if ((url as string).endsWith('after=config%2Fb')) await node.log.trim((await own.put('y', 'new')).index);
    return fetch((url as string).replace('limit=1000', 'limit=2'), init);
  };
  const code = /## List[^]*?```js\n([^]*?)```/.exec(textOf('docs/pairs.md'))?.[1] ?? '';
  await runInNewContext(`(async () => { ${code} })()`, { log: node.connect({ fetch: send }) });
  const copies = await all(node.log.kv('config-v2/').list());
  expect(copies.map(({ key, value }) => `${key}=${value}`).join(' ')).toBe('a=old b=old c=old x=old y=new');
});
