import { CONTENDED_REST_MS } from '../../limits/work';
import { WORKERS_MAX } from '../../shared/consumers/recordLimits';
import type { HeldEvents, SavedCrashes } from '../../shared/consumers/records';
import { workingCount, type WorkerPair } from '../../shared/consumers/workerPairs';
import type { Backlog } from '../backlog/Backlog';
import type { Saves } from '../backlog/Saves';
import type { WorkOptions } from '../backlog/WorkOptions';
import type { KeyQueue } from '../keys/KeyQueue';
import type { Notices } from '../keys/Notices';
import type { Suspects } from '../keys/Suspects';
import type { Holder, RecordStore } from '../records/RecordStore';
import { Worker, type Lease } from './Worker';

export interface WorkerParts extends Pick<Holder, 'node' | 'records'> {
  readonly store: RecordStore;
  readonly backlog: Backlog;
  readonly options: WorkOptions;
  readonly saves: Saves;
  readonly suspects: Suspects;
  readonly notices: Notices;
  readonly keys: KeyQueue;
  /**
   * The leases from earlier epochs, by their keys' hashes. The queue does not know that those keys are taken.
   */
  readonly reported: Map<string, Lease>;
  /** Aborted when the work of this epoch ends. */
  readonly signal: AbortSignal;
}

/**
 * The workers of one consumer: which may work, which must still report, and what their coming and going
 * means.
 */
export class Workers {
  /** By the indexes of their pairs, the oldest first. Only this class changes it. */
  readonly all = new Map<number, Worker>();
  /** The workers in the saved progress. Only those can have events. */
  private listed: ReadonlyMap<number, HeldEvents>;
  /** Those from before this epoch that may have events, until they have reported. */
  private readonly unreported = new Set<Worker>();

  constructor(
    private readonly parts: WorkerParts,
    saved: SavedCrashes,
  ) {
    this.listed = new Map(Object.entries(saved.workers ?? {}).map(([index, held]) => [Number(index), held]));
    this.readPairs();
    for (const worker of this.all.values()) if (worker.mayWork) this.unreported.add(worker);
    for (const [index, held] of this.listed) if (!this.all.has(index)) this.lostWithLeader(index, held);
  }

  get haveReported(): boolean {
    return this.unreported.size === 0;
  }

  isAwaited(worker: Worker): boolean {
    return this.unreported.has(worker);
  }

  get working(): Worker[] {
    return [...this.all.values()].filter((each) => each.mayWork && each.request !== null && !each.isStopping);
  }

  /** Takes the new pairs, and decides who may work. */
  readPairs(): void {
    const pairs = [...this.parts.records.workers.values()]
      .sort((a, b) => a.index - b.index)
      .slice(0, WORKERS_MAX);
    const count = workingCount(pairs);
    pairs.forEach((pair, at) => {
      const worker = this.all.getOrInsertComputed(pair.index, () => new Worker(pair));
      worker.mayWork = at < count;
      worker.isNew ||= !worker.mayWork;
    });
  }

  reported(worker: Worker): void {
    if (worker.unleased.length === 0) this.unreported.delete(worker);
  }

  /** Lets the workers begin that have reported, and may work. */
  beginWork(): void {
    const { saves, notices } = this.parts;
    const { working } = this;
    for (const worker of working.filter(({ hasBegun }) => !hasBegun)) {
      worker.hasBegun = true;
      if (!this.listed.has(worker.pair.index)) void saves.now();
      if (!worker.isNew) continue;
      for (const notice of notices.lasting) worker.notify(notice);
      this.tryAgain(worker, working.length === 1);
    }
  }

