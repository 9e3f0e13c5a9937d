import { hostname } from 'node:os';
import { SLOW_WRITE_MS_MAX } from '../../limits/disk';
import { sharedNumber, startThread } from '../../system/threads';
import type { LogStore } from '../LogStore';
import { ObservedStore } from '../ObservedStore';
import { HANG_LOOP, type HangLoopData, type WriteCounts } from './hangLoop';

/**
 * A write that hangs for this time, ms, ends the node. It is longer than the stall of a disk that recovers,
 * and as long as a person's patience.
 */
export const HUNG_WRITE_MS_MAX = 20_000;

/** How often the watcher of the disk checks it, ms: soon for a person, and next to no work for the node. */
export const HANG_POLL_MS = 250;

export interface WatchedStoreOptions {
  /** The node's INDEX, for the watcher's messages on stderr. */
  readonly node: number;
  /** Called when the watcher could not start, or ended early. The node goes on without it. */
  readonly unwatched: (error: Error) => void;
}

/**
 * Watches a store's writes from another thread. A disk that hangs may block the main thread, which then
 * cannot report it. An append lasts until its `onDurable` is called. When a write takes SLOW_WRITE_MS_MAX,
 * the watcher reports it on stderr. After HUNG_WRITE_MS_MAX it writes a STORE_FAILED message and ends the
 * process by SIGKILL.
 *
 * Use it only in a process that is a node: the watcher would also kill a program that embeds the node.
 * Watching ends when the store is closed.
 */
export function watchedStore(store: LogStore, { node, unwatched }: WatchedStoreOptions): LogStore {
  const counts: WriteCounts = {
    calls: sharedNumber(),
    lateAppends: sharedNumber(),
    reported: sharedNumber(),
    answers: sharedNumber(),
  };
  const { calls, lateAppends, reported, answers } = counts;
  const workerData: HangLoopData = {
    ...counts,
    directory: store.place,
    node,
    hostname: hostname(),
    pid: process.pid,
    terminal: process.stderr.isTTY,
    pollMs: HANG_POLL_MS,
    slowMs: SLOW_WRITE_MS_MAX,
    hungMs: HUNG_WRITE_MS_MAX,
  };
  const worker = startThread(HANG_LOOP, workerData, unwatched);
  worker.on('message', () => Atomics.add(answers, 0, 1)).unref();
  // An exit blocks until the running sync ends, so the watcher must time it like a call of the store.
  const exiting = (): void => {
    if (lateAppends[0] !== reported[0]) Atomics.or(calls, 0, 1);
  };
  process.prependListener('exit', exiting);
  const stop = (): void => {
    process.off('exit', exiting);
    void worker.terminate();
  };
  return new ObservedStore(store, {
    call: (kind, write) => {
      Atomics.add(calls, 0, 1);
      try {
        if (write()) Atomics.add(lateAppends, 0, 1);
      } finally {
        Atomics.add(calls, 0, 1);
        if (kind === 'close') stop();
      }
    },
    reported: () => void Atomics.add(reported, 0, 1),
  });
}
