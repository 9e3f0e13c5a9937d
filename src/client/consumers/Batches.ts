import type { HandlerContext } from '../consumerContract';
import type { Blocks } from './Blocks';
import { batchBlocks } from './consumerErrors';
import { BLOCK_SHARE_MAX } from './consumerLimits';
import type { Run } from './HeldEvents';
import type { Report } from './reports';
import type { Settings } from './settings';
import type { Batch, HandleBatch } from './withCodec';

/** Makes the batches of one instance of `consumeBatches`, and decides their size. */
export class Batches {
  /** The most events of the next batch. Only this class sets it. */
  size: number;
  /** That field of the progress. */
  finishedBefore: number | undefined;
  private hasReportedBlock = false;
  /** The codec's outcome for the last batch. */
  private outcome: Pick<Batch, 'count' | 'hasReachedHandler'> = { count: 0, hasReachedHandler: false };

  constructor(
    private readonly parts: { readonly settings: Settings; readonly report: Report; readonly blocks: Blocks },
    private readonly handleBatch: HandleBatch,
  ) {
    this.size = parts.settings.maxEvents;
  }

  /** The number of events in the last call. A batch ends before a value that the codec refuses. */
  get count(): number {
    return this.outcome.count;
  }

  /** Returns the function that calls the handler with the run's next batch. */
  callOf(run: Run, identity: string): (context: HandlerContext) => unknown {
    if (run.attempt > 1) this.size = 1;
    const entries = run.entries.slice(run.at, run.at + this.size);
    const { finishedBefore = null } = this;
    const batch = { entries, identity, finishedBefore, count: entries.length, hasReachedHandler: false };
    this.outcome = batch;
    return (context) => this.handleBatch(batch, context);
  }

  /**
   * The size doubles after a success, unless the batch has blocked long enough to endanger the worker's pair.
   */
  succeeded(run: Run, calledAt: number): void {
    const { settings, blocks, report } = this.parts;
    const { count, hasReachedHandler } = this.outcome;
    if (hasReachedHandler && run.deadRecord === undefined)
      this.finishedBefore = (run.indexes[run.at + count - 1] ?? 0) + 1;
    const excess = count > 1 ? blocks.longestSince(calledAt) / (BLOCK_SHARE_MAX * settings.ttlMs) : 0;
    // A short batch shows nothing about a longer one.
    const grown = Math.max(this.size, Math.floor(count * Math.min(2, 1 / excess)));
    this.size = excess > 1 ? Math.ceil(count / excess) : Math.min(settings.maxEvents, grown);
    if (excess <= 1 || this.hasReportedBlock) return;
    this.hasReportedBlock = true;
    report(batchBlocks(settings, count, this.size));
  }

  /** Returns whether the failed call had several events. None of them is to blame then. */
  failed(run: Run, thrown: unknown): boolean {
    const { count } = this.outcome;
    if (count === 1) return false;
    this.size = 1;
    const what = `a batch of ${count} events from log ${run.indexes[run.at]} on has failed, so the next has only that one`;
    this.parts.report(thrown, undefined, what);
    return true;
  }

  /** A block has cost the worker its pair. The batch may not have ended. */
  blocked(): void {
    this.size = 1;
  }
}
