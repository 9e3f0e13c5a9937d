import { ETCD_PACKAGE } from '../clients/etcd';
import { JETSTREAM_PACKAGE, TRANSPORT_PACKAGE } from '../clients/nats';
import { POSTGRES_PACKAGE } from '../clients/postgres';
import { packageVersion, serverPath, serverVersion } from '../peers/installed';
import type { Run } from '../Run';
import { startEtcd } from './etcd';
import { hasSyncInterval, startNats } from './nats';
import { startPostgres, whyNotPostgresIn } from './postgres';
import { MAJORITY_SYNCED, type Servers, type System } from './System';

/** A peer's requirements, and how it is started. */
export interface Peer extends Pick<System, 'name' | 'acknowledges'> {
  readonly program: string;
  readonly debianPackage: string;
  readonly npmPackages: readonly string[];
  /** Why an installed server cannot be measured; null when it can. */
  readonly whyNot?: (version: string, directory: string) => string | null;
  readonly start: (run: Run, server: string) => Promise<Servers>;
}

const NATS = {
  program: 'nats-server',
  debianPackage: 'nats-server',
  npmPackages: [JETSTREAM_PACKAGE, TRANSPORT_PACKAGE],
};

const PEERS: readonly Peer[] = [
  {
    name: 'etcd',
    acknowledges: MAJORITY_SYNCED,
    program: 'etcd',
    debianPackage: 'etcd-server',
    npmPackages: [ETCD_PACKAGE],
    start: startEtcd,
  },
  {
    ...NATS,
    name: 'nats-sync',
    acknowledges: 'with sync_interval: always',
    whyNot: (version) =>
      hasSyncInterval(version) ? null : `sync_interval needs nats-server 2.10 or later (it is ${version})`,
    start: (run, server) => startNats(run, server, 'always'),
  },
  {
    ...NATS,
    name: 'nats',
    acknowledges: 'before a sync',
    start: (run, server) => startNats(run, server, 'default'),
  },
  {
    name: 'postgres',
    acknowledges: MAJORITY_SYNCED,
    program: 'postgres',
    debianPackage: 'postgresql',
    npmPackages: [POSTGRES_PACKAGE],
    whyNot: (_, directory) => whyNotPostgresIn(directory),
    start: startPostgres,
  },
];

/**
 * The peers whose server and npm client are installed, and one line for each other peer that says what to do.
 *
 * @param directory where the servers will have their data.
 * @param only the name of the one peer to look for.
 */
export function installedPeers(
  peersDirectory: string,
  directory: string,
  only?: string,
  among = PEERS,
): { peers: System[]; notes: string[] } {
  const peers: System[] = [];
  const notes: string[] = [];
  for (const peer of among.filter(({ name }) => name === (only ?? name))) {
    const found = findPeer(peer, peersDirectory, directory);
    if (typeof found === 'string') notes.push(`${peer.name} is skipped: ${found}`);
    else peers.push(found);
  }
  return { peers, notes };
}

/** @returns the system, or why there is none. */
function findPeer(peer: Peer, peersDirectory: string, directory: string): System | string {
  const { name, acknowledges, program, npmPackages } = peer;
  const path = serverPath(program, peersDirectory);
  const versions = npmPackages.map((each) => packageVersion(each, peersDirectory));
  const commands = [
    ...(path === null ? [`apt-get install ${peer.debianPackage}`] : []),
    ...(versions.includes(null) ? [`npm install --prefix ${peersDirectory} ${npmPackages.join(' ')}`] : []),
  ];
  if (path === null || commands.length > 0) return `to install it, run  ${commands.join(' && ')}`;
  const version = serverVersion(path);
  return (
    peer.whyNot?.(version, directory) ?? {
      name,
      server: `${program} ${version}`,
      client: npmPackages.map((each, at) => `${each} ${versions[at] ?? ''}`).join(', '),
      acknowledges,
      start: (run) => peer.start(run, path),
    }
  );
}
