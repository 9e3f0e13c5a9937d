import { setImmediate as nextTurn } from 'node:timers/promises';
import { ConditionFailedError, TrimmedError, type LogClient, type Transaction } from '../../../src/client';
import { all } from '../../support/all';
import { servedNode, type ServedNode } from '../../support/embedded/servedNode';
import { errorOf } from '../../support/fakes/clientFixture';

let node: ServedNode;
let log: LogClient;
/** Each test has its own keys. `key('a')` and `key('b')` begin as pairs with the value 1. */
let prefix = '';
const key = (name: string): string => prefix + name;
beforeAll(async () => (node = await servedNode()));
afterAll(() => node.stop());
beforeEach(async () => {
  prefix = `t${prefix || '/'}`;
  log = node.connect();
  await Promise.all([put('a', '1'), put('b', '1')]);
});

/** By another client. */
function put(name: string, value: string): Promise<unknown> {
  return node.log.kv(prefix).put(name, value);
}

async function lastIndex(): Promise<number> {
  return (await node.log.info()).committedIndex;
}

function expectError(code: string, text: string): object {
  return { code, message: expect.stringContaining(text) as string };
}

describe.each(['the client', 'node.log', 'a named session'])('a transaction of %s', (kind) => {
  beforeEach(() => {
    log = kind === 'node.log' ? node.log : node.connect(kind === 'the client' ? {} : { session: 'shop' });
  });

  test('stores its writes with consecutive indexes, and returns them as they are read later', async () => {
    const first = (await lastIndex()) + 1;
    const { result, logs } = await log.transaction(async (tx) => {
      const stock = tx.kv<number>(prefix, JSON);
      const a = await stock.get('a');
      if (!a?.value) return 'sold out';
      stock.put('a', a.value - 1);
      stock.delete('b');
      tx.append(key('order'), 'é');
      return 'ordered';
    });
    expect(result).toBe('ordered');
    expect(logs).toEqual(await all(log.scan({ from: first })));
    expect(logs.map(({ kv, log: { value }, transaction }) => [kv, value.value, transaction])).toEqual([
      ['put', '0', { first, last: first + 2 }],
      ['delete', '', { first, last: first + 2 }],
      [undefined, 'é', { first, last: first + 2 }],
    ]);
  });
});

describe('the reads of a transaction', () => {
  test('see its own writes, with the index 0', async () => {
    const { result } = await log.transaction(async (tx) => {
      const pairs = tx.kv(prefix);
      pairs.put('a', '2');
      tx.append(key('a'), 'plain');
      pairs.delete('b');
      return Promise.all([pairs.get('a'), pairs.get('b'), tx.latest(key('a')), tx.latest(key('b'))]);
    });
    expect(result).toMatchObject([
      { key: 'a', value: '2', index: 0 },
      null,
      { index: 0, log: { key: key('a'), value: { value: 'plain' } } },
      { index: 0, kv: 'delete' },
    ]);
  });

  const valueOf = {
    get: async (tx: Transaction, name: string) => (await tx.kv(prefix).get(name))?.value,
    latest: async (tx: Transaction, name: string) => (await tx.latest(key(name)))?.log.value.value,
  };

  test.each([
    ['get', 'a', '1'],
    ['get', 'missing', undefined],
    ['latest', 'a', '1'],
    ['latest', 'missing', undefined],
  ] as const)('by %s of %s stay the same in a run, and a change repeats the run', async (call, name, old) => {
    const seen: unknown[] = [];
    const { logs } = await log.transaction(async (tx) => {
      seen.push(await valueOf[call](tx, name));
      if (seen.length === 1) await put(name, '2');
      seen.push(await valueOf[call](tx, name));
      tx.append(key('event'), String(seen.at(-1)));
    });
    expect(seen).toEqual([old, old, '2', '2']);
    expect((await log.history(key('event'))).logs).toEqual(logs);
  });

  test.each(['returns', 'throws'])('are checked if the function %s without a write', async (ending) => {
    let runs = 0;
    const call = log.transaction(async (tx) => {
      const a = await valueOf.get(tx, 'a');
      if (++runs === 1) await Promise.all([put('a', '2'), put('b', '2')]);
      const both = `${a} ${await valueOf.get(tx, 'b')}`;
      if (ending === 'returns') return both;
      tx.append(key('event'), '');
      throw new Error(both);
    });
    if (ending === 'returns') expect(await call).toEqual({ result: '2 2', logs: [] });
    else await expect(call).rejects.toThrow('2 2');
    expect(await log.latest(key('event'))).toBeNull();
  });

  test.each([
    ['one state', 'other', 0],
    ['two states', 'b', 1],
  ])('of %s, between which %s changes, need %d checks', async (_, changed, checks) => {
    const bodies: unknown[] = [];
    const send: typeof fetch = (url, init) => {
      bodies.push(init?.body);
      return fetch(url, init);
    };
    const { result } = await node.connect({ fetch: send }).transaction(async (tx) => {
      const a = await valueOf.get(tx, 'a');
      await put(changed, '2');
      return [a, await valueOf.latest(tx, 'b')];
    });
    expect(result).toEqual(['1', changed === 'b' ? '2' : '1']);
    expect(bodies.filter((body) => String(body).includes('conditions'))).toHaveLength(checks);
  });

  test('count a TrimmedError of latest as a read', async () => {
    const own = await servedNode();
    await own.log.trim((await own.log.append('other', '')).index);
    const seen: unknown[] = [];
    await own.log.transaction(async (tx) => {
      seen.push(await tx.latest('key').catch((error: unknown) => error));
      if (seen.length === 1) await own.log.append('key', 'new', { idempotencyKey: 'new' });
      tx.append('event', '');
    });
    await own.stop();
    expect(seen).toEqual([expect.any(TrimmedError), expect.objectContaining({ index: 2 })]);
  });
});

