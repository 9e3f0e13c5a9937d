import { z } from 'zod';
import { isDemoKey } from './demoCluster';
import { isPublicKey, PUBLIC_KEY_HEX_LENGTH } from './keyPair';
import { buildMember, isLoopback, parseAddress } from './Member';

const KEY_WANTED = `the publicKey of ${PUBLIC_KEY_HEX_LENGTH} hex digits that npx mokka-cluster gen-keys prints`;

const ALLOWED =
  'must be tcp://HOST:PORT/KEY: HOST a name, an IPv4 address or an IPv6 address in brackets (not 0.0.0.0 or ::), ' +
  `PORT 1 to 65535, KEY ${KEY_WANTED}`;

/**
 * The message for a demo key at an address that other machines can reach. Everybody knows the key's secret,
 * and can pose as that member.
 */
const DEMO_KEY_REFUSED =
  'has a demo key, whose secret is public, and other machines can reach it: make keys with npx mokka-cluster gen-keys';

/**
 * The address of a new member, `tcp://host:port/publicKey`. The result is in its canonical form. No message
 * repeats the text, since it may contain a secret by mistake.
 */
export const memberAddressSchema = z.string(ALLOWED).transform((text, context) => {
  const slash = text.lastIndexOf('/');
  const endpoint = parseAddress(text.slice(0, Math.max(slash, 0)));
  const publicKey = text.slice(slash + 1).toLowerCase();
  if (parseAddress(text) !== null)
    context.addIssue(`has no key: it must be tcp://HOST:PORT/KEY, KEY ${KEY_WANTED}`);
  else if (endpoint === null) context.addIssue(ALLOWED);
  else if (publicKey.length !== PUBLIC_KEY_HEX_LENGTH)
    context.addIssue(`has a wrong key, of ${publicKey.length} characters: it must be ${KEY_WANTED}`);
  else if (!isPublicKey(publicKey))
    context.addIssue(`has a mistyped key, which no node can have: copy ${KEY_WANTED}`);
  else if (isDemoKey(publicKey) && !isLoopback(endpoint.host)) context.addIssue(DEMO_KEY_REFUSED);
  else return buildMember(endpoint.host, endpoint.port, publicKey).address;
  return z.NEVER;
});
