import type { ProgramName } from '../prompt/commands/suggestions';
import type { Program } from '../cli/shell/Program';

/** A separate program: `mokka-cluster NAME …`. All other words are commands for a running node. */
export interface ListedProgram {
  readonly name: ProgramName;
  readonly usage: string;
  readonly summary: string;
  /** Whether the program runs nodes. Nodes go on even if nobody reads their output. */
  readonly serves?: true;
  /** Set for a program that works on this machine: the parts of its messages about --url and MOKKA_URL. */
  readonly local?: {
    /** The words after the program's name in a message, such as "runs nodes on this machine". */
    readonly does: string;
    /** Advice on an alternative that works from another machine. */
    readonly instead?: string;
    /** Whether to note that MOKKA_URL is ignored, because users may expect the program to use it. */
    readonly warns?: true;
  };
  /** Loads the program's code on demand, so that no program waits for the modules of the others. */
  load(): Promise<Program>;
}

export const PROGRAMS: readonly ListedProgram[] = [
  {
    name: 'start',
    usage: 'start',
    summary: 'run a demo cluster of three nodes on this machine, with one prompt',
    serves: true,
    local: { does: 'runs nodes on this machine' },
    load: async () => (await import('./startCluster')).program,
  },
  {
    name: 'node',
    usage: 'node',
    summary: 'run one node, chosen by INDEX and CLUSTER_CONFIG',
    serves: true,
    local: { does: 'runs a node on this machine' },
    load: async () => (await import('./runNode')).program,
  },
  {
    name: 'gen-keys',
    usage: 'gen-keys',
    summary: 'print new key pairs, or with --out write the files of a new cluster',
    local: { does: 'generates keys on this machine' },
    load: async () => (await import('./genKeys')).program,
  },
  {
    name: 'token',
    usage: 'token create',
    summary: 'create, list or remove access tokens for HTTP',
    local: { does: 'works on the token file on this machine', warns: true },
    load: async () => (await import('./token')).program,
  },
  {
    name: 'health',
    usage: 'health',
    summary: 'check whether a running node can serve requests',
    local: { does: 'checks a node of this machine', instead: 'use status, or GET /readyz', warns: true },
    load: async () => (await import('./health')).program,
  },
  {
    name: 'members',
    usage: 'members',
    summary: 'show the members, and any change in progress',
    load: async () => (await import('./members/showMembers')).program,
  },
  {
    name: 'add_member',
    usage: 'add_member ADDRESS',
    summary: 'add a member to the running cluster',
    load: async () => (await import('./members/changeMembers')).changeProgram('add_member'),
  },
  {
    name: 'remove_member',
    usage: 'remove_member N',
    summary: 'remove a member from the running cluster',
    load: async () => (await import('./members/changeMembers')).changeProgram('remove_member'),
  },
  {
    name: 'replace_member',
    usage: 'replace_member N ADDRESS',
    summary: 'replace a member with a new machine, or give it a new key',
    load: async () => (await import('./members/changeMembers')).changeProgram('replace_member'),
  },
  {
    name: 'import',
    usage: 'import FILE',
    summary: 'append the logs in an NDJSON file, each once and in order',
    load: async () => (await import('./importLogs')).program,
  },
  {
    name: 'export',
    usage: 'export',
    summary: 'write the logs, or the present pairs, to stdout as NDJSON',
    load: async () => (await import('./exportLogs')).program,
  },
  {
    name: 'hold',
    usage: 'hold KEY -- COMMAND…',
    summary: 'run a command under a lock',
    load: async () => (await import('./hold')).program,
  },
  {
    name: 'consumers',
    usage: 'consumers [NAME]',
    summary: 'show the consumers; retry or skip events; pause, reset or remove one',
    load: async () => (await import('./consumers')).program,
  },
  {
    name: 'backup',
    usage: 'backup OUT',
    summary: 'copy the committed log of a running node to a file, or into a series',
    load: async () => (await import('./backup')).program,
  },
  {
    name: 'restore',
    usage: 'restore FILE',
    summary: 'create the data directory of a stopped node from a backup',
    local: { does: 'creates a data directory on this machine', warns: true },
    load: async () => (await import('./restore')).program,
  },
  {
    name: 'verify',
    usage: 'verify DIRECTORY',
    summary: 'check the log of a stopped node, or a backup, for damage',
    local: { does: 'checks files on this machine' },
    load: async () => (await import('./verify')).program,
  },
];

export function findProgram(name: string | undefined): ListedProgram | undefined {
  return PROGRAMS.find((program) => program.name === name);
}