describe('a mistake stores nothing:', () => {
  let before = 0;
  beforeEach(async () => (before = await lastIndex()));
  afterEach(async () => expect(await lastIndex()).toBe(before));

  test.each([{ idempotencyKey: 'a' }, { nonce: 1 }, { since: 'a' }, { ifLast: 1 }])(
    'the option %j is refused',
    async (options) => {
      const call = log.transaction((tx) => tx.append('a', ''), options as object);
      expect(await errorOf(call)).toMatchObject(expectError('BAD_ARGUMENT', 'read and put a pair'));
    },
  );

  test('anything but a function is refused', async () => {
    expect(await errorOf(log.transaction([] as never))).toMatchObject(
      expectError('BAD_ARGUMENT', 'function'),
    );
  });

  test('a condition on a put is refused', async () => {
    const call = log.transaction((tx) =>
      (tx.kv().put as (...all: unknown[]) => void)('a', '', { ifIndex: 1 }),
    );
    expect(await errorOf(call)).toMatchObject(expectError('BAD_ARGUMENT', 'put takes no options'));
  });

  test('a tx that is used after its function has ended throws', async () => {
    const { result } = await log.transaction((tx) => ({ tx, pairs: tx.kv() }));
    const { tx, pairs } = result;
    const ended = 'after its function has ended';
    for (const call of [() => tx.append('a', ''), () => pairs.put('a', ''), () => pairs.delete('a')])
      expect(call).toThrow(ended);
    for (const read of [pairs.get('a'), tx.latest('a')])
      expect(await errorOf(read)).toMatchObject(expectError('BAD_COMMAND', ended));
  });

  test('a read that is not awaited fails the commit', async () => {
    const call = log.transaction((tx) => {
      void tx.kv().get('a');
      tx.append('a', '');
    });
    expect(await errorOf(call)).toMatchObject(expectError('BAD_COMMAND', 'await each get'));
  });

  test.each([
    ['a key that was read before', (tx: Transaction) => tx.kv().get('read')],
    ['its own put', (tx: Transaction) => tx.kv().get('written')],
    ['its own last log', (tx: Transaction) => tx.latest('written')],
  ])('a helper that is not awaited, and reads %s, fails the commit', async (_what, read) => {
    const call = log.transaction(async (tx) => {
      await tx.kv().get('read');
      tx.kv().put('written', '');
      read(tx)
        .then(() => tx.append('late', ''))
        .catch(() => undefined);
    });
    expect(await errorOf(call)).toMatchObject(expectError('BAD_COMMAND', 'await each get'));
  });

  function withoutEnd(tx: Transaction): void {
    for (;;) tx.append('a', '');
  }

  function catching(tx: Transaction): void {
    try {
      withoutEnd(tx);
    } catch {
      // The run is lost nevertheless.
    }
  }

  const readMany = (tx: Transaction): Promise<unknown> =>
    Promise.all(Array.from({ length: 257 }, (_, at) => tx.kv().get(String(at))));

  test.each<[string, (tx: Transaction) => unknown, string]>([
    ['writes without end', withoutEnd, 'write 256 logs'],
    ['catches the error of a limit', catching, 'write 256 logs'],
    ['reads 257 keys', readMany, 'read 256 keys'],
    ['writes a byte too many', (tx) => tx.append('a', 'é'.repeat(512 * 1024)), '1048576 bytes'],
    ['writes a long key', (tx) => tx.append('a'.repeat(1025), ''), 'at most 1024'],
  ])('a function that %s gets TOO_LARGE', async (_, work, text) => {
    expect(await errorOf(log.transaction(work))).toMatchObject(expectError('TOO_LARGE', text));
  });

  test('a function that hangs is ended by its deadline, and by its signal', async () => {
    const hang = (tx: Transaction): Promise<void> => new Promise(() => tx.append('a', ''));
    const stop = new AbortController();
    const aborted = log.transaction(hang, { signal: stop.signal });
    stop.abort(new Error('enough'));
    await expect(aborted).rejects.toThrow('enough');
    expect(await errorOf(log.transaction(hang, { deadline: 1 }))).toMatchObject(
      expectError('BUSY', 'did not end within 1 ms'),
    );
  });
});

