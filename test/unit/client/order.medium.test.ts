import { getEventListeners } from 'node:events';
import { AppendManyError, connect, RequestError, type NewLog } from '../../../src/client';
import { CLIENT_BATCH_LOGS_MAX, CLIENT_WAITING_MAX } from '../../../src/client/clientLimits';
import { CLIENT_LINE_LENGTH_OWN, CLIENT_BATCH_LENGTH_MAX } from '../../../src/client/appends/BatchLength';
import { runs } from '../../support/runs';
import { Random } from '../../support/Random';
import { ENDPOINTS, ModelCluster } from './ModelCluster';

/** A failing seed replays with CI_SEED set to the first seed of its run. */
const FIRST_SEED = Number(process.env['CI_SEED']) || 1;
const SEEDS = Array.from({ length: runs(200, 40) }, (_, at) => FIRST_SEED + at);

beforeEach(() => jest.useFakeTimers({ doNotFake: ['nextTick', 'queueMicrotask', 'setImmediate'] }));
afterEach(() => {
  jest.useRealTimers();
  jest.restoreAllMocks();
});

function setUp(seed = 1, faults = 0, options: object = {}) {
  const [random, pauses] = [new Random(seed, 'test'), new Random(seed, 'pauses')];
  jest.spyOn(Math, 'random').mockImplementation(() => (faults === 0 ? 0 : pauses.below(1000) / 1000));
  const cluster = new ModelCluster(new Random(seed, 'cluster'), faults);
  return { random, cluster, log: connect({ endpoints: ENDPOINTS, fetch: cluster.fetch, ...options }) };
}

/** The result or the error of a call, once all timers have run. */
async function ended<T>(call: Promise<T>): Promise<T | Error> {
  const outcome = call.catch((error: unknown) => error as Error);
  await jest.runAllTimersAsync();
  return outcome;
}

const values = (count: number) => Array.from({ length: count }, (_, at) => `v${at}`);
const logsOf = (all: readonly string[]): NewLog[] => all.map((value) => ({ key: 'k', value }));

describe('under failing nodes and lost answers', () => {
  test(`appends that succeed are stored once and in order, and a refused one is not stored (seed ${FIRST_SEED} on)`, async () => {
    let succeeded = 0;
    for (const seed of SEEDS) {
      const { random, cluster, log } = setUp(seed, [30, 100, 250][seed % 3]);
      const calls = [];
      for (const value of values(80)) {
        const stop = new AbortController();
        if (random.perMille(50)) setTimeout(() => stop.abort(), random.below(200));
        const options = {
          signal: stop.signal,
          deadline: random.pick([50, 5000, Infinity, Infinity, Infinity]),
          ...(random.perMille(100) ? { ifLast: cluster.log.length + random.below(6) } : {}),
          ...(random.perMille(200) ? { idempotencyKey: value } : {}),
        };
        calls.push(log.append('k', value, options).catch((error: unknown) => error as Error));
        if (random.perMille(150)) await jest.advanceTimersByTimeAsync(random.pick([1, 20, 500]));
      }
      await jest.runAllTimersAsync();
      const faults = [];
      let last = 0;
      for (const [at, outcome] of (await Promise.all(calls)).entries()) {
        const index = cluster.log.indexOf(`v${at}`) + 1;
        if ('index' in outcome) {
          if (outcome.index !== index || index <= last) faults.push(`v${at} is at ${index}, after ${last}`);
          last = index;
          succeeded++;
        } else if (index > 0 && outcome instanceof RequestError && outcome.code !== 'UNKNOWN_OUTCOME')
          faults.push(`v${at} is stored after ${outcome.code}`);
      }
      expect({ seed, faults, logs: cluster.log.length }).toEqual({
        seed,
        faults: [],
        logs: new Set(cluster.log).size,
      });
    }
    expect(succeeded).toBeGreaterThan(40 * SEEDS.length);
  });

  test(`appendMany stores a prefix, between its stored and its uncertain logs (seed ${FIRST_SEED} on)`, async () => {
    const all = values(120);
    for (const seed of SEEDS) {
      const { random, cluster, log } = setUp(seed, [10, 40, 150][seed % 3]);
      const stop = new AbortController();
      if (random.perMille(200)) setTimeout(() => stop.abort(), random.below(100));
      async function* source() {
        for (const each of logsOf(all)) {
          if (random.perMille(100)) await new Promise((resolve) => setTimeout(resolve, 5));
          yield each;
        }
      }
      const outcome = await ended(
        log.appendMany(source(), { signal: stop.signal, deadline: random.pick([300, 60_000]) }),
      );
      const { stored, uncertain } =
        outcome instanceof AppendManyError ? outcome : { stored: all.length, uncertain: 0 };
      const count = Math.min(Math.max(cluster.log.length, stored), stored + uncertain);
      expect({ seed, log: cluster.log }).toEqual({ seed, log: all.slice(0, count) });
    }
  });
});

