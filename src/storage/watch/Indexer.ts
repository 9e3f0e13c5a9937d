import type { IndexingProblem, IndexingWork, LogStore } from '../LogStore';
import { lastIndex } from '../storeRules';

/** A step of the work lasts about this long, ms. A write that comes meanwhile waits for its end. */
export const STEP_MS = 0.5;

/** Without a write for this long, ms, the steps follow each other with no pause. */
export const QUIET_MS = 100;

/** Otherwise the pause is 1 ms, and this much more for each entry that was appended during the last one. */
const PAUSE_MS_AN_ENTRY = 0.25;

/** The longest pause, ms. So the work takes 0.5 % of the time from a burst of writes. */
export const BURST_PAUSE_MS_MAX = 100;

/** After work has been left for this long, ms, the writes count as a steady load, and not as a burst. */
export const BURST_MS_MAX = 30_000;

/** The longest pause under a steady load, ms. So the work takes a fifth of the time, and ends. */
export const STEADY_PAUSE_MS_MAX = 2;

/** The pause after two builds in a row have failed, ms. */
export const RETRY_MS = 60_000;

export interface IndexedNode {
  readonly store: LogStore;
  readonly logger: { warn(fields: object, message: string): void };
  readonly clock: { now(): number };
  readonly isRunning: () => boolean;
}

/** A node's {@link Indexer}; none if its store has no search indexes. */
export function indexersOf(node: IndexedNode): Indexer[] {
  const search = node.store.prefixSearch;
  return search === undefined ? [] : [new Indexer(search.indexing, node)];
}

/** Reads and builds a store's search indexes in the background, and gives way to writes. */
export class Indexer {
  private isScheduled = false;
  /** These times are monotonic ms. */
  private begunAt = 0;
  private wroteAt = -Infinity;
  private retryAt = -Infinity;
  private lastIndex: number;
  /** The last failure, until no index is lacking. A cause that repeats is logged once. */
  private failure: { readonly cause: string; readonly lacking: number } | null = null;

  constructor(
    private readonly indexing: IndexingWork,
    private readonly node: IndexedNode,
  ) {
    this.lastIndex = lastIndex(node.store);
    indexing.onProblem = (problem) => this.report(problem);
  }

  /** Begins the work, if there is some. Called every few ms. */
  tick(now: number): void {
    if (this.isScheduled || !this.isDue(now)) return;
    this.begunAt = now;
    this.schedule(now);
  }

  private isDue(now: number): boolean {
    const { work } = this.indexing;
    return this.node.isRunning() && (work === 'files' || (work === 'build' && now >= this.retryAt));
  }

  private readonly run = (): void => {
    const { clock } = this.node;
    this.isScheduled = false;
    const endsAt = clock.now() + STEP_MS;
    for (let now = endsAt - STEP_MS; this.isDue(now); now = clock.now()) {
      if (now >= endsAt) {
        this.schedule(now);
        return;
      }
      this.indexing.step();
    }
    if (this.failure !== null && this.indexing.lacking === 0) this.failure = null;
  };

  private schedule(now: number): void {
    const appended = Math.abs(lastIndex(this.node.store) - this.lastIndex);
    this.lastIndex = lastIndex(this.node.store);
    if (appended > 0) this.wroteAt = now;
    this.isScheduled = true;
    // Reading the files is little work, and every search is slow until it is done.
    const pauseMax =
      this.indexing.work === 'build' && now - this.begunAt < BURST_MS_MAX
        ? BURST_PAUSE_MS_MAX
        : STEADY_PAUSE_MS_MAX;
    if (now - this.wroteAt >= QUIET_MS) setImmediate(this.run);
    else setTimeout(this.run, Math.min(1 + PAUSE_MS_AN_ENTRY * appended, pauseMax)).unref();
  }

  private report({ kind, error: { message } }: IndexingProblem): void {
    const { logger, clock } = this.node;
    if (kind === 'unusable')
      logger.warn(
        { event: 'search_index_unusable' },
        `a search index is built again, and no log is affected: ${message}`,
      );
    else if (kind === 'damaged')
      logger.warn({ event: 'segment_damaged' }, `a read of these logs will stop this node: ${message}`);
    else {
      // If only one segment fails, the others are built before the pause.
      const { lacking } = this.indexing;
      if (this.failure !== null && lacking >= this.failure.lacking) this.retryAt = clock.now() + RETRY_MS;
      const cause = message.replace(/\d{20}/g, '');
      if (cause !== this.failure?.cause)
        logger.warn(
          { event: 'search_index_fails' },
          `this node cannot keep all its search indexes, so searches by key are slower: ${message}; it builds them when that is mended`,
        );
      this.failure = { cause, lacking };
    }
  }
}
