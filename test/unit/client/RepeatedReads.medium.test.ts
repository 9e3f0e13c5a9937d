import {
  CLIENT_LOOP_READS_MAX,
  CLIENT_LOOP_READS,
  RepeatedReads,
} from '../../../src/client/transactions/RepeatedReads';

beforeEach(() => jest.useFakeTimers({ now: 0 }));
afterEach(() => jest.useRealTimers());

/** The reads of an attempt that has seen a mixed state. */
function mixed(endsAt = Infinity, readCount = 2) {
  const checkEarly = jest.fn(() => Promise.resolve());
  const [repeats, found] = [
    new RepeatedReads({ endsAt, readCount, mayBeMixed: true, checkEarly }),
    Promise.resolve(),
  ];
  const read = () => repeats.pass(() => found);
  const inARow = async (count: number) => {
    while (count-- > 0) await read();
  };
  /** The number of checks after one more read at this time. */
  const checksAt = async (ms: number) => {
    jest.advanceTimersByTime(ms - performance.now());
    await Promise.all([read(), jest.advanceTimersByTimeAsync(1)]);
    return checkEarly.mock.calls.length;
  };
  return { repeats, read, inARow, checksAt };
}

test.each([
  [Infinity, 1000],
  [2000, 250],
])('with a deadline of %d ms a loop is checked once, after %i ms', async (endsAt, ms) => {
  const { inARow, checksAt } = mixed(endsAt);
  await inARow(2 * CLIENT_LOOP_READS);
  expect([await checksAt(ms - 2), await checksAt(ms), await checksAt(2 * ms)]).toEqual([0, 1, 1]);
});

test('reads that needed a request do not count as a loop', async () => {
  const { inARow, checksAt } = mixed(Infinity, 200);
  await inARow(CLIENT_LOOP_READS + 100);
  expect(await checksAt(5000)).toBe(0);
});

test('reads that are made at once, as by a recursion that branches, are checked only at the limit', async () => {
  const { read, checksAt } = mixed();
  for (let calls = 2; calls < CLIENT_LOOP_READS_MAX; calls++) void read();
  expect([await checksAt(5000), await checksAt(5002)]).toEqual([0, 1]);
});

test('the rejections of a stopped loop come ever more slowly', async () => {
  const { repeats, read, inARow } = mixed();
  await inARow(CLIENT_LOOP_READS + 1);
  repeats.stop('stopped');
  jest.advanceTimersByTime(100_000);
  const rejected = read().catch((reason: unknown) => [reason, performance.now()]);
  await jest.runAllTimersAsync();
  expect(await rejected).toEqual(['stopped', 100_100]);
});
