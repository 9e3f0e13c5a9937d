import { setImmediate as nextTurn } from 'node:timers/promises';
import { RequestError, type LogClient, type Transaction } from '../../../src/client';
import { GetSender } from '../../../src/client/pairs/GetSender';
import { CLIENT_LOOP_MS_MAX, CLIENT_LOOP_READS } from '../../../src/client/transactions/RepeatedReads';
import { ContendedKeys } from '../../../src/client/transactions/ContendedKeys';
import { KeyTurns } from '../../../src/client/transactions/KeyTurns';
import { TransactionReads } from '../../../src/client/transactions/TransactionReads';
import { servedNode, type ServedNode } from '../../support/embedded/servedNode';
import { errorOf } from '../../support/fakes/clientFixture';

let node: ServedNode;
let log: LogClient;
let runs: number;
beforeAll(async () => (node = await servedNode()));
afterAll(() => node.stop());
beforeEach(async () => {
  [log, runs] = [node.connect(), 0];
  await set({ a: 'b', b: '' });
});
afterEach(() => jest.restoreAllMocks());

/** Puts pairs at one moment, by another client. */
function set(pairs: Record<string, string>) {
  return node.log.transaction((tx) =>
    Object.entries(pairs).forEach(([key, value]) => tx.kv().put(key, value)),
  );
}

async function get(tx: Transaction, key: string): Promise<string> {
  return (await tx.kv().get(key))?.value ?? '';
}

/**
 * In the first run, `a` and `b` swap their places after `a` was read. So each seems to be the other's parent.
 */
async function afterSwap<Result>(work: (tx: Transaction, run: number) => Promise<Result>, options = {}) {
  const { result } = await log.transaction(async (tx) => {
    await get(tx, 'a');
    if (++runs === 1) await set({ a: '', b: 'a' });
    return work(tx, runs);
  }, options);
  return [result, runs];
}

/** Walks up the parents. It gives up at last, so that a fault does not freeze the test. */
async function depthOf(parentOf: (key: string) => Promise<string>): Promise<number> {
  let depth = 0;
  for (let at = 'a'; at !== '' && depth < 100_000; depth++) at = await parentOf(at);
  return depth;
}

describe('a function that loops on a state that never existed', () => {
  test('gets a rejection, and runs again after it has ended', async () => {
    const events: unknown[] = [];
    const check = jest.spyOn(TransactionReads.prototype, 'check');
    const walk = async (tx: Transaction) => {
      events.push('begins');
      const depth = await depthOf((key) => get(tx, key)).catch(
        async (error: unknown) => (await nextTurn(), error),
      );
      events.push(depth);
      return depth;
    };
    expect(await afterSwap(walk)).toEqual([1, 2]);
    expect(events).toMatchObject(['begins', { code: 'CONDITION_FAILED' }, 'begins', 1]);
    expect(check).toHaveBeenCalledTimes(1);
  });

  test('runs again although it catches each rejection, and timers run between those', async () => {
    let [rejections, turns] = [0, 0];
    let looping = Promise.resolve();
    const loop = async (tx: Transaction) => {
      while (runs < 2 || rejections < 300)
        try {
          if (rejections > 0) tx.kv().put('never', '');
          await depthOf((key) => get(tx, key));
        } catch {
          if (rejections++ > turns + 5) return;
          setImmediate(() => turns++);
        }
    };
    await afterSwap((tx, run) => (run === 1 ? (looping = loop(tx)) : Promise.resolve()));
    await looping;
    expect([runs, rejections >= 300, await log.kv().get('never')]).toEqual([2, true, null]);
  });
});

test('a function that loops on a true state lets its deadline pass, and then gets a rejection', async () => {
  const giveUpAt = performance.now() + 20_000;
  let looping: Promise<void> = Promise.resolve();
  const loop = async (tx: Transaction) => {
    tx.kv().put('own', '');
    while (performance.now() < giveUpAt) await get(tx, 'own');
  };
  const error = await errorOf(log.transaction((tx) => (looping = loop(tx)), { deadline: 50 }));
  expect([error.code, (await errorOf(looping)).code]).toEqual(['BUSY', 'BUSY']);
});

describe('an ordinary function gets no rejection', () => {
  const rejected = jest.fn();
  const inARow = async (tx: Transaction, keys: string[]) => {
    for (const key of keys) await get(tx, key).catch(rejected);
  };
  const many = (key: string) => Array<string>(2 * CLIENT_LOOP_READS).fill(key);
  /** Repeats a read for so long that the loop seems endless. */
  const forLong = async (tx: Transaction, key: string) => {
    await inARow(tx, many(key));
    jest.spyOn(performance, 'now').mockReturnValue(performance.now() + CLIENT_LOOP_MS_MAX);
    await inARow(tx, many(key));
  };
  beforeEach(() => {
    const now = Math.ceil(performance.now());
    jest.spyOn(performance, 'now').mockReturnValue(now);
  });
  afterEach(() => expect(rejected).not.toHaveBeenCalled());

  test('if it repeats the reads of one state for long, although that has changed', async () => {
    expect(await afterSwap((tx) => forLong(tx, 'a'))).toEqual([undefined, 1]);
  });

  test('if it repeats the reads of a mixed state, and soon ends', async () => {
    expect(await afterSwap((tx) => inARow(tx, many('b')))).toEqual([undefined, 2]);
  });

  test.each(['passes', 'fails'])('if the early check of its reads %s, which is made once', async (how) => {
    const check = jest.spyOn(TransactionReads.prototype, 'check');
    if (how === 'fails') check.mockRejectedValueOnce(new RequestError('BUSY', 'busy'));
    await log.transaction(async (tx) => {
      await get(tx, 'a');
      await set({ b: 'new' });
      await forLong(tx, 'b');
      tx.append('done', '');
    });
    expect(check).toHaveBeenCalledTimes(1);
  });
});

