import { hostname } from 'node:os';
import { Worker } from 'node:worker_threads';
import { HANG_POLL_MS, HUNG_WRITE_MS_MAX, SLOW_WRITE_MS_MAX } from '../../limits';
import type { LogStore } from '../LogStore';
import { ObservedStore } from '../ObservedStore';
import { HANG_LOOP, type HangLoopData } from './hangLoop';

export interface WatchedStoreOptions {
  /** The node's INDEX, for the records. */
  readonly node: number;
  /** Called when the watcher could not start, or ended early. The node goes on without it. */
  readonly unwatched: (error: Error) => void;
}

/** Memory limits of the worker, MB. It runs only one small loop. */
const WORKER_LIMITS = {
  maxOldGenerationSizeMb: 8,
  maxYoungGenerationSizeMb: 2,
  codeRangeSizeMb: 4,
  stackSizeMb: 1,
};

/**
 * Watches a store's writes from another thread. A disk that hangs blocks the main thread, which then cannot report
 * it. When a write takes SLOW_WRITE_MS_MAX, the watcher reports it on stderr. After HUNG_WRITE_MS_MAX it writes a
 * STORE_FAILED message and ends the process by SIGKILL.
 *
 * Use it only in a process that is a node: a program that wraps its store in this allows it to end the process.
 * Watching ends when the store is closed.
 */
export function watchedStore(store: LogStore, { node, unwatched }: WatchedStoreOptions): LogStore {
  const calls = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  const workerData: HangLoopData = {
    calls,
    directory: store.place,
    node,
    hostname: hostname(),
    pid: process.pid,
    terminal: process.stderr.isTTY,
    pollMs: HANG_POLL_MS,
    slowMs: SLOW_WRITE_MS_MAX,
    hungMs: HUNG_WRITE_MS_MAX,
  };
  const worker = new Worker(HANG_LOOP, {
    eval: true,
    workerData,
    execArgv: [],
    env: {},
    resourceLimits: WORKER_LIMITS,
  });
  worker.on('error', unwatched);
  worker.unref();
  return new ObservedStore(store, (kind, write) => {
    Atomics.add(calls, 0, 1);
    try {
      write();
    } finally {
      Atomics.add(calls, 0, 1);
      if (kind === 'close') void worker.terminate();
    }
  });
}
