/**
 * `mokka-cluster gen-keys`: prints key pairs, as the tutorial does. With --out it writes a cluster.json, and a key
 * file for each node. With --join it makes the key of a new member for a running cluster. If it fails, it prints one line on stderr and ends with status 2.
 */
import { dirname, join, resolve } from 'node:path';
import { isIPv6 } from 'node:net';
import { whyNpmTookOptions, parseOptions } from '../cli/shell/parseOptions';
import { DEFAULT_START_PORT } from '../config/ClusterConfig';
import { quote } from '../config/input/faults';
import { shellQuote, withVariables } from '../system/shell';
import { generateKeyPair } from '../config/members/keyPair';
import { parseHost, PORT_MAX } from '../config/members/Member';
import { requireWorkingDirectory } from '../config/input/workingDirectory';
import { makeNewMember } from '../config/newMember';
import { CLUSTER_FILE_NAME, type MemberWithKeys, writeCluster } from '../config/writeCluster';
import { StartError } from '../errors';
import { escapeControls } from '../text/escapeControls';
import { MEMBERS_MAX } from '../limits';
import { endWithError } from '../cli/shell/programFailure';

const START_NODE = 'npx mokka-cluster node';

const USAGE = `npx mokka-cluster gen-keys [--nodes N] [--out DIR [--hosts A,B,C] [--start-port P]]
       npx mokka-cluster gen-keys --join FILE --address tcp://HOST:PORT

Prints N key pairs (default 3, at most ${MEMBERS_MAX}).
  --out DIR       writes DIR/${CLUSTER_FILE_NAME} and DIR/node-0.key, node-1.key, … instead, and overwrites nothing
  --hosts A,B,C   one host a node: names, IPv4 or IPv6 addresses (default 127.0.0.1 for all)
  --start-port P  node i listens on P + i (default ${DEFAULT_START_PORT})
  --join FILE     makes the key of a new member for the running cluster whose ${CLUSTER_FILE_NAME} is FILE, writes it beside
                  FILE, and prints the commands that add the member
  --address A     where the new member will listen: tcp://HOST:PORT`;

const DEFAULT_NODES = 3;
const DEFAULT_HOST = '127.0.0.1';

const OPTIONS = {
  nodes: { type: 'string' },
  out: { type: 'string' },
  hosts: { type: 'string' },
  'start-port': { type: 'string' },
  join: { type: 'string' },
  address: { type: 'string' },
  help: { type: 'boolean' },
} as const;

export function run(args: readonly string[]): void {
  try {
    genKeys(args);
  } catch (thrown) {
    endWithError(thrown);
  }
}

function genKeys(args: readonly string[]): void {
  const ownOptions = Object.keys(OPTIONS).filter((name) => name !== 'help');
  const taken = whyNpmTookOptions('gen-keys', ownOptions, process.env);
  if (taken !== null) throw badArgument(taken);
  const { values } = parseOptions({ args, options: OPTIONS });
  if (values.help === true) {
    console.log(USAGE);
    return;
  }
  if (values.join !== undefined || values.address !== undefined) {
    const { join: clusterFile, address, ...others } = values;
    if (clusterFile === undefined || address === undefined || Object.keys(others).length > 0)
      throw badArgument('--join FILE and --address tcp://HOST:PORT stand together, without other options');
    joinCluster(clusterFile, address);
    return;
  }
  const hosts = values.hosts?.split(',').map(readHost);
  const nodes = readNodes(values.nodes, hosts);
  if (values.out !== undefined) {
    const startPort = readStartPort(values['start-port'], nodes);
    writeFiles(values.out, hosts ?? new Array<string>(nodes).fill(DEFAULT_HOST), startPort);
  } else if (hosts !== undefined || values['start-port'] !== undefined) {
    throw badArgument(
      '--hosts and --start-port need --out DIR: they stand in the cluster.json that it writes',
    );
  } else {
    printPairs(nodes);
  }
}

function printPairs(nodes: number): void {
  for (let i = 1; i <= nodes; i++) {
    const { publicKey, secretKey } = generateKeyPair();
    console.log(`pair[${i}] {publicKey: ${publicKey}, secretKey: ${secretKey}}`);
  }
}

