import { OURS, type Row } from '../Run';
import { median, rounded } from './percentiles';

/** The result of one system in one round, at one number of adds in flight. */
export interface RoundLevel {
  readonly system: string;
  readonly round: number;
  readonly inflight: number;
  readonly rate: number;
  readonly p50_ms: number | null;
  readonly p99_ms: number | null;
}

type Figure = 'rate' | 'p50_ms' | 'p99_ms';

/** The medians of each system's rounds, by the number in flight. */
export function medianRows(levels: readonly RoundLevel[]): Row[] {
  return groupsOf(levels).map(({ system, inflight, rounds }) => {
    const of = (figure: Figure): number | null => median(rounds.flatMap((level) => level[figure] ?? []));
    return {
      measure: 'median',
      ...{ system, inflight, rounds: rounds.length },
      ...{ rate: of('rate'), p50_ms: of('p50_ms'), p99_ms: of('p99_ms') },
    };
  });
}

/**
 * Our figures divided by each peer's. The noise of a shared machine affects neighbouring figures alike, so each
 * ratio is of one round. A rate above 1 and a latency below 1 are in our favour.
 */
export function ratioRows(levels: readonly RoundLevel[], ourSystem = OURS): Row[] {
  const ours = levels.filter(({ system }) => system === ourSystem);
  const peers = levels.filter(({ system }) => system !== ourSystem);
  return groupsOf(peers).map(({ system, inflight, rounds }) => {
    const of = (figure: Figure): number[] =>
      rounds.flatMap((peer) => {
        const own = ours.find((level) => level.round === peer.round && level.inflight === inflight);
        return ratioOf(own?.[figure] ?? null, peer[figure]) ?? [];
      });
    const rates = of('rate');
    const sorted = rates.toSorted((a, b) => a - b);
    return {
      measure: 'ratio',
      ...{ to: system, inflight, rounds: rounds.length },
      ...{ median_rate: median(rates), min_rate: sorted[0] ?? null, max_rate: sorted.at(-1) ?? null },
      ...{ all_rates: rates, median_p50: median(of('p50_ms')), median_p99: median(of('p99_ms')) },
    };
  });
}

/** Null where a figure is missing, or the divisor is 0: a short level may have no answer. */
export function ratioOf(figure: number | null, divisor: number | null): number | null {
  return figure === null || divisor === null || divisor === 0 ? null : rounded(figure / divisor);
}

function groupsOf(
  levels: readonly RoundLevel[],
): { system: string; inflight: number; rounds: RoundLevel[] }[] {
  const systems = [...new Set(levels.map(({ system }) => system))];
  return [...new Set(levels.map(({ inflight }) => inflight))].flatMap((inflight) =>
    systems.map((system) => ({
      system,
      inflight,
      rounds: levels.filter((level) => level.system === system && level.inflight === inflight),
    })),
  );
}
