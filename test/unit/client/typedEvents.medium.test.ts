import { consume, type Events, type LogClient, type LogEvent, type TransactionEvents } from '../../../src';
import type * as client from '../../../src/client';
import { all } from '../../support/all';
import { servedNode, type ServedNode } from '../../support/embedded/servedNode';
import { errorOf } from '../../support/fakes/clientFixture';

type Order = Readonly<{ type: string }>;

const [PLACED, PAID] = [{ type: 'placed' }, { type: 'paid' }];
const clients: LogClient[] = [];
let node: ServedNode;
let log: LogClient;
let orders: Events<Order>;

beforeEach(async () => {
  node = await servedNode({ shop: { scopes: ['read', 'append'], prefixes: ['order/'] } });
  log = connect();
  orders = ordersOf(log);
});
afterEach(async () => {
  await Promise.all(clients.splice(0).map((each) => each.close()));
  await node.stop();
});

function connect(options: Partial<client.ConnectOptions> = {}): LogClient {
  const made = node.connect(options);
  clients.push(made);
  return made;
}

function ordersOf(source: LogClient): Events<Order> {
  return source.events<Order>('order/', JSON);
}

/** Puts the pair order/17 this often. Its value is no JSON. */
async function putPair(count = 1): Promise<void> {
  await log.appendMany(Array.from({ length: count }, () => ({ key: 'order/17', value: '{', kv: 'put' })));
}

/** The keys and indexes of a reader's first events. */
async function first(count: number, events: AsyncIterable<LogEvent<unknown>>): Promise<string> {
  const taken: string[] = [];
  for await (const { key, index } of events) if (taken.push(`${key}@${index}`) === count) break;
  return taken.join(' ');
}

/** A client whose requests for the logs before a put pass through `around`. */
function withHistory(around: (send: () => Promise<Response>) => Promise<Response>): LogClient {
  return connect({
    fetch: (url, init) =>
      typeof url === 'string' && url.includes('before=') ? around(() => fetch(url, init)) : fetch(url, init),
  });
}

describe('append', () => {
  test.each([
    ['a client', () => log],
    ['node.log', () => node.log],
    ['a token with that prefix', () => connect({ token: 'shop' })],
  ])('of %s stores the encoded value under the prefix, and all reads decode it', async (_, source) => {
    const own = ordersOf(source());
    const entry = await own.append('17', PLACED);
    expect(entry.log).toMatchObject({ key: 'order/17', value: { value: '{"type":"placed"}' } });
    await putPair();
    const event = { id: entry.hash, key: '17', value: PLACED, index: 1, entry };
    expect([await own.latest('17'), ...(await all(own.scan()))]).toEqual([event, event]);
    await using followed = own.follow();
    expect((await followed.next()).value).toEqual(event);
  });

  test('without a codec stores a string, which reads return unchanged', async () => {
    await log.events('order/').append('17', '{');
    expect(await log.events().latest('order/17')).toMatchObject({ key: 'order/17', value: '{' });
  });

  test('of typed and plain calls, which are not awaited, keeps their order', async () => {
    const entries = await Promise.all([
      orders.append('1', PAID),
      log.append('a', ''),
      orders.append('2', PAID),
    ]);
    expect(entries.map(({ index }) => index)).toEqual([1, 2, 3]);
  });

  test('with ifKeyLast fails after a put of the key, and succeeds with the lastIndex of that error', async () => {
    const { index } = await orders.append('17', PLACED, { ifKeyLast: 0 });
    await putPair();
    const error = await errorOf(orders.append('17', PAID, { ifKeyLast: index }));
    expect(error).toMatchObject({ code: 'CONDITION_FAILED', lastIndex: 2 });
    expect(await orders.append('17', PAID, { ifKeyLast: 2 })).toMatchObject({ index: 3 });
  });
});

describe('latest', () => {
  test.each([0, 1, 8, 9, 1700])('before %i puts and a delete returns the last event', async (puts) => {
    await Promise.all([orders.append('17', PLACED), orders.append('17', PAID)]);
    await putPair(puts);
    await log.kv().delete('order/17');
    expect(await orders.latest('17')).toMatchObject({ value: PAID, index: 2 });
  });

  test.each([0, 1, 3])('of a key with %i puts and no event returns null', async (puts) => {
    await putPair(puts);
    expect(await orders.latest('17')).toBeNull();
  });

  test.each([0, 1, 2, 4])('of a trimmed event before %i puts is TRIMMED, or missing', async (puts) => {
    await orders.append('17', PLACED);
    await log.append('other', '');
    await putPair(puts);
    await log.trim(1);
    const error = await errorOf(orders.latest('17'));
    expect(error).toMatchObject({ code: 'TRIMMED', floor: 1 });
    expect(error.message).toContain('trimmedAsMissing');
    expect(await ordersOf(connect({ trimmedAsMissing: true })).latest('17')).toBeNull();
  });

  test('fails with POSITION_FOREIGN if the logs before a put come from another cluster', async () => {
    const other = await servedNode();
    await Promise.all([putPair(2), other.log.append('order/17', '{}')]);
    const restored = withHistory(() => other.fetch('/v1/keys/order%2F17/log?before=2'));
    const error = await errorOf(ordersOf(restored).latest('17')).finally(other.stop);
    expect(error.code).toBe('POSITION_FOREIGN');
  });

  test('of a value that the codec refuses fails, and names the key and the log', async () => {
    await log.append('order/17', '{');
    const { code, message, cause } = await errorOf(orders.latest('17'));
    expect([code, cause]).toMatchObject(['BAD_ARGUMENT', { name: 'SyntaxError' }]);
    expect(message).toContain('"order/17" in log 1');
  });
});