test('a transaction at all three limits is stored', async () => {
  const keys = Array.from({ length: 256 }, (_, at) => key(String(at).padStart(3, '0')));
  const value = 'v'.repeat(4096 - 2 * key('000').length);
  const { logs } = await log.transaction(async (tx) => {
    await Promise.all(keys.map((each) => tx.kv().get(each)));
    for (const each of keys) tx.kv().put(each, value);
  });
  expect(logs).toHaveLength(256);
});

test('a transaction joins the client’s order when its function ends', async () => {
  const calls = [
    log.append(key('event'), '1'),
    log.transaction(async (tx) => tx.append(key('event'), await nextTurn('5'))),
    log.transaction((tx) => ['2', '3'].forEach((value) => tx.append(key('event'), value))),
    log.append(key('event'), '4'),
  ];
  await Promise.all(calls);
  const logs = await all(log.scan({ key: key('event') }));
  expect(logs.map((entry) => entry.log.value.value).join('')).toBe('12345');
});

test('close waits for a transaction, which still reads and runs again, and refuses a new one', async () => {
  const events: string[] = [];
  const call = log.transaction(async (tx) => {
    await nextTurn();
    await tx.kv(prefix).get('a');
    if (events.push('run') === 1) await put('a', '2');
    tx.append(key('event'), '');
  });
  await Promise.all([call.then(() => events.push('stored')), log.close().then(() => events.push('closed'))]);
  expect(events).toEqual(['run', 'run', 'stored', 'closed']);
  expect((await errorOf(log.transaction(() => 1))).code).toBe('BAD_COMMAND');
});

test('an error of the function is never taken for a conflict', async () => {
  const work = jest.fn(() => Promise.reject(new ConditionFailedError(1, 'its own')));
  await expect(log.transaction(work)).rejects.toThrow('its own');
  expect(work).toHaveBeenCalledTimes(1);
});

test.each(['a read', 'the commit'])('another cluster at %s gives POSITION_FOREIGN', async (step) => {
  const [one, other] = await Promise.all([servedNode(), servedNode()]);
  for (const each of [one, other]) await each.log.kv().put('a', '1');
  let now = one;
  const send: typeof fetch = (url, init) => now.fetch((url as string).slice(one.url.length), init);
  const client = one.connect({ fetch: send });
  // So the first try has a `since` of the old cluster.
  await client.append('first', '');
  const work = jest.fn(async (tx: Transaction) => {
    await tx.kv().get('a');
    now = other;
    if (step === 'a read') await tx.latest('a').catch(() => null);
    tx.append('event', '');
  });
  const { code } = await errorOf(client.transaction(work));
  const event = await other.log.latest('event');
  await Promise.all([one.stop(), other.stop()]);
  expect([code, work.mock.calls.length, event]).toEqual(['POSITION_FOREIGN', 1, null]);
});
