import { once } from 'node:events';
import { createServer } from 'node:net';
import { formatAddress } from '../config/members/Member';
import { claimPort } from '../system/offeredPorts';
import { notBound } from '../system/systemErrors';
import { adviceFor } from './Listener';

/**
 * Checks before a node's start that it can listen on an address. A process that uses the port only by default gives
 * it up.
 *
 * @param isListenAddress whether LISTEN_ADDRESS has chosen the host
 * @throws StartError PORT_TAKEN or CANNOT_LISTEN, as the node would.
 */
export async function requireFreePort(host: string, port: number, isListenAddress = false): Promise<void> {
  const server = createServer();
  try {
    await once(server.listen(port, host), 'listening');
  } catch (thrown) {
    const error = thrown as NodeJS.ErrnoException;
    if (error.code === 'EADDRINUSE' && (await claimPort(port)))
      return requireFreePort(host, port, isListenAddress);
    throw notBound(adviceFor(formatAddress(host, port), isListenAddress), error);
  }
  server.close();
  await once(server, 'close');
}
