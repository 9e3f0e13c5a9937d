import { once } from 'node:events';
import { CLIENT_LATE_MS, CLIENT_LOST_MS } from '../../../src/client/clientLimits';
import { AnswerTimes } from '../../../src/client/nodes/AnswerTimes';
import { Failover } from '../../../src/client/nodes/Failover';
import { NodeSearch } from '../../../src/client/nodes/NodeSearch';

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

const requestTo = (node: string): never =>
  ({ node, quietMs: 0, another: requestTo, close: () => undefined }) as never;
const endpoints = {
  urls: ['node 0', 'next'],
  reconnect: () => undefined,
  prefer: () => undefined,
  stateOf: () => ({}),
  after: () => 'next',
};

test.each([
  [10, 160],
  [700, 850],
  [5000, 1150],
])('after a search of %d ms, the second try is late after %d ms', async (searchMs, lateMs) => {
  const [tries, searches]: [number[], number[]] = [[], []];
  const find = (): Promise<string> => {
    const node = `node ${searches.push(performance.now())}`;
    return new Promise((resolve) => setTimeout(resolve, searchMs, node));
  };
  const attempt = (): Promise<never> => new Promise(() => tries.push(performance.now()));
  const work = { times: new AnswerTimes(), length: 0, attempt };
  const failover = new Failover(endpoints as never, { find } as never, { leftMs: () => 0 } as never, work);
  void failover.run(requestTo('node 0'));
  await jest.advanceTimersByTimeAsync(10_000);
  expect((searches[1] ?? NaN) - (tries[1] ?? NaN)).toBeCloseTo(lateMs, -1);
});

test.each([
  ['is slow', 5150],
  ['has no quorum', 300],
])('after a node that %s has answered in 5 s, the next answer is late after %d ms', async (state, lateMs) => {
  const nodes = { ...endpoints, after: (node: string, step = 1) => (step % 2 === 0 ? node : 'next') };
  const readyAt = performance.now() + 3500;
  // A probe of the slow node fails only when the search gives it up.
  const search = new NodeSearch(nodes as never, (node, signal) => {
    if (node === 'next') return Promise.resolve(performance.now() >= readyAt);
    return state === 'is slow' ? once(signal, 'abort').then(() => false) : Promise.resolve(false);
  });
  const attempt = jest.fn(() => new Promise((resolve) => setTimeout(resolve, 5000)));
  const work = { times: new AnswerTimes(), length: 0, attempt };
  const busy = { leftMs: () => 0, answeredLate: () => undefined };
  void new Failover(nodes as never, search, busy as never, work).run(requestTo('node 0'));
  await jest.advanceTimersByTimeAsync(5000);
  expect([attempt.mock.calls.length, work.times.lateMs]).toEqual([2, lateMs]);
});

test('a second node that passes a probe gets a late request at once, and a third only after a wait', async () => {
  const attempt = jest.fn(() => new Promise(() => undefined));
  const find = (): Promise<string> => Promise.resolve(`node ${attempt.mock.calls.length}`);
  const work = { times: new AnswerTimes(), length: 0, attempt };
  const failover = new Failover(endpoints as never, { find } as never, { leftMs: () => 0 } as never, work);
  void failover.run(requestTo('node 0'));
  await jest.advanceTimersByTimeAsync(CLIENT_LATE_MS + 10);
  expect(attempt).toHaveBeenCalledTimes(2);
  await jest.advanceTimersByTimeAsync(CLIENT_LATE_MS + CLIENT_LOST_MS);
  expect(attempt).toHaveBeenCalledTimes(2);
  await jest.advanceTimersByTimeAsync(2 * CLIENT_LATE_MS);
  expect(attempt).toHaveBeenCalledTimes(3);
});
