import { WaitList } from '../../collections/WaitList';
import { toError } from '../../shared/errors';
import { badArgument, RequestError, type RequestErrorCode } from '../../shared/requestErrors';
import { READ_CONFIRM_RETRY_MS } from '../../limits/reads';
import type { TrimApi, Trimmed } from '../../api';
import type { NodeContext } from '../context';
import { spaceAdvice } from '../pairs/spaceAdvice';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import type { MessageOf } from '../messages/LogMessage';
import type { ConfirmedReads } from './ConfirmedReads';
import type { KeptLogs, TrimGuard } from './KeptLogs';
import type { Gate } from '../pushes/NewPushes';

/**
 * Trim requests that may wait for the leader on one node. A person or a supervisor sends one only now and
 * then.
 */
export const TRIMS_WAITING_MAX = 16;

/**
 * With full disks, a trim waits only this long for its check, ms. A follower that was frozen gets a new
 * heartbeat meanwhile, which says whether the disks are still full.
 */
export const TRIM_CHECK_WAIT_MS = 1000;

type TrimRefusal = MessageOf<'trimRefused' | 'trimFailed'>;

interface WaitingTrim {
  readonly logNumber: number;
  /** When the request times out, monotonic ms. Each new copy of pairs postpones this. */
  deadlineAt: number;
  readonly resolve: (trimmed: Trimmed | Promise<Trimmed>) => void;
  readonly reject: (error: Error) => void;
  /** Whether the trim may be sent. It stays so, even if a log must be kept from then on. */
  isAllowed: boolean;
  /** When the check of the node's guard began; null if none runs. */
  checkedAt: number | null;
  /** The guard's refusal. A follower awaits the report after this one, which may say that disks are full. */
  refusal?: { readonly error: Error; readonly report: KeptLogs['heardReport'] };
  /** When the request was last sent to the leader; -Infinity if it never was. */
  sentAt: number;
}

/**
 * Trims that users of this node request. The leader proposes them. A second request does no harm, so each is
 * repeated until this node's own log is trimmed that far.
 */
export class TrimRequests implements TrimApi {
  private readonly waiting = new WaitList<WaitingTrim>();
  private lastCopy = 0;

  constructor(
    private readonly context: NodeContext,
    private readonly log: ReplicatedLog,
    private readonly gate: Pick<Gate, 'refusal'>,
    private readonly reads: Pick<ConfirmedReads, 'get'>,
    private readonly kept: KeptLogs,
  ) {}

  trim(index: number, options?: Parameters<TrimApi['trim']>[1]): Promise<Trimmed> {
    const { clock, limits, flushes } = this.context;
    return new Promise((resolve, reject) => {
      if (!Number.isSafeInteger(index) || index < 1)
        throw badArgument(`a trim needs the index of a log, not ${String(index)}`);
      const refusal = this.gate.refusal();
      if (refusal !== null) throw refusal;
      if (this.waiting.length >= TRIMS_WAITING_MAX)
        throw new RequestError(
          'BUSY',
          `${TRIMS_WAITING_MAX} trims are waiting for the leader: try again later`,
        );
      const deadlineAt = clock.now() + limits.READ_DEADLINE_MS;
      const check = { isAllowed: options?.force === true, checkedAt: null };
      this.waiting.add({ logNumber: index, deadlineAt, resolve, reject, sentAt: -Infinity, ...check });
      this.tick(clock.now());
      flushes.schedule();
    });
  }

  /**
   * Handles a trim that a follower has forwarded to this node, or the leader's refusal of a trim of this
   * node.
   */
  receive(from: string, message: MessageOf<'trim'> | TrimRefusal): void {
    const { outbox } = this.context;
    if (message.type === 'trim') {
      const refusal = this.propose(message.logNumber);
      if (refusal !== null) outbox.send(from, refusal);
    } else if (from === this.log.agreedLeader) this.refused(message);
  }

  /**
   * Called every few ms: answers trims that are done, ends overdue ones, and sends the others to the leader
   * again.
   */
  tick(now: number): void {
    if (this.waiting.length === 0) return;
    const { lastCopy } = this.log.pairs;
    if (lastCopy !== this.lastCopy)
      for (const trim of this.waiting) trim.deadlineAt = now + this.context.limits.READ_DEADLINE_MS;
    this.lastCopy = lastCopy;
    const floor = this.log.localLog.floor.logNumber;
    for (const trim of this.waiting.take(({ logNumber }) => logNumber <= floor))
      trim.resolve(this.kept.resultOf(trim.logNumber));
    for (const { sentAt, checkedAt, reject } of this.waiting.takeOverdue(now))
      reject(sentAt > -Infinity ? notSeen() : checkedAt === null ? neverSent() : notChecked());
    for (const trim of [...this.waiting])
      if (now - trim.sentAt >= READ_CONFIRM_RETRY_MS) this.send(trim, now);
  }

  get idle(): boolean {
    return this.waiting.length === 0;
  }

  /** Rejects all waiting trims, because the node stops. */
  close(): void {
    for (const { sentAt, reject } of this.waiting.takeAll())
      reject(sentAt === -Infinity ? stopped() : notSeen());
  }

