/** The commands `kv put`, `kv get`, `kv delete` and `kv list`. */
import type { Pair, PairPage } from '../../api';
import type { LogEntry } from '../../entry/Entry';
import type { PairWrite } from '../../entry/payload';
import { RequestError } from '../../shared/requestErrors';
import { PAGE_LOGS_MAX } from '../../shared/limits';
import { DURATION_FORMS } from '../../text/duration';
import { renderEntry, renderPair } from '../render/render';
import { renderPairs } from '../render/renderTables';
import { toBase64 } from './addWords';
import type { Command, CommandNode, LineOptions } from './Command';
import { entryJson } from './entryJson';
import { PAIR_OPTIONS, parsePairLine, type PairWords } from './pairWords';

const KEYS =
  'Put a KEY with spaces, or with -- at its start, in double quotes. With --base64, keys and values are given in base64.';
const CONDITION =
  'With --if-index INDEX before KEY, it fails with CONDITION_FAILED unless the pair has this index; 0: unless there is none. With --identity ID, it fails with POSITION_FOREIGN unless info shows this identity.';

/** The options of all `kv` commands. Their parser says which command takes which. */
const OPTIONS: LineOptions = { flags: optionsOf('boolean'), valued: [...optionsOf('string'), '--prefix'] };

export const kvPut: Command<PairWords, LogEntry> = {
  name: 'kv put',
  usage: 'kv put KEY VALUE…',
  summary: 'store a pair, which no trim removes',
  details: `VALUE is the rest of the line, including any quotes; kv put --empty KEY stores an empty one. With --ttl TIME before KEY, the pair expires after a time such as ${DURATION_FORMS}. ${CONDITION} ${KEYS}`,
  effect: 'write',
  options: { ...OPTIONS, wordsBeforeValue: 1 },
  parse: (text) => parsePairLine('kv put', text),
  changedPairs: ({ key }) => [key],
  run: ({ node }, words) => write(node, 'put', words),
  json: entryJson,
  render: renderEntry,
};

export const kvGet: Command<PairWords, Pair> = {
  name: 'kv get',
  usage: 'kv get KEY',
  summary: 'show the pair of this key',
  details: `A quorum confirms that it is current. ${KEYS}`,
  effect: 'lookup',
  options: OPTIONS,
  parse: (text) => parsePairLine('kv get', text),
  run: async ({ node }, { key }) => {
    const pair = await node.pairs.get(key);
    if (pair !== null) return pair;
    throw new RequestError('NOT_FOUND', 'there is no pair with this key: kv list shows the pairs');
  },
  render: renderPair,
};

export const kvDelete: Command<PairWords, LogEntry> = {
  name: 'kv delete',
  usage: 'kv delete KEY',
  summary: 'remove the pair of this key, if there is one',
  details: `${CONDITION} ${KEYS}`,
  effect: 'write',
  options: OPTIONS,
  parse: (text) => parsePairLine('kv delete', text),
  changedPairs: ({ key }) => [key],
  run: ({ node }, words) => write(node, 'delete', words),
  json: entryJson,
  render: renderEntry,
};

export const kvList: Command<PairWords, PairPage> = {
  name: 'kv list',
  usage: 'kv list [PREFIX]',
  summary: 'show the pairs, sorted by key',
  details: `It shows one page of the keys that begin with PREFIX: at most ${PAGE_LOGS_MAX} pairs, or --limit COUNT. --after KEY shows the next page. ${KEYS}`,
  effect: 'lookup',
  options: OPTIONS,
  parse: (text) => parsePairLine('kv list', text),
  run: ({ node }, { key, after, limit }) =>
    node.pairs.page({ keyPrefix: key === '' ? undefined : key, after, limit }),
  render: ({ pairs, index }, style) =>
    pairs.length === 0 ? 'no pairs found' : renderPairs(pairs, index, style),
  caveats: ({ next }) => (next === null ? [] : [`more pairs follow: ${afterOption(next)}`]),
};

function write(
  node: CommandNode,
  kv: PairWrite,
  { key, value = '', ifIndex, identity, ttlMs }: PairWords,
): Promise<LogEntry> {
  return node.logApi.push(
    key,
    { value },
    {
      kv,
      ...(ifIndex !== undefined && { ifIndex }),
      ...(identity !== undefined && { identity }),
      ...(ttlMs !== undefined && { ttlMs }),
    },
  );
}

/** The option for the next page, in a form that a prompt and a shell both read. */
function afterOption(key: string): string {
  return /^[\w./:@+,-]+$/.test(key)
    ? `--after=${key}`
    : `--base64 --after=${toBase64(key)} (give a PREFIX in base64 too)`;
}

function optionsOf(type: 'boolean' | 'string'): string[] {
  return Object.entries(PAIR_OPTIONS).flatMap(([name, option]) => (option.type === type ? `--${name}` : []));
}
