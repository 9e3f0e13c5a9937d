import { RequestError, TrimmedError } from '../../shared/requestErrors';
import { READ_CONFIRM_RETRY_MS, READS_WAITING_MAX } from '../../limits/reads';
import type { NodeContext } from '../context';
import type { Entry } from '../../entry/Entry';
import type { ReadableLog } from '../log/LocalLog';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import type { Asker, Election } from '../election/Election';
import type { MessageOf } from '../messages/LogMessage';
import { firstRequestId } from '../messages/firstRequestId';

interface WaitingRead {
  readonly logNumber: number;
  readonly deadlineAt: number;
  readonly resolve: (entry: Entry | null) => void;
  readonly reject: (error: RequestError) => void;
}

/**
 * Reads of committed logs by their numbers, which users call indexes. A hit is answered from the own log,
 * since a committed entry never changes. A miss is answered only after the leader has confirmed its
 * commitIndex with a quorum, and this node has reached it: so no read is stale (Raft dissertation, 6.4).
 * Misses that come together share one confirmation. With three voters, that takes one round trip at any
 * node. With five, it takes two at a follower.
 */
export class ConfirmedReads {
  /** Reads that missed in this node's log, and for which no confirmation was requested yet. */
  private unsent: WaitingRead[] = [];
  /**
   * Reads that wait for a confirmation, grouped by the first request that was sent after they began. The
   * answer to that request covers them however late it is, and so does the answer to any later one.
   */
  private inFlight: { id: number; reads: WaitingRead[] }[] = [];
  private sentAt = -Infinity;
  private sentInTerm = 0;
  /** Reads that a leader has confirmed. They wait until this node's commitIndex reaches the confirmed one. */
  private confirmed: { commitIndex: number; reads: WaitingRead[] }[] = [];
  private lastId = firstRequestId();

  constructor(
    private readonly context: NodeContext,
    private readonly replicatedLog: Pick<ReplicatedLog, 'term' | 'agreedLeader' | 'leads' | 'readIndex'>,
    private readonly log: Pick<ReadableLog, 'commitIndex' | 'committedLog' | 'floor'>,
    private readonly election: Pick<Election, 'confirmLeadership' | 'votesInTerm'>,
  ) {}

  /** The committed log with this number, or null when there is none. @throws TrimmedError */
  get(logNumber: number): Promise<Entry | null> {
    if (!Number.isSafeInteger(logNumber) || logNumber < 1) return Promise.resolve(null);
    if (this.isTrimmed(logNumber)) return Promise.reject(new TrimmedError(this.log.floor.logNumber));
    const entry = this.log.committedLog(logNumber);
    if (entry !== null) return Promise.resolve(entry);
    return new Promise((resolve, reject) => {
      if (this.waiting >= READS_WAITING_MAX) {
        reject(
          new RequestError(
            'BUSY',
            `${READS_WAITING_MAX} reads are waiting for the leader: try again when some have finished`,
          ),
        );
        return;
      }
      this.unsent.push({
        logNumber,
        deadlineAt: this.context.clock.now() + this.context.limits.READ_DEADLINE_MS,
        resolve,
        reject,
      });
      this.send();
    });
  }

  /** Handles a follower's request for a confirmed commitIndex. */
  asked(peer: string, { id, votesInTerm }: MessageOf<'confirm'>): void {
    const { outbox } = this.context;
    this.confirm((commitIndex) => outbox.send(peer, { type: 'confirmed', id, commitIndex }), {
      peer,
      votesInTerm,
    });
  }

  /**
   * The leader's half of a read: calls `done` with its commitIndex once a quorum has confirmed that it still
   * leads, else with null.
   */
  private confirm(done: (commitIndex: number | null) => void, asker?: Asker): void {
    const { readIndex } = this.replicatedLog;
    if (readIndex === null) done(null);
    else this.election.confirmLeadership((leads) => done(leads ? readIndex : null), asker);
  }

  /** The leader answered a request with its commitIndex; null: it could not confirm that it leads. */
  answered(id: number, commitIndex: number | null): void {
    if (id > this.lastId) return;
    const covered = this.inFlight.filter((group) => group.id <= id);
    this.inFlight = this.inFlight.slice(covered.length);
    if (commitIndex === null) this.unsent.unshift(...covered.flatMap(({ reads }) => reads));
    else for (const { reads } of covered) this.confirmed.push({ commitIndex, reads });
    this.committed();
    if (commitIndex !== null) this.send();
  }

  /** This node's commitIndex rose. */
  committed(): void {
    while (this.confirmed[0] !== undefined && this.confirmed[0].commitIndex <= this.log.commitIndex)
      for (const { logNumber, resolve, reject } of this.confirmed.shift()?.reads ?? [])
        if (this.isTrimmed(logNumber)) reject(new TrimmedError(this.log.floor.logNumber));
        else resolve(this.log.committedLog(logNumber));
  }

  private isTrimmed(logNumber: number): boolean {
    return logNumber <= this.log.floor.logNumber;
  }

  /** Called every few ms: repeats requests that may be lost, and ends reads whose deadline passed. */
  tick(now: number): void {
    if (this.waiting === 0) return;
    this.reject(
      (read) => now >= read.deadlineAt,
      () => new RequestError('NO_LEADER', 'no leader could confirm in time what is committed; try again'),
    );
    this.send();
  }

  get idle(): boolean {
    return this.waiting === 0;
  }

  /** Ends all reads: the node stops. */
  close(): void {
    this.reject(
      () => true,
      () => new RequestError('NODE_UNREACHABLE', 'this node has stopped: use another node'),
    );
  }

  /** Ends reads with one error for all of them: a stack trace each would take longer than a heartbeat. */
  private reject(ends: (read: WaitingRead) => boolean, makeError: () => RequestError): void {
    let error: RequestError | null = null;
    const goesOn = (read: WaitingRead): boolean => {
      if (!ends(read)) return true;
      read.reject((error ??= makeError()));
      return false;
    };
    this.unsent = this.unsent.filter(goesOn);
    for (const group of [...this.inFlight, ...this.confirmed]) group.reads = group.reads.filter(goesOn);
    this.inFlight = this.inFlight.filter((group) => group.reads.length > 0);
    this.confirmed = this.confirmed.filter((group) => group.reads.length > 0);
  }

  private get waiting(): number {
    let count = this.unsent.length;
    for (const group of this.inFlight) count += group.reads.length;
    for (const group of this.confirmed) count += group.reads.length;
    return count;
  }

  private send(): void {
    const { agreedLeader, leads, term } = this.replicatedLog;
    const now = this.context.clock.now();
    const mayBeLost = term !== this.sentInTerm || now - this.sentAt >= READ_CONFIRM_RETRY_MS;
    const isDue = this.inFlight.length === 0 ? this.unsent.length > 0 : mayBeLost;
    if (!isDue || (agreedLeader === null && !leads)) return;
    const id = ++this.lastId;
    this.sentAt = now;
    this.sentInTerm = term;
    if (this.unsent.length > 0) this.inFlight.push({ id, reads: this.unsent });
    this.unsent = [];
    if (agreedLeader === null) this.confirm((commitIndex) => this.answered(id, commitIndex));
    else
      this.context.outbox.send(agreedLeader, { type: 'confirm', id, votesInTerm: this.election.votesInTerm });
  }
}
