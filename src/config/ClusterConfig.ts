import { dirname, join, resolve } from 'node:path';
import type { ChangedCluster, Retain } from '../api';
import { StartError } from '../shared/errors';
import { escapeControls } from '../text/escapeControls';
import { DEFAULT_SETTINGS, readClusterFile } from './clusterFile';
import { demoKeys, demoMembers, isDemoKey } from './members/demoCluster';
import { type Environment, type LogLevel, readEnvironment } from './environment';
import { badVariable } from './input/faults';
import { demoHttp, fileHttp } from './httpConfig';
import type { HttpSettings } from './HttpSettings';
import { keyFileName, readKeyFile } from './members/keyFile';
import { shareAKey, type NodeKeys } from './members/keyPair';
import { readListenVariable } from './members/listenAddress';
import { memberNumbers, type Member, PORT_MAX, type ListedMembers } from './members/Member';
import { requireWorkingDirectory } from './input/workingDirectory';

/** The validated configuration of a node. */
export interface NodeConfig {
  /** This node's number: its position in `members`, from 0, unless `changed` numbers them. */
  readonly index: number;
  /** This node's address, as in `members`. */
  readonly address: string;
  /** `HOST[:PORT]`, where the node listens for members. Left out: at `address`. */
  readonly listenAddress?: string;
  /** The whole cluster, this node included, in the same order on every node. */
  readonly members: readonly Member[];
  /**
   * The founders and the members' numbers, once the members have changed. If null or left out, `members`
   * founded the cluster, and a member's number is its position there.
   */
  readonly changed?: ChangedCluster | null;
  readonly keys: NodeKeys;
  /** This node's own directory: `node-INDEX` in DATA_DIR. */
  readonly dataDirectory: string;
  /**
   * The logger's level, from LOG_LEVEL. If undefined, the default is warn in a terminal and info elsewhere.
   */
  readonly logLevel: LogLevel | undefined;
  /** Whether a member has a demo key, whose secret is public. If so, the node must warn about it. */
  readonly demo: boolean;
  /** Time between two heartbeats of a leader, ms. */
  readonly heartbeat: number;
  /** A follower that hears nothing from the leader for this time, ms, starts an election. */
  readonly electionTimeout: number;
  /** Where the node serves HTTP; null: nowhere. */
  readonly http: HttpSettings | null;
  /** Why the node serves no HTTP although no user turned it off. */
  readonly whyNoHttp?: string;
  /** How much of the log is kept; null: all of it. */
  readonly retain: Retain | null;
  /** The directory, an absolute path, to which trimmed files are moved; null: they are removed. */
  readonly archive: string | null;
  /** How many bytes of its disk each node's store may use for logs; null: all that is free. */
  readonly storeBytesMax: number | null;
}

/** Port of node 0 of the demo cluster, as in the tutorial. */
export const DEFAULT_START_PORT = 2000;

/**
 * Reads the configuration from a process environment: INDEX, and START_PORT or CLUSTER_CONFIG with
 * NODE_KEY_FILE, DATA_DIR, LOG_LEVEL, HTTP_PORT, MOKKA_LISTEN_ADDRESS or LISTEN_ADDRESS.
 *
 * @throws StartError BAD_CONFIG or BAD_KEY, with one line that says what is wrong, where, and what is
 * allowed.
 */
export function readConfig(env: NodeJS.ProcessEnv): NodeConfig {
  const environment = readEnvironment(env);
  requireWorkingDirectory(environment.dataDirectory);
  const { index, clusterFile, listenAddress } = environment;
  const cluster =
    clusterFile === undefined ? demoCluster(environment) : fileCluster(environment, clusterFile);
  if (listenAddress !== undefined) readListenVariable(listenAddress, cluster.members);
  return {
    index,
    address: memberAt(cluster, index).address,
    ...(listenAddress === undefined ? {} : { listenAddress }),
    ...cluster,
    dataDirectory: join(environment.dataDirectory, `node-${index}`),
    logLevel: environment.logLevel,
    demo: cluster.members.some(({ publicKey }) => isDemoKey(publicKey)),
  };
}

