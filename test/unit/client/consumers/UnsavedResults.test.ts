import { UnsavedResults } from '../../../../src/client/consumers/UnsavedResults';

test.each([
  [0, 'a:30 b:20'],
  [1, 'b:20 a:30'],
  [2, 'a:30'],
  [3, ''],
])('unsaved results, after a save up to request %d, are reported as %j', (number, report) => {
  const unsaved = new UnsavedResults();
  unsaved.add(1, { done: [10], keys: ['a'], results: [] });
  unsaved.add(2, { done: [20], keys: ['b'], results: [] });
  unsaved.add(3, { done: [30], keys: ['a'], results: [] });
  unsaved.savedTo(number);
  expect(unsaved.format((key) => key)).toBe(report);
});
