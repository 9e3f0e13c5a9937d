import { medianRows, ratioRows, type RoundLevel } from '../../../scripts/bench/report/comparison';
import { OURS } from '../../../scripts/bench/Run';

function level(system: string, round: number, rate: number, ms: number | null): RoundLevel {
  return { system, round, inflight: 64, rate, p50_ms: ms, p99_ms: ms === null ? null : 2 * ms };
}

const ROUNDS = [
  ...[level(OURS, 1, 100, 1), level('etcd', 1, 50, 2)],
  ...[level('etcd', 2, 400, 1), level(OURS, 2, 200, 2)],
  ...[level(OURS, 3, 900, 3), level('etcd', 3, 300, 12)],
];

test('medianRows gives one row for each system of three rounds', () => {
  expect(medianRows(ROUNDS)).toEqual([
    { measure: 'median', system: OURS, inflight: 64, rounds: 3, rate: 200, p50_ms: 2, p99_ms: 4 },
    { measure: 'median', system: 'etcd', inflight: 64, rounds: 3, rate: 300, p50_ms: 2, p99_ms: 4 },
  ]);
});

test('ratioRows divides figures of the same round, in whichever order the systems ran', () => {
  expect(ratioRows(ROUNDS)).toEqual([
    {
      ...{ measure: 'ratio', to: 'etcd', inflight: 64, rounds: 3 },
      ...{ median_rate: 2, min_rate: 0.5, max_rate: 3, all_rates: [2, 0.5, 3] },
      ...{ median_p50: 0.5, median_p99: 0.5 },
    },
  ]);
});

test('ratioRows gives no ratio to a peer that had no answer within its level', () => {
  expect(ratioRows([level(OURS, 1, 100, 1), level('etcd', 1, 0, null)])).toMatchObject([
    { median_rate: null, min_rate: null, all_rates: [], median_p50: null },
  ]);
});
