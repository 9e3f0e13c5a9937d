import { SLOW_WRITE_MS_MAX } from '../../limits/disk';
import { PacketType, type PacketOf } from '../messages/ElectionPacket';
import type { MessageOf } from '../messages/LogMessage';
import type { ElectionParts } from './ElectionNode';
import { LeaderContact } from './LeaderContact';
import { WRITES_IN_A_ROW } from './WriteTimes';

/**
 * A leader is idle when its log has not grown for this time, ms. Its followers have saved everything by then.
 */
export const IDLE_AFTER_MS = 1000;

/** A leader steps down when it has not heard a quorum for this many election timeouts. */
const QUORUM_TIMEOUTS = 2;

/**
 * An idle leader skips heartbeats only if the election timeout is at least this many heartbeats long.
 * Otherwise a pause would leave too little of the timeout's random part.
 */
const PAUSE_TIMEOUT_HEARTBEATS_MIN = 4;

/**
 * Keeps a leader in office: heartbeats in numbered rounds, and check-quorum (Raft dissertation, 6.2). Each
 * term has a Leadership of its own. Times are monotonic, in ms.
 *
 * Heartbeats are most of an idle cluster's CPU. So an idle leader leaves out every second one while all
 * followers answer. It announces each such pause, and followers do not count it as silence.
 *
 * A read needs a round too, but no heartbeats. Its round is a small `askTerm` to the followers that made the
 * last quorum. If the read waits for a whole tick, `askTerm` is sent to all followers. Those that answer
 * first are then the last quorum, as after each round of heartbeats.
 */
export class Leadership {
  readonly contact: LeaderContact;
  private heartbeatDueAt = -Infinity;
  /** The last index of the Raft log, and the time of the first round of heartbeats with that last index. */
  private logEnd = { index: -1, at: 0 };
  /**
   * The followers that have answered since the last round of heartbeats.
   */
  private readonly hasAnswered = new Set<string>();
  private lastRoundToAll = 0;
  /** The round that the oldest confirmation waited for at the last tick; null: none waited. */
  private awaitedAtLastTick: number | null = null;

  constructor(
    private readonly parts: ElectionParts,
    now: number,
  ) {
    this.contact = new LeaderContact(parts.members, now);
  }

  /** Called every few ms. */
  tick(now: number): void {
    const { node, logger } = this.parts;
    if (this.hasLostQuorum(now)) {
      logger.warn({ event: 'quorum_lost', term: node.term }, 'stepping down: lost contact with the quorum');
      node.becomeFollower(node.term);
    } else if (this.hasHangingDisk(now)) {
      logger.warn(
        { event: 'leader_disk_hangs', term: node.term },
        'stepping down: a sync to disk does not end',
      );
      node.becomeFollower(node.term);
    } else if (now >= this.heartbeatDueAt) this.sendHeartbeats(now);
    else this.askAllIfOverdue(now);
  }

  /** When the next tick is needed. */
  get tickDueAt(): number {
    return this.contact.awaitedRound === null ? this.heartbeatDueAt : -Infinity;
  }

  /** Begins a round of heartbeats. */
  sendHeartbeats(now: number): void {
    const { node, store, timing } = this.parts;
    const index = store.last?.index ?? 0;
    if (index !== this.logEnd.index) this.logEnd = { index, at: now };
    const pauseMs = this.mayPause(now) ? Math.floor(timing.heartbeat) : undefined;
    this.hasAnswered.clear();
    this.heartbeatDueAt = now + timing.heartbeat + (pauseMs ?? 0);
    const round = (this.lastRoundToAll = this.contact.beginRound());
    for (const peer of node.peers) node.send(peer, PacketType.HEARTBEAT, { round, pauseMs });
  }

  /** A follower answered a heartbeat of this term. */
  heard({ publicKey, data }: PacketOf<typeof PacketType.HEARD>, now: number): void {
    this.hasAnswered.add(publicKey);
    this.answered(publicKey, data, now);
  }

  /** A follower answered a round of this term. */
  answered(peer: string, answer: Omit<MessageOf<'inTerm'>, 'type' | 'term'>, now: number): void {
    this.contact.heard(peer, answer, now);
    if (this.contact.wantsRound) this.ask(this.contact.nextToAsk, now);
  }

  /**
   * Confirms that this node still leads, as {@link LeaderContact.confirm} describes, and begins a round if
   * one is needed.
   */
  confirm(done: (leads: boolean) => void, asker: string | null, now: number): void {
    if (!this.contact.confirm(done, asker)) return;
    this.ask(this.contact.nextToAsk, now);
    this.parts.wakeTicks();
  }

  private askAllIfOverdue(now: number): void {
    const round = this.contact.awaitedRound;
    if (round !== null && round === this.awaitedAtLastTick && round > this.lastRoundToAll)
      this.lastRoundToAll = this.ask(this.parts.node.peers, now);
    this.awaitedAtLastTick = round;
  }

  /** Begins a round for the confirmations that wait, and returns its number. */
  private ask(peers: readonly string[], now: number): number {
    const { node, outbox } = this.parts;
    // A new leader has no last quorum yet.
    if (peers.length === 0) {
      this.sendHeartbeats(now);
      return this.lastRoundToAll;
    }
    const round = this.contact.beginRound();
    for (const peer of peers) outbox.send(peer, { type: 'askTerm', term: node.term, round });
    return round;
  }

  private mayPause(now: number): boolean {
    const { node, timing } = this.parts;
    if (timing.electionTimeout < PAUSE_TIMEOUT_HEARTBEATS_MIN * timing.heartbeat) return false;
    return now - this.logEnd.at >= IDLE_AFTER_MS && node.peers.every((peer) => this.hasAnswered.has(peer));
  }

  /**
   * Whether a sync has hung for so long that this leader should step down.
   *
   * The limit is generous, because the leader keeps running while another thread waits for the disk, and its
   * followers can commit without it. But its next write of a vote or trim would block it, and each commit
   * needs a quorum of followers alone.
   */
  private hasHangingDisk(now: number): boolean {
    const { lateAppends, writeTimes, timing, members } = this.parts;
    const overdueMs = lateAppends.silentMs(now) - Math.max(SLOW_WRITE_MS_MAX, timing.electionTimeout);
    return overdueMs > 0 && overdueMs > WRITES_IN_A_ROW * writeTimes.ofSelf(now) && members.quorum > 1;
  }

  private hasLostQuorum(now: number): boolean {
    const { writeTimes, timing } = this.parts;
    const patience = WRITES_IN_A_ROW * (writeTimes.ofSelf(now) + (writeTimes.slowest?.ms ?? 0));
    return now - this.contact.quorumHeardAt() > QUORUM_TIMEOUTS * timing.electionTimeout + patience;
  }
}
