import { createRequire } from 'node:module';
import { join } from 'node:path';
import type * as Shipped from '../../../src/client';
import { HOST, type Client } from './Client';

/** `mokka-cluster/client` from the `dist` in this directory; by default that of the working tree. */
export function shippedClient(build = join(__dirname, '..', '..', '..')): typeof Shipped {
  return createRequire(__filename)(join(build, 'dist', 'client')) as typeof Shipped;
}

/** The client as a program gets it: from the build, and with its defaults. */
export function connectShipped(
  ports: number | readonly number[],
  token: string,
  build?: string,
): Shipped.LogClient {
  const { connect } = shippedClient(build);
  return connect({ endpoints: [ports].flat().map((port) => `http://${HOST}:${port}`), token });
}

export function mokkaClient(log: Shipped.LogClient): Client {
  return {
    append: (key, value) => log.append(key, value),
    count: async () => (await log.info()).committedIndex,
  };
}