type Cluster = Omit<
  NodeConfig,
  'index' | 'address' | 'listenAddress' | 'dataDirectory' | 'logLevel' | 'demo'
>;

function demoCluster(environment: Environment): Cluster {
  const { index, startPort = DEFAULT_START_PORT } = environment;
  const keys = memberAt({ members: demoKeys() }, index);
  const startPortMax = PORT_MAX - demoKeys().length + 1;
  if (startPort < 1 || startPort > startPortMax)
    throw badVariable(
      'START_PORT',
      `must be 1 to ${startPortMax}, since node i listens on START_PORT + i (it is ${startPort})`,
    );
  const members = demoMembers(startPort);
  return {
    members,
    changed: null,
    keys,
    ...DEFAULT_SETTINGS,
    ...demoHttp(environment, members, startPort),
    retain: null,
    archive: null,
    storeBytesMax: null,
  };
}

function fileCluster(environment: Environment, clusterFile: string): Cluster {
  const { index, keyFile } = environment;
  const file = readClusterFile(clusterFile);
  const { members, changed, settings, retain, archive, storeBytesMax } = file;
  const directory = dirname(clusterFile);
  const { publicKey } = memberAt(file, index, ADDED_SINCE);
  const keyPath = keyFile ?? join(directory, keyFileName(index));
  const keys = readKeyFile(keyPath);
  if (keys.publicKey !== publicKey)
    throw new StartError(
      'BAD_CONFIG',
      escapeControls(wrongKeyMessage(keyPath, clusterFile, keys, file, index)),
    );
  return {
    members,
    changed,
    keys,
    ...settings,
    http: fileHttp(environment, file, directory),
    retain,
    archive: archive === null ? null : resolve(directory, archive),
    storeBytesMax,
  };
}

/** The advice when INDEX is higher than every member number in cluster.json. */
const ADDED_SINCE =
  '; for a member that was added later, copy a current file, which npx mokka-cluster members --write FILE writes';

/**
 * The member with this number.
 *
 * @param whenAbove ends the message for a number above all others
 * @throws StartError BAD_CONFIG when there is none.
 */
function memberAt<T>(listed: ListedMembers<T>, index: number, whenAbove = ''): T {
  const { members, changed = null } = listed;
  const numbers = memberNumbers(listed);
  const member = members[numbers.indexOf(index)];
  if (member !== undefined) return member;
  const [allowed, size] =
    members.length === 1 ? ['0', 'one member'] : [`0 to ${members.length - 1}`, `${members.length} members`];
  const message =
    changed === null
      ? `must be ${allowed}: the cluster has ${size} (it is ${index})`
      : `must be the number of a member in cluster.json, ${numbers.join(', ')} (it is ${index})`;
  const end = index > Math.max(...numbers) ? whenAbove : '';
  throw badVariable('INDEX', message + end);
}

function wrongKeyMessage(
  keyPath: string,
  clusterFile: string,
  keys: NodeKeys,
  listed: ListedMembers<Member>,
  index: number,
): string {
  if (shareAKey(keys.publicKey, memberAt(listed, index).publicKey))
    return (
      `member ${index} has a mistyped publicKey in cluster file ${JSON.stringify(clusterFile)}: according to key file ${JSON.stringify(keyPath)} it is ${keys.publicKey}. ` +
      ((listed.changed ?? null) === null
        ? 'Correct it in the cluster.json of every node'
        : `Use remove_member ${index}, then add_member with this key`)
    );
  const position = listed.members.findIndex(({ publicKey }) => publicKey === keys.publicKey);
  const owner = memberNumbers(listed)[position];
  const found = owner === undefined ? 'of no member' : `of member ${owner}`;
  return `key file ${JSON.stringify(keyPath)} holds the secret ${found} of cluster file ${JSON.stringify(clusterFile)}, not that of member ${index}: correct INDEX, NODE_KEY_FILE or the file's publicKey`;
}
