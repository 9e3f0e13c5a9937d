import { GROUP_WAIT_MS_MAX } from '../../../src/mokka/GroupCommit';
import { LoneNode } from './LoneNode';

let node: LoneNode;
/** The last log of each commit. */
let commits: number[];

const nextTurn = () => new Promise(setImmediate);

/** Makes this many pushes in one turn, and lets the node flush. */
async function push(count: number): Promise<void> {
  // A disconnect rejects those that wait.
  void Promise.allSettled(Array.from({ length: count }, () => node.logApi.push('key', { value: 'value' })));
  await nextTurn();
}

beforeEach(async () => {
  jest.useFakeTimers({ doNotFake: ['performance', 'setImmediate', 'nextTick', 'queueMicrotask'] });
  let now = 0;
  jest.spyOn(performance, 'now').mockImplementation(() => now);
  node = new LoneNode();
  node['store'].setMembership('voter');
  node.connect();
  node['step'](() => node['node'].becomeCandidate(1));
  await nextTurn();
  commits = [];
  node.on('commit', (last) => {
    commits.push(last);
    // A wait is measured in flushes, so these must take time.
    now += GROUP_WAIT_MS_MAX / 4;
  });
  await push(1);
  await push(3);
});
afterEach(async () => {
  await node.disconnect();
  jest.restoreAllMocks();
  jest.useRealTimers();
});

describe('a leader that has just answered three users', () => {
  test('commits their next pushes together if they come in different turns', async () => {
    for (let user = 0; user < 3; user++) await push(1);
    expect(commits).toEqual([1, 4, 7]);
  });

  test('commits a push at the end of the wait if the other users stay away', async () => {
    await push(1);
    expect(commits).toEqual([1, 4]);
    jest.advanceTimersByTime(GROUP_WAIT_MS_MAX);
    await nextTurn();
    expect(commits).toEqual([1, 4, 5]);
  });

  test('stops waiting for them if it holds a push of a follower', async () => {
    const timers = jest.getTimerCount();
    await push(1);
    jest.spyOn(node['intake'], 'holdsForwarded', 'get').mockReturnValue(true);
    await push(1);
    expect([commits, jest.getTimerCount()]).toEqual([[1, 4, 6], timers]);
  });

  test('leaves no timer if it disconnects during the wait', async () => {
    await push(1);
    await node.disconnect();
    expect(jest.getTimerCount()).toBe(0);
  });
});
