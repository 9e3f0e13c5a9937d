import { generateKeyPair } from '../../../../src/config/members/keyPair';
import { memberAddressSchema } from '../../../../src/config/members/memberAddress';

const ENDPOINT = 'tcp://10.0.0.4:2000/';

test('a key that no node can have is refused as mistyped', () => {
  const { publicKey } = generateKeyPair();
  for (const key of [`05${publicKey.slice(2)}`, `${publicKey.slice(0, -1)}g`])
    expect(memberAddressSchema.safeParse(ENDPOINT + key).error?.issues[0]?.message).toMatch(
      /^has a mistyped key, which no node can have: copy the publicKey/,
    );
});

test('the key of a node is accepted', () => {
  const address = ENDPOINT + generateKeyPair().publicKey;
  expect(memberAddressSchema.parse(address)).toBe(address);
});
