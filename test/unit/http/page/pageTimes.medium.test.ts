import { loadScript } from './loadScript';

/** The page's waits, retries and limits, with a clock that the test moves. */

beforeEach(() => jest.useFakeTimers({ now: 0 }));
afterEach(() => jest.useRealTimers());

const browser = (fetch?: (path: string, init: { signal: AbortSignal }) => Promise<unknown>) => ({
  setTimeout,
  clearTimeout,
  Date,
  fetch,
  document: { hidden: false },
  sessionStorage: { getItem: () => 'token' },
  requestAnimationFrame: () => undefined,
  cancelAnimationFrame: () => undefined,
});

const abortOf = (signal: AbortSignal): Promise<never> =>
  new Promise((_, reject) => signal.addEventListener('abort', () => reject(new Error('aborted'))));

/** The time at which the work fails. */
async function failureTime(work: Promise<unknown>): Promise<unknown> {
  const time = work.catch(() => Date.now());
  await jest.runAllTimersAsync();
  return time;
}

test('a poll is repeated each second, and after failures with pauses that double up to 15 s', async () => {
  const { repeat } = loadScript('repeat.js', browser()) as {
    repeat: (signal: AbortSignal, once: () => void, onFailure: () => void) => Promise<void>;
  };
  const stop = new AbortController();
  const seconds: number[] = [];
  const once = (): void => {
    if (seconds.push(Date.now() / 1000) === 9) stop.abort();
    if (seconds.length !== 7) throw new Error('no answer');
  };
  await failureTime(repeat(stop.signal, once, () => undefined));
  expect(seconds).toEqual([0, 1, 3, 7, 15, 30, 45, 46, 47]);
});

test('a request without an answer fails after 15 s', async () => {
  const globals = browser((_, { signal }) => abortOf(signal));
  const { info } = loadScript('api.js', globals) as { info: () => Promise<unknown> };
  expect(await failureTime(info())).toBe(15_000);
});

test('a stream fails 25 s after its last byte', async () => {
  const globals = browser((_, { signal }) => {
    const line = new Promise((resolve) => setTimeout(resolve, 20_000, { value: '\n' }));
    const lines = [line, abortOf(signal)];
    const body = { pipeThrough: () => ({ getReader: () => ({ read: () => lines.shift() }) }) };
    return Promise.resolve({ ok: true, headers: new Headers(), body });
  });
  const { follow } = loadScript('api.js', globals) as {
    follow: (prefix: string, from: number, signal: AbortSignal) => AsyncGenerator;
  };
  expect(await failureTime(follow('', 1, new AbortController().signal).next())).toBe(45_000);
});

describe('an edit', () => {
  interface Push {
    readonly isPending: boolean;
    store(onRetry: () => void): Promise<unknown>;
    cancel(): void;
    orPending(earlier: Push): Push;
  }
  let seconds: number[];

  /** Its tries get these refusals, and later ones no answer. */
  function editOf(value: string, refusals: (object | null)[] = [], ifIndex = 5): Push {
    const globals = browser(() => {
      const refusal = refusals[seconds.push(Date.now() / 1000) - 1];
      if (refusal == null) return Promise.reject(new Error('no answer'));
      return Promise.resolve({ status: 412, headers: new Headers(), json: () => Promise.resolve(refusal) });
    });
    const { Push } = loadScript('Push.js', globals) as { Push: new (log: object, condition: object) => Push };
    return new Push({ key: 'key', value }, { ifIndex, identity: null });
  }
  beforeEach(() => (seconds = []));

  test('without answers is tried five times, and is then continued only by the same edit', async () => {
    const edit = editOf('one');
    await failureTime(edit.store(() => undefined));
    expect(seconds).toEqual([0, 1, 3, 7, 15]);
    const later = [editOf('one'), editOf('two'), editOf('one', [], 6)];
    expect(later.map((each) => each.orPending(edit) === edit)).toEqual([true, false, false]);
  });

  test('that is cancelled in a pause ends at once, and is not tried again', async () => {
    const edit = editOf('one');
    setTimeout(() => edit.cancel(), 2000);
    expect(await failureTime(edit.store(() => undefined))).toBe(2000);
    expect([seconds, edit.isPending]).toEqual([[0, 1], true]);
  });

  test.each([
    [5, 6, false],
    [5, 4, true],
    [0, 6, true],
  ])(
    'with ifIndex %i, whose retry meets the index %i, may still be stored: %s',
    async (ifIndex, lastIndex, may) => {
      const edit = editOf('one', [null, { code: 'CONDITION_FAILED', lastIndex }], ifIndex);
      await failureTime(edit.store(() => undefined));
      expect([seconds, edit.isPending]).toEqual([[0, 1], may]);
    },
  );
});

