import { createRequire } from 'node:module';
import type * as Shipped from '../../../src/client';
import { HOST, type Client } from './Client';

/** The client as a program gets it: from the build, and with its defaults. */
export function connectShipped(ports: number | readonly number[], token: string): Shipped.LogClient {
  const { connect } = createRequire(__filename)('../../../dist/client') as typeof Shipped;
  return connect({ endpoints: [ports].flat().map((port) => `http://${HOST}:${port}`), token });
}

export function mokkaClient(log: Shipped.LogClient): Client {
  return {
    append: (key, value) => log.append(key, value),
    count: async () => (await log.info()).committedIndex,
  };
}
