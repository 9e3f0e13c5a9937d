import { inspect } from 'node:util';
import { connect, type AppendManyError, type NewLog } from '../../../src/client';
import type { NamedLog } from '../../../src/client/appends/appendRequests';
import { BatchLength, lengthOf, CLIENT_BATCH_LENGTH_FIRST } from '../../../src/client/appends/BatchLength';
import { CLIENT_IDLE_MS } from '../../../src/client/clientLimits';

const RESULT = '{"index":1,"term":1,"hash":"","createdAt":0}';
const OK = `{"result":${RESULT}}\n`;
const failed = (code: string) => `${JSON.stringify({ error: { code, message: 'no' } })}\n`;
const problem = (code: string) => JSON.stringify({ code, detail: 'no' });

beforeEach(() => jest.useFakeTimers({ doNotFake: ['nextTick', 'queueMicrotask', 'setImmediate'] }));
afterEach(() => jest.useRealTimers());

/**
 * A client whose node gives these answers in turn, each after 10 ms, and then none. Each answer has a new
 * since.
 */
function setUp(...answers: (readonly [status: number, text: string])[]) {
  const requests: { since: string | null; body: string }[] = [];
  let marks = 0;
  const respond = (status: number, text: string) =>
    new Response(text, { status, headers: { 'mokka-since': `mark-${++marks}`, 'mokka-role': 'leader' } });
  const fetch: typeof globalThis.fetch = async (_, init) => {
    if (init?.body === '') return respond(200, '');
    requests.push({ since: new Headers(init?.headers).get('mokka-since'), body: init?.body as string });
    const answer = answers.shift();
    if (answer === undefined) return new Promise(() => undefined);
    await new Promise((resolve) => setTimeout(resolve, 10));
    return respond(...answer);
  };
  const log = connect({ endpoints: 'http://node.test', fetch });
  /** Resolves with the index, the code of the error, or the reason of the signal. */
  const append = (options: object = {}) =>
    log.append('k', 'v', options).then(
      ({ index }) => index,
      (error: unknown) => (error as { code?: string }).code ?? error,
    );
  return { log, append, requests };
}

async function ended<T>(...calls: Promise<T>[]): Promise<T[]> {
  await jest.runAllTimersAsync();
  return Promise.all(calls);
}

test('an append that may be stored is sent again with its first since, and a later one has a newer since', async () => {
  const { append, requests } = setUp([504, problem('UNKNOWN_OUTCOME')], [201, RESULT], [200, OK + OK]);
  const first = [append(), append()];
  while (requests.length === 0) await new Promise(setImmediate);
  await ended(...first, append());
  expect(requests.map(({ since }) => since)).toEqual(['mark-1', 'mark-1', 'mark-1']);
  expect(requests[2]?.body).toMatch(/^.*"nonce":2}\n.*"nonce":3,"since":"mark-\d+"}\n$/);
});

test.each([
  ['an answer that ends early', [200, OK], 1],
  ['a line with INTERNAL', [200, failed('INTERNAL')], 'INTERNAL'],
] as const)('an append that is refused after %s has an unknown outcome', async (_, answer, first) => {
  const { append } = setUp(answer, [507, problem('STORE_FULL')]);
  expect(await ended(append(), append())).toEqual([first, 'UNKNOWN_OUTCOME']);
});

test('appends that are refused after INTERNAL for their whole request have an unknown outcome', async () => {
  const full = [507, problem('STORE_FULL')] as const;
  const { append } = setUp([500, problem('INTERNAL')], full, full);
  expect(await ended(append(), append())).toEqual(['UNKNOWN_OUTCOME', 'UNKNOWN_OUTCOME']);
});

test('an append is in doubt if the answer breaks off after the conflict before it', async () => {
  const conflict = JSON.stringify({
    ok: false,
    error: { code: 'CONDITION_FAILED', message: 'no', lastIndex: 1 },
  });
  const { append } = setUp([200, `${conflict}\n`], [507, problem('STORE_FULL')]);
  expect(await ended(append({ ifLast: 0 }), append())).toEqual(['CONDITION_FAILED', 'UNKNOWN_OUTCOME']);
});

test('a request goes on when one of its appends is aborted and another waits', async () => {
  const { append, requests } = setUp([200, OK + OK]);
  const stop = new AbortController();
  const calls = [append({ signal: stop.signal }), append()];
  while (requests.length === 0) await new Promise(setImmediate);
  stop.abort('enough');
  expect([await ended(...calls), requests.length]).toEqual([['enough', 1], 1]);
});

test('a signal of two appends aborts the second after the first has ended', async () => {
  const { append } = setUp([200, OK]);
  const stop = new AbortController();
  const { signal } = stop;
  const calls = [append({ signal }), append({ signal, deadline: 60_000 })];
  const abortedAfter = calls[0]?.then(() => {
    const now = performance.now();
    stop.abort('enough');
    return calls[1]?.then(() => performance.now() - now);
  });
  expect([await ended(...calls), await abortedAfter]).toEqual([[1, 'enough'], 0]);
});

test('appends without an answer end each at its own deadline', async () => {
  const { append } = setUp();
  const ends: number[] = [];
  const start = performance.now();
  for (const deadline of [100, 200])
    void append({ deadline }).then(() => ends.push(performance.now() - start));
  await jest.advanceTimersByTimeAsync(200);
  expect(ends).toEqual([100, 200]);
});

