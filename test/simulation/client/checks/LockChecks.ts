import type { Lock } from '../../../../src/client';
import type { SimulatedCluster } from '../../simulator/SimulatedCluster';
import type { ClientProcess } from '../ClientProcess';
import type { Fault } from '../faults';
import type { Profile } from '../profiles';
import type { CommittedLogs } from './CommittedLogs';
import type { TimeChecks } from './TimeChecks';

/** A lock with this time outlasts the failure of any one node, ms. */
export const LASTING_MS = 5000;

/** Each plain log of a lock's key refuses one put. A hold needs only a few refusals to get past them. */
const REFUSALS_MAX = 100;

/** A lock whose signal has not aborted. Its key is whole. */
interface LiveLock {
  readonly process: ClientProcess;
  readonly key: string;
  readonly index: number;
}

/** The promises of docs/locks.md. Only holders write the pairs of locks, and the cluster is never restored. */
export class LockChecks {
  private readonly live = new Set<LiveLock>();
  /** For each key: the index of its last holder, and when a signal was last live, ms. */
  private readonly indexes = new Map<string, number>();
  private readonly liveAt = new Map<string, number>();
  private readonly writes = new Map<string, LiveLock>();
  /** The last fault. */
  private fault: Fault | null = null;
  /** Until then, a program may be unable to renew, ms. */
  private excusedUntil = -Infinity;

  constructor(
    private readonly cluster: SimulatedCluster,
    private readonly profile: Profile,
    private readonly logs: CommittedLogs,
    private readonly times: TimeChecks,
  ) {
    times.watches.add(() => this.checkLive());
  }

  faultBegins(fault: Fault, endsAt: number): void {
    this.fault = fault;
    if (fault.excuse !== undefined) this.excusedUntil = endsAt;
  }

  /** `hold` has returned. @param isEnded whether the program has ended the lock itself */
  got(process: ClientProcess, key: string, lock: Lock, ttlMs: number, isEnded: () => boolean): void {
    const { index, signal } = lock;
    const held = { process, key, index };
    const last = this.indexes.get(key) ?? 0;
    process.note(`holds ${key} as ${index}, with ${ttlMs} ms`);
    if (signal.aborted) this.cluster.violated(`Lock is live: hold returns ${key} ${index} aborted`);
    if (index <= last) this.cluster.violated(`Lock's index: ${key} has ${index} after ${last}`);
    for (const other of this.live)
      if (other.key === key && !other.process.isPaused)
        this.cluster.violated(`One holder: ${key} is held as ${other.index} and as ${index}`);
    this.indexes.set(key, index);
    this.live.add(held);
    signal.addEventListener('abort', () => {
      process.note(String(signal.reason));
      this.live.delete(held);
      const isExcused = this.profile.faults === 'storm' || this.times.now < this.excusedUntil + ttlMs;
      if (ttlMs >= LASTING_MS && !isExcused && !isEnded())
        this.cluster.violated(`Lock is kept: ${String(signal.reason)}`);
    });
  }

  /** Call it as the last step of the work of a `keepHolding`. */
  workEnds(key: string, { index, signal }: Lock): void {
    if (String(signal.reason).includes('was released'))
      this.cluster.violated(`Work ends first: ${key} ${index} is released while its work runs`);
  }

  /** A hold has failed with CONDITION_FAILED, and names the pair with this index. */
  foundTaken(key: string, index: number): void {
    if (this.logs.pairsAt(index).get(key) !== index)
      this.cluster.violated(`Taken: a hold reports that ${key} is taken, but log ${index} is no put of it`);
  }

  /** A transaction under this lock appends this tag. */
  writesUnder(process: ClientProcess, key: string, { index }: Lock, tag: string): void {
    this.writes.set(tag, { process, key, index });
  }

  /** Call it often while a hold waits. The pair of a lost lock has this time at most. */
  waits(key: string, begunAt: number, ttlMs: number): void {
    const ms = this.times.since(Math.max(begunAt, this.liveAt.get(key) ?? 0));
    if (ms > ttlMs + this.profile.logWithin + this.profile.callWithin)
      this.cluster.violated(`Waiter: nobody has held ${key} for ${ms} ms`);
  }

  /** Call it often while a program holds its own key again and again, from the pair with this index on. */
  staysAlive(key: string, index: number): void {
    const deleted = this.logs.all.slice(index).find((log) => log.key === key && log.kv === 'delete');
    const isNew = deleted !== undefined && deleted.at > this.times.now - 100;
    if (!isNew || this.profile.faults !== 'single' || this.fault?.stopsCluster !== true) return;
    // A link may break as the outage ends. The answer to a takeover can then come after a short TTL.
    const put = this.logs.all[(this.logs.pairsAt(deleted.index - 1).get(key) ?? 0) - 1];
    const isUnanswered = put !== undefined && put.index > (this.indexes.get(key) ?? 0);
    if (!isUnanswered || deleted.at - put.at >= LASTING_MS)
      this.cluster.violated(`Takeover: an outage has deleted ${key}, as log ${deleted.index}`);
  }

  /** Call it when no request can arrive any more. */
  end(): void {
    let refusals = 0;
    for (const { key, kv } of this.logs.all.filter((log) => log.key === 'lock/shared')) {
      refusals = kv === null ? refusals + 1 : 0;
      if (refusals === REFUSALS_MAX)
        this.cluster.violated(`Waiter: plain logs have refused ${refusals} puts of ${key} in a row`);
    }
    for (const [tag, { key, index }] of this.writes) {
      const at = this.logs.indexOf(tag);
      if (at !== undefined && this.logs.pairsAt(at).get(key) !== index)
        this.cluster.violated(`Holding: ${tag} is stored as log ${at}, after the end of ${key} ${index}`);
    }
  }

  private checkLive(): void {
    for (const { process, key, index } of this.live) {
      if (process.isPaused) continue;
      this.liveAt.set(key, this.times.now);
      if (this.logs.all.findLast((log) => log.key === key && log.kv !== null)?.index !== index)
        this.cluster.violated(
          `Lock is live: the pair ${key} ${index} is gone, and its signal has not aborted`,
        );
    }
  }
}
