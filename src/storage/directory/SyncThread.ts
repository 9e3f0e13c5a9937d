import { MessageChannel, receiveMessageOnPort, type MessagePort, type Worker } from 'node:worker_threads';
import { invariant } from '../../shared/errors';
import { sharedNumber, startThread } from '../../system/threads';
import type { RunningSync } from '../StoreDisk';
import { SYNC_LOOP, type SyncError, type SyncLoopData } from './syncLoop';

type Done = (error: Error | null) => void;

/**
 * A thread that syncs one file at a time. Node's thread pool cannot do that for the journal: a program that
 * embeds the node may fill the pool, and a synchronous call cannot wait for a task of the pool.
 *
 * The threads communicate through shared memory, which takes half as long as messages. This thread keeps the
 * process alive only during a sync.
 */
export class SyncThread {
  private readonly data: SyncLoopData;
  /**
   * The port that receives the errors of failed syncs. It is referenced during a sync, since a wait for
   * shared memory does not keep a process alive.
   */
  private readonly errors: MessagePort;
  private readonly worker: Worker;
  /** The callback of the running sync; null: none runs. */
  private done: Done | null = null;
  /** Whether the thread was closed, could not start, or has died. Only this class sets it. */
  hasEnded = false;

  /**
   * @param measured gets the time of each sync, ms
   * @throws if the process may have no threads, or has no file descriptors for one
   */
  constructor(private readonly measured: (ms: number) => void) {
    const { port1, port2 } = new MessageChannel();
    this.data = {
      descriptor: sharedNumber(),
      requested: sharedNumber(),
      ended: sharedNumber(),
      isReady: sharedNumber(),
      took: sharedNumber(),
      errors: port2,
    };
    this.worker = startThread(SYNC_LOOP, this.data, (error) => this.failed(error), [port2]);
    this.worker.on('exit', () => this.failed(new Error('the thread for syncs has ended')));
    this.errors = port1;
    process.on('exit', this.awaitEnd);
  }

  /** Whether the thread accepts syncs. It needs some ms to start, and may never start. */
  get isReady(): boolean {
    return Atomics.load(this.data.isReady, 0) === 1 && !this.hasEnded;
  }

  /**
   * Begins to sync a file on the thread, as {@link StoreFile.beginSync} describes. The file must stay open
   * until `done`.
   */
  sync(descriptor: number, done: Done): RunningSync {
    invariant(this.isReady && this.done === null, () => 'a sync for a thread that is not free');
    this.done = done;
    this.errors.ref();
    void this.reportEnd(Atomics.load(this.data.ended, 0));
    Atomics.store(this.data.descriptor, 0, descriptor);
    Atomics.add(this.data.requested, 0, 1);
    Atomics.notify(this.data.requested, 0);
    return { wait: () => this.wait() };
  }

  /** Ends the thread, after the running sync. */
  close(): void {
    this.hasEnded = true;
    if (this.done !== null) return;
    process.off('exit', this.awaitEnd);
    this.errors.close();
    void this.worker.terminate();
  }

  /**
   * Blocks until the running sync has ended. This also runs at exit, when the process would wait for the sync
   * anyway. Waiting here lets `watchedStore` still kill the process if the disk hangs.
   */
  private readonly awaitEnd = (): void => {
    const { requested, ended } = this.data;
    for (let count = Atomics.load(ended, 0); count !== requested[0]; count = Atomics.load(ended, 0))
      Atomics.wait(ended, 0, count);
  };

  private wait(): void {
    this.awaitEnd();
    const error = this.takeResult();
    setImmediate(this.end(), error);
    if (error !== null) throw error;
  }

  /**
   * Calls `done` when the running sync ends, unless {@link wait} has taken its result. `count` is the number
   * of syncs that ended before it.
   */
  private async reportEnd(count: number): Promise<void> {
    const { requested, ended } = this.data;
    // The `Atomics.notify` of the previous sync may arrive only now, so the counter is checked after each
    // wake-up.
    while (Atomics.load(ended, 0) === count) await Atomics.waitAsync(ended, 0, count).value;
    if (this.done === null || requested[0] !== ((count + 1) | 0)) return;
    const error = this.takeResult();
    this.end()(error);
  }

  /** Frees the thread, and returns the callback of the sync that has ended. */
  private end(): Done {
    const { done } = this;
    invariant(done !== null, () => 'the end of a sync that does not run');
    this.done = null;
    this.errors.unref();
    if (this.hasEnded) this.close();
    return done;
  }

  /** Returns the error of the sync that has ended, or null. */
  private takeResult(): Error | null {
    const microseconds = Atomics.load(this.data.took, 0);
    if (microseconds >= 0) {
      this.measured(microseconds / 1000);
      return null;
    }
    const { code, message } = (receiveMessageOnPort(this.errors) as { message: SyncError }).message;
    return Object.assign(new Error(message), { code });
  }

  /**
   * Handles a thread that could not start, or has died. A running sync fails, because nobody knows whether it
   * has ended.
   */
  private failed(error: Error): void {
    this.close();
    if (this.done !== null) this.end()(error);
  }
}
