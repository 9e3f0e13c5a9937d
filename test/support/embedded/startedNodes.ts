import { join } from 'node:path';
import { startNode, type EmbeddedNode, type StartOptions } from '../../../src';
import { generateKeyPair } from '../../../src/config/members/keyPair';
import { CLUSTER_FILE_NAME, writeCluster } from '../../../src/config/writeCluster';
import { freePort } from '../ports';
import { temporaryFolder } from '../temporaryFolder';

/** Returns a `startNode` that is quiet and reads no variable. Its nodes are stopped after each test of the file. */
export function nodesOfEachTest() {
  const started: EmbeddedNode[] = [];
  afterEach(() => Promise.all(started.splice(0).map((node) => node.stop())));
  return async (options: StartOptions) => {
    const node = await startNode({ env: {}, logLevel: 'fatal', ...options });
    started.push(node);
    return node;
  };
}

/** Writes the files of a new cluster of one member. Returns its port, and its options for `startNode`. */
export async function loneMember() {
  const [folder, port] = [temporaryFolder(), await freePort()];
  writeCluster(join(folder, 'cluster'), [{ host: '127.0.0.1', port, keys: generateKeyPair() }]);
  const clusterConfig = join(folder, 'cluster', CLUSTER_FILE_NAME);
  return { port, options: { index: 0, clusterConfig, dataDir: join(folder, 'data') } };
}

/** 'ok', or the code of the call's error. */
export function outcomeOf(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => 'ok',
    (error: unknown) => (error as { code: string }).code,
  );
}
