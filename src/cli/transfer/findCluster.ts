/**
 * Finds the cluster of a program that uses HTTP: that of --url, or else that of the nodes which run in
 * DATA_DIR.
 */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { SHARED_TOKEN_NAME } from '../../config/httpConfig';
import { dataDirectoryOf } from '../../config/input/dataDirectory';
import { readTextFile } from '../../config/input/textFile';
import { StartError, toError } from '../../shared/errors';
import { RequestError } from '../../shared/requestErrors';
import { NodeClient } from '../local/NodeClient';
import { NODE_DIRECTORY } from '../local/localNodes';
import { remoteClusterOf, type RemoteCluster, type RemoteValues } from '../remote/remoteCluster';
import { HTTP_ADDRESS, httpAddressSchema } from '../../prompt/socket/httpAddressCommand';

/** Describes the default of {@link findCluster} in --help. */
export const DEFAULT_CLUSTER_HELP =
  'By default it uses the nodes that run in DATA_DIR, and the demo cluster’s token.';

const infoSchema = z.object({ identity: z.string().nullish() });

/** A node that answers at its socket. */
interface LocalNode {
  readonly address: string | null;
  readonly identity: string | null;
}

/**
 * Returns the cluster of --url or MOKKA_URL, or else that of the nodes which run in DATA_DIR. Their HTTP
 * addresses are requested through their sockets, since a port from the configuration may belong to another
 * cluster.
 *
 * @throws RequestError NODE_UNREACHABLE or BAD_ARGUMENT; StartError BAD_CONFIG or BAD_KEY
 */
export async function findCluster(values: RemoteValues, env: NodeJS.ProcessEnv): Promise<RemoteCluster> {
  const remote = remoteClusterOf(values, env);
  if (remote !== null) return remote;
  const directory = dataDirectoryOf(env);
  const addresses = await addressesIn(directory);
  const local = remoteClusterOf({ ...values, url: addresses.join() }, env);
  return { endpoints: addresses, ca: local?.ca, token: local?.token ?? sharedTokenIn(directory) };
}

async function addressesIn(directory: string): Promise<string[]> {
  const answers = await Promise.all(nodeDirectories(directory).map((each) => ask(each).catch(toError)));
  const nodes = answers.filter((answer): answer is LocalNode => 'address' in answer);
  if (nodes.length === 0) {
    const [failure] = answers.filter((answer): answer is Error => 'message' in answer && !isDown(answer));
    throw new RequestError(
      'NODE_UNREACHABLE',
      failure?.message ??
        `no node runs in ${JSON.stringify(directory)}: start the cluster, set DATA_DIR, or give its addresses with --url`,
    );
  }
  if (new Set(nodes.flatMap(({ identity }) => identity ?? [])).size > 1)
    throw new StartError(
      'BAD_CONFIG',
      `nodes of several clusters run in ${JSON.stringify(directory)}: choose one with --url`,
    );
  const addresses = nodes.flatMap(({ address }) => address ?? []);
  if (addresses.length > 0) return addresses;
  throw new StartError(
    'BAD_CONFIG',
    `no node in ${JSON.stringify(directory)} reports an HTTP address, which this command needs: restart them with a free HTTP_PORT or with settings.http, or give the addresses with --url`,
  );
}

function nodeDirectories(directory: string): string[] {
  try {
    return readdirSync(directory)
      .filter((name) => NODE_DIRECTORY.test(name))
      .map((name) => join(directory, name));
  } catch (cause) {
    throw new RequestError(
      'NODE_UNREACHABLE',
      `no node can be found in ${JSON.stringify(directory)} (${toError(cause).message}): set DATA_DIR, or give the cluster's addresses with --url`,
      { cause },
    );
  }
}

/** Whether a connection failed because nothing listens. Other failures have advice of their own. */
function isDown({ cause }: Error): boolean {
  const { code }: NodeJS.ErrnoException = toError(cause);
  return code === 'ENOENT' || code === 'ECONNREFUSED';
}

async function ask(directory: string): Promise<LocalNode> {
  using client = await NodeClient.connect(directory);
  const [http, info] = await Promise.all([client.request(HTTP_ADDRESS), client.request('info')]);
  return {
    address: httpAddressSchema.parse(http).address,
    identity: infoSchema.parse(info).identity ?? null,
  };
}

function sharedTokenIn(directory: string): string {
  const path = join(directory, SHARED_TOKEN_NAME);
  if (!existsSync(path))
    throw new StartError(
      'BAD_CONFIG',
      'this command uses HTTP, and needs a token: set MOKKA_TOKEN or use --token-file; npx mokka-cluster token create makes one',
    );
  return readTextFile(
    path,
    (reason) => new StartError('BAD_KEY', `token file ${JSON.stringify(path)} ${reason}`),
  ).trim();
}
