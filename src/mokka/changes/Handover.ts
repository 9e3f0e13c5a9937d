import { FULL_LEADER_HANDOVER_MS } from '../../limits/election';
import type { Clock } from '../context';
import type { Election } from '../election/Election';
import type { ElectionLogger, ElectionTiming } from '../election/ElectionNode';
import type { MemberReports } from '../election/MemberReports';
import { WRITES_IN_A_ROW, type WriteTimes } from '../election/WriteTimes';
import type { LogApi } from '../pushes/LogApi';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import type { LinkState, MemberNumbers } from '../status/NodeView';

/**
 * How long, in ms, a leader may take to hand over during a clean stop. If the election timeout is shorter,
 * that is the limit.
 */
export const HANDOVER_MS_MAX = 1000;

/**
 * The election timeouts that a chosen successor gets to become a candidate, in addition to the time for its
 * disk writes. A busy machine needs several.
 */
const CANDIDACY_TIMEOUTS = 5;

/** A request to take over that has no effect is repeated after this many heartbeats. */
const RESEND_HEARTBEATS = 2;

export interface HandoverParts {
  readonly log: ReplicatedLog;
  readonly logApi: Pick<LogApi, 'idle'>;
  readonly election: Pick<Election, 'followerHeardAt' | 'handOver'>;
  /** The peers that have joined, by public key. */
  readonly nodes: ReadonlyMap<string, unknown>;
  readonly joined: Pick<MemberNumbers, 'numberOf'>;
  readonly links: { linkState(publicKey: string): LinkState };
  readonly timing: ElectionTiming;
  readonly writeTimes: WriteTimes;
  readonly reports: Pick<MemberReports, 'loadsPairs'>;
  readonly clock: Clock;
  readonly logger: Pick<ElectionLogger, 'info'>;
  /** Forwards or proposes the waiting pushes at once. */
  readonly flush: () => void;
}

class Attempt {
  readonly ended = Promise.withResolvers<void>();
  /** No request to take over is sent before this time. */
  sendAt = -Infinity;

  constructor(readonly deadlineAt: number) {}
}

/**
 * Leadership transfer (Raft dissertation, 3.10). The leader takes no more pushes. As soon as a follower has
 * the whole Raft log, the leader requests that follower to take over, and waits until another member leads.
 * So no election timeout passes without a leader.
 *
 * A leader hands over when it stops ({@link begin}), when it is to leave the cluster ({@link tryOnce}), and
 * when its disk is full ({@link tick}). Times are monotonic, in ms.
 */
export class Handover {
  private attempt: Attempt | null = null;
  /** While this leader's disk is full: when it next sends a request to take over. */
  private fullDiskSendAt: number | null = null;
  private chosen: { readonly publicKey: string; readonly term: number; readonly until: number } | null = null;

  constructor(private readonly parts: HandoverParts) {}

  /**
   * Takes no more pushes, and resolves when another member leads, or after an election timeout. Never
   * rejects.
   */
  async begin(): Promise<void> {
    if (this.attempt === null) {
      const { log, nodes, clock, timing, flush } = this.parts;
      if (!log.leads || nodes.size === 0) return;
      this.attempt = new Attempt(clock.now() + Math.min(timing.electionTimeout, HANDOVER_MS_MAX));
      log.stopTakingPushes();
      flush();
    }
    await this.attempt.ended.promise;
  }

  /**
   * Like {@link begin}, for a node that keeps running. It takes pushes again afterwards, also if no other
   * member leads.
   */
  async tryOnce(): Promise<void> {
    if (this.attempt !== null) return;
    await this.begin();
    this.attempt = null;
    this.parts.log.takePushesAgain();
  }

  /**
   * Sends the request to take over, or ends the handover, when that is due. Called after each packet, tick
   * and callback.
   */
  step(): void {
    const { attempt } = this;
    if (attempt === null) return;
    const { log, logApi, clock, timing } = this.parts;
    const now = clock.now();
    // The next leader must first answer the pushes of this node's users.
    const isDone = log.leader !== null && logApi.idle;
    if (isDone || now >= attempt.deadlineAt) attempt.ended.resolve();
    else if (log.leads && now >= attempt.sendAt && this.sendRequest())
      attempt.sendAt = now + RESEND_HEARTBEATS * timing.heartbeat;
  }

  /**
   * Called every few ms. A leader whose disk is full hands over, if the disks of a quorum of other members
   * have room. It must, because a leader commits only entries that its own store has taken. It waits first:
   * the other disks may fill up at the same time, and their members need a moment to report that.
   */
  tick(now: number): void {
    if (this.parts.log.fullness !== 'leader') {
      this.fullDiskSendAt = null;
      return;
    }
    this.fullDiskSendAt ??= now + FULL_LEADER_HANDOVER_MS;
    if (now >= this.fullDiskSendAt && this.sendRequest()) this.fullDiskSendAt = now + FULL_LEADER_HANDOVER_MS;
  }

  /** Ends the handover, done or not. */
  end(): void {
    this.attempt?.ended.resolve();
  }

  /** Requests a follower to take over. Returns false if no follower can take over now. */
  private sendRequest(): boolean {
    const successor = this.chooseSuccessor();
    if (successor === null) return false;
    const { election, joined, logger } = this.parts;
    logger.info({ event: 'handover' }, `asking node ${joined.numberOf(successor)} to lead`);
    election.handOver(successor);
    return true;
  }

  /**
   * Chooses the follower that was heard last, and keeps that choice for a while. The chosen one is silent
   * while it writes its vote. If another one got a request meanwhile, both would be candidates of one term,
   * and split the votes.
   */
  private chooseSuccessor(): string | null {
    const { log, links, election, timing, writeTimes, reports, clock } = this.parts;
    const { chosen } = this;
    const isConnected = (peer: string): boolean => links.linkState(peer).connected;
    const able = log.leading?.upToDateVoters.filter(isConnected) ?? [];
    if (chosen?.term === log.term && clock.now() < chosen.until && isConnected(chosen.publicKey))
      return able.includes(chosen.publicKey) ? chosen.publicKey : null;
    able.sort((a, b) => election.followerHeardAt(b) - election.followerHeardAt(a));
    // A leader that still loads its pairs takes no put, and renews no lock.
    const publicKey = able.find((peer) => !reports.loadsPairs(peer)) ?? able[0];
    if (publicKey === undefined) return null;
    const patience = CANDIDACY_TIMEOUTS * timing.electionTimeout + WRITES_IN_A_ROW * writeTimes.of(publicKey);
    this.chosen = { publicKey, term: log.term, until: clock.now() + patience };
    return publicKey;
  }
}
