/** The clock is fake. A round trip takes 10 ms, so a function keeps its turn for 40 ms, and a gap has 50. */
import { setImmediate as afterPromises } from 'node:timers/promises';
import type { Transaction } from '../../../src/client';
import {
  CLIENT_TURNS_BEFORE_GAP,
  CLIENT_TURN_WAITERS_MAX,
  KeyTurns,
} from '../../../src/client/transactions/KeyTurns';
import {
  CLIENT_CONTENDED_MS,
  CLIENT_CONTENDED_KEYS_MAX,
  ContendedKeys,
} from '../../../src/client/transactions/ContendedKeys';
import { TRANSACTION_LOGS_MAX } from '../../../src/shared/limits';
import type { Transactions } from '../../../src/client/transactions/Transactions';
import { pairRead } from '../../../src/client/transactions/Read';
import { WRITER_PLAN } from '../../../src/client/transactions/ReadPlan';
import { txOf } from '../../../src/client/transactions/txOf';
import { NOTHING, wait } from '../../../src/client/waits';
import { IDENTITY, TransactionStore } from './TransactionStore';

type Work = (tx: Transaction, run: number) => unknown;

let store: TransactionStore;
let client: Transactions;
/**
 * Whether a first run waits for its turn, as that of a consumer's handler does. Most tests here need that.
 */
let isKnownWriter: boolean;
beforeEach(async () => {
  jest.useFakeTimers({ doNotFake: ['setImmediate', 'nextTick'] });
  // A pause then takes eight times as long as its attempt.
  jest.spyOn(Math, 'random').mockReturnValue(0.5);
  store = new TransactionStore();
  client = store.connect();
  isKnownWriter = true;
  await contend('a');
});
afterEach(() => {
  jest.restoreAllMocks();
  jest.useRealTimers();
});

/** Runs a transaction. `result` is its result or its error, and `ms` is the time that it took. */
async function call(work: Work, deadline = 60_000, signal?: AbortSignal) {
  const calledAt = performance.now();
  let runs = 0;
  const limit = { deadline, endsAt: calledAt + deadline, signal };
  const counted = (tx: Transaction) => work(tx, ++runs);
  const running = isKnownWriter
    ? client.runWith((attempt) => counted(txOf(attempt)), limit, undefined, WRITER_PLAN)
    : client.run(counted, limit, undefined);
  const { result } = await running.catch((error: unknown) => ({ result: error }));
  return { result, runs, ms: performance.now() - calledAt };
}

/** Calls the functions at one moment, and moves the clock until they and the given calls have ended. */
async function together(...calls: (Work | ReturnType<typeof call>)[]) {
  const all = Promise.all(calls.map((each) => (typeof each === 'function' ? call(each) : each)));
  while ((await Promise.race([all, afterPromises()])) === undefined) {
    if (jest.getTimerCount() === 0) throw new Error('a transaction waits for ever');
    jest.advanceTimersToNextTimer();
  }
  const ended = await all;
  return {
    results: ended.map(({ result }) => result),
    runs: ended.map(({ runs }) => runs),
    ms: ended.map(({ ms }) => ms),
  };
}

/** The time of the read and the commits before a gap. */
const ROW_MS = 20 + 10 * CLIENT_TURNS_BEFORE_GAP;

const times = <Item>(count: number, item: Item) => Array<Item>(count).fill(item);
const get = async (tx: Transaction, key = 'a') => Number((await tx.kv().get(key))?.value ?? 0);
const read: Work = (tx) => get(tx);

/** A function that adds 1 to a key, and returns what it has read. */
function adding(key: string, afterRead: Work = NOTHING): Work {
  return async (tx, run) => {
    const value = await get(tx, key);
    await afterRead(tx, run);
    tx.kv().put(key, String(value + 1));
    return value;
  };
}
const add = adding('a');
const slow = (ms: number) => adding('a', (_, run) => run === 1 && wait(ms));

const addAndThrow: Work = async (tx, run) => {
  throw new Error(String(await add(tx, run)));
};

/** Another client changes the key during this many runs. The value is 0 in the end. */
const losing = (key: string, runs = 1) => adding(key, (_, run) => run <= runs && store.put(key, '-1'));

