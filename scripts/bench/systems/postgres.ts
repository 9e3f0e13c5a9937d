import { execFile, spawnSync } from 'node:child_process';
import { chownSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { HOST } from '../clients/Client';
import { CREATE_TABLE, openPool, POSTGRES_USER } from '../clients/postgres';
import { SERVES_WITHIN_MS } from '../cluster/BenchCluster';
import { freePorts } from '../cluster/freePorts';
import { ServerProcess } from '../peers/ServerProcess';
import type { Run } from '../Run';
import { until } from '../until';
import { PEER_SIZE, type Servers } from './System';

/** PostgreSQL does not run as root. A bench of root starts it as the user nobody. */
export const NOBODY = { uid: 65_534, gid: 65_534 };

/** Its immediate shutdown. After SIGKILL its shared memory would stay behind. */
const END_SIGNAL = 'SIGQUIT';

/** A commit waits for the sync of the primary and of any one standby: two of three. */
const SETTINGS = [
  `listen_addresses=${HOST}`,
  'unix_socket_directories=',
  'synchronous_standby_names=ANY 1 (*)',
];

const QUORUM_STANDBYS = "SELECT pid FROM pg_stat_replication WHERE sync_state = 'quorum'";

/** Why PostgreSQL cannot have its data in a directory; null when it can. */
export function whyNotPostgresIn(directory: string): string | null {
  const canEnter = !isRoot() || spawnSync('test', ['-x', directory], NOBODY).status === 0;
  return canEnter ? null : `it runs as nobody, who cannot enter ${directory}: choose another --dir`;
}

/** A primary and two standbys. Only the primary takes inserts, so it is loaded whatever `--node` says. */
export async function startPostgres(run: Run, server: string): Promise<Servers> {
  const { peersDirectory } = run.options;
  const directory = run.life.temporaryDirectory(run.directory);
  if (isRoot()) chownSync(directory, NOBODY.uid, NOBODY.gid);
  const spawnOptions = { cwd: directory, ...(isRoot() ? NOBODY : {}) };
  const dataOf = (port: number): string => `--pgdata=postgres-${port}`;
  const runTool = (name: string, args: readonly string[]): Promise<unknown> => {
    const running = promisify(execFile)(join(dirname(realpathSync(server)), name), args, spawnOptions);
    run.life.track(running.child, { endSignal: 'SIGTERM' });
    return running;
  };
  const serve = (port: number): ServerProcess => {
    const args = ['-D', `postgres-${port}`, '-p', String(port), ...SETTINGS.flatMap((each) => ['-c', each])];
    return new ServerProcess(server, args, run.life, { ...spawnOptions, endSignal: END_SIGNAL });
  };

  const [port = 0, ...standbyPorts] = await freePorts(PEER_SIZE);
  const user = `--username=${POSTGRES_USER}`;
  await runTool('initdb', [dataOf(port), user, '--auth=trust', '--locale=C', '--encoding=UTF8']);
  const servers = [serve(port)];
  const pool = openPool(port, peersDirectory);
  await until('the primary of PostgreSQL answers', SERVES_WITHIN_MS, () => pool.query('SELECT 1'));
  const primary = [`--host=${HOST}`, `--port=${port}`, user];
  for (const standby of standbyPorts) {
    await runTool('pg_basebackup', [
      dataOf(standby),
      ...primary,
      '--write-recovery-conf',
      '--checkpoint=fast',
    ]);
    servers.push(serve(standby));
  }
  await until('PostgreSQL has its standbys', SERVES_WITHIN_MS, async () =>
    (await pool.query(QUORUM_STANDBYS)).rows.length === standbyPorts.length ? true : undefined,
  );
  await pool.query(CREATE_TABLE);
  await pool.end();
  const end = async (): Promise<void> => {
    await Promise.all(servers.map((each) => each.end()));
    run.life.remove(directory);
  };
  return { target: { client: 'postgres', port, peersDirectory }, role: 'leader', end };
}

export function isRoot(): boolean {
  return process.getuid?.() === 0;
}
