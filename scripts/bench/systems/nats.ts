import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { HOST } from '../clients/Client';
import { connectNats, STREAM } from '../clients/nats';
import { SERVES_WITHIN_MS } from '../cluster/BenchCluster';
import { freePorts } from '../cluster/freePorts';
import { ServerProcess } from '../peers/ServerProcess';
import type { Run } from '../Run';
import { until } from '../until';
import { PEER_SIZE, type Servers } from './System';

/** When a server syncs: before each answer, or by its default of every two minutes. */
export type NatsSync = 'always' | 'default';

/** A request at the start is repeated after this time, ms. A cluster without a leader does not answer. */
const REQUEST_MS_MAX = 1000;

/** The default of 1 MB is too small for the largest value of the bench and its header. */
const MESSAGE_BYTES_MAX = 2 * 1024 * 1024;

/** Whether a version of nats-server knows `sync_interval`, which came with 2.10. */
export function hasSyncInterval(version: string): boolean {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  return major > 2 || (major === 2 && minor >= 10);
}

/** Three servers of NATS, with a JetStream stream in files that has a replica on each. */
export async function startNats(run: Run, server: string, sync: NatsSync): Promise<Servers> {
  const { node: role, peersDirectory } = run.options;
  const directory = run.life.temporaryDirectory(run.directory);
  const all = await freePorts(2 * PEER_SIZE);
  const ports = all.slice(0, PEER_SIZE);
  const routePorts = all.slice(PEER_SIZE);
  const servers = ports.map((port, index) => {
    const config = {
      server_name: nameOf(port),
      listen: `${HOST}:${port}`,
      max_payload: MESSAGE_BYTES_MAX,
      jetstream: {
        store_dir: join(directory, nameOf(port)),
        ...(sync === 'always' ? { sync_interval: sync } : {}),
      },
      cluster: {
        name: 'bench',
        listen: `${HOST}:${routePorts[index] ?? 0}`,
        routes: routePorts.map((each) => `nats://${HOST}:${each}`),
        // The client stays with the server that it was given.
        no_advertise: true,
      },
    };
    const file = join(directory, `${nameOf(port)}.json`);
    writeFileSync(file, JSON.stringify(config, null, 2));
    return new ServerProcess(server, ['--config', file], run.life);
  });
  const leader = await createStream(ports, peersDirectory);
  const port = role === 'leader' ? leader : (ports.find((each) => each !== leader) ?? leader);
  const end = async (): Promise<void> => {
    await Promise.all(servers.map((each) => each.end()));
    run.life.remove(directory);
  };
  return { target: { client: 'nats', port, peersDirectory }, role, end };
}

/** @returns the port of the stream's leader, when all replicas are up to date. */
async function createStream(ports: readonly number[], peersDirectory: string): Promise<number> {
  const { connection, streams } = await until('nats-server takes a connection', SERVES_WITHIN_MS, () =>
    connectNats(ports[0] ?? 0, peersDirectory, REQUEST_MS_MAX),
  );
  await until('NATS creates a stream', SERVES_WITHIN_MS, () =>
    streams.add({ name: STREAM, subjects: [STREAM], storage: 'file', num_replicas: PEER_SIZE }),
  );
  const leader = await until('the stream of NATS has all its replicas', SERVES_WITHIN_MS, async () => {
    const { cluster } = await streams.info(STREAM);
    const followers = cluster?.replicas?.filter(({ current }) => current).length;
    return followers === PEER_SIZE - 1 ? ports.find((port) => nameOf(port) === cluster?.leader) : undefined;
  });
  await connection.close();
  return leader;
}

function nameOf(port: number): string {
  return `nats-${port}`;
}
