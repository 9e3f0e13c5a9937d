import { requireOwnersAlone } from '../../../../src/config/members/keyFile';
import { StartError } from '../../../../src/shared/errors';

const check = (uid: number, mode: string) => (): void =>
  requireOwnersAlone('key', { uid, mode: parseInt(mode, 8) }, (why) => new StartError('BAD_KEY', why));

test.each([
  [0, '0440'],
  [0, '0640'],
  [0, '0600'],
  [1000, '0400'],
])('a secret file of user %i with mode %s is accepted', (uid, mode) => {
  expect(check(uid, mode)).not.toThrow();
});

test.each([
  [1000, '0640'],
  [1000, '0440'],
  [0, '0660'],
  [0, '0450'],
  [0, '0444'],
])('a secret file of user %i with mode %s is refused', (uid, mode) => {
  expect(check(uid, mode)).toThrow(`is open to other users (mode ${mode})`);
});

test('a plain user with a readable file of root is not advised a mode that only root can read', () => {
  const getuid = jest.spyOn(process, 'getuid').mockReturnValue(1000);
  try {
    expect(check(0, '0644')).toThrow(/0640 or 0440.*fsGroup/);
    expect(check(1000, '0644')).toThrow('chmod 600 key');
  } finally {
    getuid.mockRestore();
  }
});
