import { APPEND_BYTES_IN_FLIGHT_MAX } from '../../limits/replication';
import type { Room, Space } from '../../storage/LogStore';
import type { LogLimits } from '../context';

/**
 * A follower whose disk is full may still get entries if the cluster needs it for a quorum. The leader first
 * waits this long, ms, after the follower reported that it is full or refused entries. In this time the other
 * followers report whether they have room. A follower that keeps refusing costs one append a second.
 */
export const NO_ROOM_PAUSE_MS = 1000;

/**
 * The least time, in ms, between a leader's probes of two successive incarnations of one follower. No real
 * process starts faster, and each one that has lost its disk costs the log an empty entry.
 */
export const PROCESS_MET_MS_MIN = 500;

/**
 * Time, in ms, between two probes of a follower whose committed entries differ from its leader's. Short
 * enough to notice soon that a person has removed one of the histories, and next to no work until then.
 */
export const DIVERGENCE_PROBE_MS = 1_000;

/**
 * A leader's knowledge of one follower. The follower reports whether it is a voter, and which entries it has.
 * These reports hold for one of its processes over one link. The next process may have lost its disk, and
 * reports anew.
 * - `waiting`: nothing is sent until the follower has answered a heartbeat, and so knows the leader.
 * - `probing`: one append is in flight, to find where the logs match.
 * - `replicating`: several appends are in flight. Each is sent in the hope that those before it match.
 */
export class Progress {
  state: 'waiting' | 'probing' | 'replicating' = 'waiting';
  /**
   * Index up to which the follower has the leader's log on its disk. After its link was lost, this is the
   * last known value.
   */
  matchIndex = 0;
  nextIndex: number;
  /**
   * Whether the follower's disk has all that it ever acknowledged. Only then may it count towards a commit.
   * Once this is true for a process it stays true, because only a lost disk ends it.
   *
   * This is the `membership` of its disk, and not its role in the register: it becomes true for a learner
   * too. `counts` needs both.
   */
  voter = false;
  /**
   * Counts how often the leader has restarted its sending to this follower. Answers to earlier epochs are
   * void.
   */
  epoch = 1;
  /**
   * The id of the follower's process that this state describes; null if none has answered since the link was
   * lost.
   */
  incarnation: string | null = null;
  /**
   * In the state `waiting`, no probe is sent before this time, monotonic ms: see PROCESS_MET_MS_MIN and
   * DIVERGENCE_PROBE_MS.
   */
  probeAt = -Infinity;
  /** The commitIndex that the follower knows once all messages in flight have arrived. */
  sentCommitIndex = 0;
  /**
   * The commitIndex of the last `commit` message. It does not count as known, because no answer shows that it
   * arrived.
   */
  noticedCommitIndex = 0;
  /** Index of the last entry that a push or a read of the follower's users waits for. */
  waitedForIndex = 0;
  /**
   * When a tick last found that the follower lacks committed entries or commitIndex, and served it, monotonic
   * ms.
   */
  lateSentAt = -Infinity;
  /** When the follower last reported live readers, monotonic ms; null if that is too long ago. */
  readersAt: number | null = null;
  /**
   * When the follower last answered an append, or when the first append in flight was sent, whichever is
   * later. Monotonic ms.
   */
  answeredAt = 0;
  /** Which entries the follower's disk has room for, as it last reported. */
  room: Room = 'some';
  /**
   * The space on the follower's disk, as it last reported. null if the space is ample, or the follower's
   * release reports none.
   */
  space: Space | null = null;
  /**
   * Set for a while after the follower has reported that it has no room, or has refused entries: see
   * NO_ROOM_PAUSE_MS.
   */
  isPaused = false;
  /**
   * The first index at which the follower's committed entries differ from the leader's log; null: no
   * difference is known.
   */
  divergedAt: number | null = null;
  /**
   * Index of the entry that a rejoining follower must have, see Leader, Readmission; null: there is none yet.
   */
  fence: number | null = null;

  private readonly inFlight: { last: number; bytes: number }[] = [];
  private bytesInFlight = 0;
  private metAt = -Infinity;
  private pausedAt = 0;
  /** Index up to which the logs probably match. A probe begins there. */
  private guess: number;

  constructor(
    /** The follower's public key. */
    readonly peer: string,
    lastIndex: number,
    private readonly limits: LogLimits,
  ) {
    this.guess = lastIndex;
    this.nextIndex = lastIndex + 1;
  }

  get canSend(): boolean {
    if (this.state === 'waiting') return false;
    if (this.state === 'probing') return this.inFlight.length === 0;
    return (
      this.inFlight.length < this.limits.APPENDS_IN_FLIGHT_MAX &&
      this.bytesInFlight < APPEND_BYTES_IN_FLIGHT_MAX
    );
  }

  /** Whether an append is unanswered. */
  get busy(): boolean {
    return this.inFlight.length > 0;
  }

  /** Whether a user of the follower waits for an entry that the follower may not have yet. */
  get isWaitedFor(): boolean {
    return this.waitedForIndex > this.matchIndex;
  }