async function contend(key: string): Promise<void> {
  await together(losing(key));
  store.requests = [];
}

/** Whether one reader of the key waits for another. */
async function hasTurns(key: string): Promise<boolean> {
  const { ms } = await together(...times<Work>(2, (tx) => get(tx, key)));
  return ms[0] !== ms[1];
}

describe('transactions on one key', () => {
  test('run once and in order, with one read and no pause, if it is contended', async () => {
    expect(await together(add, add, add)).toEqual({ results: [0, 1, 2], runs: [1, 1, 1], ms: [20, 30, 40] });
    expect(store.requests).toEqual(['get', 'commit', 'commit', 'commit']);
    expect([store.lastConditions?.identity, jest.getTimerCount()]).toEqual([IDENTITY, 1]);
  });

  test('retry without a pause after its first conflict', async () => {
    expect(await together(...times(3, adding('b')))).toEqual({
      results: [0, 1, 2],
      runs: [1, 2, 2],
      ms: [20, 40, 50],
    });
  });

  test('pause after a conflict in a turn, for a time that leaves out their wait', async () => {
    expect((await together(add, losing('a'))).ms).toEqual([20, 30 + 8 * 10 + 20]);
  });

  test('let a retry go before the first attempts', async () => {
    jest.spyOn(Math, 'random').mockReturnValue(0);
    expect((await together(losing('a'), add, add, add)).results).toEqual([0, -1, 1, 2]);
  });

  test('take turns with `latest` too, and each reads from a node', async () => {
    const append: Work = async (tx) => {
      const value = Number((await tx.latest('a'))?.log.value.value);
      tx.append('a', String(value + 1));
      return value;
    };
    expect(await together(add, append, append)).toEqual({
      results: [0, 1, 2],
      runs: [1, 1, 1],
      ms: [20, 40, 60],
    });
  });

  test.each([true, false])(
    'take turns for a get and an append only if the pair is missing: %s',
    async (isMissing) => {
      if (!isMissing) store.put('b', '0');
      const { runs } = await together(async (tx, run) => {
        await get(tx, 'b');
        if (run === 1) store.put('b', '1');
        tx.append('b', '');
      });
      expect([runs, await hasTurns('b')]).toEqual([[2], isMissing]);
    },
  );
});