describe('append', () => {
  test('calls of one step share a request, and so do those that come while it is in flight', async () => {
    const { cluster, log } = setUp();
    const loop = async (name: string) => {
      for (const round of [1, 2]) await log.append('k', `${name}${round}`);
    };
    await ended(Promise.all(['a', 'b', 'c'].map(loop)));
    expect(cluster.requests).toEqual([
      ['a1', 'b1', 'c1'],
      ['a2', 'b2', 'c2'],
    ]);
  });

  test('sends a single log without a timer, and returns its whole entry from a minimal answer', async () => {
    const { cluster, log } = setUp();
    const appended = log.append('k', 'v');
    while (cluster.requests.length === 0) await new Promise(setImmediate);
    expect(await ended(appended)).toEqual({
      index: 1,
      term: 1,
      createdAt: 0,
      hash: '',
      log: { key: 'k', value: { value: 'v', nonce: 1 } },
    });
  });

  test('that is refused or aborted fails alone, and leaves no listener or timer', async () => {
    const { cluster, log } = setUp();
    const [stop, never] = [new AbortController(), new AbortController()];
    const options = [{}, { ifLast: 0 }, { signal: stop.signal }, {}];
    const calls = options.map((each, at) =>
      log.append('k', `v${at}`, { signal: never.signal, ...each }).then(
        ({ index }) => index,
        (error: unknown) => (error instanceof RequestError ? error.code : error),
      ),
    );
    stop.abort('enough');
    await jest.advanceTimersByTimeAsync(10);
    expect(await Promise.all(calls)).toEqual([1, 'CONDITION_FAILED', 'enough', 2]);
    expect(cluster.log).toEqual(['v0', 'v3']);
    expect([getEventListeners(never.signal, 'abort').length, jest.getTimerCount()]).toEqual([0, 0]);
  });

  test('behind 50 conflicts is stored after one request', async () => {
    const { cluster, log } = setUp();
    const calls = Promise.allSettled(values(51).map((value) => log.append('k', value, { ifLast: 0 })));
    void log.append('other', 'last');
    await jest.advanceTimersByTimeAsync(2);
    expect([cluster.log, cluster.requests.length]).toEqual([['v0', 'last'], 1]);
    expect((await calls).slice(1)).toMatchObject(
      values(50).map(() => ({ reason: { code: 'CONDITION_FAILED', lastIndex: 1 } })),
    );
  });

  test('with a conflict does not let an appendMany in its batch go on after one', async () => {
    const { cluster, log } = setUp();
    const many = log.appendMany([
      { key: 'k', value: 'a' },
      { key: 'k', value: 'b', ifLast: 0 },
      { key: 'k', value: 'c' },
    ]);
    const calls = [many, ...['x', 'y'].map((value) => log.append('k', value, { ifLast: 0 }))];
    await ended(Promise.allSettled(calls));
    await expect(many).rejects.toMatchObject({ code: 'CONDITION_FAILED', stored: 1, uncertain: 0 });
    expect([cluster.requests[0], cluster.log]).toEqual([
      ['x', 'y', 'a', 'b', 'c'],
      ['x', 'a'],
    ]);
  });

  test('goes to the leader among the endpoints, once a follower has answered', async () => {
    const request: string[] = [];
    const fetch = (url: string, init: RequestInit) => {
      if (init.body !== '') request.push(new URL(url).origin);
      return cluster.fetch(url, init);
    };
    const { cluster, log } = setUp(1, 0, { fetch });
    cluster.leader = 2;
    for (const value of values(3)) await ended(log.append('k', value));
    expect([request[0], request[2]]).toEqual([ENDPOINTS[0], ENDPOINTS[2]]);
  });

  test.each([
    ['short', 1, CLIENT_BATCH_LOGS_MAX],
    ['long', CLIENT_BATCH_LENGTH_MAX / 4 - 1 - CLIENT_LINE_LENGTH_OWN, 4],
  ])('a request of %s logs has no more than its limit', async (_, length, count) => {
    const { cluster, log } = setUp();
    // The first batches of a client are shorter.
    await ended(log.append('k', 'v'.repeat(CLIENT_BATCH_LENGTH_MAX)));
    await ended(Promise.all(Array.from({ length: count + 2 }, () => log.append('k', 'v'.repeat(length)))));
    expect(cluster.requests.map((request) => request.length)).toEqual([1, count, 2]);
  });

  test('does not resend all later logs after each of many refusals', async () => {
    const { cluster, log } = setUp();
    await ended(Promise.allSettled(values(300).map((value) => log.append('k', `too large ${value}`))));
    expect(cluster.requests.flat().length).toBeLessThan(300 * 20);
  });

  test('fails at once with BUSY when CLIENT_WAITING_MAX calls wait', async () => {
    const { log } = setUp(1, 0, { underWay: 1 });
    const calls = values(1 + CLIENT_WAITING_MAX).map((value) => log.append('k', value));
    await expect(log.append('k', 'one more')).rejects.toMatchObject({ code: 'BUSY' });
    expect(await ended(Promise.all(calls))).toHaveLength(calls.length);
  });
});

