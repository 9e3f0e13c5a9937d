import { getEventListeners } from 'node:events';
import os from 'node:os';
import {
  ConditionFailedError,
  RequestError,
  type HoldOptions,
  type Lock,
  type LogClient,
  type LogEntry,
  type Transaction,
} from '../../../src/client';
import { DISPOSE } from '../../../src/client/dispose';
import { Moment } from '../../../src/client/locks/Moment';
import { TRANSACTION_BYTES_MAX } from '../../../src/shared/limits';
import { TransactionReads } from '../../../src/client/transactions/TransactionReads';
import { LockCluster, type Fate, type Sent } from './LockCluster';

let cluster: LockCluster;
let log: LogClient;

beforeEach(() => {
  jest.useFakeTimers();
  cluster = new LockCluster();
  log = cluster.client();
});
afterEach(() => jest.useRealTimers().restoreAllMocks());

const pass = (ms: number) => jest.advanceTimersByTimeAsync(ms);
const hold = (client = log, options: Partial<HoldOptions> = {}, key = 'a') =>
  client.kv('locks/').hold(key, 'me', { ttlMs: 1000, ...options });
const only = (kind: Sent['kind'], fate: Fate) => (request: Sent) => (request.kind === kind ? fate : 0);
const lost = (words: string) => ({ code: 'LOCK_LOST', message: expect.stringContaining(words) as string });

/** The state of a call, which a test reads after some time. */
function track<T>(call: Promise<T>): { value?: T; error?: unknown } {
  const state: { value?: T; error?: unknown } = {};
  call.then(
    (value) => (state.value = value),
    (error: unknown) => (state.error = error),
  );
  return state;
}

/** Lets time pass without any timer, as synchronous work does. */
function block(ms: number): void {
  const now = performance.now();
  jest.spyOn(performance, 'now').mockReturnValue(now + ms);
}

async function lostLock(key = 'a'): Promise<Lock> {
  const lock = await hold(log, {}, key);
  cluster.fate = () => 'down';
  await pass(900);
  cluster.fate = () => 0;
  return lock;
}