describe('the first run of a transaction', () => {
  beforeEach(() => (isKnownWriter = false));

  /** Calls a function while the writers of the key commit one after the other. */
  async function besideWriters(work: Work, { writers = 14, deadline = 60_000 } = {}) {
    const { results, runs, ms } = await together(
      wait(35).then(() => call(work, deadline)),
      ...times(writers, add),
    );
    return { result: results[0], runs: runs[0], ms: ms[0] };
  }

  test('takes a free turn, and else is discarded unsent, which costs the key no round trip', async () => {
    expect(await together(add, add, add)).toEqual({ results: [0, 1, 2], runs: [1, 2, 2], ms: [20, 30, 40] });
    expect(store.requests.filter((request) => request === 'commit')).toHaveLength(3);
  });

  test.each<[string, Work, number]>([
    ['gets the busy key', read, 10],
    ['gets it and throws', (tx) => get(tx).then(() => Promise.reject(new Error('no'))), 10],
    ['puts it and throws', addAndThrow, 10],
    ['reads its last log', (tx) => tx.latest('a'), 10],
    ['gets it with another key', (tx) => Promise.all([get(tx), get(tx, 'b')]), 10],
    ['gets it after a quiet key', (tx) => get(tx, 'b').then(() => get(tx)), 30],
    ['reads its last log after a quiet key', (tx) => get(tx, 'b').then(() => tx.latest('a')), 30],
  ])('is the only one, and waits for no writer, if it %s', async (_, work, ms) => {
    expect(await besideWriters(work)).toMatchObject({ runs: 1, ms });
  });

  test('needs no read if it begins between two commits of others, and gets the pair of the second', async () => {
    const first = call(add);
    const after = (work: Work) => first.then(() => call(work));
    const { results, ms } = await together(first, add, after(read), after(add));
    expect([results, ms[2]]).toEqual([[0, 1, 2, 2], 10]);
    expect(store.requests).toEqual(['get', 'get', 'commit', 'commit', 'commit']);
  });

  test.each<[string, Work, number]>([
    ['throws', (tx, run) => (run === 1 ? add(tx, run) : addAndThrow(tx, run)), 20],
    ['is slow', adding('a', (_, run) => run === 2 && wait(500)), 50],
  ])('reads from a node if it begins after a commit, and the next writer %s', async (_, next, readerMs) => {
    const first = call(add);
    const { results, ms } = await together(
      first,
      next,
      first.then(() => call(read)),
    );
    expect(results[2]).toBe(1);
    expect(ms[2]).toBeLessThanOrEqual(readerMs);
  });

  test('reads from a node if the next commit takes longer than a turn', async () => {
    const first = call(add);
    const reading = first.then(() => {
      store.roundTripMs = 500;
      setTimeout(() => (store.roundTripMs = 10), 1);
      return call(read);
    });
    const { results, ms } = await together(first, add, reading);
    expect([results[2], ms[2]]).toEqual([1, 50]);
  });

  test('waits for the next commit of only the key that it has read out of turn', async () => {
    await contend('b');
    const nextPair = jest.spyOn(KeyTurns.prototype, 'nextPair');
    await besideWriters((tx) => Promise.all([get(tx), get(tx, 'b')]), { writers: 5 });
    expect(new Set(nextPair.mock.contexts).size).toBe(1);
  });

  test('is the only one if it reads out of turn, and catches the error of too many writes', async () => {
    const work: Work = (tx) =>
      get(tx)
        .then(() => times(TRANSACTION_LOGS_MAX + 1, 'b').forEach((key) => tx.append(key, '')))
        .catch(NOTHING);
    expect(await besideWriters(work)).toMatchObject({ result: { code: 'TOO_LARGE' }, runs: 1 });
  });

  test('is followed by one that waits for its turn, if its commit is refused', async () => {
    jest.spyOn(Math, 'random').mockReturnValue(0);
    expect((await together(losing('a'), add)).runs).toEqual([2, 2]);
  });

  test('counts as no conflict if it is discarded, so a conflict on a new key causes no pause', async () => {
    const work: Work = (tx, run) => (run === 1 ? add : losing('b', 2))(tx, run);
    expect(await besideWriters(work)).toMatchObject({ runs: 3, ms: 10 + 20 + 20 });
  });

  test('is not discarded late in its deadline, however long the process has run', async () => {
    jest.advanceTimersByTime(3_600_000);
    await contend('a');
    expect((await together(call(read), call(slow(600), 1_000))).runs).toEqual([1, 1]);
  });

  test('of a reader is repeated at once after a conflict, although many writers retry', async () => {
    const work: Work = (tx) => get(tx).then(() => get(tx, 'missing'));
    expect(await besideWriters(work, { writers: 2 * CLIENT_TURN_WAITERS_MAX })).toMatchObject({
      runs: 2,
      ms: 40,
    });
  });

  test('is followed by one in a turn, if it reads the busy key and writes only another', async () => {
    const work: Work = async (tx) => tx.append('seen', String(await get(tx)));
    expect(await besideWriters(work)).toMatchObject({ runs: 2, ms: 160 - 35 });
  });

  test('takes no turn on a second key, after it has read one out of turn', async () => {
    await contend('b');
    const both: Work = (tx) => Promise.all([get(tx), get(tx, 'b')]);
    expect((await together(add, both, adding('b'))).runs).toEqual([1, 1, 1]);
  });

  test('is discarded without a queue for the work before the read', async () => {
    const { ms } = await together(...times<Work>(4, (tx, run) => wait(100).then(() => add(tx, run))));
    expect(ms).toEqual([120, 230, 240, 250]);
  });

  test('waits for its turn if the deadline has no time for a second run', async () => {
    const work: Work = (tx, run) => wait(600).then(() => add(tx, run));
    expect(await together(call(work, 1_000), call(work, 1_000))).toMatchObject({
      results: [0, 1],
      runs: [1, 1],
    });
  });

  test('is sent out of turn if the deadline has no time for a second run', async () => {
    const work = adding('a', () => wait(600));
    expect(await together(call(read), call(work, 1_000))).toMatchObject({ results: [0, 0], runs: [1, 1] });
  });
});