/** Stands for the scripts that draw. */
const elements = () => ({
  part: () => ({ replaceChildren: jest.fn(), setAttribute: jest.fn() }),
  fillAndKeep: jest.fn(),
  say: jest.fn(),
});

describe('the list of logs', () => {
  /** Follows a node with 10,000 logs, whose streams bring `count` more. */
  async function follow(info: { leader: number | null }, count: number) {
    let committedIndex = 10_000;
    const streams: number[] = [];
    const logsFrom = (from: number, length: number): object[] =>
      Array.from({ length }, (_, at) => ({ index: from + at }));
    const api = {
      info: () => Promise.resolve({ committedIndex, floor: 0, ...info }),
      logPage: (_: string, from: number, limit: number) =>
        Promise.resolve({ logs: logsFrom(from, limit), next: from + limit }),
      async *follow(_: string, from: number, signal: AbortSignal) {
        streams.push(from);
        committedIndex += count;
        yield* logsFrom(from, count);
        await abortOf(signal);
      },
    };
    const list = loadScript('lastLogs.js', browser(), {
      'api.js': api,
      'elements.js': elements(),
      'keyHistory.js': {},
      'logLookUp.js': {},
      'logRows.js': { showLogs: jest.fn() },
      'views.js': { isInView: () => true },
    }) as { followLogs: (prefix: string) => void; refreshLogs: (info: object) => void };
    list.followLogs('');
    await jest.advanceTimersByTimeAsync(1000);
    return { streams, list };
  }

  test.each([
    [999, [10_001]],
    [5000, [10_001, 15_001]],
  ])('whose stream brings %i logs at once begins streams at %j', async (count, expected) => {
    expect((await follow({ leader: 0 }, count)).streams).toEqual(expected);
  });

  test('that began without a leader streams the last logs, and is searched once there is one', async () => {
    const info: { leader: number | null } = { leader: null };
    const { streams, list } = await follow(info, 0);
    for (const leader of [null, 0, 0]) {
      list.refreshLogs(Object.assign(info, { leader }));
      await jest.advanceTimersByTimeAsync(1000);
    }
    expect(streams).toEqual([9951, 10_001]);
  });
});

describe('the view of pairs', () => {
  /** The number of reads, after polls that show these clusters at the same index. */
  async function readsAfter(identities: string[], status = 200): Promise<number> {
    const page = { pairs: [], next: null, index: 1 };
    const answer = { ok: status === 200, status, headers: new Headers(), json: () => Promise.resolve(page) };
    const fetch = jest.fn(() => Promise.resolve(answer));
    const { refreshPairs } = loadScript('pairList.js', browser(fetch), {
      'elements.js': elements(),
      'keyHistory.js': {},
      'pairDialog.js': {},
      'pairRows.js': { showPairs: jest.fn() },
      'views.js': { isInView: () => true },
    }) as { refreshPairs: (info: object) => void };
    for (const identity of identities) {
      refreshPairs({ identity, committedIndex: 1 });
      await jest.advanceTimersByTimeAsync(0);
    }
    return fetch.mock.calls.length;
  }

  test('is read again after a restore, although the log has not grown', async () => {
    expect(await readsAfter(['one', 'one', 'restored'])).toBe(2);
  });

  test.each([
    [400, 1],
    [403, 1],
    [413, 1],
    [503, 2],
  ])('that gets the status %i is read %i times in two polls', async (status, reads) => {
    expect(await readsAfter(['one', 'one'], status)).toBe(reads);
  });
});

test('the line of rates has the last two minutes', () => {
  const drawn = elements();
  const { showRate } = loadScript('rates.js', browser(), { 'elements.js': drawn }) as {
    showRate: (index: number) => void;
  };
  for (let second = 0; second < 130; second++) {
    jest.advanceTimersByTime(1000);
    showRate(7 * second);
  }
  expect(drawn.say).toHaveBeenLastCalledWith('rate-range', 'the last 120 seconds; at most 7', 'hint');
});

test('a time is shown in the largest unit that it is a multiple of, or has more than twice', () => {
  const { durationWords } = loadScript('pairWords.js') as { durationWords: (ms: number) => string };
  expect([1500, 119_000, 121_000, 3_600_000, 36 * 3_600_000, 49 * 3_600_000].map(durationWords)).toEqual([
    'about 2 seconds',
    '119 seconds',
    'about 2 minutes',
    '1 hour',
    '36 hours',
    'about 2 days',
  ]);
});
