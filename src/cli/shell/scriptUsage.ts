import { escapeControls } from '../../text/escapeControls';

/** The output of `--help` for a node. */
export const NODE_USAGE = `npx mokka-cluster node, or in a clone npm run node:0, node:1, node:2: one node, with a prompt at a terminal, where
help lists the commands

It takes no arguments, the environment chooses:
  INDEX            which member of the cluster it is; node:0 sets 0
  CLUSTER_CONFIG   a cluster.json of gen-keys; without it the demo cluster of this machine
  NODE_KEY_FILE    its key (default node-INDEX.key beside cluster.json)
  MOKKA_LISTEN_ADDRESS
                   HOST[:PORT], where it listens for members (default its address in cluster.json)
  LISTEN_ADDRESS   the same, if MOKKA_LISTEN_ADDRESS is not set
  DATA_DIR         its data are in DATA_DIR/node-INDEX (default data)
  START_PORT       the demo cluster's first port (default 2000)
  LOG_LEVEL        which records are written (default info; warn in a terminal)`;

/**
 * For a script without arguments. With --help it prints `usage` and ends the process. With any other argument it
 * prints one line on stderr, and ends the process with status 2.
 */
export function takeNoArguments(usage: string, [argument]: readonly string[] = process.argv.slice(2)): void {
  if (argument === undefined) return;
  if (argument === '--help' || argument === '-h') {
    process.stdout.write(`${usage}\n`);
    process.exit(0);
  }
  process.stderr.write(
    `BAD_ARGUMENT: there is no argument ${escapeControls(JSON.stringify(argument))} here: --help says what there is\n`,
  );
  process.exit(2);
}
