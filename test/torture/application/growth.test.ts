import { findGrowth, growthTable, SAMPLES_MIN, type Samples, type Usage } from './growth';

const LEVEL: Usage = { 'live MB': 30, 'resident MB': 150, descriptors: 80, 'disk MB': 6 };

function samples(change: (at: number) => Partial<Usage>, length = 30): Samples {
  return new Map([['node-0', Array.from({ length }, (_, at) => ({ ...LEVEL, ...change(at) }))]]);
}

test.each([
  ['live MB', 1, '30 to 50'],
  ['resident MB', 5, '150 to 250'],
  ['descriptors', 3, '80 to 140'],
  ['disk MB', 0.5, '6 to 16'],
] as const)('a process whose %s rise by %d with each sample fails', (figure, step, range) => {
  const rising = samples((at) => ({ [figure]: LEVEL[figure] + at * step }));
  expect(findGrowth(rising)).toEqual([`node-0 grew from ${range} ${figure}`]);
});

test('a disk that each trim frees again passes', () => {
  expect(findGrowth(samples((at) => ({ 'disk MB': 6 + 10 * (at % 7) })))).toEqual([]);
});

test('a disk that each trim frees only in part fails', () => {
  expect(findGrowth(samples((at) => ({ 'disk MB': at + 10 * (at % 7) })))).toHaveLength(1);
});

test('a process with too few samples fails', () => {
  expect(findGrowth(samples(() => ({}), SAMPLES_MIN - 1))).toEqual([
    `node-0 has only ${SAMPLES_MIN - 1} samples`,
  ]);
});

test('the table has the early and the late value of each figure', () => {
  const [, row] = growthTable(samples((at) => ({ descriptors: at })));
  expect(row).toMatch(/node-0 +30 -> 30 +150 -> 150 +0 -> 20 +6 -> 6$/);
});
