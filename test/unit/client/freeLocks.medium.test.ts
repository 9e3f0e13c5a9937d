import {
  ConditionFailedError,
  connect,
  RequestError,
  type HoldOptions,
  type LogClient,
} from '../../../src/client';
import { LockWrites } from '../../../src/client/locks/LockWrites';
import { startNode } from '../../../src/embedded/startNode';
import { loneMember } from '../../support/embedded/startedNodes';
import { freePort } from '../../support/ports';
import { runInProcess } from '../../support/processes/runInProcess';
import { LockCluster } from './LockCluster';

const hold = (log: LogClient, options: Partial<HoldOptions> = {}) =>
  log.kv().hold('a', 'me', { ttlMs: 60_000, ...options });

afterEach(() => jest.useRealTimers().restoreAllMocks());

describe('a hold whose key gets a plain log before each of its puts', () => {
  let log: LogClient;
  let stop: () => Promise<void>;

  beforeEach(async () => ({ log, stop } = await startNode({ memory: true })));
  afterEach(() => stop());

  function disturb(before: (...given: Parameters<LockWrites['put']>) => unknown = () => undefined): void {
    const put = Reflect.get(LockWrites.prototype, 'put');
    let tries = 0;
    jest.spyOn(LockWrites.prototype, 'put').mockImplementation(async function (this: LockWrites, ...given) {
      if (++tries > 20) throw new Error('the hold starves');
      await log.append('a', 'plain');
      await before(...given);
      return put.apply(this, given);
    });
  }

  test('takes a free lock', async () => {
    disturb();
    const { index } = await hold(log);
    expect(await log.kv().get('a')).toMatchObject({ index, ttlMs: 60_000 });
  });

  test('takes the lock when the pair expires', async () => {
    await log.kv().put('a', 'other', { ttlMs: 1000 });
    disturb();
    const { index } = await hold(log);
    expect(await log.kv().get('a')).toMatchObject({ index, value: 'me' });
  });

  test('reports a taken lock at its deadline, if a holder also comes and goes each time', async () => {
    disturb(() =>
      log
        .kv()
        .put('a', 'other', { ttlMs: 60_000 })
        .then(() => log.kv().delete('a')),
    );
    await expect(hold(log, { deadline: 0 })).rejects.toMatchObject({
      code: 'CONDITION_FAILED',
      lastIndex: 2,
    });
  });

  test('leaves the pair of a writer that comes first', async () => {
    disturb((_, { condition }) => 'ifIndex' in condition && log.kv().put('a', 'other'));
    await expect(hold(log, { deadline: 0 })).rejects.toThrow(ConditionFailedError);
    expect(await log.kv().get('a')).toMatchObject({ value: 'other' });
  });
});

test('a hold whose put has a stale `since` reads a new one, although its gets share an open request', async () => {
  const [{ options }, httpPort] = [await loneMember(), await freePort()];
  const env = { INDEX: '0', CLUSTER_CONFIG: options.clusterConfig, DATA_DIR: options.dataDir };
  const { stdout = '' } = await runInProcess(['token', 'create', '--scope', 'admin'], { env });
  const node = await startNode({ ...options, httpPort, env: {}, logLevel: 'fatal' });
  const log = connect({ endpoints: [`http://127.0.0.1:${httpPort}`], token: stdout.trim() });
  try {
    await log.append('other', 'first');
    for (let gets = 0; gets < 3; gets++) await log.kv().get('a');
    const put = Reflect.get(LockWrites.prototype, 'put');
    const tries: unknown[] = [];
    jest.spyOn(LockWrites.prototype, 'put').mockImplementation(async function (this: LockWrites, ...given) {
      if (tries.push(given[1].since) > 1) return put.apply(this, given);
      await log.append('other', 'second');
      throw new RequestError('STALE_NONCE', 'as after a trim');
    });
    await hold(log);
    expect(tries).toEqual([expect.any(String), expect.any(String)]);
    expect(tries[1]).not.toBe(tries[0]);
  } finally {
    await log.close();
    await node.stop();
  }
});

test('a waiter gets a lock that the holds of a nearer client keep passing on', async () => {
  jest.useFakeTimers();
  const cluster = new LockCluster();
  // A put of the waiter is stored 15 ms after the delete, and all answers take 10 ms.
  cluster.fate = () => 10;
  const put = Reflect.get(LockWrites.prototype, 'put');
  jest.spyOn(LockWrites.prototype, 'put').mockImplementation(async function (this: LockWrites, ...given) {
    if (given[0].value === 'far') await new Promise((resolve) => setTimeout(resolve, 15));
    return put.apply(this, given);
  });
  const near = cluster.client();
  for (let count = 0; count < 8; count++)
    void hold(near).then((lock) => setTimeout(() => void lock.release(), 100));
  await jest.advanceTimersByTimeAsync(50);
  void cluster.client().kv().hold('a', 'far', { ttlMs: 60_000 });
  await jest.advanceTimersByTimeAsync(2000);
  const holders = cluster.writes.filter((write) => write.startsWith('put'));
  expect(holders.indexOf('put a far')).toBe(4);
});

describe('a hold on a link whose answers take 50 ms', () => {
  let cluster: LockCluster;

  beforeEach(() => {
    jest.useFakeTimers();
    cluster = new LockCluster();
    cluster.fate = () => 50;
  });

  async function outcomeOf(call: Promise<unknown>): Promise<unknown> {
    let outcome: unknown;
    void call.catch((error: unknown) => error).then((value) => (outcome = value));
    await jest.advanceTimersByTimeAsync(500);
    return outcome;
  }

  test('takes a free lock with the deadline 0', async () => {
    expect(await outcomeOf(hold(cluster.client(), { deadline: 0 }))).toMatchObject({ index: 1 });
  });

  test.each(['its own', 'another'])('fails with the deadline 0 behind %s client', async (whose) => {
    const log = cluster.client();
    await outcomeOf(hold(log));
    const error = await outcomeOf(hold(whose === 'another' ? cluster.client() : log, { deadline: 0 }));
    expect(error).toMatchObject({ code: 'CONDITION_FAILED', lastIndex: 1 });
  });

  test('takes a free lock with a deadline that is shorter than an answer', async () => {
    expect(await outcomeOf(hold(cluster.client(), { deadline: 10 }))).toMatchObject({ index: 1 });
  });
});
