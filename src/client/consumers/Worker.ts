import type { HeldLock } from '../locks/HeldLock';
import { ENDED, onAbort, onTimeout, waitAtMost, type Cancel } from '../waits';
import type { Batches } from './Batches';
import { Calls } from './Calls';
import { callsRunOn, lastSaveLate } from './consumerErrors';
import { CLEAN_UP_MS, LAST_SAVE_MS } from './consumerLimits';
import type { ConsumerStart } from './ConsumerStart';
import { ControlPair } from './ControlPair';
import { Exchange } from './Exchange';
import type { ProcessCalls } from './ProcessCalls';
import type { Report } from './reports';
import type { Settings } from './settings';
import { SharedCommits } from './SharedCommits';

/** The parts of an instance that outlast its pairs. */
export interface InstanceParts {
  readonly settings: Settings;
  readonly report: Report;
  /** Aborted at a stop. */
  readonly stopping: AbortSignal;
  readonly start: ConsumerStart;
  readonly process: ProcessCalls;
  readonly batches: Batches | null;
}

/**
 * The work of an instance under one pair, which it holds as a lock. Every error has the same remedy: end the
 * work, and begin with a new pair.
 */
export class Worker {
  private calls: Calls | null = null;
  /** Ends the calls and the reads. */
  private readonly ending = new AbortController();
  /** Ends the last save too. */
  private readonly givingUp = new AbortController();
  private cancelTimer: Cancel | null = null;
  /** When the work was cut short, monotonic ms. */
  private cutAt: number | null = null;
  private failure: { readonly thrown: unknown } | null = null;

  constructor(
    private readonly instance: InstanceParts,
    private readonly lock: HeldLock,
    /** See {@link WorkRequest.outlived}. */
    private readonly outlived: number | undefined,
  ) {}

  /** Resolves after a stop, or the loss of the lock. @throws the error that has ended the work */
  async run(): Promise<void> {
    const { lock, ending, givingUp } = this;
    const cancels = [
      onAbort(this.instance.stopping, () => void this.finishCalls()),
      onAbort(lock.signal, () => [ending, givingUp].forEach((each) => each.abort(lock.signal.reason))),
    ];
    try {
      await this.work();
    } catch (thrown) {
      // A last save that fails must not hide the error that has ended the work.
      const isNew = thrown !== ending.signal.reason;
      if (isNew && this.failure === null) this.failure = { thrown };
      else if (isNew && thrown === givingUp.signal.reason && lock.end === null) this.instance.report(thrown);
      ending.abort(thrown);
    }
    // This closes a request that still waits.
    givingUp.abort(ENDED);
    await this.awaitAbortedCalls();
    for (const cancel of [...cancels, this.cancelTimer]) cancel?.();
    if (this.failure !== null) throw this.failure.thrown;
  }

  /** Ends the work with this error, if calls may still run. The last save then gets only a short time. */
  cutShort(thrown: unknown): void {
    if (!this.ending.signal.aborted) this.failure = { thrown };
    this.cutAt ??= performance.now();
    this.cancelTimer ??= onTimeout(LAST_SAVE_MS, () =>
      this.givingUp.abort(lastSaveLate(this.instance.settings)),
    );
    this.ending.abort(thrown);
  }

  private readonly fail = (thrown: unknown): void => {
    if (!this.ending.signal.aborted) this.cutShort(thrown);
  };

  private async finishCalls(): Promise<void> {
    await this.calls?.stop();
    this.ending.abort(ENDED);
  }

  /**
   * An aborted call may still clean up, and would undo its successor's work. A stop waits for it as long as
   * for the last save, and then lets the lock expire. An instance that goes on waits only briefly.
   */
  private async awaitAbortedCalls(): Promise<void> {
    const { lock, calls, instance } = this;
    if (calls === null || lock.end !== null) return;
    const isStop = instance.stopping.aborted;
    const leftMs =
      (this.cutAt ?? performance.now()) + (isStop ? LAST_SAVE_MS : CLEAN_UP_MS) - performance.now();
    const aborted = { haveReturned: false };
    const returned = calls.abortedCalls.then(() => void (aborted.haveReturned = true));
    await waitAtMost(Math.max(0, leftMs), returned, lock.signal);
    if (isStop && !aborted.haveReturned) lock.abandon(callsRunOn(instance.settings));
  }

  private async work(): Promise<void> {
    const { instance, lock, outlived, fail } = this;
    const { settings, start } = instance;
    const { signal } = this.ending;
    const from = await start.find(lock, signal);
    signal.throwIfAborted();
    const control = new ControlPair(settings, lock);
    const parts = { ...instance, lock, control, commits: new SharedCommits(settings), signal, fail };
    const calls = (this.calls = new Calls(parts));
    const onOpen = (): void => void (start.seenIn = lock.identity);
    const exchange = new Exchange(
      { ...parts, first: { from, outlived }, givingUp: this.givingUp.signal, onOpen },
      calls,
    );
    await new Promise<void>((resolve) => onAbort(signal, resolve));
    await exchange.stop();
  }
}
