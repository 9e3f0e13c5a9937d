import { BenchCluster } from '../cluster/BenchCluster';
import { ROOT } from '../cluster/BenchNode';
import { idleMemories, nodeRows } from '../cluster/resources';
import { manifestVersion } from '../peers/installed';
import { OURS, type Run } from '../Run';
import { MAJORITY_SYNCED, type Servers, type System } from './System';

/** This product, with the client that it ships. */
export function ourSystem(): System {
  const version = manifestVersion(ROOT);
  return {
    name: OURS,
    server: `${OURS} ${version}`,
    client: `${OURS}/client ${version}`,
    acknowledges: MAJORITY_SYNCED,
    start,
  };
}

async function start({ options, directory, life }: Run): Promise<Servers> {
  const cluster = await BenchCluster.start({ ...options, directory, http: true }, life);
  const idle = await idleMemories(cluster);
  const node = await cluster.nodeOfRole(options.node);
  return {
    target: { client: 'mokka', ports: [cluster.httpPortOf(node.index)], token: cluster.token },
    role: options.node,
    term: async () => (await node.info()).currentTerm,
    rows: () => nodeRows(cluster, idle),
    end: () => cluster.end(),
  };
}