describe('hold', () => {
  test('puts a free key by a transaction with a condition and the identity', async () => {
    cluster.write('other', 'x');
    expect(await hold()).toMatchObject({ key: 'a', index: 2, signal: { aborted: false } });
    expect(cluster.sent.map(({ kind }) => kind)).toEqual(['get', 'commit']);
    expect(cluster.of('commit')[0]?.body).toEqual({
      logs: [{ key: 'locks/a', value: 'me', kv: 'put', ttlMs: 1000 }],
      conditions: [{ key: 'locks/a', ifNoLogAfter: 1 }],
      identity: cluster.identity,
    });
  });

  test.each([
    [undefined, 'after the key and the value'],
    [{}, 'ttlMs of hold must be'],
    [{ ttlMs: 999 }, 'from 1000 to 300000'],
    [{ ttlMs: 300_001 }, '5 minutes'],
    [{ ttlMs: 1000.5 }, 'whole number'],
    [{ ttlMs: 1000, ifIndex: 3 }, 'ifIndex is not an option of hold'],
    [{ ttlMs: 1000, signal: 1 }, 'AbortSignal'],
  ])('refuses the options %j, and sends nothing', async (options, words) => {
    const call = log.kv().hold('a', '', options as HoldOptions);
    await expect(call).rejects.toMatchObject({
      code: 'BAD_ARGUMENT',
      message: expect.stringContaining(words) as string,
    });
    expect(cluster.sent).toEqual([]);
  });

  test('with a key that is too long, or a signal that is aborted, sends nothing', async () => {
    await expect(hold(log, {}, 'k'.repeat(1024))).rejects.toMatchObject({ code: 'TOO_LARGE' });
    await expect(hold(log, { signal: AbortSignal.abort('enough') })).rejects.toBe('enough');
    expect(cluster.sent).toEqual([]);
  });

  test('after a release that nobody waited for reads the key again', async () => {
    await (await hold()).release();
    await pass(0);
    await hold();
    expect([cluster.of('get').length, cluster.of('commit').length]).toEqual([2, 3]);
  });

  test.each([
    ['follow', { status: 410, code: 'TRIMMED' }],
    ['commit', { status: 409, code: 'STALE_NONCE' }],
  ] as const)('whose first %s gets %j reads the key again', async (kind, fate) => {
    cluster.write('locks/a', 'other', 'put');
    cluster.fate = (request) => (request === cluster.of(kind)[0] ? fate : 0);
    const next = track(hold());
    await pass(0);
    cluster.write('locks/a', '', 'delete');
    await pass(1000);
    expect([next.value?.index, cluster.of('get').length]).toEqual([3, 2]);
  });

  test('of 1 s whose reads fail pauses for 100 ms at most', async () => {
    jest.spyOn(Math, 'random').mockReturnValue(0.99);
    const read = jest
      .spyOn(TransactionReads.prototype, 'pair')
      .mockRejectedValue(new RequestError('NO_LEADER', 'none'));
    const call = track(hold());
    await pass(1000);
    read.mockRestore();
    await pass(100);
    expect(call.value?.index).toBe(1);
  });

  test('of a waiter asks for a new since if the log has grown by 65,536 logs', async () => {
    const { index } = cluster.write('locks/a', 'other', 'put');
    const next = track(hold());
    await pass(0);
    cluster.logs.push(...Array<LogEntry>(65_534).fill(cluster.write('other', '')));
    cluster.write('locks/a', '', 'delete');
    await pass(0);
    expect([next.value?.index, cluster.of('since').length]).toEqual([index + 65_537, 1]);
  });

  test('of a waiter outlasts the client’s deadline, and puts right after the delete without a read', async () => {
    const first = await hold();
    const next = track(hold(cluster.client({ deadline: 100 })));
    await pass(5000);
    const before = cluster.sent.length;
    await first.release();
    await pass(0);
    expect(next.value?.index).toBe(3);
    expect(cluster.sent.slice(before).map(({ kind }) => kind)).toEqual(['commit', 'commit']);
  });

  test('of a waiter that has lost a race keeps its stream, and wins the next', async () => {
    const first = await hold();
    const waiters = [track(hold(cluster.client())), track(hold(cluster.client()))];
    await pass(0);
    await first.release();
    await pass(5000);
    await waiters.find(({ value }) => value)?.value?.release();
    await pass(0);
    expect(waiters.map(({ value }) => value?.index).sort()).toEqual([3, 5]);
    expect(cluster.of('follow')).toHaveLength(2);
  });

  test('of a waiter reads again if a trim has refused its put', async () => {
    cluster.write('locks/a', 'other', 'put');
    const next = track(hold());
    await pass(0);
    cluster.write('locks/a', '', 'delete');
    cluster.floor = cluster.write('other', '').index;
    await pass(1000);
    expect(next.value?.index).toBe(4);
  });

  test('of a waiter without a stream reads the key once in its time', async () => {
    cluster.write('locks/a', 'other', 'put');
    cluster.fate = only('follow', { status: 503, code: 'BUSY' });
    const next = track(hold());
    await pass(0);
    cluster.write('locks/a', '', 'delete');
    await pass(1200);
    expect(next.value?.index).toBe(3);
  });

  test('waits behind its own client without a request, and then needs no read', async () => {
    const first = await hold();
    const next = track(hold());
    await pass(3000);
    expect(next).toEqual({});
    await first.release();
    await pass(0);
    expect([next.value?.index, cluster.of('get').length, cluster.of('follow').length]).toEqual([3, 1, 0]);
  });

  test.each(['its own', 'another'])(
    'fails at its deadline behind %s client with the pair’s index',
    async (whose) => {
      await hold();
      const next = track(hold(whose === 'another' ? cluster.client() : log, { deadline: 500 }));
      await pass(500);
      expect(next.error).toBeInstanceOf(ConditionFailedError);
      expect(next.error).toMatchObject({ lastIndex: 1 });
    },
  );

  test.each([
    ['get', 'down', 'NODE_UNREACHABLE'],
    ['commit', 'frozen', 'UNKNOWN_OUTCOME'],
    ['commit', { status: 403, code: 'FORBIDDEN' }, 'FORBIDDEN'],
  ] as const)('whose %s is %j fails with %s, and leaves no timer', async (kind, fate, code) => {
    cluster.fate = only(kind, fate);
    const call = track(hold(log, { deadline: 500 }));
    await pass(2500);
    expect([call.error, jest.getTimerCount()]).toMatchObject([{ code }, 0]);
  });

  test('whose read has failed just before its deadline does not claim that the key is taken', async () => {
    jest.spyOn(Math, 'random').mockReturnValue(0.99);
    jest.spyOn(TransactionReads.prototype, 'pair').mockRejectedValue(new RequestError('NO_LEADER', 'none'));
    const call = track(hold(log, { deadline: 1 }));
    await pass(1001);
    expect(call.error).toMatchObject({ code: 'NO_LEADER' });
  });

  test('that was stopped past its deadline ends with its failed read, and sends no more', async () => {
    const read = jest.spyOn(TransactionReads.prototype, 'pair').mockImplementation(() => {
      jest.spyOn(performance, 'now').mockReturnValue(5000);
      return Promise.reject(new RequestError('NO_LEADER', 'none'));
    });
    const call = track(hold(log, { deadline: 500 }));
    await pass(400);
    expect([call.error, read.mock.calls.length]).toMatchObject([{ code: 'NO_LEADER' }, 1]);
  });

  test('repeats a put without an answer under its name, and renews it before it returns', async () => {
    cluster.fate = ({ kind, at }) =>
      kind === 'commit' && at === 0 ? 1e6 : kind === 'probe' && at < 2000 ? 'down' : 0;
    const lock = hold().then(({ signal }) => [signal.aborted, cluster.of('renew').length]);
    await pass(4000);
    expect([await lock, cluster.writes]).toEqual([[false, 1], ['put locks/a me']]);
  });

  test('of 1 s returns after two renewals on a link whose answers always take 500 ms', async () => {
    cluster.fate = ({ kind }) => (kind === 'probe' ? 'down' : kind === 'get' ? 0 : 500);
    const call = track(hold());
    await pass(1050);
    expect(call).toEqual({});
    await pass(100);
    expect(call.value?.signal.aborted).toBe(false);
  });

  test('waits again if a put that was confirmed late has expired', async () => {
    cluster.fate = (request) => (request.kind === 'probe' ? 'down' : only('commit', 1500)(request));
    const call = track(hold());
    await pass(1000);
    cluster.write('locks/a', 'me', 'put');
    await pass(5000);
    expect(call).toEqual({});
  });

  test('fails, and deletes its pair, if the renewal of a late put is refused', async () => {
    cluster.fate = ({ kind }) =>
      kind === 'renew'
        ? { status: 404, code: 'BAD_COMMAND' }
        : kind === 'probe'
          ? 'down'
          : kind === 'commit'
            ? 500
            : 0;
    const call = track(hold());
    await pass(1100);
    expect([call.error, cluster.writes.at(-1)]).toMatchObject([{ code: 'BAD_COMMAND' }, 'delete locks/a']);
  });

  test.each(['aborted', 'closed'])(
    'that is %s during its put fails at once, and deletes the pair',
    async (how) => {
      cluster.fate = only('commit', 100);
      const stop = new AbortController();
      const call = track(hold(log, { signal: stop.signal }));
      await pass(50);
      if (how === 'aborted') stop.abort('enough');
      else void log.close();
      await pass(0);
      expect(call.error).toEqual(
        how === 'aborted' ? 'enough' : expect.objectContaining({ code: 'BAD_COMMAND' }),
      );
      await pass(200);
      expect([cluster.writes, jest.getTimerCount()]).toEqual([['put locks/a me', 'delete locks/a'], 0]);
    },
  );

  test('that is aborted deletes the pair if its put is answered within a second', async () => {
    cluster.fate = (request) => (request.kind === 'probe' ? 'down' : only('commit', 1000)(request));
    const stop = new AbortController();
    track(hold(log, { ttlMs: 5000, signal: stop.signal }));
    await pass(1);
    stop.abort();
    await pass(1100);
    expect(cluster.writes).toEqual(['put locks/a me', 'delete locks/a']);
  });

  test('leaves its signal and its deadline without effect once it has returned', async () => {
    const { signal } = new AbortController();
    const lock = await hold(log, { signal, deadline: 100 });
    await pass(2000);
    expect([lock.signal.aborted, getEventListeners(signal, 'abort')]).toEqual([false, []]);
  });

  test('takes, renews and releases while the client’s appends and reads hang', async () => {
    log = cluster.client({ underWay: 1 });
    cluster.fate = ({ kind }) =>
      kind === 'append' || kind === 'probe' || (kind === 'get' && cluster.logs.length > 0) ? 'frozen' : 0;
    track(log.append('k', 'v'));
    const lock = await hold();
    track(log.kv().get('k'));
    await pass(3000);
    expect(lock.signal.aborted).toBe(false);
    await lock.release();
    expect(cluster.writes).toEqual(['put locks/a me', 'delete locks/a']);
  });
});