function writeFiles(out: string, hosts: readonly string[], startPort: number): void {
  if (out === '') throw badArgument('--out needs the name of a directory');
  requireWorkingDirectory(out);
  const directory = resolve(out);
  const members: MemberWithKeys[] = hosts.map((host, index) => ({
    host,
    port: startPort + index,
    keys: generateKeyPair(),
  }));
  for (const path of writeCluster(directory, members)) console.log(`wrote ${escapeControls(path)}`);
  console.log(
    `\nEach machine needs ${CLUSTER_FILE_NAME} and, beside it, its own node's .key file (mode 0600, to be ` +
      'seen by nobody else). Start:',
  );
  // The default DATA_DIR may contain the data of the demo cluster.
  const paths = { CLUSTER_CONFIG: join(directory, CLUSTER_FILE_NAME), DATA_DIR: join(directory, 'data') };
  for (const index of members.keys())
    console.log(`  ${withVariables(START_NODE, { ...paths, INDEX: index }, inQuotes)}`);
}

/** In double quotes, unless a shell would change the path there. */
function inQuotes(path: string): string {
  return /[$`!]/.test(path) ? shellQuote(path) : JSON.stringify(path);
}

/** Makes the key of a new member, and prints what to do with it, in order. */
function joinCluster(file: string, address: string): void {
  if (file === '') throw badArgument(`--join needs the name of the cluster's ${CLUSTER_FILE_NAME}`);
  requireWorkingDirectory(file);
  const clusterFile = resolve(file);
  const member = makeNewMember(clusterFile, address);
  const variables = {
    CLUSTER_CONFIG: clusterFile,
    NODE_KEY_FILE: member.keyFile,
    DATA_DIR: join(dirname(clusterFile), 'data'),
    INDEX: 'N',
  };
  const { replaces } = member;
  const lines = [
    `wrote ${member.keyFile}`,
    '',
    replaces === null
      ? 'On a machine of the cluster, with the DATA_DIR and INDEX of its node (replace_member N in place of add_member replaces node N):'
      : `Stop node ${replaces}, which has this address. Then on a machine of the cluster, with the DATA_DIR and INDEX of its node:`,
    `  npx mokka-cluster ${replaces === null ? 'add_member' : `replace_member ${replaces}`} ${member.address}`,
    `  npx mokka-cluster members --write ${shellQuote(clusterFile)}`,
    '',
    'Copy both files to the new machine (the key with mode 0600, to be seen by nobody else). Start the node there. N is ' +
      'its number, which the first command shows:',
    `  ${withVariables(START_NODE, variables)}`,
  ];
  for (const line of lines) console.log(escapeControls(line));
}

/** The number of nodes: the given number, else one for each host, else three. */
function readNodes(text: string | undefined, hosts: readonly string[] | undefined): number {
  const nodes = text === undefined ? (hosts?.length ?? DEFAULT_NODES) : readWholeNumber(text);
  if (nodes === null || nodes < 1 || nodes > MEMBERS_MAX)
    throw badArgument(
      `a cluster has 1 to ${MEMBERS_MAX} nodes: --nodes ${quote(text ?? String(nodes))} is not one`,
    );
  if (hosts !== undefined && hosts.length !== nodes)
    throw badArgument(`--hosts names ${hosts.length} hosts for ${nodes} nodes: name one a node`);
  return nodes;
}

function readStartPort(text: string | undefined, nodes: number): number {
  const port = text === undefined ? DEFAULT_START_PORT : readWholeNumber(text);
  const portMax = PORT_MAX - nodes + 1;
  if (port === null || port < 1 || port > portMax)
    throw badArgument(`--start-port must be a port from 1 to ${portMax}, since node i listens on it + i`);
  return port;
}

function readHost(text: string): string {
  const host = parseHost(isIPv6(text) ? `[${text}]` : text);
  if (host === null)
    throw badArgument(
      `--hosts: ${quote(text)} is no host: name it, or give its IPv4 or IPv6 address (not 0.0.0.0 or ::)`,
    );
  return host;
}

function readWholeNumber(text: string): number | null {
  return /^(0|[1-9]\d*)$/.test(text) ? Number(text) : null;
}

function badArgument(message: string): StartError {
  return new StartError('BAD_CONFIG', message);
}
