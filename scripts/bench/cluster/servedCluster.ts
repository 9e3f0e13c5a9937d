import type { Retain } from '../../../src/api';
import type { LogClient } from '../../../src/client';
import { HOST } from '../clients/Client';
import { connectShipped } from '../clients/mokka';
import type { Run } from '../Run';
import { BenchCluster } from './BenchCluster';

/** A new cluster, and two ways to the node that `--node` names. */
export interface ServedCluster {
  readonly cluster: BenchCluster;
  /** Returns a new client. */
  readonly connect: () => LogClient;
  /** The environment of a program that uses it. */
  readonly env: NodeJS.ProcessEnv;
}

export async function servedCluster(
  { options, directory, life }: Run,
  retain?: Retain,
): Promise<ServedCluster> {
  const cluster = await BenchCluster.start({ ...options, directory, http: true, retain }, life);
  const port = cluster.httpPortOf((await cluster.nodeOfRole(options.node)).index);
  return {
    cluster,
    connect: () => connectShipped(port, cluster.token),
    env: { ...process.env, MOKKA_URL: `http://${HOST}:${port}`, MOKKA_TOKEN: cluster.token },
  };
}