describe('renewals', () => {
  test('of 1,001 locks that began at different times share two requests, five times in their time', async () => {
    for (let key = 0; key < 1001; key++) {
      await hold(log, { ttlMs: 5000 }, String(key));
      if (key % 250 === 0) await pass(100);
    }
    await pass(5000);
    expect(cluster.of('renew').map(({ body }) => body.pairs?.length)).toEqual(
      Array(5).fill([1000, 1]).flat(),
    );
    expect(cluster.of('renew')[0]?.body.identity).toBe(cluster.identity);
  });

  test('of long keys are split, so that a proxy passes them', async () => {
    for (let key = 0; key < 129; key++) await hold(log, {}, String(key).padEnd(1018, 'k'));
    await pass(200);
    expect(cluster.of('renew').map(({ body }) => body.pairs?.length)).toEqual([128, 1]);
  });

  test.each(['frozen', 'down'] as const)(
    'keep a lock of 1 s while its node is %s, and an election takes 600 ms',
    async (fate) => {
      const lock = await hold();
      cluster.fate = ({ node, at }) => (node === 'a' ? fate : Math.max(0, 800 - at));
      await pass(3000);
      expect([lock.signal.aborted, cluster.of('renew').at(-1)?.node === 'a']).toEqual([false, false]);
    },
  );

  const tries = () => cluster.of('renew').map(({ node, at }) => `${node} ${at}`);

  test('go to the next node after a short pause if theirs is down', async () => {
    jest.spyOn(Math, 'random').mockReturnValue(0.5);
    await hold();
    cluster.fate = ({ node }) => (node === 'a' ? 'down' : 0);
    await pass(300);
    expect(tries()).toEqual(['a 200', 'b 225']);
  });

  test('of other locks avoid a node that has refused one', async () => {
    await hold(log, { ttlMs: 5000 });
    cluster.fate = only('renew', { status: 404, code: 'BAD_COMMAND' });
    await pass(1000);
    await hold(log, {}, 'b');
    await pass(200);
    expect(tries()).toEqual(['a 1000', 'b 1200']);
  });

  test('return to a slow node that has answered', async () => {
    await hold();
    cluster.fate = ({ node }) => (node === 'a' ? 150 : 'frozen');
    await pass(400);
    expect(tries()).toEqual(['a 200', 'b 300', 'a 400']);
  });

  test('without an answer are closed after the lock’s TTL', async () => {
    await hold();
    cluster.fate = ({ node }) => (node === 'a' ? 'frozen' : 0);
    await pass(1199);
    expect(cluster.of('renew')[0]?.isOpen).toBe(true);
    await pass(1);
    expect(cluster.of('renew')[0]?.isOpen).toBe(false);
  });

  test('of a lock from before a restore do not end a later lock', async () => {
    const before = await hold();
    cluster.identity = 'b'.repeat(32);
    const after = await hold(log, {}, 'b');
    await pass(200);
    expect([before.signal.aborted, after.signal.aborted]).toEqual([true, false]);
  });

  test('whose answer lacks a result are repeated', async () => {
    const { signal } = await hold();
    cluster.results = [];
    await pass(200);
    cluster.results = null;
    await pass(2000);
    expect(signal.aborted).toBe(false);
  });

  test('are not sent for a lock whose time has passed in a suspension', async () => {
    const uptime = jest.spyOn(os, 'uptime').mockReturnValue(100);
    await hold();
    jest.setSystemTime(Date.now() + 5000);
    uptime.mockReturnValue(105);
    await pass(200);
    expect(tries()).toEqual([]);
  });

  test('keep a lock of 1 s on a link whose answers take 400 ms', async () => {
    const lock = await hold();
    cluster.fate = () => 400;
    await pass(5000);
    expect(lock.signal.aborted).toBe(false);
  });
});