describe.each(['scan', 'follow'] as const)('%s', (call) => {
  beforeEach(async () => {
    await orders.append('17', PLACED);
    await putPair();
    await log.append('orders', '{');
    await log.kv().delete('order/17');
    await Promise.all(['170', '28', '17'].map((key) => orders.append(key, PAID)));
  });

  test.each([
    [{}, '17@1 170@5 28@6 17@7'],
    [{ key: '17' }, '17@1 17@7'],
    [{ keyPrefix: '17' }, '17@1 170@5 17@7'],
    [{ from: 6 }, '28@6 17@7'],
  ])('with %j yields %s, and no put or delete', async (options, expected) => {
    expect(await first(expected.split(' ').length, orders[call](options))).toBe(expected);
  });

  test('with an identity resumes only in that cluster', async () => {
    const identity = await log.clusterIdentity();
    expect(await first(1, orders[call]({ from: 7, identity }))).toBe('17@7');
    const other = identity.replace(/.$/, (digit) => (digit === '0' ? '1' : '0'));
    expect((await errorOf(orders[call]({ from: 7, identity: other }).next())).code).toBe('POSITION_FOREIGN');
  });

  test('with a token of a narrower prefix is FORBIDDEN', async () => {
    expect((await errorOf(connect({ token: 'shop' }).events('order')[call]().next())).code).toBe('FORBIDDEN');
  });

  test.each([
    [{ key: undefined }, 'give a key'],
    [{ keyPrefix: null }, "give '' for all keys"],
    [{ key: 17 }, 'must be a string'],
    [{ key: 'a', keyPrefix: 'a' }, 'not both'],
    [{ oninvalid: () => 0 }, 'write onInvalid'],
    [{ onInvalid: true }, 'must be a function'],
    [{ limit: 1 }, 'limit is not an option'],
    ['17', 'takes an object'],
    [null, 'takes an object'],
  ])('with the options %j is refused at its first event', async (options, advice) => {
    const { code, message } = await errorOf(orders[call](options as never).next());
    expect([code, message]).toEqual(['BAD_ARGUMENT', expect.stringContaining(advice)]);
  });

  describe('at a value that the codec refuses', () => {
    beforeEach(() => Promise.all([log.append('order/bad', '{'), orders.append('29', PAID)]));

    test('fails without onInvalid, and advises it', async () => {
      const { message } = await errorOf(first(2, orders[call]({ from: 7 })));
      expect(message).toMatch(/"order\/bad" in log 8.*pass onInvalid/);
    });

    test('calls onInvalid, and goes on', async () => {
      const onInvalid = jest.fn();
      expect(await first(2, orders[call]({ from: 7, onInvalid }))).toBe('17@7 29@9');
      expect(onInvalid.mock.calls).toMatchObject([['bad', { code: 'BAD_ARGUMENT' }, { index: 8 }]]);
    });

    test('fails with the rejection of onInvalid', async () => {
      const own = new Error('own');
      await expect(orders[call]({ from: 8, onInvalid: () => Promise.reject(own) }).next()).rejects.toBe(own);
    });

    test('ends at its signal while onInvalid waits', async () => {
      const stop = new AbortController();
      const onInvalid = () => new Promise(() => setImmediate(() => stop.abort('stopped')));
      const next = orders[call]({ from: 8, onInvalid, signal: stop.signal }).next();
      expect(await next.catch((reason: unknown) => reason)).toEqual(
        call === 'scan' ? 'stopped' : { done: true },
      );
    });
  });
});

describe('follow', () => {
  test("from 'end' yields an append that comes before its first next", async () => {
    await orders.append('16', PAID);
    const events = orders.follow({ from: 'end' });
    await orders.append('17', PAID);
    expect(await first(1, events)).toBe('17@2');
  });

  test.each<[string, (events: ReturnType<Events<Order>['follow']>) => PromiseLike<unknown>]>([
    ['return', (events) => events.return()],
    ['dispose', (events) => events[Symbol.asyncDispose]()],
    ['close', () => log.close()],
  ])('that waits for an event ends at %s', async (_, end) => {
    await orders.append('17', PAID);
    const events = orders.follow();
    await events.next();
    const waiting = events.next();
    await end(events);
    expect(await waiting).toEqual({ done: true });
  });
});

