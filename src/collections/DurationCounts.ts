/**
 * The first bucket's upper bound, ms, and the number of buckets. Each bound is twice the one before, up to 8
 * s.
 */
const FIRST_MS = 0.25;
const BOUNDED = 16;

/** Upper bounds of the buckets, ms. One more bucket has the longer durations. */
export const DURATION_BOUNDS_MS: readonly number[] = Array.from(
  { length: BOUNDED },
  (_, bucket) => FIRST_MS * 2 ** bucket,
);

/**
 * Counts durations in buckets. This is called tens of thousands of times a second, so it only keeps plain
 * numbers.
 */
export class DurationCounts {
  /** The sum of all durations, ms. */
  totalMs = 0;
  private readonly buckets = new Array<number>(BOUNDED + 1).fill(0);

  /** Counts a duration, ms. */
  took(ms: number): void {
    this.totalMs += ms;
    const bucket = bucketOf(ms);
    this.buckets[bucket] = (this.buckets[bucket] ?? 0) + 1;
  }

  /** For each bound, the number of durations up to it. The last value is the number of all durations. */
  get cumulative(): number[] {
    let count = 0;
    return this.buckets.map((inBucket) => (count += inBucket));
  }
}

function bucketOf(ms: number): number {
  const firsts = Math.ceil(ms / FIRST_MS);
  if (firsts <= 1) return 0;
  // Long durations must not reach Math.clz32, which truncates its argument to 32 bits.
  return firsts > 2 ** BOUNDED ? BOUNDED : 32 - Math.clz32(firsts - 1);
}
