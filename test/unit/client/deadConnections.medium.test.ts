import type { LogClient } from '../../../src/client';
import { LockCluster } from './LockCluster';

let cluster: LockCluster;
let log: LogClient;

beforeEach(() => {
  jest.useFakeTimers();
  cluster = new LockCluster();
  log = cluster.client();
});
afterEach(() => jest.useRealTimers());

/** Each node is silent until its idle connections are closed. Only probes find a live one. */
function dropIdleConnections(): void {
  const reconnected = new Set<string>();
  cluster.fate = ({ node, kind, reconnects }) => {
    if (reconnects) reconnected.add(node);
    return reconnected.has(node) || kind === 'probe' ? 0 : 'frozen';
  };
}

test('a lock is kept when a NAT drops all idle connections', async () => {
  const { signal } = await log.kv().hold('a', '', { ttlMs: 1000 });
  dropIdleConnections();
  await jest.advanceTimersByTimeAsync(3000);
  expect(signal.aborted).toBe(false);
});

test('a read on a dead connection is retried on a new one, although probes pass', async () => {
  dropIdleConnections();
  const read = log.kv().get('a', { deadline: 2000 }).catch(String);
  await jest.advanceTimersByTimeAsync(5000);
  expect([await read, cluster.of('get').length]).toEqual([null, 2]);
});

test.each([150, { status: 503, code: 'BUSY' }])(
  'renewals whose answer is %j close no connection',
  async (fate) => {
    await log.kv().hold('a', '', { ttlMs: 1000 });
    cluster.fate = () => fate;
    await jest.advanceTimersByTimeAsync(3000);
    expect(cluster.sent.filter(({ reconnects }) => reconnects)).toEqual([]);
  },
);
