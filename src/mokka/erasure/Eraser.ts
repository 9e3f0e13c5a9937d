import type { ErasureStep, LogStore, StoredErasure } from '../../storage/LogStore';
import type { Clock } from '../context';
import type { ElectionLogger } from '../election/ElectionNode';
import type { LocalLog } from '../log/LocalLog';

/** The work goes on for this long, ms, before other work has its turn. */
const TURN_MS = 1;

/**
 * The pause after each turn while entries are appended, ms. With 2 ms, their syncs waited behind those of the
 * rewrite, and their p99 rose fivefold. A longer pause could let a rule fall behind the appends.
 */
const BUSY_PAUSE_MS = 8;

/** A wait for the disk is checked after 1 ms, and then half as often each time, up to this many ms. */
const WAIT_MS_MAX = 64;

/** The pause after a failure, ms. The next try may read a whole file again. */
export const ERASURE_RETRY_MS = 5000;

export interface EraserParts {
  readonly store: Pick<LogStore, 'erasure' | 'commitIndex' | 'place'>;
  readonly log: LocalLog;
  readonly clock: Clock;
  readonly logger: ElectionLogger;
  /** Runs work through `SafeElection.step`: nothing runs after a stop, and an exception stops the node. */
  readonly step: (work: () => void) => void;
  /** Called when this node has carried out some orders, or has failed to. */
  readonly onChange: () => void;
}

/** Makes a node's store carry out the committed orders in the background, and gives way to appends. */
export class Eraser {
  private isScheduled = false;
  private waitMs = 0;
  private lastIndex = 0;
  private reported = { doneTo: 0, problem: null as string | null };

  constructor(private readonly parts: EraserParts) {}

  /** This node has no value of any order up to this index. */
  get erasedTo(): number {
    const { store, log } = this.parts;
    const { isDue = false, doneTo = 0 } = store.erasure ?? {};
    return isDue || log.orders.isHiding ? doneTo : log.commitIndex;
  }

  /** For `info`: why this node cannot erase now; null if it can. */
  get warning(): string | null {
    const problem = this.parts.store.erasure?.problem ?? null;
    if (problem === null) return null;
    return `This node hides erased values, but cannot remove them from ${this.parts.store.place}: ${problem}. It goes on when that is mended.`;
  }

  /** Begins the work, if there is some. Called every few ms, and when an order is committed. */
  tick(): void {
    const { store, log } = this.parts;
    if (!this.isScheduled && (log.orders.isHiding || store.erasure?.isDue === true)) this.schedule(0);
  }

  private schedule(pauseMs: number): void {
    this.isScheduled = true;
    const run = (): void => this.parts.step(() => this.run());
    if (pauseMs === 0) setImmediate(run);
    else setTimeout(run, pauseMs).unref();
  }

  private run(): void {
    const { store, log } = this.parts;
    const { erasure } = store;
    this.isScheduled = false;
    if (erasure === undefined) return;
    // The store carries out only the orders that it knows to be committed.
    if (store.commitIndex < log.orders.lastCommitted) log.saveCommitIndex();
    const result = this.work(erasure);
    this.report(erasure);
    const isBusy = log.lastIndex !== this.lastIndex;
    this.lastIndex = log.lastIndex;
    this.waitMs = result === 'wait' ? Math.min(2 * this.waitMs || 1, WAIT_MS_MAX) : 0;
    if (result === 'failed') this.schedule(ERASURE_RETRY_MS);
    else if (erasure.isDue) this.schedule(Math.max(this.waitMs, isBusy ? BUSY_PAUSE_MS : 0));
  }

  private work(erasure: StoredErasure): ErasureStep {
    const { clock } = this.parts;
    const endsAt = clock.now() + TURN_MS;
    let result = erasure.step();
    if (result === 'worked') this.waitMs = 0;
    while (result === 'worked' && erasure.isDue && clock.now() < endsAt) result = erasure.step();
    return result;
  }

  private report({ doneTo, problem }: StoredErasure): void {
    const { log, logger, onChange } = this.parts;
    const { reported, warning } = this;
    if (doneTo === reported.doneTo && problem === reported.problem) return;
    this.reported = { doneTo, problem };
    log.erasedTo(doneTo);
    if (warning !== null && reported.problem === null) logger.warn({ event: 'erasure_waits' }, warning);
    onChange();
  }
}
