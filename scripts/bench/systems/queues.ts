/** The single servers of the job queues that `--consumers` compares with. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { HOST } from '../clients/Client';
import { SERVES_WITHIN_MS } from '../cluster/BenchCluster';
import { freePorts } from '../cluster/freePorts';
import { ServerProcess } from '../peers/ServerProcess';
import type { Run } from '../Run';
import { until } from '../until';
import type { Peer } from './installedPeers';
import { whyNotPostgresIn } from './postgres';
import { SinglePostgres } from './SinglePostgres';
import type { Servers, System } from './System';

export const QUEUES: readonly Peer[] = [
  {
    name: 'bullmq',
    acknowledges: 'synced by one server',
    program: 'redis-server',
    debianPackage: 'redis-server',
    npmPackages: ['bullmq', 'ioredis'],
    start: startRedis,
  },
  {
    name: 'graphile-worker',
    acknowledges: 'synced by one server',
    program: 'postgres',
    debianPackage: 'postgresql',
    npmPackages: ['graphile-worker'],
    whyNot: (_, directory) => whyNotPostgresIn(directory),
    start: startGraphile,
  },
];

export function isQueue({ name }: System): boolean {
  return QUEUES.some((queue) => queue.name === name);
}

async function startRedis({ life, directory, options }: Run, server: string): Promise<Servers> {
  const cwd = life.temporaryDirectory(directory);
  const [port = 0] = await freePorts(1);
  const syncing = ['--appendonly', 'yes', '--appendfsync', 'always', '--save', ''];
  const redis = new ServerProcess(server, ['--bind', HOST, '--port', String(port), ...syncing], life, {
    cwd,
  });
  await until('Redis listens', SERVES_WITHIN_MS, async () => {
    const socket = connect(port, HOST);
    await once(socket, 'connect').finally(() => socket.destroy());
    return true;
  });
  const target = { client: 'bullmq', port, peersDirectory: options.peersDirectory } as const;
  return { target, role: 'leader', end: () => redis.end().then(() => life.remove(cwd)) };
}

async function startGraphile({ life, directory, options }: Run, server: string): Promise<Servers> {
  const data = life.temporaryDirectory(directory);
  const [port = 0] = await freePorts(1);
  const postgres = new SinglePostgres(server, data, port, life);
  await postgres.create();
  const target = { client: 'graphile', port, peersDirectory: options.peersDirectory } as const;
  return { target, role: 'leader', end: () => postgres.stop().then(() => life.remove(data)) };
}
