import { join } from 'node:path';
import { openHttp, startNode } from '../../../src';
import { connect, type ConnectOptions } from '../../../src/client';
import { temporaryFolder } from '../temporaryFolder';

/** A new cluster of one member in memory, with HTTP. */
export async function servedNode() {
  const node = await startNode({ memory: true, logLevel: 'error' });
  const http = await openHttp(node.mokka, { port: 0, sharedTokenFile: join(temporaryFolder(), 'token') });
  const [url, token] = [http.address, http.token ?? ''];
  return {
    log: node.log,
    url,
    token,
    connect: (options: Partial<ConnectOptions> = {}) => connect({ endpoints: url, token, ...options }),
    fetch: (path: string, init: RequestInit = {}) =>
      fetch(url + path, {
        ...init,
        headers: {
          'content-type': 'application/json',
          ...(init.headers as object),
          authorization: `Bearer ${token}`,
        },
      }),
    stop: async () => {
      await http.stop(0);
      await node.stop();
      await http.stop(0);
    },
  };
}

export type ServedNode = Awaited<ReturnType<typeof servedNode>>;
