import type { PassedConsumers, Trimmed } from '../../api';
import type { LogPoint } from '../../entry/LogPoint';
import type { ErasureOrder } from '../../entry/order';
import type { LogStore } from '../../storage/LogStore';
import type { ElectionLogger } from '../election/ElectionNode';
import type { MemberReports } from '../election/MemberReports';
import type { SenderState } from '../messages/ElectionPacket';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import type { NodeReads } from './NodeReads';

/**
 * On full disks, retention waits this long for the first log to keep, ms. Adds fail meanwhile. The read
 * usually takes one round trip.
 */
export const FIRST_KEPT_WAIT_MS = 5000;

/**
 * Disks that are still full this long after a trim, ms, need another one. Followers trim later than their
 * leader, and measure their disks once a second.
 */
export const TRIM_EFFECT_WAIT_MS = 3000;

/** Knows the first log that trims must keep. It comes from outside: see `src/consumers`. */
export interface TrimGuard {
  /** false if this node's committed pairs show that no log must be kept. */
  readonly mayKeepLogs: boolean;
  readonly recent: RecentFirstKept;
  /** On a leader: the number of that log, or Infinity. null: it is being read, so call again soon. */
  firstKept(): number | null;
  /** Rejects unless a confirmed read shows that the logs up to this one may be trimmed. */
  checkTrim(logNumber: number): Promise<void>;
  /** The consumers that a trim up to this log passes; null if no quorum confirms their read in time. */
  passedBy(logNumber: number): Promise<PassedConsumers | null>;
  /**
   * For each order of a rule: the first of its logs that a consumer needs, or Infinity. null if no quorum
   * confirms the read.
   */
  firstsKeptOf(orders: readonly ErasureOrder[]): Promise<number[] | null>;
  /** On a leader: the logs from this one up to the floor have just been trimmed. */
  trimmedFrom(logNumber: number): void;
}

/** The first log to keep, for advice at any node. No trim relies on it. */
export interface RecentFirstKept {
  /** The number of that log by a recent read, or Infinity. Without one it begins a read, and returns null. */
  request(): number | null;
  /** Resolves when that read has ended or is late; null from then on. */
  readonly pending: Promise<void> | null;
}

export interface GuardedNode {
  readonly reads: Pick<
    NodeReads,
    'pairs' | 'readFrom' | 'candidates' | 'turn' | 'floor' | 'committedLogNumber'
  >;
  readonly logger: ElectionLogger;
  /** The last log that `retain.days` or `retain.logs` would trim now, if none had to be kept; or 0. */
  readonly dueLogNumber: () => number;
  /** The orders that `retain.prefixes` would give now, if no log had to be kept. */
  readonly dueOrders: () => readonly ErasureOrder[];
  /** Whether full disks keep the cluster from storing logs, as its leader says. */
  readonly areDisksFull: () => boolean;
}

/** Decides when trims obey the node's {@link TrimGuard}. Only full disks can overrule it. */
export class KeptLogs {
  guard: TrimGuard | null = null;
  private floor: LogPoint;
  /** The time of the last tick, monotonic ms. */
  private now = 0;
  /** When a trim was last in flight, or the node began to run; null before the first tick. */
  private trimmedAt: number | null = null;
  /** Since when {@link first} has been unknown on full disks; null if it is not. */
  private unknownSince: number | null = null;

  constructor(
    private readonly log: ReplicatedLog,
    private readonly store: Pick<LogStore, 'room'>,
    private readonly reports: Pick<MemberReports, 'trimsOf'>,
  ) {
    this.floor = log.localLog.floor;
  }

  /** The fields that a leader sends in each heartbeat. */
  get report(): Pick<SenderState, 'disksFull' | 'keepsLogs' | 'trimsTo'> {
    const { log, guard } = this;
    if (!log.leads || guard === null) return {};
    if (log.fullness === 'quorum') return { disksFull: true };
    if (log.readIndex !== null && !guard.mayKeepLogs) return {};
    const { trimsTo } = this;
    return trimsTo === 0 ? { keepsLogs: true } : { keepsLogs: true, trimsTo };
  }

  /** The floor at which the begun trims will end. Only a leader knows all of them. */
  private get trimsTo(): number {
    const { localLog, leading } = this.log;
    return Math.max(localLog.comingFloor, leading?.copies.wantedLogNumber ?? 0);
  }

  /** The leader's last {@link report}, a new object with each heartbeat; null unless this node follows. */
  get heardReport(): KeptLogs['report'] | null {
    const { leader } = this.log;
    return leader === null ? null : this.reports.trimsOf(leader);
  }

  get areDisksFull(): boolean {
    return (this.heardReport ?? this.report).disksFull === true;
  }

  /** On a leader: see {@link TrimGuard.firstKept}. */
  first(): number | null {
    const first = this.guard === null ? Infinity : this.guard.firstKept();
    this.unknownSince = first === null ? (this.unknownSince ?? this.now) : null;
    return first;
  }

  /**
   * On a leader: whether retention may go beyond the last result of {@link first}. No consumer can save on
   * full disks, so waiting would never end. But the last trim must have had its time to make room.
   */
  mayPass(): boolean {
    const { log, now, trimmedAt, unknownSince } = this;
    if (log.fullness !== 'quorum' || log.leading?.room.expectsRoom === true) return false;
    if (now - (trimmedAt ?? now) < TRIM_EFFECT_WAIT_MS) return false;
    return unknownSince === null || now - unknownSince >= FIRST_KEPT_WAIT_MS;
  }

  /**
   * Whether a user's trim up to this log goes on, although the guard's check has failed or is late.
   *
   * A trim that the leader has begun always does. On full disks its first file makes room. A client's second
   * try would then be refused, while the first one removes the rest.
   */
  waivesCheck(logNumber: number): boolean {
    const { keepsLogs, trimsTo = 0 } = this.heardReport ?? this.report;
    return logNumber <= trimsTo || this.areDisksFull || (this.isFullFollower && keepsLogs !== true);
  }

  /** The result of a finished trim up to this log. It is read afterwards, so each try of a trim gets it. */
  async resultOf(logNumber: number): Promise<Trimmed> {
    const floor = this.log.localLog.floor.logNumber;
    if (this.guard === null || !this.mayExist) return { floor };
    const passed = await this.guard.passedBy(logNumber);
    return passed?.count === 0 ? { floor } : { floor, passed };
  }

  /** For `info`: see {@link RecentFirstKept.request}. */
  requestRecent(): number | null {
    return this.guard === null || !this.mayExist ? Infinity : this.guard.recent.request();
  }

  get pendingRecent(): Promise<void> | null {
    return this.guard?.recent.pending ?? null;
  }

  /** Whether logs may have to be kept. A follower's own pairs may be too old to show that. */
  private get mayExist(): boolean {
    return this.guard?.mayKeepLogs === true || this.heardReport?.keepsLogs === true;
  }

  /** Such a node may be unable to catch up, so that no read is ever confirmed there. */
  get isFullFollower(): boolean {
    return this.log.leader !== null && this.store.room !== 'some';
  }

  /** Called every few ms. */
  tick(now: number): void {
    const { index, logNumber } = this.log.localLog.floor;
    const isTrimming = index > this.floor.index || this.trimsTo > logNumber;
    this.now = now;
    if (isTrimming || this.trimmedAt === null) this.trimmedAt = now;
    if (isTrimming || this.log.fullness !== 'quorum') this.unknownSince = null;
    if (logNumber > this.floor.logNumber && this.log.leads) this.guard?.trimmedFrom(this.floor.logNumber + 1);
    this.floor = this.log.localLog.floor;
  }
}
