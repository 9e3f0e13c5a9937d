import { TrimmedError, type PairChange, type Pairs, type RequestError } from '../../../src/client';
import { all } from '../../support/all';
import { servedNode, type ServedNode } from '../../support/embedded/servedNode';
import { errorOf } from '../../support/fakes/clientFixture';

let node: ServedNode;
let prefix = '';
let pairs: Pairs<unknown>;
let reported: string[];
beforeAll(async () => (node = await servedNode()));
afterAll(() => node.stop());
beforeEach(() => {
  pairs = node.log.kv<unknown>((prefix = `i${prefix || '/'}`), JSON);
  reported = [];
});
afterEach(() => jest.restoreAllMocks());

const onInvalid = (key: string): number => reported.push(key);

/** One transaction. `a=1` is a put, `a=x` a put of no JSON, and `-a` a delete. Returns its last index. */
async function write(words: string): Promise<number> {
  const { logs } = await node.log.transaction((tx) => {
    for (const word of words.split(' '))
      if (word.startsWith('-')) tx.kv(prefix).delete(word.slice(1));
      else tx.kv(prefix).put(word.slice(0, 1), word.slice(2));
  });
  return logs.at(-1)?.index ?? 0;
}

/** The next items in words, up to this one. A `+` stands for `more`. */
async function upTo(last: string, watch: AsyncGenerator<PairChange<unknown>, void>): Promise<string> {
  const item = (await watch.next()).value as PairChange<number>;
  const word =
    item.type === 'ready' ? 'ready' : item.type === 'put' ? `${item.key}=${item.value}` : `-${item.key}`;
  const text = 'more' in item ? `${word}+` : word;
  return word === last ? text : `${text} ${await upTo(last, watch)}`;
}

const CALLS = ['list', 'watch'] as const;

test.each(CALLS)(
  'without onInvalid, the error of %s names that option, and that of get does not',
  async (call) => {
    await write('a=x');
    expect((await errorOf(pairs[call]().next())).message).toContain('pass onInvalid');
    expect((await errorOf(pairs.get('a'))).message).not.toContain('onInvalid');
  },
);

test('list gives onInvalid the key and the error of each invalid value, and yields the other pairs', async () => {
  const index = await write('a=x c=x b=1');
  const errors: [string, RequestError][] = [];
  const listed = await all(pairs.list({ onInvalid: (...given) => errors.push(given) }));
  expect(listed).toStrictEqual([{ key: 'b', value: 1, index }]);
  const error = { code: 'BAD_ARGUMENT', cause: { name: 'SyntaxError' } };
  expect(errors).toMatchObject(['a', 'c'].map((key) => [key, error]));
  expect(errors[0]?.[1].message).not.toContain('onInvalid');
});

test.each([
  ['an invalid put over a valid one', ['a=x'], '', 'a'],
  ['a delete after such a put', ['a=x', '-a'], '-a', 'a'],
  ['a valid put after an invalid one', ['b=2'], 'b=2', ''],
  ['the delete of a key that was never yielded', ['-b', 'c=x', '-c'], '', 'c'],
  ['a second delete, after an invalid put', ['-a', 'a=x', '-a'], '-a', 'a'],
  ['a transaction that ends with an invalid put', ['c=1 d=1 e=x'], 'c=1+ d=1', 'e'],
  ['a transaction with invalid puts before its end', ['c=x d=1 e=x f=1'], 'd=1+ f=1', 'ce'],
  ['a transaction that ends with an unseen delete', ['-a -b'], '-a', ''],
  ['a transaction of invalid puts', ['c=x d=x'], '', 'cd'],
])(
  'for %s, a watch with onInvalid yields only what changes its valid pairs',
  async (_, writes, items, keys) => {
    await write('a=1 b=x');
    const watch = pairs.watch({ onInvalid });
    expect(await upTo('ready', watch)).toBe('a=1 ready');
    for (const words of [...writes, 'z=0']) await write(words);
    expect(await upTo('z=0', watch)).toBe(`${items} z=0`.trim());
    expect(reported.join('')).toBe(`b${keys}`);
    await watch.return();
  },
);

test('a watch yields the valid part of a transaction without waiting for a later log', async () => {
  const watch = pairs.watch({ onInvalid });
  await upTo('ready', watch);
  await write('a=1 b=x');
  expect(await upTo('a=1', watch)).toBe('a=1');
  await watch.return();
});

test('after a trim, a watch yields the valid differences together, and reports only new invalid puts', async () => {
  await write('a=1 b=x c=x d=x e=1 f=1');
  const watch = pairs.watch({ onInvalid });
  await upTo('ready', watch);
  await node.log.trim(await write('-a -b d=2 f=x'));
  expect(await upTo('ready', watch)).toBe('-a+ d=2 ready');
  expect(reported.join('')).toBe('bcdf');
  await write('-f');
  expect(await upTo('-f', watch)).toBe('-f');
  await watch.return();
});

describe.each(CALLS)('%s', (call) => {
  beforeEach(() => write('a=x b=x c=1'));

  test('fails with the error that onInvalid throws or rejects with, even if that is TRIMMED', async () => {
    const error = new TrimmedError(1, 'of the program’s own read');
    const throws = (): never => {
      throw error;
    };
    for (const failing of [throws, () => Promise.reject(error)])
      await expect(pairs[call]({ onInvalid: failing }).next()).rejects.toBe(error);
  });

  test('waits for the promise of onInvalid, which may delete the pair', async () => {
    const items = pairs[call]({ onInvalid: (key) => pairs.delete(key) });
    expect((await items.next()).value).toMatchObject({ key: 'c' });
    expect(await all(node.log.kv(prefix).list())).toMatchObject([{ key: 'c' }]);
    await items.return();
  });

  test.each(['signal', 'close'])(
    'ends at its %s while onInvalid hangs, and calls it no more',
    async (ending) => {
      const [log, stop] = [node.connect(), new AbortController()];
      const rejections: ((error: Error) => void)[] = [];
      const hangs = (): Promise<never> => {
        setImmediate(() => (ending === 'signal' ? stop.abort() : void log.close()));
        return new Promise((_, reject) => rejections.push(reject));
      };
      const items = log.kv(prefix, JSON)[call]({ signal: stop.signal, onInvalid: hangs });
      expect(await Promise.allSettled([items.next()])).toMatchObject([
        call === 'list' ? { status: 'rejected' } : { value: { done: true } },
      ]);
      expect(rejections).toHaveLength(1);
      // The runner fails at an unhandled rejection.
      rejections[0]?.(new Error('too late'));
      await node.log.info();
    },
  );
});

test('onInvalid: null is as no onInvalid', async () => {
  await write('a=x');
  expect((await errorOf(all(pairs.list({ onInvalid: null } as object)))).message).toContain('pass onInvalid');
});

test('a list fails if onInvalid aborts its signal at the last pair, and does not wait for that call', async () => {
  await write('a=x');
  const stop = new AbortController();
  const aborts = (): Promise<never> => new Promise(() => stop.abort('stopped'));
  await expect(all(pairs.list({ signal: stop.signal, onInvalid: aborts }))).rejects.toBe('stopped');
});

test('a watch yields no held change after onInvalid has aborted its signal', async () => {
  const stop = new AbortController();
  const watch = pairs.watch({ signal: stop.signal, onInvalid: () => stop.abort() });
  await upTo('ready', watch);
  await write('a=1 b=x');
  expect(await watch.next()).toMatchObject({ done: true });
});