describe('the signal', () => {
  test('aborts a tenth early, counted from the sending of the last confirmed renewal', async () => {
    const { signal } = await hold();
    const aborted = jest.fn(() => performance.now());
    signal.addEventListener('abort', aborted);
    cluster.fate = ({ at }) => (at === 200 ? 90 : 'frozen');
    await pass(5000);
    expect([aborted.mock.results, signal.reason]).toMatchObject([
      [{ value: 1100 }],
      lost('not renewed in time'),
    ]);
    expect([cluster.sent.filter(({ at, isOpen }) => isOpen || at > 1100), jest.getTimerCount()]).toEqual([
      [],
      0,
    ]);
  });

  test.each(['down', 'frozen'] as const)(
    'does not blame a node that was %s before the last confirmed renewal',
    async (fate) => {
      const { signal } = await hold();
      cluster.fate = ({ node, at }) => (at > 1100 ? 'frozen' : node === 'a' ? fate : 0);
      await pass(2000);
      expect(signal.reason).toMatchObject(lost('was not renewed in time: '));
    },
  );

  test('counts from the first try of the put', async () => {
    cluster.fate = ({ kind }) => (kind === 'commit' ? 100 : kind === 'renew' ? 'down' : 0);
    const call = track(hold());
    await pass(899);
    expect(call.value?.signal.aborted).toBe(false);
    await pass(1);
    expect(call.value?.signal.reason).toMatchObject(lost('refused'));
  });

  test.each([
    ['another put', () => void cluster.write('locks/a', 'me', 'put')],
    ['a restore', () => void (cluster.identity = 'b'.repeat(32))],
    ['the pair has become unrenewable', () => void (cluster.results = ['unrenewable'])],
  ])('aborts at the first renewal after %s', async (_, change) => {
    const { signal } = await hold();
    change();
    await pass(200);
    expect(signal.reason).toMatchObject(lost('has lost its pair'));
  });

  test.each<[string, (signal: AbortSignal) => void]>([
    ['aborted', (signal) => expect(signal.aborted).toBe(true)],
    ['reason', (signal) => expect(signal.reason).toMatchObject(lost('in time'))],
    ['throwIfAborted', (signal) => expect(() => signal.throwIfAborted()).toThrow('in time')],
  ])('shows the loss by %s during synchronous work', async (_, check) => {
    const { signal } = await hold();
    block(900);
    check(signal);
  });

  test.each([
    ['aborts within a second after the machine was suspended', 3600, true],
    ['stays live when the wall clock is set forward', 0, false],
  ])('%s', async (_, sleptSeconds, aborts) => {
    const uptime = jest.spyOn(os, 'uptime').mockReturnValue(100);
    const { signal } = await hold(log, { ttlMs: 300_000 });
    const aborted = jest.fn();
    signal.addEventListener('abort', aborted);
    jest.setSystemTime(Date.now() + 3_600_000);
    uptime.mockReturnValue(100 + sleptSeconds);
    await pass(1000);
    expect(aborted.mock.calls.length > 0).toBe(aborts);
  });
});

