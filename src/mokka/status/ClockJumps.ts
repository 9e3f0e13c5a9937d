import { CLOCK_APART_MS } from '../../limits/trims';
import type { Clock } from '../context';
import type { SenderState } from '../messages/ElectionPacket';
import type { MemberClocks, TimeRange } from './MemberClocks';

/**
 * Pauses of trimming whose ends are at most this far apart, ms, come from one clock jump that several members
 * saw. The clocks are read only once for them.
 */
export const CLOCK_SAME_JUMP_MS = 1000;

/**
 * A node that knew only some clocks may learn that the cluster's time is far ahead of the earliest one.
 * Either that clock was wrong, or the others have jumped. A node that has run longer knows which, and reports
 * a jump within this time, ms. Until then nothing is removed for its age.
 */
export const CLOCK_REPORT_WAIT_MS = 2000;

/**
 * How many pauses after clock jumps (CLOCK_JUMP_REST_MS) a node remembers, to recognise one that is reported
 * again. Each member reports only one at a time.
 */
const CLOCK_PAUSES_KNOWN_MAX = 64;

/**
 * A node reports its wall clock to all members when it has been set by more than this, ms: little compared
 * with CLOCK_APART_MS, and more than a time server usually corrects.
 */
const CLOCK_SET_MS = 60_000;

const DOUBT =
  'A clock was set forward before this node had heard all members. While it leads, no pair of more than 5 minutes expires, and settings.retain.days removes no log, for an hour at most. Start all members, and check their clocks.';

type PauseReport = Pick<SenderState, 'clockPauseMs' | 'clockPauseId'>;

/**
 * Detects jumps of the cluster's time. The median ignores one wrong clock, but a bad time server sets most
 * clocks at once. So a jump begins a pause in which the time is not trusted, and a person can correct it.
 *
 * After its start, a node knows only some clocks, and so only a range for the cluster's time. The time has
 * jumped if a range is far from the earlier ones. So one wrong clock of three begins no pause, in whichever
 * order the clocks are heard or corrected.
 *
 * A node that restarts loses its pause. So each node reports the rest of its pause to the others, also of a
 * pause that it has only heard of. The reported remaining time is too long by the packet's latency, so nodes
 * that repeat each other's reports would prolong the pause. Therefore a pause has an id, and only the first
 * report of each id counts.
 */
export class ClockJumps {
  /** The part of the last range that the earlier ones allow too. */
  private range: TimeRange = { earliest: -Infinity, latest: Infinity };
  /** The number of clocks that the last range came from. */
  private known = 0;
  /** Until when this node waits for another one to report a pause, monotonic ms: see CLOCK_REPORT_WAIT_MS. */
  private waitsUntil = -Infinity;
  /**
   * Until when this node distrusts the time, monotonic ms, because a known clock has moved forward to another
   * one. Only the unheard clocks can show that this was a correction. The doubt ends when they do. It is not
   * reported, since the leader may know better.
   */
  private doubtsUntil = -Infinity;
  /** This node's `ownAhead` at its first tick, or when it last reported that its clock was set. */
  private reportedAhead: number | null = null;
  /**
   * Of the pauses in which the cluster's time is distrusted, the one that ends last, and its end in monotonic
   * ms.
   */
  private pause = { id: 0, until: -Infinity };
  /** The ids of the last pauses, also of those that have ended. */
  private readonly knownIds: number[] = [];

  /**
   * @param restMs the length of the pause after a jump: see CLOCK_JUMP_REST_MS
   * @param readClocks exchanges a packet with each member. A follower hears only its leader. Without this it
   * would see the same jump at the next election, and begin the pause again.
   */
  constructor(
    private readonly clocks: Pick<MemberClocks, 'range' | 'known' | 'unheard' | 'apart' | 'ownAhead'>,
    private readonly clock: Clock,
    private readonly wallClock: Clock,
    private readonly restMs: number,
    private readonly readClocks: () => void,
  ) {}

