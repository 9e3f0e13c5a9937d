import type { PairChange, Pairs } from '../../../src/client';
import { all } from '../../support/all';
import { servedNode, type ServedNode } from '../../support/embedded/servedNode';
import { errorOf } from '../../support/fakes/clientFixture';

let node: ServedNode;
let prefix = '';
/** Each test begins with a, b, c and d, whose values are 1. */
let pairs: Pairs;
beforeAll(async () => (node = await servedNode()));
afterAll(() => node.stop());
beforeEach(async () => {
  pairs = node.log.kv((prefix = `p${prefix || '/'}`));
  await Promise.all(['a', 'b', 'c', 'd'].map((key) => pairs.put(key, '1')));
});

/** The next items in words, up to this one. */
async function upTo(last: string, watch: AsyncGenerator<PairChange, void>): Promise<string> {
  const words: string[] = [];
  while (words.at(-1) !== last) {
    const { done, value: item } = await watch.next();
    if (done === true) break;
    words.push(
      item.type === 'put' ? `${item.key}=${item.value}` : item.type === 'ready' ? 'ready' : `-${item.key}`,
    );
  }
  return words.join(' ');
}

/**
 * Has pages of two pairs. Before the first request with this text it calls `step`, which returns the node for
 * all further ones.
 */
function interrupted(text: string, step: () => Promise<ServedNode>): Pairs {
  let later: Promise<ServedNode> | undefined;
  const send: typeof fetch = async (url, init) => {
    const path = (url as string).slice(node.url.length).replace('limit=1000', 'limit=2');
    if (path.includes(text)) later ??= step();
    return ((await later) ?? node).fetch(path, init);
  };
  return node.connect({ fetch: send }).kv(prefix);
}

test('watch yields the pairs, a mark, and then only what changes them', async () => {
  const watch = pairs.watch();
  expect(await upTo('ready', watch)).toBe('a=1 b=1 c=1 d=1 ready');
  await Promise.all([
    node.log.append(`${prefix}a`, 'plain'),
    node.log.kv().put('other', ''),
    pairs.delete('none'),
    pairs.delete('b'),
    pairs.put('a', ''),
  ]);
  expect(await upTo('a=', watch)).toBe('-b a=');
  await watch.return();
});

describe('watch with a key', () => {
  test('yields only that pair, and not those whose keys begin with it', async () => {
    await pairs.put('a2', '1');
    const [watch, ofPrefix] = [pairs.watch({ key: 'a' }), node.log.kv(`${prefix}a`).watch()];
    expect(await upTo('ready', watch)).toBe('a=1 ready');
    expect(await upTo('ready', ofPrefix)).toBe('=1 2=1 ready');
    await Promise.all([pairs.put('a2', '2'), pairs.put('b', '2'), pairs.delete('a'), pairs.put('a', '3')]);
    expect(await upTo('a=3', watch)).toBe('-a a=3');
    await Promise.all([watch.return(), ofPrefix.return()]);
  });

  test('is ready without a pair, and yields the differences after a trim', async () => {
    await pairs.put('e2', '1');
    const watch = node.log.kv().watch({ key: `${prefix}e` });
    expect(await upTo('ready', watch)).toBe('ready');
    await Promise.all([pairs.put('e', '1'), pairs.put('e', '2')]);
    await node.log.trim((await pairs.put('e2', '2')).index);
    expect(await upTo('ready', watch)).toBe(`${prefix}e=2 ready`);
    await watch.return();
  });

  test.each([
    ['is empty', '', 'BAD_ARGUMENT', /must not be empty/],
    ['is a number', 7, 'BAD_ARGUMENT', /must be a string, not the number 7/],
    ['is a list', ['a'], 'BAD_ARGUMENT', /must be a string/],
    ['has half a surrogate pair', '\ud800', 'BAD_ARGUMENT', /surrogate/],
    ['is too long', 'k'.repeat(1025), 'TOO_LARGE', /1024/],
  ])('that %s is refused', async (_, key, code, message) => {
    const watch = node.log.kv().watch({ key: key as string });
    expect(await errorOf(watch.next())).toMatchObject({
      code,
      message: expect.stringMatching(message) as string,
    });
  });
});

test('a watch that a trim overtakes yields the differences, and goes on', async () => {
  const watch = pairs.watch();
  await upTo('ready', watch);
  await Promise.all([pairs.put('a', '2'), pairs.put('a', '3'), pairs.delete('b')]);
  await node.log.trim((await pairs.put('e', '1')).index);
  expect(await upTo('ready', watch)).toBe('-b a=3 e=1 ready');
  await pairs.delete('e');
  expect(await upTo('-e', watch)).toBe('-e');
  await watch.return();
});

test.each(['kept', 'trimmed'])(
  'with changes between pages that are %s, the pairs at the mark are of one index',
  async (logs) => {
    const watch = interrupted('after=', async () => {
      await Promise.all([pairs.put('a', '2'), pairs.delete('b'), pairs.put('c', '2')]);
      const { index } = await pairs.put('c', '3');
      if (logs === 'trimmed') await node.log.trim(index);
      return node;
    }).watch();
    expect(await upTo('ready', watch)).toBe('a=2 c=3 d=1 ready');
    await pairs.put('d', '2');
    expect(await upTo('d=2', watch)).toBe('d=2');
    await watch.return();
  },
);

test('list reads all pages', async () => {
  const listed = await all(interrupted('', () => Promise.resolve(node)).list());
  expect(listed.map(({ key }) => key)).toEqual(['a', 'b', 'c', 'd']);
});

test('another cluster between pages, or before the stream, gives POSITION_FOREIGN', async () => {
  const other = await servedNode();
  const { count } = await other.log.appendMany(Array.from({ length: 200 }, () => ({ key: 'a', value: '' })));
  const at = (text: string): Pairs => interrupted(text, () => Promise.resolve(other));
  const errors = await Promise.all(
    [all(at('after=').list()), all(at('after=').watch()), all(at('follow=').watch())].map(errorOf),
  );
  await other.log.trim(count);
  errors.push(await errorOf(all(at('follow=').watch())));
  await other.stop();
  for (const { code } of errors) expect(code).toBe('POSITION_FOREIGN');
});

describe.each(['signal', 'return', 'close'])('%s ends a watch without an error', (ending) => {
  test.each([
    ['while it reads', null],
    ['between two pairs', 'a=1'],
    ['while it waits', 'ready'],
  ])('%s', async (_, last) => {
    const [log, stop] = [node.connect(), new AbortController()];
    const watch = log.kv(prefix).watch({ signal: stop.signal });
    if (last !== null) await upTo(last, watch);
    const next = watch.next();
    if (ending === 'signal') stop.abort();
    else await (ending === 'close' ? log.close() : watch.return());
    expect((await next).done).toBe(true);
  });
});

test('a watch that two trims overtake yields a delete only once', async () => {
  const watch = pairs.watch();
  await upTo('ready', watch);
  for (const key of ['a', 'b']) {
    await node.log.trim((await pairs.delete(key)).index);
    expect(await upTo('ready', watch)).toBe(`-${key} ready`);
  }
  await watch.return();
});
