import { EtcdCluster } from '../peers/EtcdCluster';
import type { Run } from '../Run';
import type { Servers } from './System';

/** Three members of etcd with its defaults. */
export async function startEtcd(run: Run, server: string): Promise<Servers> {
  const { node: role, peersDirectory } = run.options;
  const cluster = await EtcdCluster.start(run, server);
  const leader = await cluster.leader();
  const { port } = role === 'leader' ? leader : (cluster.members.find((each) => each !== leader) ?? leader);
  return { target: { client: 'etcd', port, peersDirectory }, role, end: () => cluster.end() };
}