describe('a function that has another service put a pair, and then gets it', () => {
  beforeEach(() => (isKnownWriter = false));

  /** Each run has its own quote. The cart changes during the first run. */
  function ordering(onOldQuote: () => unknown, onQuote: Work): Work {
    return async (tx, run) => {
      await get(tx, 'cart');
      store.put('quote', String(run));
      if (run === 1) store.put('cart', '1');
      if ((await get(tx, 'quote')) !== run) return onOldQuote();
      onQuote(tx, run);
      return 'ordered';
    };
  }
  const fail = () => Promise.reject(new Error('old quote'));
  const order: Work = (tx) => tx.append('orders', '');

  test.each<[string, Work]>([
    ['throws after a refused commit', ordering(fail, order)],
    ['returns after a refused commit', ordering(() => 'old quote', order)],
    ['throws, and never writes', ordering(fail, NOTHING)],
  ])('runs again without reading ahead, if it got the old pair and %s', async (_, work) => {
    expect(await together(work)).toMatchObject({ results: ['ordered'], runs: [3] });
  });

  test('runs again if it is a known writer, and returns on the old pair before any commit', async () => {
    isKnownWriter = true;
    expect(await together(ordering(() => 'old quote', NOTHING))).toMatchObject({
      results: ['ordered'],
      runs: [3],
    });
  });

  test('never ends on the old pair, if refused commits lie between its other conflicts', async () => {
    const refused: Work = (tx, run) => {
      if (run < 9) store.put('cart', '1');
      order(tx, run);
    };
    expect(await together(ordering(fail, refused))).toMatchObject({ results: ['ordered'], runs: [9] });
  });

  test.each([
    ['returns', false, 2],
    ['throws', false, 4],
    ['returns', true, 5],
    ['throws', true, 5],
  ])(
    '%s one state although both keys always change (a write at first: %s), in run %i',
    async (how, writes, runs) => {
      const ended = await together(async (tx, run) => {
        const cart = await get(tx, 'cart');
        for (const key of ['cart', 'quote']) store.put(key, String(run));
        const state = `${cart} ${await get(tx, 'quote')}`;
        if (writes && run === 1) return order(tx, run);
        if (how === 'throws') throw new Error(state);
        return state;
      });
      const state = `${runs - 1} ${runs - 1}`;
      expect(ended).toMatchObject({ results: [how === 'throws' ? new Error(state) : state], runs: [runs] });
    },
  );
});

describe('a run without writes after a refused commit', () => {
  /** The keys in the check of a second run, which gets x and y, and then does this. */
  async function checkedKeys(rest: Work) {
    await together(async (tx, run) => {
      await get(tx, 'x');
      await get(tx, 'y');
      if (run > 1) return rest(tx, run);
      store.put('x', '1');
      tx.append('out', '');
      return null;
    });
    return store.lastConditions?.conditions.map(({ key }) => key);
  }

  test('checks the pair that was read ahead, but not the one that it asked for first', async () => {
    expect(await checkedKeys(NOTHING)).toEqual(['y']);
  });

  test('checks each of those pairs once, if it then gets a newer one', async () => {
    const getNewer: Work = (tx) => {
      store.put('z', '1');
      return get(tx, 'z');
    };
    expect(await checkedKeys(getNewer)).toEqual(['x', 'y']);
  });
});

