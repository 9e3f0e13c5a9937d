import { ENTRY_NUMBER_MAX } from '../../entry/Entry';
import { CLOCK_APART_MS, CLOCK_PAUSES_KNOWN_MAX, CLOCK_SAME_JUMP_MS, MEMBER_REPORT_MS } from '../../limits';
import type { Clock } from '../context';
import type { SenderState } from '../messages/ElectionPacket';

/** A reading of a peer's wall clock: ms ahead of this node's monotonic clock, which nobody sets. */
interface SeenClock {
  readonly ahead: number;
  readonly at: number;
}

/**
 * Members whose clocks are far from the others. `ms` is the difference, which is positive for a clock that is
 * ahead.
 */
export interface ClocksApart {
  /**
   * The public key of the member with the wrong clock. With only two clocks it is not known which one is
   * wrong, and both members are listed.
   */
  readonly members: readonly string[];
  readonly ms: number;
}

/**
 * The wall clocks of a cluster's members, as far as this node knows them. No decision depends on one clock
 * alone: their median counts. An even number of clocks has two in the middle. The later one dates new
 * entries, and the earlier one is the time of the cluster, by which their age is measured. So one wrong clock
 * makes no entry seem older than it is, also while this node knows only two clocks.
 */
export class MemberClocks implements Clock {
  private readonly peers = new Map<string, SeenClock>();
  /** The `ahead` of each peer's clock, in ascending order. */
  private aheads: number[] = [];

  constructor(
    private readonly self: string,
    private readonly clock: Clock,
    private readonly wallClock: Clock,
  ) {}

  /** A peer's packet came that it sent at this time of its wall clock. */
  seen(peer: string, time: number): void {
    const at = this.clock.now();
    this.peers.set(peer, { ahead: time - at, at });
    this.sort();
  }

  /** Keeps the clocks of these peers, and drops those of former members. */
  keep(peers: readonly string[]): void {
    for (const peer of [...this.peers.keys()]) if (!peers.includes(peer)) this.peers.delete(peer);
    this.sort();
  }

  /**
   * How many ms a peer's clock is ahead of this node's, to within a packet's latency; null until a packet of
   * the peer has come.
   */
  offsetOf(peer: string): number | null {
    const seen = this.peers.get(peer);
    return seen === undefined ? null : Math.round(seen.ahead - this.ownAhead);
  }

  /** How many clocks are known, including this node's. */
  get known(): number {
    return this.peers.size + 1;
  }

  /** The time of the cluster. */
  now(): number {
    return this.medianAt(this.aheads.length >> 1);
  }

  /**
   * The date of new entries: this node's clock, unless the others show that it is wrong, or may be too early.
   */
  readonly dates: Clock = {
    now: () => {
      const [own, now] = [this.wallClock.now(), this.clock.now()];
      const time = this.medianAt((this.aheads.length + 1) >> 1, now, own - now);
      // A peer may send any time, even one that is too large for an entry.
      return Math.abs(own - time) > CLOCK_APART_MS ? Math.min(time, ENTRY_NUMBER_MAX) : own;
    },
  };

  /**
   * Of the clocks that were heard lately, the one that is the farthest from the time of the cluster; null:
   * all are within CLOCK_APART_MS of that time.
   */
  get apart(): ClocksApart | null {
    const now = this.clock.now();
    const clocks = [{ member: this.self, ahead: this.ownAhead }];
    for (const [member, { ahead, at }] of this.peers)
      if (now - at < MEMBER_REPORT_MS) clocks.push({ member, ahead });
    clocks.sort((a, b) => a.ahead - b.ahead);
    const [first, second] = clocks;
    const last = clocks.at(-1);
    if (first === undefined || second === undefined || last === undefined) return null;
    const median = clocks[(clocks.length - 1) >> 1] ?? first;
    const [early, late] = [first.ahead - median.ahead, last.ahead - median.ahead];
    const [wrong, ms] = -early > late ? [first, early] : [last, late];
    if (Math.abs(ms) <= CLOCK_APART_MS) return null;
    return { members: clocks.length === 2 ? [first.member, second.member] : [wrong.member], ms };
  }

  /** Sorts all known clocks, with the own one, and returns the time of the one at this position, from 0. */
  private medianAt(earlier: number, now = this.clock.now(), ownAhead = this.ownAhead): number {
    const { aheads } = this;
    // `aheads` lacks this node's clock. Clamping that clock between two neighbours in the list gives the same
    // result as sorting it in.
    const ahead = Math.max(aheads[earlier - 1] ?? -Infinity, Math.min(ownAhead, aheads[earlier] ?? Infinity));
    return Math.round(now + ahead);
  }

  private sort(): void {
    this.aheads = [...this.peers.values()].map(({ ahead }) => ahead).sort((a, b) => a - b);
  }

  private get ownAhead(): number {
    return this.wallClock.now() - this.clock.now();
  }
}

type PauseReport = Pick<SenderState, 'clockPauseMs' | 'clockPauseId'>;

/**
 * Detects jumps of the cluster's time. The median ignores one wrong clock, but a bad time server sets most
 * clocks at once. So a jump begins a pause in which the time is not trusted, and a person can correct it.
 *
 * A node that restarts loses its pause. So each node reports the rest of its pause to the others, also of a
 * pause that it has only heard of. The reported remaining time is too long by the packet's latency, so nodes
 * that repeat each other's reports would prolong the pause. Therefore a pause has an id, and only the first
 * report of each id counts.
 */
export class ClockJumps {
  /** The cluster's time less the monotonic one, and the number of known clocks, when they were last read. */
  private last: { readonly ahead: number; readonly known: number } | null = null;
  /**
   * Of the pauses in which the cluster's time is distrusted, the one that ends last, and its end in monotonic
   * ms.
   */
  private pause = { id: 0, until: -Infinity };
  /** The ids of the last pauses, also of those that have ended. */
  private readonly knownIds: number[] = [];

  /**
   * @param restMs the length of the pause after a jump: see CLOCK_JUMP_REST_MS
   * @param readClocks requests a packet from each member. A follower hears only its leader. Without this it
   * would see the same jump at the next election, and begin the pause again.
   */
  constructor(
    private readonly clocks: Pick<MemberClocks, 'now' | 'known'>,
    private readonly clock: Clock,
    private readonly wallClock: Clock,
    private readonly restMs: number,
    private readonly readClocks: () => void,
  ) {}

  /** Returns the time of the cluster; null while it is distrusted after a jump. Call this every few ms. */
  trustedTime(): number | null {
    const { last, clocks } = this;
    const [time, now, known] = [clocks.now(), this.clock.now(), clocks.known];
    const ahead = time - now;
    this.last = { ahead, known };
    if (last !== null && Math.abs(ahead - last.ahead) > CLOCK_APART_MS) {
      // The median also moves when a node first hears another. A move back makes no log older.
      const isHarmless = known > last.known && ahead < last.ahead;
      if (!isHarmless) this.pauseFor(this.restMs);
    }
    return this.pauseMs > 0 ? null : time;
  }

  /** Adopts the pause that a member's packet reports, unless it is known already. */
  reported({ clockPauseMs, clockPauseId }: PauseReport): void {
    if (clockPauseMs === undefined) return;
    const ms = Math.min(clockPauseMs, this.restMs);
    // For earlier releases: they send no id. They report only jumps that they saw themselves, so such a
    // report never repeats one of this node.
    if (clockPauseId === undefined) {
      if (ms > this.pauseMs) this.pauseFor(ms);
    } else if (!this.knownIds.includes(clockPauseId)) this.pauseFor(ms, clockPauseId);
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
    if (pauseMs === 0) return null;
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
