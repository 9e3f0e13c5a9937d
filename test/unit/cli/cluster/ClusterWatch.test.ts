import {
  ClusterWatch,
  type ClusterState,
  STATUS_POLL_MS,
  STATUS_SILENT_MS,
} from '../../../../src/cli/cluster/ClusterWatch';
import type { NodeInfo } from '../../../../src/api';
import { FakeNode } from '../../prompt/FakeNode';

/** A node that answers a poll, rejects it, or leaves it waiting. */
class Watched {
  running = true;
  answer: Partial<NodeInfo> | 'rejects' | 'hangs' = 'rejects';
  polls = 0;
  #hanging: (() => void)[] = [];

  isRunning(): boolean {
    return this.running;
  }

  async pollInfo(): Promise<NodeInfo> {
    this.polls++;
    if (this.answer === 'hangs') await new Promise<void>((resolve) => this.#hanging.push(resolve));
    if (typeof this.answer === 'string') throw new Error('unreachable');
    return { ...new FakeNode().info, ...this.answer };
  }

  release(): void {
    for (const go of this.#hanging.splice(0)) go();
  }
}

let nodes: [Watched, Watched, Watched];
let watch: ClusterWatch;
let reported: ClusterState[];
beforeEach(() => {
  jest.useFakeTimers();
  nodes = [new Watched(), new Watched(), new Watched()];
  reported = [];
  watch = new ClusterWatch(nodes, (state) => reported.push(state));
});
afterEach(() => {
  watch.stop();
  jest.useRealTimers();
});

/** Advances the time, and returns the last reported state. */
async function after(ms: number): Promise<ClusterState | undefined> {
  await jest.advanceTimersByTimeAsync(ms);
  return reported.at(-1);
}

const polls = (count: number): number => count * STATUS_POLL_MS;

test('a node is shown as starting until it first answers, and as stopped without a process', async () => {
  nodes[1].running = false;
  expect((await after(polls(2)))?.nodes).toEqual(['starting', 'stopped', 'starting']);
  nodes[0].answer = { state: 'follower' };
  nodes[2].answer = { state: 'leader' };
  expect((await after(polls(2)))?.nodes).toEqual(['follower', 'stopped', 'leader']);
  nodes[0].running = false;
  expect((await after(polls(1)))?.nodes).toEqual(['stopped', 'stopped', 'leader']);
  nodes[0].running = true;
  nodes[0].answer = 'rejects';
  expect((await after(polls(2)))?.nodes).toEqual(['starting', 'stopped', 'leader']);
});

test('a node that hangs is silent after a while, is polled once, and hides no change of the others', async () => {
  for (const node of nodes) node.answer = { state: 'follower' };
  await after(polls(2));
  nodes[0].answer = 'hangs';
  const before = nodes[0].polls;
  expect((await after(STATUS_SILENT_MS))?.nodes[0]).toBe('follower');
  nodes[1].answer = { state: 'leader' };
  expect((await after(polls(3)))?.nodes).toEqual(['silent', 'leader', 'follower']);
  expect(nodes[0].polls).toBe(before + 1);
  expect(watch.infoOf(0)).toBeNull();
  expect(watch.infoOf(1)).toMatchObject({ state: 'leader' });
  nodes[0].answer = { state: 'follower' };
  nodes[0].release();
  expect((await after(polls(1)))?.nodes).toEqual(['follower', 'leader', 'follower']);
});

test('the state has the highest term and committed index that any node reported', async () => {
  expect(await after(polls(1))).toMatchObject({ term: 0, logs: 0 });
  nodes[0].answer = { currentTerm: 3, committedIndex: 7 };
  nodes[1].answer = { currentTerm: 2, committedIndex: 9 };
  expect(await after(polls(2))).toMatchObject({ term: 3, logs: 9 });
  nodes[1].running = false;
  expect(await after(polls(2))).toMatchObject({ term: 3, logs: 9 });
});

test('after stop no node is polled and no state is reported', async () => {
  watch.stop();
  expect(await after(polls(3))).toBeUndefined();
  expect(nodes[0].polls).toBe(0);
});

test('a follower that is far behind is shown as catching up, until it has nearly all logs', async () => {
  nodes[0].answer = { state: 'leader', committedIndex: 200_000 };
  nodes[1].answer = { state: 'follower', committedIndex: 120_000 };
  nodes[2].answer = { state: 'follower', committedIndex: 198_000 };
  expect((await after(polls(2)))?.nodes).toEqual(['leader', 'catching up 60 %', 'follower']);
  nodes[1].answer = { state: 'follower', committedIndex: 199_000 };
  expect((await after(polls(1)))?.nodes).toEqual(['leader', 'follower', 'follower']);
});