describe('a reader with a conflict in each of five runs', () => {
  beforeEach(() => (isKnownWriter = false));

  /** Takes 30 ms with its check. Its keys are new in each run, so that none is read ahead. */
  const mixed: Work = async (tx, run) => {
    if (run > 5) return;
    await get(tx, `x${run}`);
    store.put(`x${run}`, '1');
    await get(tx, `y${run}`);
  };

  test('pauses only after the fourth and the fifth', async () => {
    expect(await together(mixed)).toMatchObject({ runs: [6], ms: [5 * 30 + 2 * 8 * 30] });
  });

  test('fails with CONDITION_FAILED, and begins no run, in the last tenth of its deadline', async () => {
    expect(await together(call(mixed, 65))).toMatchObject({
      results: [{ code: 'CONDITION_FAILED' }],
      runs: [2],
    });
  });

  test('rejects with the signal’s reason, if it is aborted in a pause that lasts to its deadline', async () => {
    const aborting = new AbortController();
    setTimeout(() => aborting.abort('stop'), 150);
    expect(await together(call(mixed, 300, aborting.signal))).toEqual({
      results: ['stop'],
      runs: [4],
      ms: [150],
    });
  });
});

describe('the pair of the last commit', () => {
  test.each<[string, Work, string]>([
    ['a put', (tx) => tx.kv().put('a', '7'), 'check'],
    ['a put with a TTL', (tx) => tx.kv().put('a', '7', { ttlMs: 9_000 }), 'check'],
    ['a delete', (tx) => tx.kv().delete('a'), 'check'],
    ['several puts', (tx) => ['a', 'a', 'b'].forEach((key, at) => tx.kv().put(key, String(at))), 'check'],
    ['no put', NOTHING, 'get'],
  ])('is the stored one after %s and an append', async (_, write, lastRequest) => {
    const first: Work = async (tx, run) => {
      await tx.latest('a');
      write(tx, run);
      tx.append('a', 'no pair');
    };
    const getPair: Work = (tx) => tx.kv().get('a');
    const { results } = await together(first, getPair);
    expect(store.requests).toEqual(['latest', 'commit', lastRequest]);
    expect(results.slice(1)).toStrictEqual((await together(getPair)).results);
  });

  describe.each<[string, (value: number) => unknown, (value: number) => unknown]>([
    ['writes nothing', (value) => value, (value) => value],
    ['throws', (value) => Promise.reject(new Error(String(value))), (value) => new Error(String(value))],
  ])('in an attempt that %s', (_, end, resultOf) => {
    test('is checked, while the next turn begins', async () => {
      expect(await together(add, (tx) => get(tx).then(end), add)).toEqual({
        results: [0, resultOf(1), 1],
        runs: [1, 1, 1],
        ms: [20, 30, 30],
      });
      expect(store.requests).toEqual(['get', 'commit', 'check', 'commit']);
    });

    test('causes a second run, without a pause or a turn, if it is stale', async () => {
      setTimeout(() => store.put('a', '7'), 21);
      const { results, runs, ms } = await together(add, (tx) => get(tx).then(end), slow(30));
      expect([results[1], runs[1], ms[1]]).toEqual([resultOf(7), 2, 40]);
    });
  });

  test('causes a second run without a turn, if it is stale and the function throws after a put', async () => {
    setTimeout(() => store.put('a', '7'), 21);
    const { results, ms } = await together(add, addAndThrow, slow(30));
    expect([results[1], ms[1]]).toEqual([new Error('7'), 40]);
  });

  test('is checked with the other reads, so a function that mixes two states runs again', async () => {
    const work: Work = async (tx, run) => {
      await get(tx);
      const x = await get(tx, 'x');
      if (run === 1) for (const key of ['x', 'y']) store.put(key, '1');
      return [x, await get(tx, 'y')];
    };
    expect((await together(add, work)).results).toEqual([0, [1, 1]]);
  });

  test('is not changed for the next function by one that edits its result', async () => {
    const edit: Work = async (tx) => Object.assign((await tx.kv().get('a')) ?? {}, { value: '99' });
    await together(add, edit, add);
    expect(store.pair('a')?.value).toBe('2');
  });

  test('is not used by a transaction that is called after that commit', async () => {
    store.put('a', '7');
    expect(await together(add)).toEqual({ results: [7], runs: [1], ms: [20] });
  });

  test.each([
    [40, 'check'],
    [41, 'get'],
  ])('is used for the time of a turn: a get after %i ms sends a %s', async (ms, request) => {
    await together(add, (tx) => wait(20 + ms).then(() => get(tx)));
    expect(store.requests).toEqual(['get', 'commit', request]);
  });

  test('is not used again after a refused commit', async () => {
    expect((await together(add, losing('a'), add)).runs).toEqual([1, 2, 1]);
  });
});

