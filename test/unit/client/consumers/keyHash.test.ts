import { keyHashOf } from '../../../../src/client/consumers/keyHash';

const hashOf = keyHashOf({ generation: '0123456789abcdef', order: 'key' });

test('the hash of a key stays as it is in saved records', () => {
  expect(['a', 'order/17', '€😀'].map(hashOf)).toEqual([
    '1jqxjkd.1qkfuoa',
    '4ft5l4.1fayffr',
    '1u8tkdr.6abwwf',
  ]);
});

test('the hash of a key differs between generations', () => {
  expect(keyHashOf({ generation: '0123456789abcdee', order: 'key' })('a')).not.toBe(hashOf('a'));
});

test('each half of the hash collides for similar keys about as seldom as 32 random bits', () => {
  const halves = Array.from({ length: 50_000 }, (_, n) => hashOf(`order/${n}`).split('.'));
  for (const half of [0, 1]) expect(new Set(halves.map((each) => each[half])).size).toBeGreaterThan(49_996);
});
