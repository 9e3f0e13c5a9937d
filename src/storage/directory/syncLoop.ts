import type * as fs from 'node:fs';
import type * as workerThreads from 'node:worker_threads';

/** The data for the worker. Each array has one number, which both threads see. */
export interface SyncLoopData {
  /** The descriptor of the file to sync next. */
  readonly descriptor: Int32Array;
  /** The number of syncs that were requested. It may overflow. */
  readonly requested: Int32Array;
  /** The number of syncs that have ended. It may overflow. */
  readonly ended: Int32Array;
  /** Set when the worker takes requests. */
  readonly isReady: Int32Array;
  /** How long the last sync took, µs; -1 if it has failed. Then its error is in `errors`. */
  readonly took: Int32Array;
  readonly errors: workerThreads.MessagePort;
}

/** The error of a failed sync, as a plain object. An Error would lose its code on the way between threads. */
export type SyncError = Pick<NodeJS.ErrnoException, 'code' | 'message'>;

/**
 * The code of the worker in SyncThread, as text, so that it needs no file and no TypeScript. The function
 * below may only use its argument, the worker's `require`, because a bundler may rename everything else.
 */
export const SYNC_LOOP = `(${String(syncOnRequest)})(require);`;

function syncOnRequest(load: (name: string) => unknown): void {
  const files = load('node:fs') as typeof fs;
  const data = (load('node:worker_threads') as typeof workerThreads).workerData as SyncLoopData;
  const { descriptor, requested, ended, isReady, took, errors } = data;
  Atomics.store(isReady, 0, 1);
  for (;;) {
    const count = Atomics.load(ended, 0);
    while (Atomics.load(requested, 0) === count) Atomics.wait(requested, 0, count);
    const from = process.hrtime.bigint();
    try {
      files.fdatasyncSync(Atomics.load(descriptor, 0));
      Atomics.store(took, 0, Math.min(Number(process.hrtime.bigint() - from) / 1000, 2 ** 31 - 1));
    } catch (thrown) {
      const { code, message } = thrown as SyncError;
      errors.postMessage({ code, message });
      Atomics.store(took, 0, -1);
    }
    Atomics.add(ended, 0, 1);
    Atomics.notify(ended, 0);
  }
}
