import type { IndexingWork, LogStore } from '../../../../src/storage/LogStore';
import { BURST_MS_MAX, Indexer, QUIET_MS, RETRY_MS, STEP_MS } from '../../../../src/storage/watch/Indexer';

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

/** A node whose steps of work take a tenth of a ms each. Its fake timers do not count that time. */
function nodeWith(work: IndexingWork['work'], left = Infinity) {
  const node = {
    steps: 0,
    left,
    work,
    isRunning: true,
    store: { last: { index: 0 } },
    logger: { warn: jest.fn() },
  };
  const indexing: IndexingWork = {
    get lacking() {
      return node.steps < node.left ? 1 : 0;
    },
    get work() {
      return node.steps < node.left ? node.work : null;
    },
    step: () => {
      node.steps++;
    },
    verify: () => [],
    onProblem: () => undefined,
  };
  const clock = { now: () => performance.now() + node.steps / 8 };
  const { store, logger } = node;
  const indexer = new Indexer(indexing, {
    store: store as LogStore,
    logger,
    clock,
    isRunning: () => node.isRunning,
  });
  /** The part of the time that the work takes, while the log grows by this many entries a ms. */
  const shareDuring = (ms: number, entries: number) => {
    const [begunAt, before] = [clock.now(), node.steps];
    while (clock.now() < begunAt + ms) {
      store.last.index += entries;
      indexer.tick(clock.now());
      jest.advanceTimersByTime(1);
    }
    return (node.steps - before) / 8 / ms;
  };
  return Object.assign(node, { indexing, shareDuring });
}

test('a burst of writes gives the work less than 1 % of the time, and a steady load a fifth', () => {
  const { shareDuring } = nodeWith('build');
  expect(shareDuring(BURST_MS_MAX, 20)).toBeLessThan(0.01);
  expect(shareDuring(5000, 20)).toBeCloseTo(0.2, 1);
});

test('the next burst is spared again, once the work has ended', () => {
  const node = nodeWith('build', 3000);
  node.shareDuring(2 * BURST_MS_MAX, 20);
  node.left = Infinity;
  expect(node.shareDuring(5000, 20)).toBeLessThan(0.01);
});

test('a light load leaves the work a third of the time at once', () => {
  expect(nodeWith('build').shareDuring(1000, 1)).toBeCloseTo(1 / 3, 1);
});

test('the files are read at the pace of a steady load, even in a burst', () => {
  expect(nodeWith('files').shareDuring(1000, 20)).toBeCloseTo(0.2, 1);
});

test('without writes the work has no pause, but each turn of the event loop has only one step of it', () => {
  const node = nodeWith('build', 100_000);
  const immediates = jest.spyOn(globalThis, 'setImmediate');
  node.shareDuring(10, 1);
  expect(immediates).not.toHaveBeenCalled();
  node.shareDuring(2 * QUIET_MS, 0);
  expect(node.steps).toBeGreaterThan(QUIET_MS * 4);
  expect(immediates.mock.calls.length).toBeGreaterThan((node.steps / 8 - QUIET_MS) / STEP_MS);
  immediates.mockRestore();
});

test('a node that has stopped does no step', () => {
  const node = nodeWith('build');
  node.shareDuring(10, 1);
  node.isRunning = false;
  expect(node.shareDuring(100, 1)).toBe(0);
  expect(jest.getTimerCount()).toBe(0);
});

test('after two failures in a row builds wait for a minute, and the same failure of another file is not logged', () => {
  const node = nodeWith('build');
  const fail = (message: string) => node.indexing.onProblem({ kind: 'failed', error: new Error(message) });
  fail('EACCES: search/00000000000000000001');
  expect(node.shareDuring(100, 1)).toBeGreaterThan(0);
  fail('EACCES: search/00000000000000000001');
  expect(node.shareDuring(RETRY_MS - 10, 1)).toBe(0);
  expect(node.shareDuring(300, 1)).toBeGreaterThan(0);
  fail('EACCES: search/00000000000000000500');
  fail('EIO');
  expect(node.logger.warn.mock.calls).toEqual(
    ['EACCES', 'EIO'].map((code) => [
      { event: 'search_index_fails' },
      expect.stringContaining(code) as string,
    ]),
  );
});

test('a failure is logged again if it returns after all indexes were built', () => {
  const node = nodeWith('build', 10);
  for (let count = 0; count < 2; count++) {
    node.indexing.onProblem({ kind: 'failed', error: new Error('the disk is nearly full') });
    node.shareDuring(100, 1);
  }
  expect(node.logger.warn).toHaveBeenCalledTimes(2);
});

test('a single failure after all indexes were built causes no pause', () => {
  const node = nodeWith('build', 0);
  for (let count = 0; count < 2; count++) {
    node.left += 10;
    node.indexing.onProblem({ kind: 'failed', error: new Error('EMFILE') });
    node.shareDuring(100, 1);
  }
  expect(node.indexing.lacking).toBe(0);
});

test.each([
  ['unusable', 'search_index_unusable'],
  ['damaged', 'segment_damaged'],
] as const)('a problem of the kind %s is logged as %s, and the work goes on', (kind, event) => {
  const node = nodeWith('build');
  node.indexing.onProblem({ kind, error: new Error('the cause') });
  expect(node.logger.warn.mock.calls).toEqual([[{ event }, expect.stringContaining('the cause')]]);
  expect(node.shareDuring(100, 1)).toBeGreaterThan(0);
});

test('after a failed build the files are still read and removed at once', () => {
  const node = nodeWith('files');
  node.indexing.onProblem({ kind: 'failed', error: new Error('ENOSPC') });
  expect(node.shareDuring(100, 1)).toBeGreaterThan(0);
});
