import { RETAIN_EXCESS_LOOK_MS, RETAIN_FULL_LOOK_MS, RETAIN_LOOK_MS, RETAIN_PARTS_A_LOOK } from '../limits';
import type { Retain } from '../api';
import type { LogStore } from '../storage/LogStore';
import type { LogLimits } from './log/LogLimits';
import type { ReplicatedLog } from './replication/ReplicatedLog';
import { LogAge } from './LogAge';
import type { Clock } from './replication/Clock';
import type { ClockJumps } from './status/ClockJumps';

const DAY_MS = 86_400_000;

/**
 * Trims the log as `settings.retain` says. The leader looks now and then. It proposes a trim when one of the settings lets a
 * whole file of its store go.
 *
 * `logs` and `days` keep the entries by which repeated pushes are recognised, so that no push becomes too old sooner than
 * without a trim. `bytes` does not keep them, and neither does a trim for full disks, because then the disk is short.
 *
 * A trim cannot be undone, and clocks are set wrong now and then. So the age is measured by the time of the cluster, which is
 * the median of its members' clocks. After a jump of that time no log is too old for a while.
 */
export class Retention {
  private lookedAt = -Infinity;
  private readonly age: LogAge;

  constructor(
    private readonly retain: Retain,
    private readonly log: ReplicatedLog,
    private readonly store: Pick<LogStore, 'trimmable' | 'receipts' | 'excess'>,
    clusterTime: Clock,
    private readonly jumps: Pick<ClockJumps, 'trustedTime'>,
    private readonly limits: LogLimits,
  ) {
    this.age = new LogAge(log.localLog, store, clusterTime);
  }

  /** Called every few ms. */
  tick(now: number): void {
    const oldBefore = this.oldBefore();
    const isFull = this.log.fullness !== null;
    if (now - this.lookedAt < this.pauseMs(isFull)) return;
    this.lookedAt = now;
    const { readIndex, takesPushes, localLog } = this.log;
    if (readIndex === null || !takesPushes) return;
    const floorIndex = this.due(isFull, oldBefore);
    if (floorIndex <= localLog.floor.index) return;
    this.log.proposeTrim(floorIndex);
  }

  private pauseMs(isFull: boolean): number {
    if (this.excess > 0) return RETAIN_EXCESS_LOOK_MS;
    return isFull ? RETAIN_FULL_LOOK_MS : RETAIN_LOOK_MS;
  }

  /** The index up to which nothing is retained, the last of a file; 0 where that is none. */
  private due(isFull: boolean, oldBefore: number | null): number {
    const { localLog } = this.log;
    const parts = this.store.trimmable();
    let tooMany = this.excess;
    if (this.retain.bytes !== undefined) {
      let kept = 0;
      for (const part of parts) kept += part.bytes;
      tooMany = Math.max(tooMany, kept - this.retain.bytes);
    }
    const oldTo = oldBefore === null ? 0 : this.age.madeBefore(oldBefore, parts);
    let due = 0;
    for (const part of parts.slice(0, RETAIN_PARTS_A_LOOK)) {
      const isRemembered = !isFull && localLog.commitIndex - part.last < this.limits.REMEMBERED_PUSHES_MAX;
      if (tooMany <= 0 && (isRemembered || (part.last > oldTo && !this.isEnoughAfter(part.last)))) break;
      due = part.last;
      tooMany -= part.bytes;
    }
    return due;
  }

  /** Bytes to remove so that the store does not become full. Only a cluster with `retain.bytes` trims for them. */
  private get excess(): number {
    return this.retain.bytes === undefined ? 0 : (this.store.excess ?? 0);
  }

  private isEnoughAfter(index: number): boolean {
    const { logs } = this.retain;
    const { localLog } = this.log;
    return logs !== undefined && localLog.committedLogNumber - localLog.logNumberAt(index) >= logs;
  }

  /** The date before which logs are too old; null: none is. */
  private oldBefore(): number | null {
    const { days } = this.retain;
    if (days === undefined) return null;
    const time = this.jumps.trustedTime();
    return time === null ? null : time - days * DAY_MS;
  }
}
