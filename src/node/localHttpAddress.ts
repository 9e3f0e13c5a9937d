import { httpAddress } from '../config/httpConfig';
import type { HttpSettings } from '../config/HttpSettings';

/**
 * The loopback address for each wildcard address. A server that listens on the wildcard is always reachable
 * there.
 */
const LOOPBACK_OF: Readonly<Record<string, string>> = { '0.0.0.0': '127.0.0.1', '::': '::1' };

/** The address at which a program of the same machine reaches the HTTP of the node with this number. */
export function localHttpAddress(
  { host = '127.0.0.1', port, tls = null, doors }: HttpSettings,
  node: number,
): string {
  const loopback = LOOPBACK_OF[host];
  if (loopback === undefined) return httpAddress(tls !== null, host, port);
  // With TLS, use the member's host name, since the certificate is for that name. Without TLS, use the
  // loopback address, so that the token does not leave the machine.
  return (tls === null ? null : doors?.[node]) ?? httpAddress(tls !== null, loopback, port);
}