describe('the pair of the next commit', () => {
  const pair = pairRead('a', null, { index: 1, identity: IDENTITY });
  const holder = { isRetry: false, wake: NOTHING };

  /** The turns of a key that was read once, and then had this many commits in a row. */
  function afterCommits(count: number): KeyTurns {
    const turns = new KeyTurns();
    turns.join(holder);
    turns.wasRead(10);
    for (let left = count; left > 0; left--) {
      turns.committing();
      turns.committed(pair, 10);
    }
    return turns;
  }

  test('is not waited for if nobody has the turn', () => {
    const turns = afterCommits(1);
    turns.leave(holder);
    expect(turns.nextPair()).toBeNull();
  });

  test('is not waited for if a gap comes first', () => {
    expect(afterCommits(CLIENT_TURNS_BEFORE_GAP).nextPair()).not.toBeNull();
    expect(afterCommits(CLIENT_TURNS_BEFORE_GAP + 1).nextPair()).toBeNull();
  });

  test('is waited for no longer if the holder has to read the key', async () => {
    const turns = afterCommits(1);
    const next = turns.nextPair();
    turns.lastPair(performance.now() + 1, performance.now() + 1);
    expect(await Promise.race([next, afterPromises('waits')])).toBeNull();
  });

  test('leaves no timer when it has come', async () => {
    const [turns, timers] = [afterCommits(1), jest.getTimerCount()];
    const next = turns.nextPair();
    turns.committed(pair, 10);
    expect([await next, jest.getTimerCount()]).toEqual([pair, timers]);
  });
});

describe('the gap for other clients', () => {
  const row = times(1 + CLIENT_TURNS_BEFORE_GAP, add);

  test('follows each row of turns, and the key is read after it', async () => {
    const { ms } = await together(...row, ...row, add);
    const quick = times(row.length - 1, 10);
    expect(ms.map((each, at) => each - (ms[at - 1] ?? 0))).toEqual([20, ...quick, 70, ...quick, 70]);
    expect(store.requests.filter((request) => request === 'get')).toHaveLength(3);
  });

  test('is followed by a read in each turn for 5 s, if another client has used it', async () => {
    setTimeout(() => store.put('a', '100'), ROW_MS + 20);
    const { ms, results } = await together(...row, add, add, add);
    expect([results.at(-1), ms.slice(-3)]).toEqual([102, [70, 90, 110].map((ms) => ROW_MS + ms)]);
    jest.advanceTimersByTime(5_000);
    expect((await together(add, add)).ms).toEqual([20, 30]);
  });

  test('does not count as used after an own commit without a turn', async () => {
    await together(slow(45));
    expect((await together(add, add)).ms).toEqual([20, 30]);
  });

  test('ends at the limit of the wait', async () => {
    const { ms } = await together(...row.map((work) => call(work)), call(add, 10 * (ROW_MS + 10)));
    expect(ms.slice(-2)).toEqual([ROW_MS, ROW_MS + 10 + 20]);
  });

  test('is left out if the functions take over half a round trip', async () => {
    expect((await together(...times(row.length + 1, slow(6)))).ms.at(-1)).toBe(10 + (row.length + 1) * 16);
  });

  test('is left out for a later call', async () => {
    await together(...row);
    expect((await together(add)).ms).toEqual([20]);
  });
});