describe('appendMany', () => {
  test('does not count towards the limit of waiting appends', async () => {
    const { log } = setUp();
    const many = [1, 2, 3].map(() => log.appendMany(logsOf(values(2 * CLIENT_BATCH_LOGS_MAX))));
    await new Promise(setImmediate);
    expect(await ended(Promise.all([log.append('k', 'plain'), ...many]))).toHaveLength(4);
  });

  test('rejects if its source throws a value that is no text', async () => {
    const source = {
      [Symbol.iterator]: () => ({
        next: () => {
          throw Object.create(null);
        },
      }),
    };
    expect(await ended(setUp().log.appendMany(source))).toMatchObject({ code: 'BAD_ARGUMENT', stored: 0 });
  });

  test('returns the count and the last entry; for no logs it sends nothing', async () => {
    const { cluster, log } = setUp();
    expect(await ended(log.appendMany([]))).toEqual({ count: 0, last: null });
    expect(await ended(log.appendMany(logsOf(values(3))))).toMatchObject({ count: 3, last: { index: 3 } });
    expect(cluster.requests).toEqual([values(3)]);
  });

  test('takes no more than two batches ahead from an endless source, and closes it at a failure', async () => {
    const { cluster, log } = setUp();
    const count = 3 * CLIENT_BATCH_LOGS_MAX;
    let [ahead, isClosed] = [0, false];
    function* endless() {
      try {
        for (let at = 0; ; at++) {
          ahead = Math.max(ahead, at - cluster.log.length);
          yield { key: 'k', value: at === count ? 'too large' : `v${at}` };
        }
      } finally {
        isClosed = true;
      }
    }
    const error = await ended(log.appendMany(endless()));
    expect(error).toMatchObject({ code: 'TOO_LARGE', stored: count, uncertain: 0, last: { index: count } });
    expect([cluster.log.length, isClosed]).toEqual([count, true]);
    expect(ahead).toBeLessThanOrEqual(2 * CLIENT_BATCH_LOGS_MAX);
  });

  test.each([
    ['a malformed log', () => ({ key: 'k', value: 5 })],
    ['a misspelt condition', () => ({ key: 'k', value: 'v', iflast: 0 })],
    ['an error of the source', () => JSON.parse('{') as unknown],
  ])('stores the logs before %s, and none after it', async (_, third) => {
    const { cluster, log } = setUp();
    function* source() {
      yield* logsOf(values(2));
      yield third() as NewLog;
      yield { key: 'k', value: 'later' };
    }
    expect(await ended(log.appendMany(source()))).toMatchObject({
      code: 'BAD_ARGUMENT',
      stored: 2,
      uncertain: 0,
    });
    expect(cluster.log).toEqual(values(2));
  });

  test('rejects at a failure while its source still waits, and other appends go on', async () => {
    const { cluster, log } = setUp();
    async function* stalled() {
      yield* logsOf(['too large', 'not sent']);
      await new Promise(() => undefined);
    }
    const both = Promise.allSettled([log.appendMany(stalled()), log.append('k', 'other')]);
    expect(await ended(both)).toMatchObject([
      { reason: { code: 'TOO_LARGE', stored: 0 } },
      { status: 'fulfilled' },
    ]);
    expect(cluster.log).toEqual(['other']);
  });
});
