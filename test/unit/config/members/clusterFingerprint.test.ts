import { clusterFingerprint } from '../../../../src/config/members/clusterFingerprint';

const keys = ['02aa', '03bb', '02cc'];

test('the fingerprint ignores the order and case of the keys, and does not change the list', () => {
  const reversed = [...keys].reverse();
  const fingerprint = clusterFingerprint(keys);
  expect(fingerprint).toMatch(/^[0-9a-f]{64}$/);
  expect(clusterFingerprint(reversed)).toBe(fingerprint);
  expect(clusterFingerprint(keys.map((key) => key.toUpperCase()))).toBe(fingerprint);
  expect(reversed).toEqual(['02cc', '03bb', '02aa']);
});

test.each([[['02aa', '03bb']], [['02aa', '03bb', '02cd']], [['02aa03bb', '02cc']], [[]]])(
  'the fingerprint differs for other members: %j',
  (others) => {
    expect(clusterFingerprint(others)).not.toBe(clusterFingerprint(keys));
  },
);

test('the fingerprint of known keys is unchanged, since stores on disk contain it', () => {
  expect(clusterFingerprint(keys)).toBe('6ed6af4e77191ea840efc8308cf7126ccffebc1181d77b92b5c65c35c77b6c65');
});
