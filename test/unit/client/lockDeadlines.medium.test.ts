import type { LogClient, RequestError } from '../../../src/client';
import { startNode } from '../../../src/embedded/startNode';
import { LockCluster } from './LockCluster';

afterEach(() => jest.useRealTimers().restoreAllMocks());

const outcomeOf = (log: LogClient, deadline?: number): Promise<string> =>
  log
    .kv()
    .hold('a', 'me', { ttlMs: 60_000, deadline })
    .then(
      () => 'held',
      (error: unknown) => (error as RequestError).code,
    );

describe('at the deadline', () => {
  const pass = (ms: number) => jest.advanceTimersByTimeAsync(ms);
  let cluster: LockCluster;
  let log: LogClient;

  beforeEach(() => {
    jest.useFakeTimers();
    cluster = new LockCluster();
    cluster.fate = () => 50;
    log = cluster.client({ deadline: 2000 });
  });

  test.each([
    ['down', 0],
    ['frozen', 0],
    ['down', 500],
  ] as const)(
    'overlapping holds report a cluster that is %s, with the deadline %d',
    async (fate, deadline) => {
      cluster.fate = () => fate;
      const all = Promise.all(Array.from({ length: 10 }, () => outcomeOf(log, deadline)));
      await pass(3000);
      expect([new Set(await all), jest.getTimerCount()]).toEqual([new Set(['NODE_UNREACHABLE']), 0]);
    },
  );

  test.each([
    [410, 'TRIMMED'],
    [409, 'POSITION_FOREIGN'],
    [409, 'STALE_NONCE'],
  ])('a hold whose last put gets %d %s does not fail with that code', async (status, code) => {
    cluster.fate = ({ kind }) => (kind === 'commit' ? { status, code } : 0);
    const outcome = outcomeOf(log, 0);
    await pass(4000);
    expect(cluster.of('commit').length).toBeGreaterThan(0);
    expect(await outcome).toBe('NODE_UNREACHABLE');
  });

  test('one of three overlapping holds gets a free lock, and the others find it taken', async () => {
    const all = Promise.all([0, 0, 10].map((deadline) => outcomeOf(log, deadline)));
    await pass(100);
    expect(await all).toEqual(['held', 'CONDITION_FAILED', 'CONDITION_FAILED']);
  });

  test.each([
    [50, 'CONDITION_FAILED'],
    ['frozen', 'NODE_UNREACHABLE'],
  ] as const)('waiters that have seen a holder, and whose next answer is %s, get %s', async (fate, code) => {
    cluster.write('a', 'other', 'put');
    const all = Promise.all([outcomeOf(log, 3000), outcomeOf(log, 500)]);
    await pass(200);
    cluster.fate = () => fate;
    await pass(4000);
    expect(await all).toEqual([code, code]);
  });

  test('a queued hold finds the lock taken when the hold before it loses to another client', async () => {
    void outcomeOf(log);
    const queued = outcomeOf(log, 0);
    await pass(25);
    cluster.write('a', 'other', 'put');
    await pass(3000);
    expect(await queued).toBe('CONDITION_FAILED');
  });

  test('a hold behind a release in flight gets the lock, and cancels its unanswered read', async () => {
    const first = log.kv().hold('a', 'me', { ttlMs: 60_000 });
    await pass(100);
    cluster.fate = ({ kind }) => (kind === 'get' ? 'frozen' : 10);
    void (await first).release();
    const queued = outcomeOf(log, 0);
    await pass(100);
    expect([await queued, cluster.of('get').map(({ isOpen }) => isOpen)]).toEqual(['held', [false, false]]);
  });

  test('two waiters with puts in flight learn which of them has won', async () => {
    cluster.write('a', 'other', 'put');
    const all = Promise.all([outcomeOf(log, 500), outcomeOf(cluster.client(), 500)]);
    await pass(490);
    cluster.write('a', '', 'delete');
    await pass(50);
    expect((await all).sort()).toEqual(['CONDITION_FAILED', 'held']);
  });
});

test('holds of a key with data warn once that its pair has no TTL, and their errors say so', async () => {
  const { log, stop } = await startNode({ memory: true });
  try {
    const warn = jest.spyOn(console, 'warn');
    const warned = new Promise((resolve) => warn.mockImplementation(resolve));
    const hold = (key: string, deadline?: number) => log.kv().hold(key, '', { ttlMs: 60_000, deadline });
    await log.kv().put('job', '', { ttlMs: 60_000 });
    await expect(hold('job', 50)).rejects.toThrow('wait longer');
    await Promise.all([log.kv().put('a', 'data'), log.kv().put('b', 'data')]);
    void outcomeOf(log);
    expect(await warned).toContain('"a", but its pair has no TTL');
    await expect(hold('a', 0)).rejects.toThrow('has no TTL');
    await expect(hold('b', 50)).rejects.toThrow('has no TTL');
    expect(warn).toHaveBeenCalledTimes(1);
  } finally {
    await stop();
  }
});
