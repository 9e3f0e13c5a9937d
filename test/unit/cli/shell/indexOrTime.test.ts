import { indexOrTime } from '../../../../src/cli/shell/indexOrTime';

const NOW = Date.UTC(2026, 10, 27);
afterEach(() => jest.restoreAllMocks());

test.each([
  ['2026', 2026],
  ['2026-11-27', new Date(2026, 10, 27)],
  ['2026-11-27 16:34:29.458', new Date(2026, 10, 27, 16, 34, 29, 458)],
  ['2026-11-27T00:00Z', new Date(NOW)],
  ['2026-11-27T05:30:00+05:30', new Date(NOW)],
  ['2026-11-27 01:00:00.000123+01', new Date(NOW)],
  ['2026-11-26 21:00:00-03', new Date(NOW)],
  ['15m', new Date(NOW - 900_000)],
  ['7d', new Date(Date.UTC(2026, 10, 20))],
])('--from %s means %p', (text, value) => {
  jest.spyOn(Date, 'now').mockReturnValue(NOW);
  expect(indexOrTime('--from', text)).toEqual(value);
});

test.each(['', '0', '11/27/2026', '2w', '999999999999d'])('--from %p is refused', (text) =>
  expect(() => indexOrTime('--from', text)).toThrow('--from must be an index'),
);

test.each(['2026-02-30', '2026-27-11', '2026-11-27 25:00'])('--from %s is refused as impossible', (text) =>
  expect(() => indexOrTime('--from', text)).toThrow('no such date or time'),
);
