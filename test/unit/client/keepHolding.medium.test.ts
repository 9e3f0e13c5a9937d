import { getEventListeners, once } from 'node:events';
import { keepHolding, startNode, type KeepHoldingOptions, type Lock, type LogClient } from '../../../src';
import { RequestError } from '../../../src/client';
import { LockCluster } from './LockCluster';

type Work = (signal: AbortSignal, lock: Lock) => unknown;

let log: LogClient;
const onError = jest.fn<undefined, [unknown]>();

afterEach(() => jest.useRealTimers().restoreAllMocks().resetAllMocks());

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
const reported = () => onError.mock.calls.map(([error]) => String(error));
/** Resolves with `done`, or with the call's error. */
const keep = (work: Work, options: Partial<KeepHoldingOptions> = {}) =>
  keepHolding(log.kv(), 'a', 'me', { ttlMs: 1000, onError, ...options }, work).then(() => 'done', String);

/** Work that writes two seconds after its signal. */
const saveLate: Work = async (signal, holding) => {
  if (!signal.aborted) await once(signal, 'abort');
  await sleep(2000);
  await log.transaction((tx) => tx.append('saved', ''), { holding });
  signal.throwIfAborted();
};

describe('keepHolding', () => {
  const pass = (ms: number) => jest.advanceTimersByTimeAsync(ms);
  const SAVED = ['put a me', 'append saved', 'delete a'];
  let cluster: LockCluster;

  beforeEach(() => {
    jest.useFakeTimers();
    cluster = new LockCluster();
    log = cluster.client();
  });

  test.each(['its signal', 'close'])(
    'stopped by %s lets the work write, then releases, and is quiet',
    async (by) => {
      const stop = new AbortController();
      const call = keep(saveLate, { signal: stop.signal });
      await pass(100);
      if (by === 'close') void log.close();
      else stop.abort();
      await pass(2000);
      expect([await call, cluster.writes, reported()]).toEqual(['done', SAVED, []]);
      expect([jest.getTimerCount(), getEventListeners(stop.signal, 'abort')]).toEqual([0, []]);
    },
  );

  test('whose work begins with close releases only after that work', async () => {
    const call = keep((signal, lock) => {
      void log.close();
      return saveLate(signal, lock);
    });
    await pass(2000);
    expect([await call, cluster.writes]).toEqual(['done', SAVED]);
  });

  test('whose work awaits close leaves the lock to expire after 10 s, and says why', async () => {
    const call = keep(() => log.close());
    await pass(9999);
    expect(reported()).toEqual([]);
    await pass(1);
    await log.close();
    expect([await call, cluster.writes, jest.getTimerCount()]).toEqual(['done', ['put a me'], 0]);
    expect(reported()).toEqual([expect.stringContaining('await no close()')]);
  });

  test('whose work outlasts graceMs lets nobody take over, not even its own client', async () => {
    const stop = new AbortController();
    const call = keep(saveLate, { signal: stop.signal, graceMs: 100 });
    void keep(saveLate);
    await pass(0);
    stop.abort();
    await pass(3000);
    expect([await call, cluster.writes]).toEqual(['done', ['put a me']]);
  });

  test('reports work that outlasts graceMs, also if its lock was lost before', async () => {
    void keep(() => sleep(5000), { graceMs: 10 });
    await pass(0);
    cluster.write('a', '', 'delete');
    await pass(1000);
    void log.close();
    await pass(10);
    expect(reported()).toEqual([
      expect.stringContaining('lost its pair'),
      expect.stringContaining('still runs'),
    ]);
  });

  test('runs no work if it waits at close, or begins during or after it', async () => {
    cluster.write('a', 'other', 'put');
    const work = jest.fn();
    const waiting = keep(work);
    await pass(0);
    expect(await Promise.all([waiting, log.close(), keep(work)])).toEqual(['done', undefined, 'done']);
    expect(await keep(work)).toContain('the client is closed');
    expect(work).not.toHaveBeenCalled();
  });

  test('runs no work if it begins while close awaits the work of another', async () => {
    void keep(saveLate);
    await pass(0);
    void log.close();
    const work = jest.fn();
    await Promise.all([keepHolding(log.kv(), 'b', '', { ttlMs: 1000 }, work), pass(2000)]);
    expect(work).not.toHaveBeenCalled();
  });

  test('reports a loss once, although the work throws its own LOCK_LOST', async () => {
    const call = keep(async (signal, { index }) => {
      if (index > 1) return;
      cluster.write('a', '', 'delete');
      await once(signal, 'abort');
      throw new RequestError('LOCK_LOST', 'lost');
    });
    await pass(1000);
    expect([await call, reported().length]).toEqual(['done', 1]);
  });

  test('warns of a loss at once, and holds again when the work has ended', async () => {
    const warn = jest.spyOn(console, 'warn').mockReturnValue();
    const work = jest.fn(saveLate);
    void keep(work, { onError: undefined });
    await pass(0);
    cluster.fate = ({ at }) => (at < 1000 ? 'down' : 0);
    await pass(2899);
    expect([warn.mock.calls.length, work.mock.calls.length]).toEqual([1, 1]);
    await pass(500);
    expect([warn.mock.calls, work.mock.calls.length]).toEqual([
      [[expect.stringContaining('not renewed')]],
      2,
    ]);
    expect(warn.mock.lastCall?.[0]).not.toContain('hold it anew');
  });

  test.each([true, false])(
    'runs blocking work again after a loss, if it reads its signal: %s',
    async (reads) => {
      const seen: boolean[] = [];
      await keep((signal) => {
        jest.spyOn(performance, 'now').mockReturnValue(900);
        seen.push(reads && signal.aborted);
      });
      expect([seen, reported()]).toEqual([[reads, false], [expect.stringContaining('not renewed')]]);
    },
  );

  test.each([
    ['returns', () => 1, 'done'],
    ['throws', () => Promise.reject(new Error('bug')), 'Error: bug'],
  ])('whose work %s aborts its signal, releases, and ends likewise', async (_, end, outcome) => {
    const work = jest.fn<unknown, Parameters<Work>>(end);
    expect([await keep(work), cluster.writes]).toEqual([outcome, ['put a me', 'delete a']]);
    expect(work.mock.calls.map(([signal]) => signal.aborted)).toEqual([true]);
  });

  test('whose work releases the lock ends, and reports nothing', async () => {
    await keep((_, lock) => lock.index === 1 && lock.release());
    expect([cluster.writes.length, reported()]).toEqual([2, []]);
  });

  test('reports an error of the work after a stop, and resolves', async () => {
    const call = keep(() => {
      void log.close();
      throw new Error('not saved');
    });
    expect([await call, reported()]).toEqual(['done', ['Error: not saved']]);
  });

  test('whose onError throws ends with that error', async () => {
    onError.mockImplementation(() => {
      throw new Error('enough');
    });
    const call = keep((signal) => once(signal, 'abort'));
    cluster.results = ['changed'];
    await pass(200);
    expect(await call).toBe('Error: enough');
  });

  test('whose onError rejects ends with that error', async () => {
    const call = keep(() => sleep(2000), {
      graceMs: 0,
      onError: () => Promise.reject(new Error('no alert')),
    });
    await pass(100);
    await cluster.client().transaction((tx) => tx.kv().delete('a'));
    await pass(3000);
    expect(await call).toBe('Error: no alert');
  });

  test('reports an error of the work that comes after graceMs', async () => {
    void keep(() => sleep(2000).then(() => Promise.reject(new Error('late'))), { graceMs: 10 });
    await pass(100);
    void log.close();
    await pass(2000);
    expect(reported().at(-1)).toBe('Error: late');
  });

  test('rejects if its hold is refused', async () => {
    cluster.fate = () => ({ status: 403, code: 'FORBIDDEN' });
    expect(await keep(saveLate)).toContain('FORBIDDEN');
  });

  test.each(['ttlMs', 'graceMs', 'onError', 'deadline', 'signal'])(
    'refuses a wrong %s, and sends nothing',
    async (name) => {
      expect([await keep(saveLate, { [name]: -1 }), cluster.sent]).toEqual([
        expect.stringContaining(name),
        [],
      ]);
    },
  );
});

describe('keepHolding on node.log', () => {
  test('lets its work write for longer than other calls may take at stop', async () => {
    const node = await startNode({ memory: true });
    ({ log } = node);
    const work: Work = (signal, lock) => {
      void node.stop();
      return saveLate(signal, lock);
    };
    expect([await keep(work, { ttlMs: 60_000 }), reported()]).toEqual(['done', []]);
    await node.closed;
  });

  test('ends its work, and rejects, if the node fails', async () => {
    const node = await startNode({ memory: true, logLevel: 'fatal' });
    ({ log } = node);
    const closed = node.closed.catch(String);
    const work: Work = (signal) => {
      node.mokka.emit('fatal', new Error('no disk'));
      return once(signal, 'abort');
    };
    expect(await keep(work, { ttlMs: 60_000 })).toContain('this node has failed');
    expect(await closed).toContain('no disk');
  });
});
