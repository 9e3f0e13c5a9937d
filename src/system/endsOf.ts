import type { Socket } from 'node:net';

/**
 * Identifies a connection by the addresses and ports of its two ends. TLS reports another socket than TCP for
 * the same connection, but both have the same ends. No two open connections have the same ends.
 */
export function endsOf(socket: Socket): string {
  const { remoteAddress, remotePort, localAddress, localPort } = socket;
  return `${remoteAddress} ${remotePort} ${localAddress} ${localPort}`;
}
