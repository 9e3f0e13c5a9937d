import { connectEtcd, type Etcd } from '../clients/etcd';
import { peersOf, versionsRow } from '../measures/clients';
import type { Run } from '../Run';

/** Starts a cluster of etcd, and reports its version. Null if etcd is not installed. */
export async function servedEtcd(
  run: Run,
): Promise<{ connect: () => Etcd; end: () => Promise<void> } | null> {
  const [system] = peersOf(run, 'etcd');
  if (system === undefined) return null;
  run.report(versionsRow(system));
  const { target, end } = await system.start(run);
  if (target.client !== 'etcd') throw new Error(`etcd has the client ${target.client}`);
  return { connect: () => connectEtcd(target.port, target.peersDirectory), end };
}