test('appendMany counts its last log as uncertain when that fails with INTERNAL', async () => {
  const { log } = setUp([200, OK + failed('INTERNAL')]);
  const logs = ['a', 'b'].map((value) => ({ key: 'k', value }));
  expect(await ended(log.appendMany(logs).catch((error: unknown) => error))).toMatchObject([
    { code: 'INTERNAL', stored: 1, uncertain: 1 },
  ]);
});

describe('a failed appendMany', () => {
  const [FIRST, REFUSED, THIRD] = [
    { key: 'k', value: '1' },
    { key: 'k', value: '2' },
    { key: 'k', value: '3' },
  ] as const;

  async function failure(
    logs: Iterable<NewLog> | AsyncIterable<NewLog>,
    options = {},
  ): Promise<AppendManyError> {
    const { log } = setUp([200, OK + failed('TOO_LARGE')]);
    const [error] = await ended(log.appendMany(logs, options).catch((thrown: unknown) => thrown));
    return error as AppendManyError;
  }

  test('returns the logs that it has taken and not stored, an invalid one too, and prints none of them', async () => {
    const invalid = { key: 'k', value: 4 as unknown as string };
    const error = await failure([FIRST, REFUSED, THIRD, invalid, FIRST]);
    expect([error.stored, error.unconfirmed, await error.pending]).toEqual([
      1,
      [REFUSED, THIRD, invalid],
      null,
    ]);
    expect(error.message).toContain('3 logs were taken from the source and not confirmed');
    expect(inspect(error)).not.toContain('unconfirmed:');
  });

  test.each([
    ['gives a log', () => [THIRD, FIRST], THIRD],
    ['ends', () => [], null],
    ['fails', () => Promise.reject(new Error('the queue is closed')), null],
  ])('that waits for its source reports it when the source later %s', async (_, rest, pending) => {
    let resume = (): void => undefined;
    async function* source() {
      yield* [FIRST, REFUSED];
      await new Promise<void>((resolve) => (resume = resolve));
      yield* await rest();
    }
    const error = await failure(source());
    resume();
    expect([error.unconfirmed, await error.pending]).toEqual([[REFUSED], pending]);
  });

  test('takes no log if its signal was aborted before', async () => {
    const logs = [FIRST].values();
    const error = await failure(logs, { signal: AbortSignal.abort() });
    expect([error.unconfirmed, await error.pending, [...logs]]).toEqual([[], null, [FIRST]]);
  });
});

describe('the length of batches', () => {
  /**
   * Appends logs of 1 kB over a link with this rate for each request. Returns the lengths of the requests, in
   * kB.
   */
  async function lengthsAt(
    bytesPerMs: (request: number) => number,
    count: number,
    idle = 20_000,
  ): Promise<number[]> {
    const lengths: number[] = [];
    const fetch: typeof globalThis.fetch = async (_, init) => {
      const body = init?.body as string;
      const lines = body.split('\n').length - 1;
      if (lines > 0) {
        expect(new Headers(init?.headers).get('prefer')).toContain('answers=late');
        lengths.push(lines);
      }
      await new Promise((resolve) => setTimeout(resolve, body.length / bytesPerMs(lengths.length)));
      const text = lines === 0 && body !== '' ? RESULT : OK.repeat(lines);
      return new Response(text, { headers: { 'mokka-since': 'mark', 'mokka-role': 'leader' } });
    };
    const logs = Array.from({ length: count }, () => ({ key: 'k', value: 'v'.repeat(991) }));
    const log = connect({ endpoints: 'http://node.test', fetch, idle });
    expect(await ended(log.appendMany(logs))).toMatchObject([{ count }]);
    return lengths;
  }

  test('doubles on a fast link, up to its maximum', async () => {
    expect(await lengthsAt(() => 10_000, 1984)).toEqual([64, 128, 256, 512, 512, 512]);
  });

  test('stays short at 128 kbit/s, so that no log is sent twice or misses its deadline', async () => {
    const lengths = await lengthsAt(() => 16, 3000);
    expect(lengths.reduce((sum, length) => sum + length)).toBe(3000);
    expect(Math.max(...lengths)).toBeLessThan(100);
  });

  test('shrinks after a batch that took longer than idle, and grows when the link recovers', async () => {
    const lengths = await lengthsAt((request) => (request < 3 ? 16 : 10_000), 300, 3000);
    expect(lengths.slice(0, 5)).toEqual([64, 16, 16, 32, 64]);
  });
});

describe('BatchLength', () => {
  const LONG = 'x'.repeat(CLIENT_BATCH_LENGTH_FIRST);
  const log: NamedLog = {
    key: 'k',
    value: LONG,
    nonce: 1,
    idempotencyKey: undefined,
    since: undefined,
    ifLast: undefined,
    ifKeyLast: undefined,
  };

  test('does not grow after a batch that failed quickly', () => {
    const length = new BatchLength(CLIENT_IDLE_MS);
    length.took(lengthOf(log), 1, false);
    expect(length.max).toBe(CLIENT_BATCH_LENGTH_FIRST);
  });

  test('shrinks after a slow batch, even if idle has no limit', () => {
    const length = new BatchLength(Infinity);
    length.took(lengthOf(log), CLIENT_IDLE_MS, true);
    expect(length.max).toBeLessThan(CLIENT_BATCH_LENGTH_FIRST);
  });

  test('counts the idempotency key of a log', () => {
    expect(lengthOf({ ...log, idempotencyKey: 'abc' })).toBe(lengthOf(log) + 3);
  });
});