test.each([
  ['both other clocks gain 20 ms', 20, () => 101, 100],
  ['both other clocks gain 21 ms', 21, () => 101, 121],
  ['the wall clock is set forward, and the uptime has whole seconds', 5000, () => 100, 100],
  [
    'the wall clock gains 5 s, and a sandbox refuses the uptime',
    5000,
    () => {
      throw new Error('refused');
    },
    5100,
  ],
])('a moment of 100 ms ago has the right age if %s', async (_, gainMs, later, ageMs) => {
  const uptime = jest.spyOn(os, 'uptime').mockImplementation(() => Math.min(100, later()));
  const moment = new Moment();
  await pass(100);
  jest.setSystemTime(Date.now() + gainMs);
  uptime.mockImplementation(later);
  expect(moment.ageMs).toBe(ageMs);
});

describe('release', () => {
  test('aborts the signal first, deletes once by index and identity, and leaves no timer', async () => {
    const lock = await hold();
    lock.signal.addEventListener('abort', () => void lock.release());
    const released = lock.release();
    expect([lock.signal.reason, cluster.logs.length]).toMatchObject([lost('was released'), 1]);
    await Promise.all([released, lock[DISPOSE]()]);
    expect(cluster.of('commit').slice(1)).toMatchObject([
      { body: { conditions: [{ key: 'locks/a', ifIndex: 1 }], identity: cluster.identity } },
    ]);
    expect(jest.getTimerCount()).toBe(0);
  });

  test('by a listener of the signal waits for the delete too', async () => {
    const lock = await hold();
    cluster.fate = only('commit', 50);
    const releasedAt = new Promise((resolve) =>
      lock.signal.addEventListener('abort', () => resolve(lock.release().then(() => performance.now()))),
    );
    void lock.release();
    await pass(50);
    expect(await releasedAt).toBe(50);
  });

  test('sends nothing if the time has passed during synchronous work', async () => {
    const lock = await hold();
    block(900);
    await lock.release();
    expect([lock.signal.reason, cluster.logs.length]).toMatchObject([lost('in time'), 1]);
  });

  test('that gets no answer ends at the client’s shorter deadline, and the next hold takes over', async () => {
    log = cluster.client({ deadline: 300 });
    const lock = await hold();
    cluster.fate = () => 'down';
    const released = track(lock.release().then(() => true));
    await pass(300);
    expect(released).toEqual({ value: true });
    cluster.fate = () => 0;
    const next = track(hold());
    await pass(500);
    expect(next.value?.index).toBe(2);
  });

  test('leaves the pair of a later holder', async () => {
    const lock = await hold();
    cluster.write('locks/a', 'other', 'put');
    await lock.release();
    expect(cluster.logs).toHaveLength(2);
  });

  test('resolves after the lock’s TTL if no node answers', async () => {
    const lock = await hold();
    cluster.fate = () => 'down';
    const released = track(lock.release().then(() => true));
    await pass(1000);
    expect(released).toEqual({ value: true });
  });

  test('by close waits for an earlier transaction under the lock', async () => {
    const lock = await hold();
    const work = () => new Promise((resolve) => setTimeout(resolve, 2000));
    track(log.transaction((tx) => work().then(() => tx.append('k', 'v')), { holding: lock }));
    const closed = track(log.close().then(() => cluster.writes));
    await pass(2000);
    expect([closed.value, lock.signal.aborted]).toEqual([
      ['put locks/a me', 'append k v', 'delete locks/a'],
      true,
    ]);
  });
});

