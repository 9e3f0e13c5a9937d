import { httpAddress } from '../config/httpConfig';
import type { HttpSettings } from '../config/HttpSettings';

/** For each address that means all addresses of a machine: the one that is always among them. */
const LOOPBACK_OF: Readonly<Record<string, string>> = { '0.0.0.0': '127.0.0.1', '::': '::1' };

/** The address at which a program of the same machine reaches the HTTP of the node with this number. */
export function localHttpAddress(
  { host = '127.0.0.1', port, tls = null, doors }: HttpSettings,
  node: number,
): string {
  const loopback = LOOPBACK_OF[host];
  if (loopback === undefined) return httpAddress(tls !== null, host, port);
  // A certificate has the member's name. Without TLS, the token should not leave the machine.
  return (tls === null ? null : doors?.[node]) ?? httpAddress(tls !== null, loopback, port);
}
