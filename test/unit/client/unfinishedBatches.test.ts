import { connect } from '../../../src/client';
import { errorOf } from '../../support/fakes/clientFixture';

const HEADERS = { 'mokka-role': 'leader', 'mokka-read-keys': '1000' };
const KEYS = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i', 'j', 'k', 'l', 'm'];

const pairOf = (key: string) => ({ key, value: key, index: 1 });
const sentPairOf = (key: string) => ({ ...pairOf(key), createdAt: 0 });

/** A client that has had its first answer. `post` answers the requests for many keys. */
async function clientOf(post: (keys: string[]) => Promise<Response>) {
  const node: typeof fetch = (url, init) => {
    const key = new URL(url as string).searchParams.get('key');
    if (init?.method === 'POST') return post((JSON.parse(init.body as string) as { keys: string[] }).keys);
    const page = { pairs: key === null ? [] : [sentPairOf(key)], next: null, index: 1 };
    return Promise.resolve(Response.json(page, { headers: HEADERS }));
  };
  const pairs = connect({ endpoints: 'http://a.test', fetch: node }).kv();
  await pairs.get('first');
  return pairs;
}

beforeEach(() => jest.useFakeTimers({ doNotFake: ['nextTick', 'queueMicrotask'] }));
afterEach(() => jest.useRealTimers());

test('after an answer that ends early, the rest is sent at once in parts of its size, and holds up no later get', async () => {
  const sent: string[] = [];
  const pairs = await clientOf(async (keys) => {
    sent.push(keys.join(''));
    await new Promise((resolve) => setTimeout(resolve, 10));
    return Response.json({ results: keys.slice(0, 2).map(sentPairOf), index: 1 }, { headers: HEADERS });
  });
  const all = Promise.all(KEYS.map((key) => pairs.get(key)));
  await jest.advanceTimersByTimeAsync(15);
  expect(sent).toEqual([KEYS.join(''), 'cd', 'ef', 'gh', 'ij', 'kl', 'm']);
  expect(await pairs.get('later')).toEqual(pairOf('later'));
  await jest.advanceTimersByTimeAsync(10);
  expect(await all).toEqual(KEYS.map(pairOf));
});

test('if the rest of an answer that ended early is refused, its gets are sent alone', async () => {
  const pairs = await clientOf(async (keys) => {
    await new Promise((resolve) => setTimeout(resolve, 10));
    const isFirst = keys.length === KEYS.length;
    return isFirst
      ? Response.json({ results: [sentPairOf('a')], index: 1 }, { headers: HEADERS })
      : new Response('', { status: 403 });
  });
  const all = Promise.all(KEYS.map((key) => pairs.get(key)));
  await jest.advanceTimersByTimeAsync(20);
  expect(await all).toEqual(KEYS.map(pairOf));
});

test('after gets have reached their deadline in a batch without an answer, the next ones are sent alone', async () => {
  const pairs = await clientOf(() => new Promise(() => undefined));
  const errors = Promise.all(['a', 'b'].map((key) => errorOf(pairs.get(key, { deadline: 50 }))));
  await jest.advanceTimersByTimeAsync(50);
  await errors;
  for (const keys of [['c'], ['d', 'e']])
    expect(await Promise.all(keys.map((key) => pairs.get(key)))).toEqual(keys.map(pairOf));
});

test('a get refuses a signal whose listener could not be removed', async () => {
  const pairs = await clientOf(() => new Promise(() => undefined));
  const signal = { addEventListener: () => undefined, throwIfAborted: () => undefined } as never;
  expect(await errorOf(pairs.get('a', { signal }))).toMatchObject({ code: 'BAD_ARGUMENT' });
});
