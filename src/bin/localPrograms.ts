/** The programs that cannot work over HTTP, and their answer to --url and MOKKA_URL. */
import type { ProgramName } from '../cli/commands/suggestions';

interface LocalProgram {
  /** Continues the program's name. */
  readonly works: string;
  /** Another way, from any machine. */
  readonly instead?: string;
  /** true: its user may take it for a command to the cluster of MOKKA_URL. */
  readonly warns?: true;
}

const LOCAL_PROGRAMS: Readonly<Partial<Record<string, LocalProgram>>> = {
  start: { works: 'runs nodes on this machine' },
  node: { works: 'runs a node on this machine' },
  'gen-keys': { works: 'makes keys on this machine' },
  token: { works: 'works on the file of tokens on this machine', warns: true },
  health: {
    works: 'checks a node of this machine',
    instead: 'use status, or GET /readyz',
    warns: true,
  },
  backup: { works: 'copies the log of a node of this machine', instead: 'use export', warns: true },
  restore: { works: 'makes a data directory on this machine', warns: true },
  verify: { works: 'checks files on this machine' },
} satisfies Partial<Record<ProgramName, LocalProgram>>;

/** Why a program must not run with these arguments; null if it may. npm takes --url for itself without `--` before it. */
export function whyNoUrl(name: string, args: readonly string[], env: NodeJS.ProcessEnv): string | null {
  const program = LOCAL_PROGRAMS[name];
  const byNpm =
    [name, 'cli'].includes(env['npm_lifecycle_event'] ?? '') && env['npm_config_url'] !== undefined;
  if (program === undefined || !(byNpm || hasOption(args, 'url'))) return null;
  const instead = program.instead === undefined ? '' : `; from another machine ${program.instead}`;
  return `${name} ${program.works}, and takes no --url: run it on the node’s machine${instead}`;
}

/** A line for stderr if MOKKA_URL is set and the program ignores it; else null. --node shows that the user knows. */
export function ignoredUrlNote(name: string, args: readonly string[], env: NodeJS.ProcessEnv): string | null {
  const program = LOCAL_PROGRAMS[name];
  const isSet = (env['MOKKA_URL'] ?? '').trim() !== '';
  if (program?.warns !== true || !isSet || hasOption(args, 'node') || hasOption(args, 'help')) return null;
  return `note: MOKKA_URL is ignored: ${name} ${program.works}`;
}

/** Whether these arguments have an option, with or without a value. */
export function hasOption(args: readonly string[], name: string): boolean {
  const options = args.includes('--') ? args.slice(0, args.indexOf('--')) : args;
  return options.some((word) => word === `--${name}` || word.startsWith(`--${name}=`));
}
