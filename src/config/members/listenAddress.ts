import { isIPv6 } from 'node:net';
import { badConfig, quote } from '../input/faults';
import { isDemoKey } from './demoCluster';
import { isLoopback, keyOf, parseHost, PORT_MAX } from './Member';

/** Where a node listens for members, if not at the address that they dial. */
export interface ListenAddress {
  /** A host name or an IP address without brackets; 0.0.0.0 or :: for all addresses of the machine. */
  readonly host: string;
  /** The port to listen on; null for the port that the members dial. */
  readonly port: number | null;
}

/**
 * Names both variables of the listen address, for error messages. A node gets only the value, and does not
 * know which variable had it.
 */
export const LISTEN_VARIABLES = 'MOKKA_LISTEN_ADDRESS or LISTEN_ADDRESS';

const HOST_AND_PORT = /^(?<host>\[[^\]]*\]|[^:]+)(?::(?<port>[1-9]\d{0,4}))?$/;

const ALLOWED =
  'must be HOST or HOST:PORT, like 0.0.0.0 or [::]:2000: HOST a name, an IPv4 address or an IPv6 address in brackets, ' +
  `PORT 1 to ${PORT_MAX}`;

/**
 * The message for a listen address that would expose a cluster with a demo key. Everybody knows that key's
 * secret, and can pose as its member.
 */
const DEMO_KEY_REFUSED =
  'must be 127.0.0.1, [::1] or localhost while a member has a demo key, whose secret is public: unset it, or make ' +
  'keys with npx mokka-cluster gen-keys';

/**
 * Reads `HOST[:PORT]`. Spaces around it are ignored.
 *
 * @param members the addresses of the members, with their keys
 * @param setting where the text is from, for the message
 * @throws StartError BAD_CONFIG for any other text, and when other machines would reach a cluster with a demo
 * key.
 */
export function readListenAddress(
  text: string,
  members: readonly string[],
  setting: { readonly source: string; readonly path: string },
): ListenAddress {
  const refused = (message: string): Error =>
    badConfig(setting.source, [{ path: setting.path, message: `${message} (it is ${quote(text)})` }]);
  const parts = HOST_AND_PORT.exec(text.trim())?.groups;
  const host = parts?.host === undefined ? null : (unspecified(parts.host) ?? parseHost(parts.host));
  const port = parts?.port === undefined ? null : Number(parts.port);
  if (host === null || (port ?? 0) > PORT_MAX) throw refused(ALLOWED);
  if (!isLoopback(host) && members.some((address) => isDemoKey(keyOf({ address }))))
    throw refused(DEMO_KEY_REFUSED);
  return { host, port };
}

/** {@link readListenAddress} for the environment's variable. */
export function readListenVariable(text: string, members: readonly { address: string }[]): ListenAddress {
  const addresses = members.map(({ address }) => address);
  return readListenAddress(text, addresses, { source: 'environment', path: LISTEN_VARIABLES });
}

/** 0.0.0.0 or ::, if the host means all addresses of a machine; else null. */
function unspecified(host: string): string | null {
  if (host === '0.0.0.0') return host;
  return /^\[[0:]+\]$/.test(host) && isIPv6(host.slice(1, -1)) ? '::' : null;
}
