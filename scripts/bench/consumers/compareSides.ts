import { median, rounded } from '../report/percentiles';
import type { Run } from '../Run';

/** One of the things that a row compares. */
export interface Side {
  readonly name: string;
  /** Returns the figure of a round. */
  readonly measure: (round: number) => Promise<number>;
}

/**
 * Measures the sides in each of `--rounds`, and each round begins with another one. Reports their figures, and
 * then those of the first side divided by each other's of the same round.
 */
export async function compareSides(
  { options, progress, report }: Run,
  row: string,
  unit: 'rate' | 'p50_ms' | 'p99_ms',
  sides: readonly Side[],
): Promise<void> {
  const results = sides.map((side) => ({ ...side, all: new Array<number>() }));
  for (let round = 1; round <= options.rounds; round++) {
    const first = (round - 1) % sides.length;
    for (const { name, measure, all } of [...results.slice(first), ...results.slice(0, first)]) {
      progress.show(`round ${round}: ${row}, ${name}`);
      all.push(rounded(await measure(round), unit === 'rate' ? 0 : 3));
    }
  }
  for (const { name, all } of results)
    report({ measure: 'consumers', row, of: name, [unit]: median(all), all });
  const [ours, ...others] = results;
  if (ours === undefined) return;
  for (const other of others) {
    const all = ours.all.map((figure, at) => rounded(figure / (other.all[at] ?? NaN)));
    report({ measure: 'consumers', row, of: ours.name, to: other.name, ratio: median(all), all });
  }
}
