import { SLOW_WRITE_MS_MAX } from '../../limits/disk';

/**
 * The number of its latest disk writes whose duration a node remembers. So a single slow write soon stops
 * counting.
 */
export const WRITE_TIMES_REMEMBERED = 8;

/**
 * How long, in ms, a node remembers the duration of a disk write. So a single slow write soon stops counting.
 */
export const WRITE_TIME_REMEMBERED_MS = 60_000;

/**
 * The number of consecutive syncs that can delay a node's next packet. Replacing the store's marker file
 * takes two syncs, and an append may follow. Once the members have changed, every term begins with those
 * three: on the leader, and then on its followers.
 */
export const WRITES_IN_A_ROW = 3;

/**
 * The duration in ms below which a disk write is ignored. Even WRITES_IN_A_ROW such writes cannot delay a
 * heartbeat past the election timeout.
 */
export function quickWriteMs(timing: {
  readonly heartbeat: number;
  readonly electionTimeout: number;
}): number {
  return (timing.electionTimeout - timing.heartbeat) / WRITES_IN_A_ROW;
}

/**
 * How long writes to disk take, in ms: measured for this node, reported for the other members. A node that
 * waits for its disk neither sends nor receives, and that must not count as silence of a leader.
 *
 * For each node the slowest of its last WRITE_TIMES_REMEMBERED writes counts, for WRITE_TIME_REMEMBERED_MS.
 * So a disk that was slow once does not slow down elections for long. A quick write counts as 0, and changes
 * no timeout.
 */
export class WriteTimes {
  private readonly own: { readonly endedAt: number; readonly ms: number }[] = [];
  private readonly ofOthers = new Map<string, number>();

  /** @param quickMs writes that take less than this change no timeout. */
  constructor(private readonly quickMs: number) {}

  /** A write of this node took this time. */
  measured(ms: number, now: number): void {
    this.own.push({ endedAt: now, ms });
    if (this.own.length > WRITE_TIMES_REMEMBERED) this.own.shift();
  }

  /** How long this node's writes take. */
  ofSelf(now: number): number {
    let slowest = 0;
    for (const { endedAt, ms } of this.own)
      if (now - endedAt < WRITE_TIME_REMEMBERED_MS) slowest = Math.max(slowest, ms);
    return this.counted(slowest);
  }

  /** A member reported how long its writes take. */
  reported(member: string, ms: number): void {
    this.ofOthers.set(member, this.counted(ms));
  }

  /** How long a member's writes take, by its last report. */
  of(member: string): number {
    return this.ofOthers.get(member) ?? 0;
  }

  /** The other member with the slowest writes; null where all are quick. */
  get slowest(): { readonly member: string; readonly ms: number } | null {
    let slowest: { member: string; ms: number } | null = null;
    for (const [member, ms] of this.ofOthers) if (ms > (slowest?.ms ?? 0)) slowest = { member, ms };
    return slowest;
  }

  private counted(ms: number): number {
    return ms < this.quickMs ? 0 : Math.min(Math.round(ms), SLOW_WRITE_MS_MAX);
  }
}
