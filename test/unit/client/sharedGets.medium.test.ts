import { connect, type ConnectOptions, type Pairs } from '../../../src/client';
import { CLIENT_WAITING_MAX } from '../../../src/client/clientLimits';
import { CLIENT_GET_REQUESTS_MAX } from '../../../src/client/pairs/GetQueue';
import { errorOf } from '../../support/fakes/clientFixture';

const [A, B] = ['http://a.test', 'http://b.test'];

interface Sent {
  readonly node: string;
  readonly isBatch: boolean;
  readonly keys: string[];
  readonly signal: AbortSignal;
  /** Answers as a node would, or with this. */
  readonly answer: (response?: Response) => void;
}

/**
 * Nodes in which each key has a pair, with the key as its value. A test may hold their answers back, or
 * replace them.
 */
class Nodes {
  readonly sent: Sent[] = [];
  readonly offering = new Set([A, B]);
  leader = A;
  serve = (request: Sent): void => request.answer();

  readonly fetch: typeof fetch = (input, init) => {
    const { origin: node, pathname, searchParams } = new URL(input as string);
    const headers = {
      'mokka-role': node === this.leader ? 'leader' : 'follower',
      ...(this.offering.has(node) && { 'mokka-read-keys': '1000' }),
    };
    if (pathname === '/readyz') return Promise.resolve(new Response('{}', { headers }));
    const isBatch = pathname === '/v1/read';
    const { keys } = isBatch
      ? (JSON.parse(init?.body as string) as { keys: string[] })
      : { keys: searchParams.getAll('key') };
    const pairs = keys.map((key) => ({ ...pairOf(key), createdAt: 0 }));
    const content = { ...(isBatch ? { results: pairs } : { pairs }), next: null, index: 1 };
    return new Promise((resolve) => {
      const answer = (response = Response.json(content, { headers })) => resolve(response);
      const request = { node, isBatch, keys, signal: init?.signal as AbortSignal, answer };
      this.sent.push(request);
      this.serve(request);
    });
  };

  /** A client that has had its first answer. */
  async client(options: Partial<ConnectOptions> = {}): Promise<Pairs> {
    const pairs = connect({ endpoints: [A], fetch: this.fetch, ...options }).kv();
    await pairs.get('first');
    this.sent.length = 0;
    return pairs;
  }

  hold(): void {
    this.serve = () => undefined;
  }

  get keys(): string[] {
    return this.sent.map(({ keys }) => keys.join(''));
  }
}

const pairOf = (key: string) => ({ key, value: key, index: 1 });
const numbers = (length: number) => Array.from({ length }, (_, at) => String(at));
const valuesOf = (pairs: Pairs, keys: readonly string[]) =>
  Promise.all(keys.map(async (key) => (await pairs.get(key))?.value));
const refusal = (status: number, code: string) => Response.json({ code, detail: code }, { status });
const settled = () => jest.advanceTimersByTimeAsync(0);

let nodes: Nodes;
beforeEach(() => {
  nodes = new Nodes();
  jest.useFakeTimers({ doNotFake: ['nextTick', 'queueMicrotask'] });
  jest.spyOn(Math, 'random').mockReturnValue(0);
});
afterEach(() => {
  jest.useRealTimers();
  jest.restoreAllMocks();
});

test('concurrent gets share a request with each key once, and leave no timer', async () => {
  const pairs = await nodes.client();
  expect(await valuesOf(pairs, ['a', 'b', 'a', 'c'])).toEqual(['a', 'b', 'a', 'c']);
  expect(nodes.keys).toEqual(['abc']);
  expect(jest.getTimerCount()).toBe(0);
});

test('a lone get is sent without a timer, as the request that all nodes know', async () => {
  await (await nodes.client()).get('a');
  expect(nodes.sent).toMatchObject([{ isBatch: false, keys: ['a'] }]);
});

test('a new client sends its first gets alone, and those that had to wait together', async () => {
  const pairs = connect({ endpoints: A, fetch: nodes.fetch }).kv();
  expect(await valuesOf(pairs, numbers(300))).toEqual(numbers(300));
  expect(nodes.sent.map(({ keys }) => keys.length)).toEqual([...Array<number>(64).fill(1), 236]);
});

test('a get never joins a request that is in flight, even for the same key', async () => {
  const pairs = await nodes.client();
  nodes.hold();
  const early = valuesOf(pairs, ['a', 'b']);
  await settled();
  const late = pairs.get('a');
  await settled();
  nodes.sent[0]?.answer();
  await early;
  nodes.sent[1]?.answer(Response.json({ pairs: [], next: null, index: 2 }));
  expect(await late).toBeNull();
});