describe('the second attempt', () => {
  test.each([
    ['ten keys', 10, 5, false],
    ['keys that are too long for a batch', 20, 1000, false],
    ['keys under a lock', 3, 5, true],
  ])('reads %s in one state, although all change after each get', async (_, count, length, isLocked) => {
    const keys = Array.from({ length: count }, (_, at) => String(at).padEnd(length, 'k'));
    const options = isLocked ? { holding: await log.kv().hold('lock', '', { ttlMs: 300_000 }) } : {};
    const send = jest.spyOn(GetSender.prototype, 'send');
    const { result } = await log.transaction(async (tx) => {
      if (++runs > 2) return [];
      send.mockClear();
      const values = [];
      for (const key of keys) {
        await set(Object.fromEntries(keys.map((each) => [each, `${runs} ${values.length}`])));
        values.push(await get(tx, key));
      }
      return values;
    }, options);
    expect([result, send.mock.calls.map(([sent]) => sent)]).toEqual([keys.map(() => '2 0'), [keys]]);
    await log.close();
  });

  test('has no condition and no error for a key that it does not read again', async () => {
    const send = jest.spyOn(GetSender.prototype, 'send');
    const work = async (tx: Transaction, run: number) => {
      if (run === 1) {
        await Promise.all([get(tx, 'b'), get(tx, 'refused')]);
        send.mockImplementationOnce(async function (this: GetSender, ...given) {
          const read = await this.send(...given);
          return { ...read, results: read.results.with(2, new RequestError('FORBIDDEN', 'no')) };
        });
      } else if (run === 2) await set({ b: 'changed' });
      tx.append('done', '');
    };
    expect(await afterSwap(work)).toEqual([undefined, 2]);
  });

  test('sends no batch to a node that takes none', async () => {
    jest.spyOn(GetSender.prototype, 'keysMax', 'get').mockReturnValue(0);
    const send = jest.spyOn(GetSender.prototype, 'send');
    expect([await afterSwap((tx) => get(tx, 'b')), send.mock.calls.length]).toEqual([['a', 2], 0]);
  });

  test('checks a new key that it reads later than the others', async () => {
    const work = async (tx: Transaction, run: number) => {
      await get(tx, 'b');
      if (run === 2) await set({ a: 'later', c: 'later' });
      return run === 1 ? [] : [await get(tx, 'a'), await get(tx, 'c')];
    };
    expect(await afterSwap(work)).toEqual([['later', 'later'], 3]);
  });

  test('is followed by one with late reads, if the function writes and reads a busy key last', async () => {
    jest.spyOn(Math, 'random').mockReturnValue(0);
    const work = async (tx: Transaction, run: number) => {
      if (run < 5) await set({ b: String(run) });
      tx.append('done', await get(tx, 'b'));
    };
    expect(await afterSwap(work)).toEqual([undefined, 3]);
  });
});

describe('a contended key', () => {
  test('counts exactly, with many callers of two clients', async () => {
    const add = async (tx: Transaction) => {
      const count = Number(await get(tx, 'count'));
      tx.kv().put('count', String(count + 1));
      return count;
    };
    const counts = Array.from({ length: 24 }, (_, at) => at);
    const ended = await Promise.all(counts.map((at) => (at % 6 === 0 ? node.log : log).transaction(add)));
    expect(ended.map(({ result }) => result).sort((one, other) => one - other)).toEqual(counts);
    expect((await log.kv().get('count'))?.value).toBe('24');
  });

  test.each<[string, (tx: Transaction) => void]>([
    ['a put', (tx) => tx.kv().put('a', 'é')],
    ['a put with a TTL', (tx) => tx.kv().put('a', 'é', { ttlMs: 300_000 })],
    ['a delete', (tx) => tx.kv().delete('a')],
  ])('gives the next in turn what a get returns after %s, without a read', async (_, write) => {
    const turns = new KeyTurns();
    jest.spyOn(turns, 'turnMs', 'get').mockReturnValue(60_000);
    jest.spyOn(ContendedKeys.prototype, 'turnsOf').mockReturnValue(turns);
    const check = jest.spyOn(TransactionReads.prototype, 'check');
    const [, { result }] = await Promise.all([
      log.transaction((tx) => get(tx, 'a').then(() => write(tx))),
      log.transaction(
        async (tx) => {
          const pair = await tx.kv().get('a');
          // This write makes the second run wait for its turn.
          if (++runs === 1) write(tx);
          return pair;
        },
        { deadline: 600_000 },
      ),
    ]);
    expect([result, runs, check.mock.calls.length]).toEqual([await log.kv().get('a'), 2, 1]);
  });
});
