import { RecentValues } from '../../../src/collections/RecentValues';

test.each([
  ['more than its count', [1, 1, 1, 1], [1, 2, 3]],
  ['more than its bytes', [4, 4, 6], [1, 2]],
  ['one over its bytes', [1, 11], [1]],
])('of %s values, RecentValues keeps the newest that fit, and at least one', (_, sizes, kept) => {
  const values = new RecentValues<number, number>(3, 10);
  for (const [key, bytes] of sizes.entries()) values.add(key, key, bytes);
  expect(sizes.flatMap((_, key) => values.get(key) ?? [])).toEqual(kept);
});
