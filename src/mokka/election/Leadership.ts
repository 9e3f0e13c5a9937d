import { IDLE_AFTER_MS } from '../../limits/election';
import { PacketType, type PacketOf } from '../messages/ElectionPacket';
import { quorumValue, type Voters } from '../members/Members';
import type { ElectionParts } from './ElectionNode';
import { WRITES_IN_A_ROW } from './WriteTimes';

/** A leader steps down when it has not heard a quorum for this many election timeouts. */
const QUORUM_TIMEOUTS = 2;

/** With fewer heartbeats in an election timeout, a pause would leave too little of the timeout's random part. */
const PAUSE_TIMEOUT_HEARTBEATS_MIN = 4;

/**
 * Keeps a leader in office: heartbeats in numbered rounds, and check-quorum (Raft dissertation, 6.2). Each term has a
 * Leadership of its own. Times are monotonic, in ms.
 *
 * Heartbeats are most of an idle cluster's CPU. So an idle leader leaves out every second one while all followers answer. It announces
 * each such pause, and followers do not count it as silence.
 */
export class Leadership {
  readonly contact: LeaderContact;
  /** Only this class sets it. */
  heartbeatDueAt = -Infinity;
  /** The end of the log, and when a round of heartbeats first found it there. */
  private logEnd = { index: -1, at: 0 };
  /** The followers that have answered since the last round, and know pauses. */
  private readonly mayWait = new Set<string>();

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
    } else if (now >= this.heartbeatDueAt) this.sendHeartbeats(now);
  }

  /** Begins a round of heartbeats. */
  sendHeartbeats(now: number): void {
    const { node, store, timing } = this.parts;
    const index = store.last?.index ?? 0;
    if (index !== this.logEnd.index) this.logEnd = { index, at: now };
    const pauseMs = this.mayPause(now) ? Math.floor(timing.heartbeat) : undefined;
    this.mayWait.clear();
    this.heartbeatDueAt = now + timing.heartbeat + (pauseMs ?? 0);
    const round = this.contact.beginRound();
    for (const peer of node.peers) node.send(peer, PacketType.HEARTBEAT, { round, pauseMs });
  }

  /** A follower answered a heartbeat of this term. */
  heard({ publicKey, data }: PacketOf<typeof PacketType.HEARD>, now: number): void {
    if (data.knowsPauses === true) this.mayWait.add(publicKey);
    this.contact.heard(publicKey, data, now);
    if (this.contact.wantsRound) this.sendHeartbeats(now);
  }

  /** Calls `done(true)` once a quorum has answered a heartbeat sent after this call; `done(false)` if that never comes. */
  confirm(done: (leads: boolean) => void, now: number): void {
    if (this.contact.confirm(done)) this.sendHeartbeats(now);
  }

  private mayPause(now: number): boolean {
    const { node, timing } = this.parts;
    if (timing.electionTimeout < PAUSE_TIMEOUT_HEARTBEATS_MIN * timing.heartbeat) return false;
    return now - this.logEnd.at >= IDLE_AFTER_MS && node.peers.every((peer) => this.mayWait.has(peer));
  }

  private hasLostQuorum(now: number): boolean {
    const { writeTimes, timing } = this.parts;
    const patience = WRITES_IN_A_ROW * (writeTimes.ofSelf(now) + (writeTimes.slowest?.ms ?? 0));
    return now - this.contact.quorumHeardAt() > QUORUM_TIMEOUTS * timing.electionTimeout + patience;
  }
}

/** The last answer of one process of a follower. */
interface Heard {
  readonly incarnation: string;
  heardAt: number;
  /** The highest round of heartbeats that it answered. */
  readonly round: number;
  /** Whether it was a voter then; no process ceases to be one. */
  voter: boolean;
}

/**
 * A leader's view of its followers: whether it still has a quorum (check-quorum, Raft dissertation, 6.2), and which rounds
 * of heartbeats a quorum has answered (ReadIndex, 6.4). Times are monotonic, in ms.
 *
 * An answer counts only for the process of the follower that sent it. Example: a process was a voter when it answered a round,
 * then its disk is lost; that says nothing about the next process. A late answer of the earlier one, after the next one's
 * first, is still true of the rounds that it names, so it does no harm.
 */
export class LeaderContact {
  private readonly peers = new Map<string, Heard>();
  private readonly confirmations: { round: number; done: (leads: boolean) => void }[] = [];
  private lastRound = 0;

  constructor(
    private readonly voters: Voters,
    private since: number,
  ) {}

  /** Number of the next round of heartbeats. */
  beginRound(): number {
    return ++this.lastRound;
  }

  /** A process of a follower answered a round of heartbeats, as a voter or not. */
  heard(peer: string, { incarnation, round, voter }: Omit<Heard, 'heardAt'>, now: number): void {
    if (round > this.lastRound) return;
    const last = this.peers.get(peer);
    const known = last?.incarnation === incarnation ? last : null;
    this.peers.set(peer, {
      incarnation,
      heardAt: now,
      round: Math.max(round, known?.round ?? 0),
      voter: voter || known?.voter === true,
    });
    const confirmed = this.quorumValue((each) => each.round);
    while (this.confirmations[0] !== undefined && this.confirmations[0].round <= confirmed)
      this.confirmations.shift()?.done(true);
  }

  /**
   * The process of a follower that answered last answered something else of this leader's term. That may be its first answer as a
   * voter. The leader may then promote it before the next heartbeat, and need it for a quorum.
   */
  heardOtherwise(
    peer: string,
    { incarnation, voter }: Pick<Heard, 'incarnation' | 'voter'>,
    now: number,
  ): void {
    const known = this.peers.get(peer);
    if (known?.incarnation !== incarnation) return;
    known.heardAt = now;
    known.voter ||= voter;
  }

  /** This leader did not get to run for this time. It does not count as silence of the followers. */
  stalled(ms: number, now: number): void {
    this.since = Math.min(now, this.since + ms);
    for (const peer of this.peers.values()) peer.heardAt = Math.min(now, peer.heardAt + ms);
  }

  /** When a quorum was last heard. */
  quorumHeardAt(): number {
    return Math.max(
      this.since,
      this.quorumValue((peer) => peer.heardAt),
    );
  }

  heardAt(peer: string): number | undefined {
    return this.peers.get(peer)?.heardAt;
  }

  /**
   * Calls `done(true)` once a quorum has answered a round that begins after this call, `done(false)` when the
   * leadership ends first. Returns whether a round must be begun for it.
   */
  confirm(done: (leads: boolean) => void): boolean {
    if (this.voters.quorum === 1) {
      done(true);
      return false;
    }
    const waits = this.confirmations.length > 0;
    this.confirmations.push({ round: this.lastRound + 1, done });
    return !waits;
  }

  /** Whether a confirmation waits for a round that has not begun. */
  get wantsRound(): boolean {
    const last = this.confirmations.at(-1);
    return last !== undefined && last.round > this.lastRound;
  }

  end(): void {
    for (const { done } of this.confirmations.splice(0)) done(false);
  }

  /** The leader itself is never behind. */
  private quorumValue(value: (peer: Heard) => number): number {
    return quorumValue(this.voters, this.peers, value, Infinity);
  }
}