describe('a turn', () => {
  test('lasts until the answer to the commit, if its function ends within four round trips', async () => {
    expect(await together(slow(39), add)).toMatchObject({ runs: [1, 1], ms: [59, 69] });
  });

  test('is taken from a slower function, with or without a read', async () => {
    const { ms } = await together(slow(500), add, slow(500), add);
    expect([ms[1], ms[3], store.pair('a')?.value]).toEqual([10 + 40 + 20, 70 + 40 + 10, '4']);
  });

  test('is not taken again by a writer that has left a read open, which then gets BAD_COMMAND', async () => {
    const careless = adding('a', (tx) => void get(tx, `b${performance.now()}`));
    expect(await together(careless)).toMatchObject({ results: [{ code: 'BAD_COMMAND' }], runs: [2] });
  });

  test('passes to a nested transaction on the same key at its time limit', async () => {
    const { results } = await together((tx) => get(tx).then(() => call(add)));
    expect(results).toEqual([{ result: 0, runs: 1, ms: 40 + 20 }]);
  });

  test('passes on at once if its function throws after a put', async () => {
    const fail: Work = async (tx, run) => {
      await add(tx, run);
      throw new Error('no');
    };
    expect((await together(add, fail, add)).ms).toEqual([20, 30, 30]);
  });

  test.each([
    [5_000, 5_000, 1_000],
    [100, 10, 40],
    [10, 100, 40],
    [0, 0, 4],
  ])('after a read of %i ms and a commit of %i ms has %i ms', (readMs, commitMs, turnMs) => {
    const turns = new KeyTurns();
    turns.wasRead(readMs);
    turns.committed(null, commitMs);
    expect(turns.turnMs).toBe(turnMs);
  });
});

describe('a transaction that waits for its turn', () => {
  test('reads without one after a tenth of its deadline, and leaves the queue', async () => {
    const hurried: Work = (tx) => get(tx).finally(() => wait(100));
    expect(await together(call(slow(30)), call(hurried, 200), add)).toEqual({
      results: [0, 0, 1],
      runs: [1, 1, 1],
      ms: [50, 20 + 10 + 100, 60],
    });
  });

  test('is not joined by more than the limit: a reader ends at once, and a writer retries first', async () => {
    const { runs, ms } = await together(...times(1 + CLIENT_TURN_WAITERS_MAX, add), read, slow(1));
    expect([runs.slice(-3), ms.slice(-2)]).toEqual([
      [1, 1, 2],
      [10, 30],
    ]);
  });

  test('rejects at once if it is aborted, and holds up nobody', async () => {
    const aborting = new AbortController();
    setTimeout(() => aborting.abort('stop'), 5);
    const ended = await together(call(add), call(add, 60_000, aborting.signal), add);
    expect(ended).toMatchObject({ results: [0, 'stop', 1], ms: [20, 5, 30] });
    expect(store.requests).toEqual(['get', 'commit', 'commit']);
  });

  test('gets BAD_COMMAND in a second run if it does not await its read, and stores nothing', async () => {
    const careless: Work = (tx) => {
      void get(tx);
      tx.kv().put('a', '99');
    };
    expect(await together(add, careless, add)).toMatchObject({
      results: [0, { code: 'BAD_COMMAND' }, 1],
      runs: [1, 2, 1],
      ms: [20, 0, 30],
    });
  });
});

describe('an attempt that goes on without its turn', () => {
  test('does not put off the gap by its read', async () => {
    const row = times(1 + CLIENT_TURNS_BEFORE_GAP, add).map((work) => call(work));
    expect((await together(...row, call(read, 500), add)).ms.at(-1)).toBe(ROW_MS + 50 + 20);
  });

  test('does not start from the last commit', async () => {
    await together(call(add), call(slow(30)), call(read, 300));
    expect(store.requests).toEqual(['get', 'commit', 'get', 'commit']);
  });

  test('leaves no pair for the next', async () => {
    await together(slow(45), (tx) => wait(66).then(() => get(tx)));
    expect(store.requests).toEqual(['get', 'commit', 'get']);
  });

  test('does not discard the pair of another commit', async () => {
    const { ms } = await together(slow(65), add, (tx, run) => wait(78).then(() => add(tx, run)));
    expect(ms.slice(1)).toEqual([70, 78 + 10]);
  });

  test('waits for no timer if it may wait for less than 1 ms', async () => {
    store.roundTripMs = 1;
    const calls = [call(read), call(read, 9)];
    await afterPromises();
    expect(store.requests).toEqual(['get', 'get']);
    await together(...calls);
  });
});

