import { escapeControls } from '../../text/escapeControls';

export const NODE_USAGE = `npx mokka-cluster node, or in a clone npm run node:0, node:1, node:2

Runs one node. At a terminal it shows a prompt: type help there to list the commands.
It takes no arguments, and reads these environment variables:

  INDEX                 the node's number in the cluster; node:0 sets it to 0
  CLUSTER_CONFIG        the cluster.json that gen-keys wrote (default: the demo cluster on this machine)
  NODE_KEY_FILE         the node's key (default: node-INDEX.key next to cluster.json)
  MOKKA_LISTEN_ADDRESS  HOST[:PORT] to listen on for other members (default: the address in cluster.json)
  LISTEN_ADDRESS        the same, if MOKKA_LISTEN_ADDRESS is not set
  DATA_DIR              the node stores its data in DATA_DIR/node-INDEX (default: data)
  START_PORT            the first port of the demo cluster (default: 2000)
  HTTP_PORT             the port for HTTP, or off (default: as in cluster.json);
                        a demo node adds its INDEX to it (default: START_PORT + 100)
  LOG_LEVEL             how much to report on stderr (default: info, or warn at a terminal)`;

/**
 * For a script that starts without `mokka-cluster`, and has no arguments.
 * With --help it prints `usage` and ends the process. With any other argument it prints
 * one line on stderr, and ends the process with status 2.
 */
export function takeNoArguments(usage: string, [argument]: readonly string[] = process.argv.slice(2)): void {
  if (argument === undefined) return;
  if (argument === '--help' || argument === '-h') {
    process.stdout.write(`${usage}\n`);
    process.exit(0);
  }
  process.stderr.write(`BAD_ARGUMENT: unexpected argument '${escapeControls(argument)}': see --help\n`);
  process.exit(2);
}
