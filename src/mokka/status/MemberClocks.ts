import { ENTRY_NUMBER_MAX } from '../../entry/Entry';
import { CLOCK_APART_MS } from '../../limits/trims';
import { MEMBER_REPORT_MS } from '../../limits/reads';
import type { Clock } from '../context';

/** A reading of a peer's wall clock: ms ahead of this node's monotonic clock, which nobody sets. */
interface SeenClock {
  readonly ahead: number;
  readonly at: number;
}

/** Bounds of the cluster's time, in ms ahead of this node's monotonic clock. Either may be infinite. */
export interface TimeRange {
  readonly earliest: number;
  readonly latest: number;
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
    private readonly members: { readonly voters: readonly string[] },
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

  /** How many voters have sent nothing since this node started. */
  get unheard(): number {
    return this.members.voters.filter((voter) => voter !== this.self && !this.peers.has(voter)).length;
  }

  /** The time of the cluster, by the known clocks. */
  now(): number {
    return Math.round(this.clock.now() + this.aheadAt(this.aheads.length >> 1));
  }

  /**
   * The bounds of the cluster's time, whatever the clocks of the voters show that this node has not heard. If
   * it knows two of three clocks, these two are the bounds. If it knows all, both bounds are the median.
   */
  get range(): TimeRange {
    const { peers, ownAhead, unheard } = this;
    const middle = (peers.size + unheard) >> 1;
    return {
      earliest: middle < unheard ? -Infinity : this.aheadAt(middle - unheard, ownAhead),
      latest: middle > peers.size ? Infinity : this.aheadAt(middle, ownAhead),
    };
  }

  /**
   * The date of new entries: this node's clock, unless the others show that it is wrong, or may be too early.
   */
  readonly dates: Clock = {
    now: () => {
      const own = this.wallClock.now();
      const now = this.clock.now();
      const time = Math.round(now + this.aheadAt((this.aheads.length + 1) >> 1, own - now));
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
    const early = first.ahead - median.ahead;
    const late = last.ahead - median.ahead;
    const [wrong, ms] = -early > late ? [first, early] : [last, late];
    if (Math.abs(ms) <= CLOCK_APART_MS) return null;
    return { members: clocks.length === 2 ? [first.member, second.member] : [wrong.member], ms };
  }

  /** Sorts all known clocks, with the own one, and returns the `ahead` of the one at a position, from 0. */
  private aheadAt(earlier: number, ownAhead = this.ownAhead): number {
    const { aheads } = this;
    // `aheads` lacks this node's clock. Clamping that clock between two neighbours in the list gives the same
    // result as sorting it in.
    return Math.max(aheads[earlier - 1] ?? -Infinity, Math.min(ownAhead, aheads[earlier] ?? Infinity));
  }

  private sort(): void {
    this.aheads = [...this.peers.values()].map(({ ahead }) => ahead).sort((a, b) => a - b);
  }

  /** How many ms this node's wall clock is ahead of its monotonic clock. */
  get ownAhead(): number {
    return this.wallClock.now() - this.clock.now();
  }
}
