/** Sends HTTP requests to nodes of this machine. A node's address is its data directory. */
import http from 'node:http';
import { NodeTransfer } from '../../client/transports/nodeTransport';
import { NotSent, type Transport } from '../../client/transports/Transport';
import { ROUTE_SOCKET_NAME } from '../../prompt/socket/socketNames';
import { invariant } from '../../shared/errors';
import { localSockets } from '../../system/localSockets';

const agents = new Map<string, http.Agent>();

export function socketTransport(directories: readonly string[]): Transport {
  return (url, request) => {
    const directory = directories.find((each) => url.startsWith(`${each}/`));
    invariant(directory !== undefined, () => `${url} is in none of the nodes' directories`);
    const agent = agents.getOrInsertComputed(directory, agentOf);
    return new NodeTransfer(http, agent, `http://localhost${url.slice(directory.length)}`, request);
  };
}

function agentOf(directory: string): http.Agent {
  const agent = new http.Agent({ keepAlive: true });
  agent.createConnection = (_options, connected) => {
    localSockets.connect(directory, ROUTE_SOCKET_NAME).then(
      (socket) => connected?.(null, socket),
      (thrown: unknown) => (connected as (error: Error) => void)(new NotSent(thrown)),
    );
    return undefined;
  };
  return agent;
}
