import type { PairChange } from '../../../src/client';
import { servedNode, type ServedNode } from '../../support/embedded/servedNode';

let node: ServedNode;
let prefix = '';
beforeAll(async () => (node = await servedNode()));
afterAll(() => node.stop());
beforeEach(() => (prefix = `w${prefix || '/'}`));

/** One transaction. `a` is a put, `-a` a delete, `.a` a plain append, and `/a` a put outside the prefix. */
async function write(words: string): Promise<number> {
  const { logs } = await node.log.transaction((tx) => {
    for (const word of words.split(' '))
      if (word.startsWith('-')) tx.kv(prefix).delete(word.slice(1));
      else if (word.startsWith('.')) tx.append(prefix + word.slice(1), '');
      else tx.kv(word.startsWith('/') ? '' : prefix).put(word, '');
  });
  return logs[0]?.index ?? 0;
}

/** The next items in words, up to the first without `more`. */
async function nextGroup(watch: AsyncGenerator<PairChange, void>): Promise<string> {
  const item = (await watch.next()).value as PairChange;
  const word = item.type === 'ready' ? 'ready' : item.type === 'put' ? item.key : `-${item.key}`;
  return item.more === true ? `${word} ${await nextGroup(watch)}` : word;
}

test.each([
  ['a b -a', 'a b -a'],
  ['a /x b /x', 'a b'],
  ['a -none', 'a'],
  ['a .b', 'a'],
  ['-none a -none b -none', 'a b'],
])('of the writes %s, a watch gets %s together, without waiting for a later log', async (words, group) => {
  const watch = node.connect().kv(prefix).watch();
  expect(await nextGroup(watch)).toBe('ready');
  await write(words);
  expect(await nextGroup(watch)).toBe(group);
  await watch.return();
});

test('a watch of all pairs keeps transactions apart that it reads at once', async () => {
  const own = await servedNode();
  const watch = own.log.kv().watch();
  await nextGroup(watch);
  for (const keys of ['ab', 'c', 'de'])
    await own.log.transaction((tx) => keys.split('').forEach((key) => tx.kv().put(key, '')));
  const groups = [await nextGroup(watch), await nextGroup(watch), await nextGroup(watch)];
  await own.stop();
  expect(groups).toEqual(['a b', 'c', 'd e']);
});

test.each([
  ['goes on', false, ['a b c', 'd']],
  ['is trimmed there', true, ['a b c d', 'ready']],
])('if a stream breaks inside a transaction and %s, no part comes alone', async (_, trims, groups) => {
  let first = 0;
  let streams = 0;
  const send: typeof fetch = async (url, init) => {
    if (!(url as string).includes('follow=') || ++streams > 1) return fetch(url, init);
    const { headers, body } = await fetch(url, init);
    await body?.cancel();
    const line = JSON.stringify(await node.log.get(first));
    if (trims) await node.log.trim(first + 1);
    return new Response(`${line}\n`, { headers });
  };
  const watch = node.connect({ fetch: send }).kv(prefix).watch();
  await nextGroup(watch);
  first = await write('a b c /x');
  await write('d');
  expect([await nextGroup(watch), await nextGroup(watch)]).toEqual(groups);
  await watch.return();
});