describe('a lost lock', () => {
  test('sends nothing for its release, and the next hold takes over without a delete', async () => {
    const lock = await lostLock();
    const before = cluster.sent.length;
    await lock[DISPOSE]();
    expect(cluster.sent).toHaveLength(before);
    expect([(await hold()).index, cluster.writes]).toEqual([2, ['put locks/a me', 'put locks/a me']]);
  });

  test('of 1 s is taken over within 100 ms after a long outage', async () => {
    await lostLock();
    jest.spyOn(Math, 'random').mockReturnValue(0.99);
    cluster.fate = () => 'down';
    const next = track(hold());
    await pass(9750);
    cluster.fate = () => 0;
    await pass(100);
    expect(next.value?.index).toBe(2);
  });

  test.each([
    ['another holder has the key', () => void cluster.write('locks/a', 'me', 'put')],
    ['the cluster was restored', () => void (cluster.identity = 'b'.repeat(32))],
  ])('is not taken over if %s', async (_, change) => {
    await lostLock();
    change();
    const next = track(hold());
    await pass(1000);
    expect(next).toEqual({});
    const { index } = cluster.write('locks/a', '', 'delete');
    await pass(0);
    expect(next.value?.index).toBe(index + 1);
  });

  test('is forgotten after 16,384 later ones', () => {
    const locks = log['locks'];
    for (let key = 0; key <= 16_384; key++)
      locks['remember']({ condition: { key: String(key), ifIndex: 1 }, identity: '' });
    expect([locks['claims'].has('0'), locks['claims'].has('1')]).toEqual([false, true]);
  });
});

