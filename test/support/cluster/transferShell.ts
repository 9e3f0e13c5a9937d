import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect, type LogClient, type LogEntry } from '../../../src/client';
import { MOKKA_CLUSTER } from '../processes/programs';
import { StartedProgram } from '../processes/StartedProgram';
import type { HttpCluster } from './HttpCluster';

/**
 * Starts `mokka-cluster` with the DATA_DIR of a cluster, and no other variable of its nodes. With another
 * token than the cluster's, it uses the nodes' ports, where a token counts.
 */
export function start(
  http: HttpCluster,
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
): StartedProgram {
  const isLimited = (env['MOKKA_TOKEN'] ?? http.token) !== http.token;
  return new StartedProgram([process.execPath, ...MOKKA_CLUSTER, ...args], {
    input: true,
    env: {
      ...process.env,
      DATA_DIR: http.cluster.dataDirectory,
      ...(isLimited && { MOKKA_URL: urlsOf(http) }),
      ...env,
    },
  });
}

/** Writes a file that is removed with the cluster, and returns its path. */
export function fileOf({ cluster }: HttpCluster, name: string, text: string): string {
  const path = join(cluster.dataDirectory, name);
  writeFileSync(path, text);
  return path;
}

export function urlsOf(http: HttpCluster): string {
  return [0, 1, 2].map((node) => `http://127.0.0.1:${http.portOf(node)}`).join();
}

export function clientOf(http: HttpCluster): LogClient {
  return connect({ endpoints: urlsOf(http), token: http.token });
}

/** The key and value of each line of an export. */
export function logsIn(stdout: string): [key: string, value: string][] {
  return stdout
    .split('\n')
    .slice(0, -1)
    .map((line) => (JSON.parse(line) as LogEntry).log)
    .map(({ key, value }) => [key, value.value]);
}
