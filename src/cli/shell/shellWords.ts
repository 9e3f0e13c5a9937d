import { parseArgs } from 'node:util';
import { RequestError } from '../../errors';
import { storesItsWords } from '../commands/addWords';
import { REMOTE_OPTIONS } from '../remote/remoteCluster';
import type { NodeChoice } from './chosenNode';
import { indexOrTime } from './indexOrTime';
import { parseOptions } from './parseOptions';

/** The parsed arguments of `mokka-cluster`. */
export interface OneShot {
  /** The options that choose the node. */
  readonly choice: NodeChoice;
  readonly json: boolean;
  readonly follow: boolean;
  /** Index or time of the first log for a `tail` that follows; null: it begins with the last logs. */
  readonly from: number | Date | null;
  /** The cluster that the logs before `from` were read from; null: not given. */
  readonly identity: string | null;
  /** For a `tail` of one key. */
  readonly key: string | undefined;
  readonly help: boolean;
  /** The command's name and its arguments, each word as the shell passed it. */
  readonly words: readonly string[];
}

const OPTIONS = {
  node: { type: 'string' },
  ...REMOTE_OPTIONS,
  json: { type: 'boolean' },
  follow: { type: 'boolean' },
  from: { type: 'string' },
  identity: { type: 'string' },
  key: { type: 'string' },
  before: { type: 'string' },
  yes: { type: 'boolean' },
  help: { type: 'boolean', short: 'h' },
} as const;

/**
 * The options that npm may have taken for itself. `yes` is also an option of npm, which users may have in their npm
 * settings.
 */
export function optionNames(given: readonly string[]): readonly string[] {
  const lacksYes = given[commandIndex(given)] === 'trim' && !given.includes('--yes');
  return Object.keys(OPTIONS).filter((name) => name !== 'yes' || lacksYes);
}

/**
 * Parses the arguments. Options come before the command. They may also come after it, unless the command stores its
 * words.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function parseOneShot(given: readonly string[]): OneShot {
  const commandAt = commandIndex(given);
  const stores = storesItsWords(given[commandAt]);
  const { values, positionals } = parseOptions({
    args: stores ? given.slice(0, commandAt) : given,
    options: OPTIONS,
    allowPositionals: true,
  });
  const before = values.before === undefined ? [] : ['--before', values.before];
  const yes = values.yes === true ? ['--yes'] : [];
  const words = stores ? given.slice(commandAt) : [...positionals, ...before, ...yes];
  const { json = false, follow = false } = values;
  // A key without a value cannot be stored, so `add_log --help` asks for help.
  const help = values.help === true || (stores && words.length === 2 && words[1] === '--help');
  checkOptionsFitCommand({ ...values, follow }, words);
  const from = values.from === undefined ? null : indexOrTime('--from', values.from);
  const identity = values.identity === undefined ? null : identityOf(values.identity);
  const choice = { node: values.node, url: values.url, 'token-file': values['token-file'], ca: values.ca };
  return { choice, json, follow, from, identity, key: values.key, help, words };
}

/**
 * Refuses unknown options before the command. The word after such an option may be its value, and not a command.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function checkLeadingOptions(given: readonly string[]): void {
  parseOptions({ args: given.slice(0, commandIndex(given)), options: OPTIONS });
}

/** Checks that these options are used with their own commands. @throws RequestError BAD_ARGUMENT */
function checkOptionsFitCommand(
  {
    follow,
    from,
    identity,
    key,
    before,
    yes,
  }: {
    readonly follow: boolean;
    readonly from?: string;
    readonly identity?: string;
    readonly key?: string;
    readonly before?: string;
    readonly yes?: boolean;
  },
  words: readonly string[],
): void {
  if (follow && words[0] !== 'tail')
    throw new RequestError('BAD_ARGUMENT', 'only tail follows: tail [N] --follow');
  if (from !== undefined && (!follow || words.length > 1))
    throw new RequestError(
      'BAD_ARGUMENT',
      '--from stands with tail --follow alone; else: list FROM [COUNT], or export --from TIME',
    );
  if (identity !== undefined && from === undefined)
    throw new RequestError(
      'BAD_ARGUMENT',
      '--identity stands with --from alone: tail --follow --from INDEX --identity ID',
    );
  if (key !== undefined && words[0] !== 'tail')
    throw new RequestError(
      'BAD_ARGUMENT',
      '--key is for tail and export: history KEY also shows the logs of a key',
    );
  if (before !== undefined && words[0] !== 'history')
    throw new RequestError('BAD_ARGUMENT', '--before stands with history alone: history KEY --before INDEX');
  if (yes === true && words[0] !== 'trim')
    throw new RequestError('BAD_ARGUMENT', '--yes stands with trim alone: trim INDEX --yes');
}

/** Finds the command's name and --json in arguments that may be wrong, to report the error. */
export function shapeOf(given: readonly string[]): { words: readonly string[]; json: boolean } {
  const commandAt = commandIndex(given);
  const options = storesItsWords(given[commandAt]) ? given.slice(0, commandAt) : given;
  return { words: given.slice(commandAt), json: options.includes('--json') };
}

function commandIndex(given: readonly string[]): number {
  const { tokens } = parseArgs({
    args: [...given],
    options: OPTIONS,
    strict: false,
    allowPositionals: true,
    tokens: true,
  });
  return tokens.find(({ kind }) => kind === 'positional')?.index ?? given.length;
}

function identityOf(text: string): string {
  if (/^[0-9a-f]{32}$/.test(text)) return text;
  throw new RequestError('BAD_ARGUMENT', '--identity is that of a cluster, 32 hex digits: info shows it');
}
