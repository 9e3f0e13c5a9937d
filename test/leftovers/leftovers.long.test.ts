import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { isFree } from '../support/ports';
import { until } from '../support/until';
import { isAlive } from '../support/processes/linuxProcesses';
import { REPOSITORY } from '../support/repository';
import { temporaryFolder } from '../support/temporaryFolder';

const JEST = join(REPOSITORY, 'node_modules', 'jest', 'bin', 'jest.js');
/** With a second file, jest runs both in workers. */
const FILES = ['**/leftovers/holdsCluster.ts', '**/plainEnvironment.test.ts'];
/** Of jest's start with three nodes, and of the end of all. */
const WITHIN_MS = 180_000;

interface Held {
  readonly startPort: number;
  readonly pids: readonly number[];
  readonly directory: string;
}

test.each(['SIGINT', 'SIGTERM', 'SIGKILL'] as const)(
  '%s to jest alone leaves no node and no port behind',
  async (signal) => {
    const home = temporaryFolder();
    const file = join(home, 'cluster.json');
    // Without pipes, as a StartedProgram has them: what jest leaves behind would hold them open.
    const jest = spawn(process.execPath, [JEST, '--testMatch', ...FILES, '-w', '2'], {
      cwd: REPOSITORY,
      env: { ...process.env, HELD_CLUSTER_FILE: file },
      stdio: 'ignore',
    });
    const ended = once(jest, 'exit');
    await until(WITHIN_MS, 'the cluster runs', () =>
      existsSync(file) && readFileSync(file, 'utf8').endsWith('}') ? true : undefined,
    );
    const { startPort, pids, directory } = JSON.parse(readFileSync(file, 'utf8')) as Held;
    expect(pids.map(isAlive)).toEqual([true, true, true]);
    jest.kill(signal);
    await ended;
    await until(WITHIN_MS, 'no node is left', () => (pids.some(isAlive) ? undefined : true));
    // The kernel closes a killed process's sockets a moment later.
    for (let port = startPort; port < startPort + pids.length; port++)
      await until(WITHIN_MS, `port ${port} is free`, async () => ((await isFree(port)) ? true : undefined));
    for (const left of [home, directory]) rmSync(left, { recursive: true, force: true });
  },
);