  /**
   * On the leader: proposes to trim the logs up to this one, or returns why not. A trim that is done or
   * pending is not proposed again.
   */
  private propose(logNumber: number): TrimRefusal | null {
    const { localLog, readIndex, takesPushes, leading } = this.log;
    const floor = localLog.floor.logNumber;
    if (leading === null || readIndex === null || !takesPushes || logNumber <= floor) return null;
    if (logNumber > localLog.committedLogNumber) return { type: 'trimRefused', logNumber };
    const floorIndex = localLog.indexOfCommitted(logNumber);
    const missingBytes = leading.copies.failureOf(floorIndex);
    if (missingBytes > 0) return { type: 'trimFailed', logNumber, floor, missingBytes };
    leading.proposeTrim(floorIndex);
    return null;
  }

  private refused(refusal: TrimRefusal | null): void {
    if (refusal === null) return;
    const trims = [...this.waiting].filter(({ logNumber }) => logNumber === refusal.logNumber);
    const end = (error: RequestError): void => this.reject(trims, error);
    if (refusal.type === 'trimFailed') end(noSpace(refusal, this.log.pairs.firstKey));
    // A leader that was replaced lacks the later logs. So a read must confirm that the log is missing. If the
    // read finds the log, or fails, the trims are sent again.
    else if (trims.length > 0)
      this.reads.get(refusal.logNumber).then(
        (entry) => entry ?? end(noSuchLog(refusal.logNumber)),
        () => undefined,
      );
  }

  private send(trim: WaitingTrim, now: number): void {
    const { agreedLeader, takesPushes } = this.log;
    if (agreedLeader === null && !takesPushes) return;
    if (!this.isAllowed(trim, now)) return;
    trim.isAllowed = true;
    trim.sentAt = now;
    if (agreedLeader !== null)
      this.context.outbox.send(agreedLeader, { type: 'trim', logNumber: trim.logNumber });
    else this.refused(this.propose(trim.logNumber));
  }

  /** Begins the guard's check, if the trim needs one. With full disks, it ends a check that is late. */
  private isAllowed(trim: WaitingTrim, now: number): boolean {
    const { kept } = this;
    if (trim.isAllowed || kept.guard === null) return true;
    if (trim.checkedAt === null) {
      trim.checkedAt = now;
      void this.check(trim, kept.guard);
    }
    const { refusal, checkedAt } = trim;
    const isDecided =
      refusal !== undefined && (refusal.report === null || refusal.report !== kept.heardReport);
    if (!isDecided && now - checkedAt < TRIM_CHECK_WAIT_MS) return false;
    if (kept.waivesCheck(trim.logNumber)) return true;
    if (refusal !== undefined || kept.isFullFollower) this.reject([trim], refusal?.error ?? cannotCheck());
    return false;
  }

  /** The next tick sends or refuses the trim, or checks it again if no read was confirmed. */
  private async check(trim: WaitingTrim, guard: TrimGuard): Promise<void> {
    const refusal = await guard.checkTrim(trim.logNumber).then(() => null, toError);
    if (refusal === null || trim.isAllowed || this.kept.waivesCheck(trim.logNumber)) trim.isAllowed = true;
    else if (refusal instanceof RequestError && refusal.code === 'NO_LEADER') trim.checkedAt = null;
    else trim.refusal = { error: refusal, report: this.kept.heardReport };
  }

  private reject(trims: readonly WaitingTrim[], error: Error): void {
    for (const { reject } of this.waiting.take((trim) => trims.includes(trim))) reject(error);
  }
}

function notTrimmed(code: RequestErrorCode, cause: string, advice: string): RequestError {
  return new RequestError(code, { cause, outcome: 'nothing was trimmed', advice });
}

export function noSuchLog(logNumber: number): RequestError {
  return notTrimmed('NOT_FOUND', `there is no log ${logNumber} yet`, 'info shows the last index');
}

function noSpace(
  { logNumber, floor, missingBytes }: MessageOf<'trimFailed'>,
  firstKey: string | null,
): RequestError {
  const advice = spaceAdvice({ missingBytes, firstKey }, 'the disks of a quorum');
  return new RequestError(
    'STORE_FULL',
    `the trim up to log ${logNumber} has reached the floor ${floor}, and its rest is cancelled: it ${advice}. Then trim again`,
  );
}

function neverSent(): RequestError {
  return notTrimmed('NO_LEADER', 'there was no leader to trim the log', 'try again');
}

function notChecked(): RequestError {
  return notTrimmed(
    'NO_LEADER',
    'this node could not confirm in time which logs are still needed',
    'try again, here or at another node',
  );
}

function cannotCheck(): RequestError {
  return notTrimmed(
    'STORE_FULL',
    'this node’s disk is full, so it cannot learn which logs are still needed',
    'trim at another node, or with force',
  );
}

function stopped(): RequestError {
  return notTrimmed('NODE_UNREACHABLE', 'this node has stopped', 'try another node');
}

function notSeen(): RequestError {
  return new RequestError(
    'UNKNOWN_OUTCOME',
    'the trim was not confirmed in time, but may still happen: it is safe to try again',
  );
}
