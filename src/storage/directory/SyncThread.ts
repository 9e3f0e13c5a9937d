import { MessageChannel, receiveMessageOnPort, type MessagePort, type Worker } from 'node:worker_threads';
import { invariant } from '../../errors';
import { sharedNumber, startThread } from '../../system/threads';
import type { RunningSync } from '../StoreDisk';
import { SYNC_LOOP, type SyncLoopData, type SyncResult } from './syncLoop';

type Done = (error: Error | null) => void;

/**
 * A thread that syncs one file at a time. Node's thread pool cannot do that for the journal: the program around a node may fill
 * the pool, and a synchronous call cannot wait for it.
 *
 * It keeps the process alive only during a sync.
 */
export class SyncThread {
  private readonly data: SyncLoopData;
  private readonly results: MessagePort;
  private readonly worker: Worker;
  /** The callback of the running sync; null: none runs. */
  private done: Done | null = null;
  /** Whether it was closed, could not start, or has died. Only this class sets it. */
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
      results: port2,
    };
    this.worker = startThread(SYNC_LOOP, this.data, (error) => this.failed(error), [port2]);
    this.worker.on('exit', () => this.failed(new Error('the thread for syncs has ended')));
    this.results = port1;
    this.results.on('message', (result: SyncResult) => this.endInTurn(this.errorIn(result)));
    this.results.unref();
    process.on('exit', this.awaitEnd);
  }

  /** Whether it takes a sync. It needs some ms to start, and may never. */
  get isReady(): boolean {
    return Atomics.load(this.data.isReady, 0) === 1 && !this.hasEnded;
  }

  /** See {@link StoreFile.beginSync}. The file must stay open until `done`. */
  sync(descriptor: number, done: Done): RunningSync {
    invariant(this.isReady && this.done === null, () => 'a sync for a thread that is not free');
    this.done = done;
    this.results.ref();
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
    this.results.close();
    void this.worker.terminate();
  }

  /** A process that exits waits for the running sync anyway. It does so here, while the watcher of the disk can still end it. */
  private readonly awaitEnd = (): void => {
    const { requested, ended } = this.data;
    for (let count = Atomics.load(ended, 0); count !== requested[0]; count = Atomics.load(ended, 0))
      Atomics.wait(ended, 0, count);
  };

  private wait(): void {
    this.awaitEnd();
    const received = receiveMessageOnPort(this.results);
    invariant(received !== undefined, () => 'a wait for a sync that does not run');
    const error = this.errorIn(received.message as SyncResult);
    setImmediate(this.end(), error);
    if (error !== null) throw error;
  }

  private endInTurn(error: Error | null): void {
    this.end()(error);
  }

  /** Frees the thread, and returns the callback of the sync that has ended. */
  private end(): Done {
    const { done } = this;
    invariant(done !== null, () => 'the end of a sync that does not run');
    this.done = null;
    this.results.unref();
    if (this.hasEnded) this.close();
    return done;
  }

  private errorIn(result: SyncResult): Error | null {
    if (typeof result !== 'number') return Object.assign(new Error(result.message), { code: result.code });
    this.measured(result);
    return null;
  }

  /** The thread could not start, or has died. Nobody knows whether its last sync has ended. */
  private failed(error: Error): void {
    this.close();
    if (this.done !== null) this.endInTurn(error);
  }
}
