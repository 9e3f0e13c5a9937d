import { AnswerTimes } from '../../../src/client/nodes/AnswerTimes';
import { Failover } from '../../../src/client/nodes/Failover';

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

test.each([
  [10, 160],
  [700, 850],
  [5000, 1150],
])('after a search of %d ms, the second try is late after %d ms', async (searchMs, lateMs) => {
  const [tries, searches]: [number[], number[]] = [[], []];
  const requestTo = (node: string): never =>
    ({ node, quietMs: 0, another: requestTo, close: () => undefined }) as never;
  const find = (): Promise<string> => {
    const node = `node ${searches.push(performance.now())}`;
    return new Promise((resolve) => setTimeout(resolve, searchMs, node));
  };
  const endpoints = {
    reconnect: () => undefined,
    prefer: () => undefined,
    stateOf: () => ({}),
    after: () => 'next',
  };
  const attempt = (): Promise<never> => new Promise(() => tries.push(performance.now()));
  const work = { times: new AnswerTimes(), length: 0, attempt };
  const failover = new Failover(endpoints as never, { find } as never, { leftMs: () => 0 } as never, work);
  void failover.run(requestTo('node 0'));
  await jest.advanceTimersByTimeAsync(10_000);
  expect((searches[1] ?? NaN) - (tries[1] ?? NaN)).toBeCloseTo(lateMs, -1);
});
