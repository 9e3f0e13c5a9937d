import fs from 'node:fs';
import { join } from 'node:path';
import workerThreads from 'node:worker_threads';
import { JournalSyncs } from '../../../../src/storage/directory/JournalSyncs';
import { SyncThread } from '../../../../src/storage/directory/SyncThread';
import { temporaryFolder } from '../../../support/temporaryFolder';
import { until } from '../../../support/until';

const WITHIN_MS = 30_000;
const [SSD_MS, NETWORK_MS] = [1.5, 2.5];

let file: number;

beforeEach(() => (file = fs.openSync(join(temporaryFolder(), 'file'), 'w')));
afterEach(() => {
  jest.restoreAllMocks();
  fs.closeSync(file);
});

describe('the syncs of a journal', () => {
  let syncs: JournalSyncs;
  let syncMs: number;
  let threads: jest.SpyInstance;

  /** Makes syncs that take this long. Returns where each ran: c in the call, t on the thread. */
  function sync(ms: number, count: number): string {
    syncMs = ms;
    return Array.from({ length: count }, () => (syncs.begin(file, () => undefined) ? 't' : 'c')).join('');
  }

  beforeEach(() => {
    let now = 0;
    jest.spyOn(performance, 'now').mockImplementation(() => now);
    jest.spyOn(fs, 'fdatasyncSync').mockImplementation(() => (now += syncMs));
    threads = jest.spyOn(workerThreads, 'Worker').mockImplementation(() => {
      const worker = { on: () => worker, unref: () => undefined, terminate: () => undefined };
      return worker as never;
    });
    jest.spyOn(SyncThread.prototype, 'isReady', 'get').mockReturnValue(true);
    jest.spyOn(SyncThread.prototype, 'sync').mockImplementation(function (this: SyncThread) {
      this['measured'](syncMs);
      return { wait: () => undefined };
    });
    syncs = new JournalSyncs();
  });
  afterEach(() => syncs.close());

  test('of a fast disk start no thread, even if some in a row are very slow', () => {
    for (let round = 0; round < 10; round++) expect(sync(500, 15) + sync(SSD_MS, 15)).not.toContain('t');
    expect(threads).not.toHaveBeenCalled();
  });

  test('of a fast disk start no thread, even if three of four wait for a CPU', () => {
    for (let round = 0; round < 50; round++) expect(sync(5, 3) + sync(0.5, 1)).toBe('cccc');
  });

  test('move to one thread while the disk is slow, and back when it is fast', () => {
    for (let round = 0; round < 2; round++) {
      expect(sync(NETWORK_MS, 100)).toBe('c'.repeat(16) + 't'.repeat(84));
      expect(sync(SSD_MS, 100)).toBe('t'.repeat(16) + 'c'.repeat(84));
    }
    expect(threads).toHaveBeenCalledTimes(1);
  });

  test('stay in the call while the thread starts', () => {
    jest.spyOn(SyncThread.prototype, 'isReady', 'get').mockReturnValue(false);
    expect(sync(NETWORK_MS, 20)).not.toContain('t');
  });

  test('stay in the call while no thread can be started, and try that again after a hundred', () => {
    threads.mockImplementationOnce(() => {
      throw new Error('EMFILE');
    });
    expect(sync(NETWORK_MS, 120)).toBe('c'.repeat(117) + 't'.repeat(3));
    expect(threads).toHaveBeenCalledTimes(2);
  });

  test('get a new thread if theirs has ended', () => {
    sync(NETWORK_MS, 17);
    syncs['thread']?.close();
    sync(NETWORK_MS, 200);
    expect(threads).toHaveBeenCalledTimes(2);
  });
});

describe('a thread for syncs', () => {
  const NO_FILE = 1_000_000;
  let thread: SyncThread;
  let times: number[];

  const ended = (descriptor: number) => new Promise((resolve) => thread.sync(descriptor, resolve));

  beforeEach(async () => {
    times = [];
    thread = new SyncThread((ms) => times.push(ms));
    await until(WITHIN_MS, 'the thread is ready', () => thread.isReady || undefined);
  }, WITHIN_MS);
  afterEach(() => thread.close());

  test('reports each result in a later turn, with the code of an error, and measures the successes', async () => {
    expect([await ended(file), await ended(NO_FILE), await ended(file)]).toEqual([
      null,
      expect.objectContaining({ code: 'EBADF', message: expect.stringContaining('fdatasync') as unknown }),
      null,
    ]);
    expect(times.map((ms) => ms > 0)).toEqual([true, true]);
  });

  test('lets a call wait for a result, takes the next sync at once, and still reports each once', async () => {
    const reports: string[] = [];
    const sync = (descriptor: number) =>
      thread.sync(descriptor, (error) => reports.push(error ? 'failed' : 'ok'));
    sync(file).wait();
    expect(() => sync(NO_FILE).wait()).toThrow('EBADF');
    expect(reports).toEqual([]);
    await ended(file);
    await new Promise(setImmediate);
    expect(reports).toEqual(['ok', 'failed']);
  });

  test('takes no more syncs when its program has ended it', async () => {
    await thread['worker'].terminate();
    expect(thread.isReady).toBe(false);
  });

  test('fails a sync that runs when the thread dies', async () => {
    // The thread does not see the request, so it cannot end the sync first.
    jest.spyOn(Atomics, 'add').mockReturnValueOnce(0 as never);
    const result = jest.fn();
    thread.sync(file, result);
    await thread['worker'].terminate();
    expect(result.mock.calls).toEqual([[new Error('the thread for syncs has ended')]]);
  });

  test('keeps the process alive only during a sync', async () => {
    const port = thread['errors'] as unknown as { hasRef(): boolean };
    const before = port.hasRef();
    const result = ended(file);
    const during = port.hasRef();
    await result;
    expect([before, during, port.hasRef()]).toEqual([false, true, false]);
  });

  test('reports a sync that runs at its close, and then ends', async () => {
    const exit = new Promise((resolve) => thread['worker'].once('exit', resolve));
    const result = ended(file);
    thread.close();
    expect([thread.isReady, await result]).toEqual([false, null]);
    await exit;
  });
});
