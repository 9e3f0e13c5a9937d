/**
 * `mokka-cluster gen-keys`: prints key pairs, as the tutorial does, or writes the files of a cluster or a new
 * member.
 */
import { dirname, join, resolve } from 'node:path';
import { isIPv6 } from 'node:net';
import type { Values } from '../cli/shell/parseOptions';
import { badArgument } from '../shared/requestErrors';
import { defineProgram } from '../cli/shell/Program';
import { DEFAULT_START_PORT } from '../config/ClusterConfig';
import { quote } from '../config/input/faults';
import { shellQuote, withVariables } from '../system/shell';
import { generateKeyPair } from '../config/members/keyPair';
import { parseHost, PORT_MAX } from '../config/members/Member';
import { requireWorkingDirectory } from '../config/input/workingDirectory';
import { makeNewMember } from '../config/newMember';
import { CLUSTER_FILE_NAME, type MemberWithKeys, writeCluster } from '../config/writeCluster';
import { escapeControls } from '../text/escapeControls';
import { MEMBERS_MAX } from '../limits/config';
import { wholeNumber } from '../prompt/commands/wholeNumber';

const START_NODE = 'npx mokka-cluster node';

const USAGE = `npx mokka-cluster gen-keys [--nodes N] [--out DIR [--hosts A,B,C] [--start-port P]]
npx mokka-cluster gen-keys --join FILE --address tcp://HOST:PORT

Prints new key pairs. With --out it writes the files of a new cluster instead, and never overwrites a file.
With --join it writes the key of a new member next to FILE, and prints the commands that add the member.`;

const HOW_TO_USE = [
  '',
  `These keys are not saved, and no node uses them yet. Put each publicKey into a member of ${CLUSTER_FILE_NAME}.`,
  'Beside it, save {"secretKey":"…"} of pair[1] as node-0.key (mode 0600), and so on.',
  'To get all these files with new keys, and the commands that start the nodes, run:',
  '  npx mokka-cluster gen-keys --out cluster',
];

const DEFAULT_NODES = 3;
const DEFAULT_HOST = '127.0.0.1';

const OPTIONS = {
  nodes: {
    type: 'string',
    value: 'N',
    help: `the number of nodes, up to ${MEMBERS_MAX} (default: ${DEFAULT_NODES})`,
  },
  out: { type: 'string', value: 'DIR', help: `write ${CLUSTER_FILE_NAME} and a key file per node to DIR` },
  hosts: {
    type: 'string',
    value: 'A,B,C',
    help: `one host name or IP address per node (default: ${DEFAULT_HOST})`,
  },
  'start-port': {
    type: 'string',
    value: 'P',
    help: `node i listens on port P + i (default: ${DEFAULT_START_PORT})`,
  },
  join: { type: 'string', value: 'FILE', help: `the ${CLUSTER_FILE_NAME} of the running cluster` },
  address: { type: 'string', value: 'A', help: 'where the new member will listen: tcp://HOST:PORT' },
} as const;

export const program = defineProgram(USAGE, {
  options: OPTIONS,
  run: (values, _words, { errIsTerminal }) => {
    const printsKeys = (values.out ?? values.join) === undefined;
    return { lines: genKeys(values), warnings: printsKeys && errIsTerminal === true ? HOW_TO_USE : [] };
  },
});

function genKeys(values: Values<typeof OPTIONS>): string[] {
  if (values.join !== undefined || values.address !== undefined) {
    const { join: clusterFile, address, ...others } = values;
    if (clusterFile === undefined || address === undefined || Object.keys(others).length > 0)
      throw badArgument(
        '--join FILE and --address tcp://HOST:PORT must be used together, and without other options',
      );
    return joinCluster(clusterFile, address);
  }
  const hosts = values.hosts?.split(',').map(readHost);
  const nodes = readNodes(values.nodes, hosts);
  if (values.out !== undefined) {
    const startPort = readStartPort(values['start-port'], nodes);
    return writeFiles(values.out, hosts ?? new Array<string>(nodes).fill(DEFAULT_HOST), startPort);
  }
  if (hosts !== undefined || values['start-port'] !== undefined)
    throw badArgument('--hosts and --start-port need --out DIR, because they are written to cluster.json');
  return Array.from({ length: nodes }, (_, at) => {
    const { publicKey, secretKey } = generateKeyPair();
    return `pair[${at + 1}] {publicKey: ${publicKey}, secretKey: ${secretKey}}`;
  });
}

function writeFiles(out: string, hosts: readonly string[], startPort: number): string[] {
  if (out === '') throw badArgument('--out needs the name of a directory');
  requireWorkingDirectory(out);
  const directory = resolve(out);
  const members: MemberWithKeys[] = hosts.map((host, index) => ({
    host,
    port: startPort + index,
    keys: generateKeyPair(),
  }));
  // The default DATA_DIR may contain the data of the demo cluster.
  const paths = { CLUSTER_CONFIG: join(directory, CLUSTER_FILE_NAME), DATA_DIR: join(directory, 'data') };
  return [
    ...writeCluster(directory, members).map((path) => `wrote ${escapeControls(path)}`),
    '',
    `Copy ${CLUSTER_FILE_NAME} to each machine, with that node's .key file next to it. Keep the key secret (mode 0600). Start:`,
    ...members.map((_, index) => `  ${withVariables(START_NODE, { ...paths, INDEX: index }, inQuotes)}`),
  ];
}

/**
 * Quotes a path for a shell. It uses double quotes, unless the shell would expand a part of the path within
 * them.
 */
function inQuotes(path: string): string {
  return /[$`!]/.test(path) ? shellQuote(path) : JSON.stringify(path);
}

/** Makes the key of a new member, and prints what to do with it, in order. */
function joinCluster(file: string, address: string): string[] {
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
    'Copy both files to the new machine and keep the key secret (mode 0600). Start the node there. N is ' +
      'its number, which the first command shows:',
    `  ${withVariables(START_NODE, variables)}`,
  ];
  return lines.map(escapeControls);
}

/** The number of nodes: the given number, else one for each host, else three. */
function readNodes(text: string | undefined, hosts: readonly string[] | undefined): number {
  const nodes = text === undefined ? (hosts?.length ?? DEFAULT_NODES) : wholeNumber(text);
  if (nodes === null || nodes > MEMBERS_MAX)
    throw badArgument(`a cluster has 1 to ${MEMBERS_MAX} nodes: got ${quote(text ?? String(nodes))}`);
  if (hosts !== undefined && hosts.length !== nodes)
    throw badArgument(`--hosts names ${hosts.length} hosts for ${nodes} nodes: give one host per node`);
  return nodes;
}

function readStartPort(text: string | undefined, nodes: number): number {
  const port = text === undefined ? DEFAULT_START_PORT : wholeNumber(text);
  const portMax = PORT_MAX - nodes + 1;
  if (port === null || port > portMax)
    throw badArgument(
      `--start-port must be a port from 1 to ${portMax}, because node i listens on that port + i`,
    );
  return port;
}

function readHost(text: string): string {
  const host = parseHost(isIPv6(text) ? `[${text}]` : text);
  if (host === null)
    throw badArgument(
      `--hosts: ${quote(text)} is not a valid host: give a name, or an IPv4 or IPv6 address (not 0.0.0.0 or ::)`,
    );
  return host;
}