describe('transactions on two contended keys', () => {
  beforeEach(() => contend('b'));

  test('do not wait for each other if they read in opposite order', async () => {
    const { runs, ms } = await together(adding('a', adding('b')), adding('b', add));
    expect([runs, ms[0], store.pair('a')?.value, store.pair('b')?.value]).toEqual([[1, 2], 30, '2', '2']);
  });

  test('run once each if they read both by Promise.all', async () => {
    const both: Work = (tx, run) => Promise.all([add(tx, run), adding('b')(tx, run)]);
    expect(await together(both, both, both)).toMatchObject({ runs: [1, 1, 1], ms: [20, 40, 60] });
  });
});

describe('the turns of a key', () => {
  test('stop after twelve readers, and all that wait then read at once', async () => {
    const { ms } = await together(...times(15, read));
    expect([ms.slice(10), await hasTurns('a')]).toEqual([[110, 120, 130, 130, 130], false]);
  });

  test('stop after three slow functions', async () => {
    const { ms } = await together(...times<Work>(5, (tx) => get(tx).then(() => wait(500))));
    expect(ms).toEqual([510, 560, 610, 660, 660]);
  });

  test('stop if there are only a few commits among the readers', async () => {
    await together(...times(8, read), add, ...times(8, read));
    expect(await hasTurns('a')).toBe(false);
  });

  test('count their waste from zero when they begin again', async () => {
    await together(...times(12, read));
    for (let step = 0; step < 3; step++) {
      jest.advanceTimersByTime(4_000);
      await contend('a');
    }
    expect((await together(read, read, read)).ms).toEqual([10, 20, 30]);
  });

  test('go on if there is a commit for each reader', async () => {
    expect((await together(...times(15, [add, read]).flat())).runs).toEqual(times(30, 1));
  });

  test('begin again at the first conflict after their stop, and earlier conflicts cause a pause', async () => {
    await together(...times(12, read));
    const seen = [];
    for (let step = 0; step < 3; step++) {
      jest.advanceTimersByTime(4_000);
      seen.push([await hasTurns('a'), ...(await together(losing('a'))).ms, await hasTurns('a')]);
    }
    expect(seen).toEqual([
      [false, 200, false],
      [false, 200, false],
      [false, 40, true],
    ]);
  });

  test('stop twice as long each time, up to 30 s, until they have run for as long', () => {
    const [turns, waiter] = [new KeyTurns(), { isRetry: false, wake: NOTHING }];
    const secondsOfStop = () => {
      turns.join(waiter);
      turns.leave(waiter, 12);
      let seconds = 0;
      for (; !turns.open() && seconds < 100; seconds++) jest.advanceTimersByTime(1_000);
      return seconds;
    };
    turns.wasRead(10);
    expect([secondsOfStop(), secondsOfStop(), secondsOfStop()]).toEqual([12, 24, 30]);
    turns.committed(null, 10);
    expect(secondsOfStop()).toBe(30);
    jest.advanceTimersByTime(30_000);
    expect(secondsOfStop()).toBe(12);
  });
});

describe('a contended key', () => {
  test('is kept while it is read, and then forgotten with its timer', async () => {
    const seen = [];
    for (const periods of [1, 1, 1, 2]) {
      jest.advanceTimersByTime(periods * CLIENT_CONTENDED_MS);
      seen.push(await hasTurns('a'));
    }
    expect([seen, jest.getTimerCount()]).toEqual([[true, true, true, false], 0]);
  });

  test('is kept while an attempt has its turn', async () => {
    store.roundTripMs = 3 * CLIENT_CONTENDED_MS;
    await together(read);
    store.roundTripMs = 10;
    expect(await hasTurns('a')).toBe(true);
  });

  test('gets no turns beyond the limit of keys, until others are forgotten', () => {
    jest.clearAllTimers();
    const keys = new ContendedKeys();
    const opened = Array.from({ length: CLIENT_CONTENDED_KEYS_MAX + 1 }, (_, at) =>
      keys.conflicted(`k${at}`),
    );
    expect([opened.indexOf(false), keys.conflicted('k0'), jest.getTimerCount()]).toEqual([
      CLIENT_CONTENDED_KEYS_MAX,
      true,
      1,
    ]);
    jest.advanceTimersByTime(2 * CLIENT_CONTENDED_MS);
    expect(keys.conflicted('new')).toBe(true);
  });
});
