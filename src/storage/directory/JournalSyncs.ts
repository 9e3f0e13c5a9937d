import { fdatasyncSync } from 'node:fs';
import { performance } from 'node:perf_hooks';
import { errorOf } from '../../system/systemErrors';
import type { RunningSync } from '../StoreDisk';
import { SyncThread } from './SyncThread';

/**
 * A sync that takes this long, ms, is slow. Handing a sync to another thread adds up to a tenth of that. A
 * local disk on a busy machine often needs 1 ms, and a disk behind a network several.
 */
export const SLOW_SYNC_MS = 2;

/**
 * Syncs move to another thread when this many more of them were slow than quick, and back in the same way.
 * With half as many, a fast disk under full load started the thread.
 */
export const SLOW_SYNCS_LEAD = 16;

/**
 * A sync under half of SLOW_SYNC_MS counts as this many quick ones. It shows that the disk can be fast, so
 * the slow ones have probably waited for a CPU. Another thread would wait for one too.
 */
const FAST_SYNC_WEIGHT = 4;

/**
 * Slow syncs between two attempts to start the thread for syncs. A start fails while the process has no free
 * file descriptors. An attempt costs as much as a few syncs.
 */
const THREAD_RETRY_SYNCS = 100;

/**
 * Chooses the thread for each sync of appended entries, by the duration of recent syncs. On a slow disk,
 * syncs run on a {@link SyncThread}, so that the node and its program go on meanwhile. On a fast disk they
 * run on the calling thread, because waking two threads would slow the syncs down. They also run on the
 * calling thread while no SyncThread is ready.
 */
export class JournalSyncs {
  /** How many more of the last syncs were slow than quick: 0 to SLOW_SYNCS_LEAD. */
  private lead = 0;
  private isSlow = false;
  private thread: SyncThread | null = null;
  /** The number of syncs on a slow disk that must pass before the next attempt to start a thread. */
  private syncsUntilTry = 0;

  /**
   * Syncs a file during the call or on the thread, as {@link StoreFile.beginSync} describes. The file must
   * stay open until `done`.
   */
  begin(descriptor: number, done: (error: Error | null) => void): RunningSync | null {
    if (this.isSlow && this.thread?.hasEnded !== false && this.syncsUntilTry-- === 0) this.startThread();
    if (this.isSlow && this.thread?.isReady === true) return this.thread.sync(descriptor, done);
    const from = performance.now();
    fdatasyncSync(descriptor);
    this.measured(performance.now() - from);
    return null;
  }

  close(): void {
    this.thread?.close();
  }

  private measured(ms: number): void {
    const change = ms >= SLOW_SYNC_MS ? 1 : ms < SLOW_SYNC_MS / 2 ? -FAST_SYNC_WEIGHT : -1;
    this.lead = Math.max(0, Math.min(this.lead + change, SLOW_SYNCS_LEAD));
    if (this.lead === SLOW_SYNCS_LEAD) this.isSlow = true;
    else if (this.lead === 0) this.isSlow = false;
  }

  private startThread(): void {
    this.syncsUntilTry = THREAD_RETRY_SYNCS;
    errorOf(() => (this.thread = new SyncThread((ms) => this.measured(ms))));
  }
}