describe('holding', () => {
  const write = jest.fn((tx: Transaction) => tx.append('k', 'v'));
  const read = jest.fn(() => 'result');
  beforeEach(() => jest.clearAllMocks());

  test('stores a transaction of any client, with the lock as its first condition', async () => {
    const holding = await hold();
    await cluster.client().transaction(
      async (tx) => {
        await tx.kv().get('b');
        write(tx);
      },
      { holding },
    );
    expect(cluster.of('commit')[1]?.body).toMatchObject({
      conditions: [{ key: 'locks/a', ifIndex: 1 }, { key: 'b' }],
      identity: cluster.identity,
    });
  });

  test.each([
    ['with', write],
    ['without', read],
  ])(
    'fails a transaction %s writes after one run if the pair has changed, and aborts the signal',
    async (_, work) => {
      const holding = await hold();
      cluster.write('locks/a', 'other', 'put');
      await expect(log.transaction<unknown>(work, { holding })).rejects.toMatchObject(
        lost('has lost its pair'),
      );
      expect([work.mock.calls.length, holding.signal.aborted, cluster.logs.length]).toEqual([1, true, 2]);
    },
  );

  test('runs a transaction again after a conflict on another key', async () => {
    const holding = await hold();
    const call = log.transaction(
      async (tx) => {
        if ((await tx.kv().get('b')) === null) cluster.write('b', '', 'put');
        write(tx);
      },
      { holding },
    );
    await pass(10);
    expect([(await call).logs.length, write.mock.calls.length]).toEqual([1, 2]);
  });

  test.each([
    ['its commit', write],
    ['a read', (tx: Transaction) => tx.kv().get('b')],
  ])('fails with LOCK_LOST, and aborts the signal, if %s meets a restored cluster', async (_, work) => {
    const holding = await hold();
    cluster.identity = 'b'.repeat(32);
    await expect(log.transaction<unknown>(work, { holding })).rejects.toMatchObject(lost('restored'));
    expect(holding.signal.aborted).toBe(true);
  });

  test('runs nothing under a lost lock', async () => {
    await expect(log.transaction(write, { holding: await lostLock() })).rejects.toMatchObject(
      lost('in time'),
    );
    expect(write).not.toHaveBeenCalled();
  });

  test('stores nothing if the signal has aborted by the end of the function', async () => {
    const holding = await hold();
    const call = log.transaction(
      (tx) => {
        write(tx);
        block(900);
      },
      { holding },
    );
    await expect(call).rejects.toMatchObject(lost('in time'));
    expect(cluster.logs).toHaveLength(1);
  });

  test('counts the key of the lock towards the size of a transaction', async () => {
    const largest = (tx: Transaction) => tx.append('k', 'v'.repeat(TRANSACTION_BYTES_MAX - 1));
    await log.transaction(largest);
    await expect(log.transaction(largest, { holding: await hold() })).rejects.toMatchObject({
      code: 'TOO_LARGE',
    });
  });

  test('refuses a copy and a promise of a lock, and a lock in any other call', async () => {
    const lock = await hold();
    for (const holding of [{ ...lock }, Promise.resolve(lock)])
      await expect(log.transaction(write, { holding: holding as Lock })).rejects.toThrow('holding must be');
    await expect(log.append('k', 'v', { holding: lock } as object)).rejects.toThrow('use transaction');
  });
});
