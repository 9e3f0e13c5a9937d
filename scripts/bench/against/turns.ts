import { ratioOf } from '../report/comparison';
import { median, rounded } from '../report/percentiles';
import type { Row } from '../Run';
import type { PairedLoad } from './loads';

/** `now` is the working tree, and `before` is the commit. */
export type SideName = 'now' | 'before';
export type Both<T> = Readonly<Record<SideName, T>>;

/** Does the work for one side after the other. The working tree is the first in odd rounds. */
export async function inOrder<T>(round: number, work: (side: SideName) => Promise<T>): Promise<Both<T>> {
  return round % 2 === 1
    ? { now: await work('now'), before: await work('before') }
    : { before: await work('before'), now: await work('now') };
}

/** Loads the sides alternately, and returns the figures of the turns after the warm-up. */
export async function takeTurns(
  { warmup, seconds, turnMs }: Pick<PairedLoad, 'warmup' | 'seconds' | 'turnMs'>,
  round: number,
  turn: (side: SideName) => Promise<number>,
): Promise<Both<number>[]> {
  const turnsIn = (time: number): number => Math.ceil((1000 * time) / turnMs);
  const turns: Both<number>[] = [];
  while (turns.length < turnsIn(warmup) + turnsIn(seconds)) turns.push(await inOrder(round, turn));
  return turns.slice(turnsIn(warmup));
}

/** A round yields the median of its turns' ratios. The row has the median and range of the rounds. */
export function rowOf(
  { name, figure }: Pick<PairedLoad, 'name' | 'figure'>,
  commit: string,
  rounds: readonly (readonly Both<number>[])[],
): Row {
  const ofRounds = (of: (turn: Both<number>) => number | null): number[] =>
    rounds.flatMap((turns) => median(turns.flatMap((turn) => of(turn) ?? [])) ?? []);
  const figureOf = (side: SideName): number | null => {
    const middle = median(ofRounds((turn) => turn[side]));
    return middle === null ? null : rounded(middle, figure === 'rate' ? 0 : 1);
  };
  const ratios = ofRounds(({ now, before }) => ratioOf(now, before));
  const sorted = ratios.toSorted((a, b) => a - b);
  return {
    measure: 'against',
    ...{ commit, load: name, figure: figure === 'rate' ? 'rate' : 'p95_ms' },
    ...{ now: figureOf('now'), before: figureOf('before'), ratio: median(ratios) },
    ...{ min_ratio: sorted[0] ?? null, max_ratio: sorted.at(-1) ?? null, rounds: ratios.length },
  };
}