test('gets that come one by one share the next request when the limit of requests is in flight', async () => {
  const pairs = await nodes.client();
  nodes.hold();
  for (const key of numbers(CLIENT_GET_REQUESTS_MAX + 3)) {
    void pairs.get(key);
    await settled();
  }
  expect(nodes.keys).toEqual(['0', '1', '2', '3']);
  nodes.sent[2]?.answer();
  await settled();
  expect(nodes.keys.at(-1)).toBe('456');
});

test('a request has no more keys than the node takes, and keys of 16 KiB at most', async () => {
  const pairs = await nodes.client();
  await valuesOf(pairs, numbers(2500));
  await valuesOf(
    pairs,
    numbers(20).map((key) => key.padEnd(1024, '.')),
  );
  expect(nodes.sent.map(({ keys }) => keys.length)).toEqual([1000, 1000, 500, 16, 4]);
});

test('a key of more than 16 KiB has a request of its own, and holds up no other get', async () => {
  const pairs = await nodes.client();
  await valuesOf(pairs, ['l'.repeat(20_000), 'a', 'b']);
  expect(nodes.sent.map(({ keys }) => keys.length)).toEqual([1, 2]);
  expect(nodes.keys[1]).toBe('ab');
});

test('with underWay 1, a batch waits for another read, and is BUSY at its deadline', async () => {
  const log = connect({ endpoints: A, fetch: nodes.fetch, underWay: 1, deadline: 100 });
  await log.kv().get('first');
  nodes.hold();
  void log.info({ deadline: Infinity });
  const errors = Promise.all(['a', 'b'].map((key) => errorOf(log.kv().get(key))));
  await jest.advanceTimersByTimeAsync(100);
  expect(await errors).toMatchObject([{ code: 'BUSY' }, { code: 'BUSY' }]);
  expect(nodes.keys).toEqual(['first', '']);
  // The batch never had the slot, so its end must not free it.
  void log.kv().get('c', { deadline: Infinity });
  await settled();
  expect(nodes.keys).toEqual(['first', '']);
});

test('with underWay 1, a batch that was sent and has no answer at its deadline is not BUSY', async () => {
  const pairs = await nodes.client({ underWay: 1, deadline: 100 });
  nodes.hold();
  const errors = Promise.all(['a', 'b'].map((key) => errorOf(pairs.get(key))));
  await jest.advanceTimersByTimeAsync(100);
  expect(await errors).toMatchObject([{ code: 'NODE_UNREACHABLE' }, { code: 'NODE_UNREACHABLE' }]);
});

test('a get that is aborted before its batch is complete is not sent', async () => {
  const pairs = await nodes.client();
  const stop = new AbortController();
  const values = valuesOf(pairs, ['a', 'b']);
  const aborted = pairs.get('c', { signal: stop.signal });
  stop.abort('enough');
  await expect(aborted).rejects.toBe('enough');
  await values;
  expect(nodes.keys).toEqual(['ab']);
});

test('one get beyond the limit of waiting calls is BUSY', async () => {
  const pairs = await nodes.client();
  const accepted = valuesOf(pairs, numbers(64 + CLIENT_WAITING_MAX));
  expect(await errorOf(pairs.get('more'))).toMatchObject({ code: 'BUSY' });
  expect(await accepted).toHaveLength(64 + CLIENT_WAITING_MAX);
});

test('a signal and a deadline end only their own get of a batch', async () => {
  const pairs = await nodes.client();
  nodes.hold();
  const stop = new AbortController();
  const aborted = pairs.get('a', { signal: stop.signal });
  const late = errorOf(pairs.get('a', { deadline: 20 }));
  const kept = pairs.get('a');
  await settled();
  stop.abort('enough');
  await expect(aborted).rejects.toBe('enough');
  await jest.advanceTimersByTimeAsync(20);
  expect(await late).toMatchObject({
    code: 'NODE_UNREACHABLE',
    message: `${A}: no answer came (tried for 20 ms) (key "a")`,
  });
  nodes.sent[0]?.answer();
  expect(await kept).toEqual(pairOf('a'));
});