  /**
   * Returns the time that most clocks of the cluster have reached; null while it is unknown or distrusted.
   * Call this every few ms.
   */
  trustedTime(): number | null {
    const { range, known } = this.clocks;
    const last = this.range;
    const now = this.clock.now();
    const isLater = range.earliest > last.latest + CLOCK_APART_MS;
    // The clock of a new member may move the median. A move back makes no log older.
    const isEarlier = range.latest < last.earliest - CLOCK_APART_MS && known <= this.known;
    if (isLater || isEarlier) this.pauseFor(this.restMs);
    else if (last.earliest > -Infinity && range.earliest > last.earliest + CLOCK_APART_MS) {
      this.waitsUntil = now + CLOCK_REPORT_WAIT_MS;
      if (known === this.known) this.doubtsUntil = now + this.restMs;
    }
    if (now < this.doubtsUntil && this.clocks.unheard === 0 && this.clocks.apart === null)
      this.doubtsUntil = now;
    this.range = { earliest: nearestIn(range, last.earliest), latest: nearestIn(range, last.latest) };
    this.known = known;
    const isTrusted =
      this.pauseMs === 0 && now >= Math.max(this.waitsUntil, this.doubtsUntil) && range.earliest > -Infinity;
    return isTrusted ? Math.round(now + range.earliest) : null;
  }

  /**
   * Called every few ms. Reports this node's clock to all members after it was set. Other followers would
   * otherwise keep counting a corrected clock as wrong, and take the next wrong one for a majority.
   */
  tick(): void {
    const { ownAhead } = this.clocks;
    if (Math.abs(ownAhead - (this.reportedAhead ??= ownAhead)) <= CLOCK_SET_MS) return;
    this.reportedAhead = ownAhead;
    this.readClocks();
  }

  /** Adopts the pause that a member's packet reports, unless it is known already. */
  reported({ clockPauseMs, clockPauseId }: PauseReport): void {
    if (clockPauseMs === undefined || clockPauseId === undefined) return;
    if (!this.knownIds.includes(clockPauseId))
      this.pauseFor(Math.min(clockPauseMs, this.restMs), clockPauseId);
  }

  /**
   * The fields of this node's election packets that report its pause after a jump; empty if there is no
   * pause.
   */
  get report(): PauseReport {
    const { pauseMs, pause } = this;
    return pauseMs === 0 ? {} : { clockPauseMs: pauseMs, clockPauseId: pause.id };
  }

  /**
   * For `info`: until when the cluster's time is distrusted after a jump, and what to do; null while it is
   * trusted.
   */
  get warning(): string | null {
    const { pauseMs } = this;
    if (pauseMs === 0) return this.clock.now() < this.doubtsUntil ? DOUBT : null;
    const until = new Date(this.wallClock.now() + pauseMs).toISOString().replace(/\.\d+/, '');
    return `The cluster’s time has jumped. No pair of more than 5 minutes expires, and settings.retain.days removes no log for ${Math.ceil(pauseMs / 60_000)} min, until ${until} by this node’s clock. Check the clocks of all members before then.`;
  }

  /**
   * Distrusts the cluster's time for at least `ms` from now.
   *
   * @param id identifies the pause. A new pause takes as its id its end time by this node's wall clock. The
   * id is never read as a time, so that clock may be wrong.
   */
  private pauseFor(ms: number, id = this.wallClock.now() + ms): void {
    if (this.knownIds.push(id) > CLOCK_PAUSES_KNOWN_MAX) this.knownIds.shift();
    const addedMs = ms - this.pauseMs;
    if (addedMs > 0) this.pause = { id, until: this.clock.now() + ms };
    if (addedMs > CLOCK_SAME_JUMP_MS) this.readClocks();
  }

  private get pauseMs(): number {
    return Math.max(0, Math.ceil(this.pause.until - this.clock.now()));
  }
}

function nearestIn({ earliest, latest }: TimeRange, time: number): number {
  return Math.max(earliest, Math.min(time, latest));
}
