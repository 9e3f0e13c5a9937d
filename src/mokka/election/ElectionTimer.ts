import type { ElectionTiming } from './ElectionNode';
import { WRITES_IN_A_ROW, type WriteTimes } from './WriteTimes';

/** A peer agrees to an election when it has not heard a leader for this many heartbeats. */
const SILENT_HEARTBEATS = 1.5;

/**
 * When a leader announces a pause in its heartbeats, the random part of the election timeout shrinks by this
 * multiple of the pause.
 *
 * A pause delays an election by half its length on average. The earlier of two followers waits for a third of
 * the random part on average. So with this factor the election comes as soon as without a pause.
 */
const PAUSE_SPREAD_FACTOR = 1.5;

/**
 * Decides when a node that does not lead begins an election. Each message of the leader resets the timer to
 * one to two election timeouts. When the timer expires, the leader is thought to be gone.
 *
 * Three kinds of time do not count as silence of the leader, and postpone the deadline. One is a write to
 * disk, here or at the leader: a node that waits for its disk neither receives nor sends. The others are time
 * in which this node did not get to run, and a pause that an idle leader has announced. Only the time of an
 * election depends on this, never its result.
 *
 * Times are monotonic, in ms. A parameter `leader` is the member that the node follows, or null.
 */
export class ElectionTimer {
  private leaderHeardAt = -Infinity;
  private electionDeadline = Infinity;
  private isLeaderGone = false;
  /**
   * When the pause in heartbeats that the leader announced ends, and how much of it was left when the leader
   * was last heard.
   */
  private pauseEndsAt = -Infinity;
  private pauseMs = 0;
  private tickedAt = Infinity;
  /** How long the writes since the last tick took. */
  private wroteMs = 0;
  /** How long the node meant to sleep after the last tick. */
  private sleepMs = 0;

  constructor(
    private readonly timing: ElectionTiming,
    private readonly writeTimes: WriteTimes,
    /** Returns a random number from 0 to below 1, like Math.random. */
    private readonly random: () => number,
  ) {}

  /** A message of the leader came. */
  heardLeader(now: number): void {
    this.leaderHeardAt = now;
    this.pauseMs = Math.max(0, this.pauseEndsAt - now);
    this.reset(now, this.pauseMs);
  }

  /** A heartbeat says that the next one comes this much later than usual. Call {@link heardLeader} next. */
  leaderPauses(ms: number, now: number): void {
    this.pauseEndsAt = now + Math.min(ms, this.timing.electionTimeout / 2);
  }

  /** Sets the election deadline to between one and two election timeouts from now. */
  reset(now: number, pauseMs = 0): void {
    const { electionTimeout } = this.timing;
    const spread = electionTimeout - PAUSE_SPREAD_FACTOR * pauseMs;
    this.electionDeadline = now + pauseMs + electionTimeout + spread * this.random();
    this.isLeaderGone = false;
  }

  /**
   * Postpones the election deadline to this number of heartbeats from now, plus a random part of one more. A
   * later deadline stays.
   */
  waitHeartbeats(heartbeats: number, now: number): void {
    const deadline = now + this.timing.heartbeat * (heartbeats + this.random());
    this.electionDeadline = Math.max(this.electionDeadline, deadline);
  }

  /**
   * Postpones this node's election in favour of a candidate whose pre-vote it has granted. The delay includes
   * that candidate's write to disk.
   */
  deferTo(candidate: string, now: number): void {
    this.waitHeartbeats(2, now + this.writeTimes.of(candidate));
  }

  /**
   * Shortens the election timeout, because the leader's process is known to be gone. This node waits only
   * until the others consider the leader silent too.
   */
  leaderGone(now: number): void {
    this.isLeaderGone = true;
    this.pauseMs = 0;
    const silentAt = this.leaderHeardAt + SILENT_HEARTBEATS * this.timing.heartbeat;
    const deadline = Math.max(now, silentAt) + this.random() * this.timing.heartbeat;
    this.electionDeadline = Math.min(this.electionDeadline, deadline);
  }

  /** Moves the election deadline to now. */
  expire(now: number): void {
    this.electionDeadline = Math.min(this.electionDeadline, now);
  }

  /**
   * Postpones the election deadline by the time for which a disk write has blocked this node. Messages that
   * arrived meanwhile wait in the kernel, and timers are late.
   */
  wrote(ms: number): void {
    this.leaderHeardAt += ms;
    this.electionDeadline += ms;
    this.wroteMs += ms;
  }

  /**
   * The time from which the node must not sleep: one heartbeat before the election timer can expire at the
   * earliest.
   */
  get watchFrom(): number {
    if (this.isLeaderGone) return -Infinity;
    const { electionTimeout, heartbeat } = this.timing;
    return Math.min(this.electionDeadline, this.leaderHeardAt + this.pauseMs + electionTimeout) - heartbeat;
  }

  /**
   * Notes how long the node will sleep, so that the next {@link tick} does not count that time as a stall.
   */
  sleeps(ms: number): void {
    this.sleepMs = ms;
  }

  /**
   * Called at each tick. Returns for how long, beyond a heartbeat, this node did not get to run, because its
   * own program or other processes used the CPU. Messages that arrived meanwhile wait in the kernel.
   */
  tick(now: number): number {
    const lateMs = now - this.tickedAt - this.wroteMs - this.timing.heartbeat;
    // If the tick after a sleep is late, the node may have been stalled during all of the sleep.
    const stalledMs = lateMs >= this.sleepMs ? lateMs : 0;
    this.sleepMs = 0;
    this.tickedAt = now;
    this.wroteMs = 0;
    this.leaderHeardAt = Math.min(now, this.leaderHeardAt + stalledMs);
    // Postpone the deadline to at most two election timeouts from now. A message of the leader may have reset
    // the deadline since the stall.
    this.electionDeadline = Math.max(
      this.electionDeadline,
      Math.min(this.electionDeadline + stalledMs, now + 2 * this.timing.electionTimeout),
    );
    return stalledMs;
  }

  /** Whether it is time to begin an election. */
  hasExpired(leader: string | null, now: number): boolean {
    // Without a leader, allow for the slowest disk. Any other member may have won, or be a voter that a
    // candidate waits for.
    const patience =
      leader === null ? WRITES_IN_A_ROW * (this.writeTimes.slowest?.ms ?? 0) : this.patienceWith(leader);
    return now >= this.electionDeadline + patience;
  }

  /** Whether no leader was heard for so long that this node agrees to another node's pre-vote. */
  isLeaderSilent(leader: string | null, now: number): boolean {
    const silentMs = now - this.leaderHeardAt - this.pauseMs;
    return silentMs >= SILENT_HEARTBEATS * this.timing.heartbeat + this.patienceWith(leader);
  }

  private patienceWith(leader: string | null): number {
    return leader === null || this.isLeaderGone ? 0 : WRITES_IN_A_ROW * this.writeTimes.of(leader);
  }
}
