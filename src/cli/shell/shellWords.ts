import { parseArgs } from 'node:util';
import { isConditionalAdd, storesItsWords } from '../../prompt/commands/addWords';
import {
  checkPairOptions,
  decoded,
  isPairCommand,
  KV,
  PAIR_OPTIONS,
  parseIdentity,
  type PairOptions,
} from '../../prompt/commands/pairWords';
import { REMOTE_OPTIONS } from '../remote/remoteCluster';
import { checkPrefix } from './prefixOption';
import { NODE_OPTION, type NodeChoice } from './chosenNode';
import { indexOrTime } from './indexOrTime';
import type { Values } from './parseOptions';
import { badArgument } from '../../shared/requestErrors';
import { JSON_OPTION } from './Program';

/** A command with its checked options. */
export interface OneShot {
  readonly choice: NodeChoice;
  readonly json: boolean;
  readonly follow: boolean;
  /** Index or time of the first log for a `tail` that follows; null: it begins with the last logs. */
  readonly from: number | Date | null;
  /**
   * The identity of the cluster that the logs before `from` were read from, or that a write of pairs is for;
   * null: not given.
   */
  readonly identity: string | null;
  /** The value of --key, which limits a `tail` to one key. */
  readonly key: string | undefined;
  /** The value of --prefix, for `kv delete`, `erase` and `tail --follow`. It is never empty. */
  readonly prefix?: string;
  /** Whether --yes was given, which confirms `kv delete --prefix` and `erase`. */
  readonly isConfirmed?: boolean;
  /** The options of a `kv` command; missing for other commands. */
  readonly pairOptions?: PairOptions;
  /** The command's name and its arguments, each word as the shell passed it. */
  readonly words: readonly string[];
}

/**
 * The options of all commands at a shell. Those without `help` belong to one command, whose own help explains
 * them.
 */
export const COMMAND_OPTIONS = {
  ...NODE_OPTION,
  ...REMOTE_OPTIONS,
  ...JSON_OPTION,
  ...PAIR_OPTIONS,
  follow: { type: 'boolean' },
  from: { type: 'string' },
  key: { type: 'string' },
  prefix: { type: 'string' },
  before: { type: 'string' },
  yes: { type: 'boolean' },
  force: { type: 'boolean' },
} as const;

/** The arguments of `mokka-cluster`, split at the name of the program or command. Nothing is checked yet. */
export interface Call {
  readonly name: string | undefined;
  /** The arguments before the name. */
  readonly leading: readonly string[];
  /**
   * All arguments but the name. A `--` comes before the key and value of an add, so that they are not parsed
   * as options.
   */
  readonly args: readonly string[];
  /** The key and the words of the value of an add, unless the user has put `--` before them. */
  readonly unescaped?: readonly string[];
}

export function splitCall(given: readonly string[]): Call {
  const { tokens } = parseArgs({ args: [...given], options: COMMAND_OPTIONS, strict: false, tokens: true });
  const [first, second] = tokens.filter((token) => token.kind === 'positional');
  const at = first?.index ?? given.length;
  const leading = given.slice(0, at);
  const name = given[at];
  const rest = given.slice(at + 1);
  if (name === KV && second !== undefined)
    return {
      name: `${KV} ${second.value}`,
      leading,
      args: given.toSpliced(second.index, 1).toSpliced(at, 1),
    };
  // A key without a value cannot be stored, so `add_log --help` asks for help.
  const stores = storesItsWords(name) && !['--help', '-h'].includes(rest.join(' '));
  if (!stores || leading.includes('--')) return { name, leading, args: [...leading, ...rest] };
  const keyAt = isConditionalAdd(name) ? 1 : 0;
  const dashes = rest.slice(0, keyAt + 1).indexOf('--');
  return dashes === -1
    ? { name, leading, args: [...leading, '--', ...rest], unescaped: rest.slice(keyAt) }
    : { name, leading, args: [...leading, '--', ...rest.toSpliced(dashes, 1)] };
}

/**
 * Checks that the options fit the command, which is the first of `words`, and parses their values.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function oneShotOf(values: Values<typeof COMMAND_OPTIONS>, words: readonly string[]): OneShot {
  const { json = false, follow = false, yes = false, from, identity, key, before, ...choice } = values;
  checkOptionsFit(values, words);
  if ('force' in values && words[0] !== 'trim')
    throw badArgument('--force only works with trim: leave it out');
  const prefix = prefixOf(values, words);
  if (json && values.raw === true) throw badArgument('give either --raw or --json');
  const flags = (['yes', 'force'] as const).filter((flag) => flag in values).map((flag) => `--${flag}`);
  return {
    choice,
    json,
    follow,
    from: from === undefined ? null : indexOrTime('--from', from),
    identity: identity === undefined ? null : parseIdentity(identity),
    key,
    ...(prefix !== undefined && { prefix, isConfirmed: yes }),
    ...(words[0] === 'erase' && { isConfirmed: yes }),
    ...(isPairCommand(words[0]) && { pairOptions: values }),
    words: [
      ...words,
      ...(before === undefined ? [] : ['--before', before]),
      ...(words[0] === 'trim' ? flags : []),
    ],
  };
}

function checkOptionsFit(values: Values<typeof COMMAND_OPTIONS>, words: readonly string[]): void {
  const { identity, ...others } = values;
  const { follow = false, from, key, before } = others;
  const [name] = words;
  checkPairOptions(name, others);
  if (follow && name !== 'tail') throw badArgument('--follow only works with tail: tail [N] --follow');
  if (from !== undefined && !follow)
    throw badArgument(
      '--from only works with tail --follow and export: to read from an index, use list FROM [COUNT]',
    );
  if (from !== undefined && words.length > 1)
    throw badArgument('tail takes either a count or --from: leave one of them out');
  if (identity !== undefined && from === undefined && name !== 'kv put' && name !== 'kv delete')
    throw badArgument('--identity only works with kv put, kv delete, and tail --follow --from INDEX');
  if (key !== undefined && name !== 'tail')
    throw badArgument('--key only works with tail and export: history KEY also shows the logs of a key');
  if (before !== undefined && name !== 'history')
    throw badArgument('--before only works with history: history KEY --before INDEX');
}

/** Checks --prefix and --yes. Returns the prefix. */
function prefixOf(
  values: Values<typeof COMMAND_OPTIONS>,
  [name, word]: readonly string[],
): string | undefined {
  const asks = name === 'kv delete' ? values.prefix !== undefined : name === 'trim' || name === 'erase';
  if (values.yes === true && !asks)
    throw badArgument('--yes only works with trim, erase and kv delete --prefix: leave it out');
  if (values.prefix === undefined) return undefined;
  if (name === 'kv delete') {
    if ((word ?? values['if-index']) !== undefined)
      throw badArgument('--prefix takes neither a key nor --if-index: put a prefix with spaces in quotes');
  } else if (name === 'erase') {
    if (word !== undefined)
      throw badArgument('give either a key or --prefix: put a prefix with spaces in quotes');
  } else if (name === 'kv list') throw badArgument('kv list takes its prefix as an argument: kv list PREFIX');
  else if (values.follow !== true)
    throw badArgument('--prefix only works with kv delete, erase, tail --follow and export: leave it out');
  else if ((word ?? values.key) !== undefined)
    throw badArgument(
      'tail --follow --prefix takes neither a count nor --key: for earlier logs, give --from',
    );
  const prefix = values.base64 === true ? decoded(values.prefix) : values.prefix;
  checkPrefix(prefix, 'give at least one character');
  return prefix;
}
