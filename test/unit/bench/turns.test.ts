import { rowOf, takeTurns } from '../../../scripts/bench/against/turns';

const LOAD = { name: 'appends', figure: 'rate', warmup: 0.2, seconds: 0.4, turnMs: 200 } as const;

const turn = (now: number, before: number) => ({ now, before });

test.each([
  [1, [turn(3, 4), turn(5, 6)]],
  [2, [turn(4, 3), turn(6, 5)]],
])('takeTurns alternates the sides in the order of round %i, and drops the warm-up', async (round, turns) => {
  let count = 0;
  expect(await takeTurns(LOAD, round, () => Promise.resolve(++count))).toEqual(turns);
});

describe('rowOf', () => {
  test('takes the median of the ratios of the turns, not the ratio of their medians', () => {
    const row = rowOf(LOAD, 'abc', [[turn(90, 100), turn(900, 1000), turn(100, 500)]]);
    expect(row).toMatchObject({ now: 100, before: 500, ratio: 0.9 });
  });

  test('gives the median and the range of several rounds', () => {
    const row = rowOf(LOAD, 'abc', [[turn(12, 1)], [turn(2, 1)], [turn(3, 1)], [turn(4, 1)]]);
    expect(row).toMatchObject({ ratio: 3.5, min_ratio: 2, max_ratio: 12, rounds: 4 });
  });

  test('has no figures if all rounds were left out', () => {
    expect(rowOf(LOAD, 'abc', [])).toMatchObject({ now: null, ratio: null, min_ratio: null, rounds: 0 });
  });
});
