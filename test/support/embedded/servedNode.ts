import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { openHttp, startNode } from '../../../src';
import { connect, type ConnectOptions } from '../../../src/client';
import { formatTokenFile, hashToken, type Grant } from '../../../src/http/access/tokenFile';
import { temporaryFolder } from '../temporaryFolder';

/** A new cluster of one member in memory, with HTTP. @param grants more tokens, with their rights */
export async function servedNode(grants: Record<string, Grant> = {}) {
  const folder = temporaryFolder();
  const tokensFile = join(folder, 'tokens.json');
  const writeTokens = (all: Record<string, Grant>): void => {
    const tokens = Object.entries(all).map(([each, grant]) => ({
      sha256: hashToken(each).toString('hex'),
      ...grant,
    }));
    writeFileSync(`${tokensFile}.new`, formatTokenFile(tokens), { mode: 0o600 });
    renameSync(`${tokensFile}.new`, tokensFile);
  };
  writeTokens(grants);
  const node = await startNode({ memory: true, logLevel: 'error' });
  const metrics = { contentType: 'text/plain', text: () => Promise.resolve('') };
  const http = await openHttp(
    node.mokka,
    { port: 0, sharedTokenFile: join(folder, 'token'), tokensFile },
    { metrics },
  );
  const [url, token] = [http.address, http.token ?? ''];
  return {
    log: node.log,
    mokka: node.mokka,
    url,
    token,
    writeTokens,
    connect: (options: Partial<ConnectOptions> = {}) => connect({ endpoints: url, token, ...options }),
    fetch: (path: string, init: RequestInit = {}, bearer = token) =>
      fetch(url + path, {
        ...init,
        headers: {
          'content-type': 'application/json',
          ...(init.headers as object),
          authorization: `Bearer ${bearer}`,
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
