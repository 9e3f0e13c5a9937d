import type { ProgramName } from '../cli/commands/suggestions';

/** A separate program: `mokka-cluster NAME …`. All other words are commands for a running node. */
export interface Program {
  readonly name: ProgramName;
  readonly usage: string;
  readonly summary: string;
  /** Whether the program runs nodes. Nodes go on even if nobody reads their output. */
  readonly serves?: true;
  /**
   * Runs the program with the words after its name, and sets the process's exit status. Its code is only loaded here.
   */
  run(args: readonly string[]): Promise<void>;
}

export const PROGRAMS: readonly Program[] = [
  {
    name: 'start',
    usage: 'start',
    summary: 'three nodes with the demo keys on this machine, and one prompt for them',
    serves: true,
    run: async (args) => (await import('./startCluster')).run(args),
  },
  {
    name: 'node',
    usage: 'node',
    summary: 'one node, which INDEX and CLUSTER_CONFIG choose',
    serves: true,
    run: async () => {
      // The node's own code reads the rest of the command line.
      process.argv.splice(2, 1);
      await import('../cluster_node');
    },
  },
  {
    name: 'gen-keys',
    usage: 'gen-keys',
    summary: 'key pairs, or with --out all files of a cluster',
    run: async (args) => (await import('./genKeys')).run(args),
  },
  {
    name: 'token',
    usage: 'token create',
    summary: 'makes, lists and removes the tokens of programs that come over HTTP',
    run: async (args) => (await import('./token')).run(args),
  },
  {
    name: 'health',
    usage: 'health',
    summary: 'whether a running node can serve: status 0, else 1',
    run: async (args) => (await import('./health')).run(args),
  },
  {
    name: 'members',
    usage: 'members',
    summary: 'the members of the cluster, and what a change of them waits for',
    run: async (args) => (await import('./members/showMembers')).run(args),
  },
  {
    name: 'add_member',
    usage: 'add_member ADDRESS',
    summary: 'adds a member to the running cluster',
    run: async (args) => (await import('./members/changeMembers')).run('add_member', args),
  },
  {
    name: 'remove_member',
    usage: 'remove_member N',
    summary: 'removes a member from the running cluster',
    run: async (args) => (await import('./members/changeMembers')).run('remove_member', args),
  },
  {
    name: 'replace_member',
    usage: 'replace_member N ADDRESS',
    summary: 'replaces a member by a new machine, or gives it a new key',
    run: async (args) => (await import('./members/changeMembers')).run('replace_member', args),
  },
  {
    name: 'import',
    usage: 'import FILE',
    summary: 'appends the logs in a file of NDJSON, each once and in order',
    run: async (args) => (await import('./importLogs')).run(args),
  },
  {
    name: 'export',
    usage: 'export',
    summary: 'writes the logs to stdout as NDJSON',
    run: async (args) => (await import('./exportLogs')).run(args),
  },
  {
    name: 'backup',
    usage: 'backup OUT',
    summary: 'copies the committed log of a running node to a file',
    run: async (args) => (await import('./backup')).run(args),
  },
  {
    name: 'restore',
    usage: 'restore FILE',
    summary: 'makes the data directory of a node that does not run from a backup',
    run: async (args) => (await import('./restore')).run(args),
  },
  {
    name: 'verify',
    usage: 'verify DIRECTORY',
    summary: 'checks the whole log of a stopped node, or a backup',
    run: async (args) => (await import('./verify')).run(args),
  },
];
