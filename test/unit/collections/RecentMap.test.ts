import { RecentMap } from '../../../src/collections/RecentMap';

test('a RecentMap forgets a value after twice its weight in other keys, however often one key is set', () => {
  const map = new RecentMap<string, number>(10);
  map.set('first', 1, 5);
  for (let value = 0; value < 100; value++) map.set('second', value, 5);
  map.set('third', 3, 5);
  expect(map.get('first')).toBe(1);
  map.set('fourth', 4, 5);
  expect(['first', 'second', 'third', 'fourth'].map((key) => map.get(key))).toEqual([undefined, 99, 3, 4]);
});