describe('tx.events', () => {
  test('sees its own appends, and neither stored nor own puts', async () => {
    await orders.append('17', PLACED);
    await putPair();
    const { result, logs } = await log.transaction(async (tx) => {
      const own = tx.events<Order>('order/', JSON);
      const last = await tx.latest('order/17');
      tx.kv().put('order/17', '{');
      const stored = await own.latest('17');
      own.append('17', PAID);
      tx.kv().delete('order/17');
      return [last, stored, await own.latest('17')];
    });
    expect(result).toMatchObject([
      { kv: 'put' },
      { value: PLACED, index: 1 },
      { value: PAID, index: 0, id: '' },
    ]);
    expect(logs.map(({ kv }) => kv)).toEqual(['put', undefined, 'delete']);
  });

  test.each([
    ['nothing', () => Promise.resolve(), ['placed']],
    ['an event', () => orders.append('17', PAID), ['placed', 'paid']],
  ])(
    'that reads past a put, while %s is added, runs again only for a change',
    async (_, meanwhile, expected) => {
      await orders.append('17', PLACED);
      await putPair();
      const seen: unknown[] = [];
      const racing = withHistory(async (send) => {
        await meanwhile();
        return send();
      });
      await racing.transaction(async (tx) => {
        seen.push((await tx.events<Order>('order/', JSON).latest('17'))?.value.type);
        tx.append('other', '');
      });
      expect(seen).toEqual(expected);
    },
  );

  test('lets its function catch TRIMMED for an event before a put, and commit', async () => {
    await orders.append('17', PLACED);
    await putPair();
    await log.trim(1);
    const { result, logs } = await log.transaction(async (tx) => {
      tx.append('other', '');
      return (await errorOf(tx.events('order/').latest('17'))).code;
    });
    expect([result, logs.length]).toEqual(['TRIMMED', 1]);
  });

  test("in a consumer's handler reads and appends", async () => {
    const { index } = await orders.append('17', PLACED);
    const consumer = consume(node.log, 'billing', { keyPrefix: 'order/' }, async (_, { tx }) => {
      tx.events('invoice/', JSON).append('17', (await tx.events<Order>('order/', JSON).latest('17'))?.value);
    });
    await consumer.handled(index).finally(consumer.stop);
    expect(await log.events('invoice/', JSON).latest('17')).toMatchObject({ value: PLACED });
  });

  test('after its function has ended fails with BAD_COMMAND', async () => {
    const { result } = await log.transaction((tx) => tx.events('order/'));
    expect(() => result.append('17', '')).toThrow('after its function has ended');
    expect((await errorOf(result.latest('17'))).code).toBe('BAD_COMMAND');
  });
});

test.each<[string, () => unknown]>([
  ['the prefix of events must be a string', () => log.events(undefined as never)],
  ['the codec of events must have', () => log.events('order/', { parse: String } as never)],
])('log.events with a bad argument throws "%s"', (message, call) => {
  expect(call).toThrow(message);
});

test.each<[string, () => Promise<unknown>]>([
  ['as in events(prefix, JSON)', () => log.events('order/').append('17', PAID as never)],
  ['stringify refused', () => orders.append('17', 1n as never)],
  ['stringify must turn', () => orders.append('17', undefined as never)],
  ['must be a string, not undefined', () => orders.append(undefined as never, PAID)],
  ['must be a string, not null', () => orders.latest(null as never)],
  ['must not be empty', () => log.events().latest('')],
  ['ifKeyLast of append is undefined', () => orders.append('17', PAID, { ifKeyLast: undefined } as never)],
  ['ttlMs is not an option', () => orders.append('17', PAID, { ttlMs: 1000 } as never)],
  ['onInvalid is not an option', () => orders.latest('17', { onInvalid: String } as never)],
  [
    'append takes no options',
    () => log.transaction((tx) => (tx.events() as unknown as Events).append('a', '', { ifKeyLast: 0 })),
  ],
])('a call with a bad argument rejects with "%s", and stores nothing', async (advice, call) => {
  const { code, message } = await errorOf(call());
  expect([code, message]).toEqual(['BAD_ARGUMENT', expect.stringContaining(advice)]);
  expect((await log.entries()).logs).toEqual([]);
});

test('the types follow the codec, and the compiler refuses other values and options', async () => {
  await orders.append('17', PAID);
  const event: client.LogEvent<Order> | null = await orders.latest('17');
  const { result } = await log.transaction((tx): TransactionEvents<Order> => tx.events<Order>('a', JSON));
  const refused = [
    // @ts-expect-error -- not an Order
    () => orders.append('17', { kind: 'paid' }),
    // @ts-expect-error -- not an Order
    () => result.append('17', 'paid'),
    // @ts-expect-error -- values are strings without a codec
    () => log.events('order/').append('17', PAID),
    // @ts-expect-error -- a type needs a codec
    () => log.events<Order>('order/'),
    // @ts-expect-error -- only scan has an end
    () => orders.follow({ to: 1 }),
  ];
  expect([event?.value.type, refused.length]).toEqual(['paid', 5]);
});

test('a codec whose parse returns a promise is refused, and its rejection ends no process', async () => {
  await orders.append('1', PLACED);
  const events = log.events('order/', { parse: () => Promise.reject(new Error('bad')), stringify: String });
  await expect(events.latest('1')).rejects.toThrow('must return a value, not a promise');
});