test('a batch that no get waits for is aborted, and leaves no timer', async () => {
  const pairs = await nodes.client();
  nodes.hold();
  const stop = new AbortController();
  const calls = Promise.allSettled(['a', 'b'].map((key) => pairs.get(key, { signal: stop.signal })));
  await settled();
  stop.abort();
  await calls;
  await settled();
  expect([nodes.sent[0]?.signal.aborted, jest.getTimerCount()]).toEqual([true, 0]);
});

test('a get that is sent alone after its batch has failed keeps its deadline, and the error of the node', async () => {
  const pairs = await nodes.client();
  nodes.serve = ({ answer, isBatch }) =>
    void setTimeout(() => answer(refusal(503, 'NO_LEADER')), isBatch ? 70 : 0);
  jest.spyOn(Math, 'random').mockReturnValue(0.99);
  const errors = Promise.all(['a', 'b'].map((key) => errorOf(pairs.get(key, { deadline: 100 }))));
  await jest.advanceTimersByTimeAsync(100);
  expect((await errors).map(({ message }) => message)).toEqual(
    ['a', 'b'].map((key) => `NO_LEADER (tried for 100 ms) (key "${key}")`),
  );
});

test('a node without an offer gets single requests, as many at once as underWay allows', async () => {
  nodes.offering.clear();
  const pairs = await nodes.client();
  nodes.hold();
  void valuesOf(pairs, numbers(100));
  await settled();
  expect(nodes.keys).toEqual(numbers(64));
});

test('a late batch is not sent to another node that has made no offer', async () => {
  nodes.offering.delete(B);
  const pairs = await nodes.client({ endpoints: [A, B] });
  nodes.serve = (request) => (request.node === A ? undefined : request.answer());
  const values = valuesOf(pairs, ['a', 'b']);
  await jest.advanceTimersByTimeAsync(5000);
  expect(await values).toEqual(['a', 'b']);
  expect(nodes.sent.filter(({ node }) => node === B).map(({ keys }) => keys)).toEqual([['a'], ['b']]);
});

test.each<[string, () => Response]>([
  ['a proxy that does not know the path', () => refusal(404, 'BAD_COMMAND')],
  ['a proxy that allows only GET', () => new Response('<html>', { status: 403 })],
  ['a proxy that fails', () => new Response('', { status: 502 })],
  ['another server', () => Response.json({})],
  ['a server that has no results', () => Response.json({ results: [] })],
  ['a server that mixes up keys', () => Response.json({ results: [pairOf('other')] })],
  ['a server with too many results', () => Response.json({ results: Array(11).fill(null) })],
])('if %s answers each batch, all gets succeed alone, and batches become rare', async (_, response) => {
  const pairs = await nodes.client();
  nodes.serve = ({ answer, isBatch }) => answer(isBatch ? response() : undefined);
  for (let round = 0; round < 50; round++) expect(await valuesOf(pairs, numbers(10))).toEqual(numbers(10));
  // Between them, 16, 32, 64, 128 and 256 gets were sent alone.
  expect(nodes.sent.filter(({ isBatch }) => isBatch)).toHaveLength(6);
});

test('a lone get does not return the pair of another key', async () => {
  const pairs = await nodes.client({ deadline: 100 });
  nodes.serve = ({ answer }) => answer(Response.json({ pairs: [pairOf('other')], next: null, index: 1 }));
  jest.spyOn(Math, 'random').mockReturnValue(0.99);
  const error = errorOf(pairs.get('a'));
  await jest.advanceTimersByTimeAsync(200);
  expect(await error).toMatchObject({ code: 'NODE_UNREACHABLE' });
});

test('after rare refusals, gets soon share requests again each time', async () => {
  const pairs = await nodes.client();
  for (let refusals = 0; refusals < 3; refusals++) {
    nodes.serve = ({ answer, isBatch }) => answer(isBatch ? refusal(404, 'BAD_COMMAND') : undefined);
    await valuesOf(pairs, numbers(16));
    nodes.serve = ({ answer }) => answer();
    await valuesOf(pairs, ['a', 'b']);
    expect(nodes.keys.at(-1)).toBe('ab');
  }
});

test('a client with all addresses moves its gets from a follower to the leader', async () => {
  nodes.leader = B;
  const pairs = await nodes.client({ endpoints: [A, B] });
  nodes.serve = ({ answer }) => void setTimeout(answer, 10);
  const values = (async () => [await pairs.get('a'), await pairs.get('b')])();
  await jest.advanceTimersByTimeAsync(20);
  await values;
  expect(nodes.sent.map(({ node }) => node)).toEqual([A, B]);
});
