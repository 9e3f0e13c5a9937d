import { keyHashOf } from '../../../../src/shared/consumers/keyHash';

const hashOf = keyHashOf({ generation: '0123456789abcdef', order: 'key' });

test('the hash of a key stays as it is in saved records', () => {
  expect(['a', 'order/17', '€😀'].map(hashOf)).toEqual(['Nd36IDKU5fhD', 'IC8_PAni354C', 'vxFwuDP1JqWA']);
});

test('the hash of a key differs between generations', () => {
  expect(keyHashOf({ generation: '0123456789abcdee', order: 'key' })('a')).not.toBe(hashOf('a'));
});

test('each half of the hash collides for similar keys about as seldom as 32 random bits', () => {
  const hashes = Array.from({ length: 50_000 }, (_, n) => hashOf(`order/${n}`));
  for (const half of [0, 6])
    expect(new Set(hashes.map((each) => each.slice(half, half + 6))).size).toBeGreaterThan(49_996);
});