  /** Moves nextIndex past the leader's floor, because trimmed entries cannot be sent. */
  sendAbove(floorIndex: number): void {
    this.nextIndex = Math.max(this.nextIndex, floorIndex + 1);
  }

  /**
   * Makes the next append begin after this index, although the follower has later entries. The answer
   * corrects nextIndex.
   */
  goBackTo(index: number): void {
    this.nextIndex = Math.min(this.nextIndex, index + 1);
  }

  /** An append of entries up to `last`, with this commitIndex, was sent. */
  sent(last: number, bytes: number, commitIndex: number, now: number): void {
    if (this.inFlight.length === 0) this.answeredAt = now;
    this.inFlight.push({ last, bytes });
    this.bytesInFlight += bytes;
    this.nextIndex = last + 1;
    this.sentCommitIndex = commitIndex;
  }

  /** A push or a read of the follower's users waits for the entry at this index. */
  usersWaitFor(index: number): void {
    this.waitedForIndex = Math.max(this.waitedForIndex, index);
  }

  /** The follower's process reported whether it is a voter. */
  claimed(voter: boolean): void {
    this.voter ||= voter;
  }

  /**
   * Returns the index of the entry that this rejoining follower must have. `stage` makes the entry if there
   * is none yet.
   */
  fenceAt(stage: () => number): number {
    return (this.fence ??= stage());
  }

  /** The follower reported which entries its disk has room for. */
  roomReported(room: Room, space: Space | null, now: number): void {
    if (room !== 'none') this.isPaused = false;
    else if (this.room !== 'none') this.pause(now);
    this.room = room;
    this.space = space;
  }

  /** Called every few ms: clears {@link isPaused} after NO_ROOM_PAUSE_MS. */
  endPause(now: number): void {
    if (now - this.pausedAt >= NO_ROOM_PAUSE_MS) this.isPaused = false;
  }

  private pause(now: number): void {
    this.isPaused = true;
    this.pausedAt = now;
  }

  /** The follower's log matches up to `matchIndex`. */
  matched(matchIndex: number, commitIndex: number, now: number): void {
    this.answeredAt = now;
    this.divergedAt = null;
    this.matchIndex = Math.max(this.matchIndex, matchIndex);
    this.guess = this.matchIndex;
    this.nextIndex = Math.max(this.nextIndex, this.matchIndex + 1);
    while (this.inFlight[0] !== undefined && this.inFlight[0].last <= matchIndex) {
      this.bytesInFlight -= this.inFlight[0].bytes;
      this.inFlight.shift();
    }
    if (this.busy && this.room === 'none') {
      // The follower did not store the other entries.
      this.dropInFlight();
      this.nextIndex = this.matchIndex + 1;
      this.pause(now);
    }
    // An empty append only carries commitIndex. The answer to an earlier append may seem to answer the empty
    // one too, even if that one was lost. So the commitIndex that the follower reported counts.
    if (!this.busy) this.sentCommitIndex = commitIndex;
    this.state = 'replicating';
  }

  /** Changes to `waiting`: nothing is in flight any more, and answers to earlier appends are void. */
  becomeWaiting(): void {
    this.restart('waiting', this.guess);
  }

  /**
   * Changes to `probing` from an index on: the follower refused an append, and all appends sent after it are
   * void too.
   */
  becomeProbing(guess: number): void {
    this.restart('probing', guess);
  }

  /** Changes from `waiting` to `probing`, because the follower knows the leader now. */
  beginProbe(): void {
    this.state = 'probing';
  }

  private restart(state: 'waiting' | 'probing', guess: number): void {
    this.state = state;
    this.guess = guess;
    this.nextIndex = guess + 1;
    this.epoch++;
    this.dropInFlight();
    this.sentCommitIndex = 0;
    this.noticedCommitIndex = 0;
  }

  private dropInFlight(): void {
    this.inFlight.length = 0;
    this.bytesInFlight = 0;
  }

  /**
   * The follower has other committed entries than the leader. From now on it only gets a probe now and then.
   */
  diverged(index: number, now: number): void {
    this.restart('waiting', index - 1);
    this.divergedAt = index;
    this.probeAt = now + DIVERGENCE_PROBE_MS;
  }

  /** The link is lost. The next answer may come from another process. */
  lost(): void {
    this.becomeWaiting();
    this.incarnation = null;
    this.voter = false;
    this.divergedAt = null;
    this.fence = null;
  }

  /**
   * A process of the follower answered a heartbeat. A new process may have another disk, so the reports of
   * the previous process are discarded.
   */
  metIncarnation(incarnation: string, now: number): void {
    if (this.incarnation === incarnation) return;
    this.lost();
    this.matchIndex = 0;
    this.room = 'some';
    this.space = null;
    this.incarnation = incarnation;
    this.probeAt = this.metAt + PROCESS_MET_MS_MIN;
    this.metAt = now;
  }
}
