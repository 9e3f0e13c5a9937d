import { connect } from '../../../src/client';
import { CLIENT_LATE_MS } from '../../../src/client/clientLimits';
import { CLIENT_BUSY_WAIT_MS_MAX } from '../../../src/client/nodes/Failover';
import { CLIENT_BUSY_MS, BusyNodes } from '../../../src/client/nodes/BusyNodes';
import { entry } from '../../support/fakes/FakeNode';

/** Each request here has a client of its own, and all are in one process. */

const LATE_MS = CLIENT_LATE_MS + 50;

beforeAll(() => jest.useFakeTimers());
afterEach(() => jest.advanceTimersByTimeAsync(CLIENT_BUSY_MS));
afterAll(() => jest.useRealTimers());

async function answerAfter(ms: number, endpoints = 'http://a', wait = 0) {
  const fetch = async () => {
    await new Promise((resolve) => setTimeout(resolve, ms));
    return Response.json({ logs: [entry(1)], next: 2, upToDate: true });
  };
  await Promise.all([connect({ endpoints, fetch }).entries({ wait }), jest.advanceTimersByTimeAsync(ms)]);
}

/** Sends a request that gets no answer. Returns the time until its first probe, ms. */
async function timeToProbe(meanwhile = () => jest.advanceTimersByTimeAsync(LATE_MS)) {
  const sentAt = performance.now();
  const stop = new AbortController();
  const times: number[] = [];
  const fetch = () => new Promise<never>(() => times.push(performance.now() - sentAt));
  const call = connect({ endpoints: 'http://a', fetch }).latest('key', { signal: stop.signal });
  while (performance.now() - sentAt < 2 * CLIENT_BUSY_WAIT_MS_MAX) await meanwhile();
  stop.abort();
  await expect(call).rejects.toBeDefined();
  return times[1];
}

test('a node that has just answered another client late is probed only when it is no longer busy', async () => {
  await answerAfter(LATE_MS);
  expect(await timeToProbe()).toBe(CLIENT_BUSY_MS);
});

test('a node that keeps answering others late is probed after the longest wait', async () => {
  await answerAfter(LATE_MS);
  expect(await timeToProbe(() => answerAfter(LATE_MS))).toBe(CLIENT_LATE_MS + CLIENT_BUSY_WAIT_MS_MAX);
});

test('a call that ends while it waits for a busy node leaves no timer', async () => {
  await answerAfter(LATE_MS);
  await answerAfter(LATE_MS);
  expect(jest.getTimerCount()).toBe(0);
});

test('a node stays busy when another one answers late too', async () => {
  await answerAfter(LATE_MS);
  await answerAfter(LATE_MS, 'http://b');
  expect(await timeToProbe()).toBe(CLIENT_BUSY_MS - LATE_MS);
});

test.each([
  ['an answer in time', () => answerAfter(CLIENT_LATE_MS - 1)],
  ['a late answer of another node', () => answerAfter(LATE_MS, 'http://b')],
  ['a long poll', () => answerAfter(LATE_MS, 'http://a', 1000)],
])('%s delays no probe', async (_, answer) => {
  await answer();
  expect(await timeToProbe()).toBe(CLIENT_LATE_MS);
});

test('a node is not busy after the clock was set back', () => {
  const busy = new BusyNodes();
  jest.spyOn(performance, 'now').mockReturnValueOnce(1e9);
  busy.answeredLate('http://a');
  expect(busy.leftMs('http://a')).toBe(0);
});