  /** A worker's pair was deleted or replaced, and all marks before that are read. */
  ended({ index }: WorkerPair): void {
    const { keys, reported, saves, suspects } = this.parts;
    const worker = this.all.get(index);
    const saved = this.listed.get(index);
    if (worker === undefined) return;
    this.all.delete(index);
    worker.isLost = true;
    const { held } = worker;
    const ended = worker.leases.splice(0).reverse();
    for (const lease of ended) if (reported.get(lease.hash) === lease) reported.delete(lease.hash);
    const isUnreported = this.unreported.delete(worker);
    let blamed: number | undefined;
    if (isUnreported && saved !== undefined) this.lostWithLeader(index, saved);
    else if (held.to !== 0) blamed = this.lost(index, held);
    keys.failing.early.workerEnded(index);
    for (const { key } of ended) if (key !== null && key.first !== blamed) keys.giveBack(key);
    // A worker that has begun already may be the restart of the lost one.
    if (this.working.some(({ hasBegun }) => hasBegun)) suspects.followsCrash = false;
    if (saved !== undefined) saves.progressChanged();
  }

  /** Workers that all change one pair are far slower than one. So the younger ones rest for a while. */
  contended(worker: Worker): void {
    const isOlder = ({ pair, leases }: Worker): boolean =>
      pair.index < worker.pair.index && leases.length > 0;
    if (this.working.some(isOlder)) worker.restsUntil = performance.now() + CONTENDED_REST_MS;
  }

  /** A worker has outlived the pair with this index. */
  reportedBack(index: number): void {
    const { suspects, keys, saves } = this.parts;
    const loss = suspects.reportedBack(index);
    if (loss?.blamed !== undefined) keys.acquit(loss.blamed);
    if (loss !== undefined) saves.progressChanged();
  }

  /** Whether the saved progress allows the worker's present events, so that they can be sent at once. */
  isCovered(worker: Worker): boolean {
    const saved = this.listed.get(worker.pair.index);
    return saved !== undefined && saved.to === undefined && !this.isWatched(worker);
  }

  /** The workers for the next progress, and the function to call when that is stored. */
  listing(): { readonly workers: SavedCrashes['workers']; readonly saved: () => void } {
    const listed = new Map<number, HeldEvents>();
    for (const [index, worker] of this.all) {
      const inherited = this.unreported.has(worker) ? this.listed.get(index) : undefined;
      if (inherited !== undefined) listed.set(index, inherited);
      else if (worker.leases.length > 0 || (worker.mayWork && worker.request?.stop === false))
        listed.set(index, this.isWatched(worker) ? worker.held : {});
    }
    const workers = listed.size === 0 ? undefined : Object.fromEntries(listed);
    return { workers, saved: () => (this.listed = listed) };
  }

  private isWatched(worker: Worker): boolean {
    return this.parts.suspects.isGuarded || worker.runsAlone;
  }

  /** A new worker may bring the fix for failing events. After a crash it is only a restart. */
  private tryAgain({ pair, request }: Worker, isSole: boolean): void {
    const { suspects, keys, saves } = this.parts;
    if (suspects.followsCrash) {
      suspects.followsCrash = false;
      keys.failing.pauseBlamed();
      saves.progressChanged();
    } else
      keys.failing.early.workerBegan({
        index: pair.index,
        concurrency: request?.concurrency ?? 1,
        takesBlamed: isSole && !suspects.isSuspect(1),
      });
  }

  private lostWithLeader(index: number, held: HeldEvents): void {
    const { suspects, node } = this.parts;
    suspects.guardTo(node.reads.committedLogNumber);
    this.lost(index, held);
  }

  /** Returns the event that is blamed, if one is. */
  private lost(index: number, held: HeldEvents): number | undefined {
    const { backlog, store, keys, suspects, saves } = this.parts;
    const key = held.alone === undefined ? undefined : backlog.keyAt(held.alone);
    const isBlamed = key !== undefined && !backlog.isDone(key.hash, key.first) && !store.isSkipped(key.first);
    const blamed = isBlamed ? key.first : undefined;
    suspects.lost(index, held, blamed);
    if (isBlamed) keys.blame(key);
    if (suspects.followsCrash) keys.failing.pauseBlamed();
    saves.progressChanged();
    return blamed;
  }
}
