import { ownSeed } from './ownSeed';

/** jest's `--shard`, counted from 1. */
export interface Share {
  readonly shardIndex: number;
  readonly shardCount: number;
}

/** Set by jest/PlainEnvironment. A run without `--shard` is the only share. */
declare const shareOfRun: Share;

/** The cases of this share, for a file that is in every share. The shares take them in turn. */
export function casesOfShare<T>(cases: readonly T[], { shardIndex, shardCount } = shareOfRun): T[] {
  return cases.filter((_, at) => at % shardCount === shardIndex - 1);
}

/** Seeds in a row that depend on CI_SEED. No other share has them. */
export function newSeeds(count: number, { shardIndex } = shareOfRun): number[] {
  return Array.from({ length: count }, (_, at) => ownSeed() + shardIndex * count + at);
}
