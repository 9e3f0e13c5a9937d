import { join } from 'node:path';
import { SERVES_WITHIN_MS } from '../support/cluster/Cluster';
import { until } from '../support/until';
import type { HttpCluster } from '../support/cluster/HttpCluster';
import { joiningOf } from '../support/cluster/ChangingCluster';
import { runToEnd } from '../support/processes/StartedProgram';
import type { Release } from './Release';

/**
 * Replaces node 2 by node 3 on the same ports, with the programs of a release. That raises the cluster's level to 1.
 * Returns the environment that node 3 runs with.
 */
export async function replaceLastMember(http: HttpCluster, release: Release): Promise<NodeJS.ProcessEnv> {
  const { cluster } = http;
  const file = join(cluster.configDirectory, 'cluster.json');
  const env = { ...process.env, DATA_DIR: cluster.dataDirectory, CLUSTER_CONFIG: file };

  /** Repeats a command until it succeeds and prints `wanted`. */
  function run(words: readonly string[], wanted = ''): Promise<string> {
    let printed = '';
    const attempt = async (): Promise<string | undefined> => {
      const { status, stdout, stderr } = await runToEnd(
        [process.execPath, ...release.mokkaCluster, ...words],
        { env },
      );
      printed = stdout + stderr;
      return status === 0 && stdout.includes(wanted) ? stdout : undefined;
    };
    return until(SERVES_WITHIN_MS, words.join(' '), attempt, () => printed);
  }

  await cluster.node(2).kill();
  const made = await run([
    'gen-keys',
    '--join',
    file,
    '--address',
    `tcp://127.0.0.1:${cluster.member(2).port}`,
  ]);
  const { address, keyFile } = joiningOf(made);
  await run(['replace_member', '2', address, '--json']);
  await run(['members', '--write', file, '--json'], address);
  const environment = { HTTP_PORT: String(http.portOf(2)), NODE_KEY_FILE: keyFile };
  cluster.start(3, environment, release.node);
  await run(['members', '--write', file, '--json'], '"waitsFor":null');
  await cluster.leader();
  return environment;
}
