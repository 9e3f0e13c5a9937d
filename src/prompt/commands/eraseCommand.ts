import type { KeyOptions } from '../../api';
import { toLogEntry } from '../../entry/Entry';
import { keyBytes } from '../../entry/payload';
import { checkErasable, isReserved } from '../../shared/consumers/records';
import type { Erased, LogEntry } from '../../shared/contract';
import { untilErased } from '../../shared/erasure';
import { badArgument, RequestError, TrimmedError } from '../../shared/requestErrors';
import { grouped } from '../../system/ProgressLine';
import { escapeControls } from '../../text/escapeControls';
import { describeErasing } from '../render/renderTables';
import { readKey } from './addWords';
import type { Command, CommandNode } from './Command';
import { INCOMPLETE_STATUS } from './errorHelp';

interface EraseWords {
  readonly keys: KeyOptions;
  readonly yes: boolean;
}

interface EraseResult extends KeyOptions, Erased {
  /** Set if the keys had no log that is neither trimmed nor erased, as after a typing error. */
  readonly matchesNoLog?: true;
  /** Set if some of the keys had pairs, whose values stay. */
  readonly keepsPairs?: true;
}

export const erase: Command<EraseWords, EraseResult> = {
  name: 'erase',
  usage: 'erase KEY --yes',
  summary: 'permanently erase the values of this key’s logs, or with --prefix P of many keys',
  details:
    'Give --prefix P instead of KEY for all keys that begin with P. Logs keep their indexes and keys, and later ones their values. The present pair of KEY stays. A prefix with a pair fails with CHANGE_REFUSED. It waits for the running members, and names each that is not done. Without --yes, erase only counts the logs.',
  effect: 'control',
  options: { flags: ['--yes'], valued: ['--prefix'], comeLast: true },
  parse: parseErase,
  run: async ({ node }, { keys, yes }) => {
    const { index: to } = await node.transactions.check({ conditions: [] });
    if (!yes) throw await eraseQuestion(node, keys, to);
    const { done } = await logsOf(node, keys, to).next();
    const keepsPairs = (await pairIndexes(node, keys, false)).length > 0;
    const erased = await untilErased(() => node.erasures.erase({ ...keys, to }));
    return {
      ...keys,
      ...erased,
      ...(done === true && { matchesNoLog: true }),
      ...(keepsPairs && { keepsPairs }),
    };
  },
  render: (result) => `the values of ${subjectOf(result)} are erased, up to log ${result.to}`,
  caveats: (result) => [
    ...result.notDone.map(describeErasing),
    ...noLogNote(result),
    ...keptPairsNote(result),
    ...oneKeyNote(result.key),
  ],
  status: ({ notDone }) => (notDone.length > 0 ? INCOMPLETE_STATUS : 0),
};

function parseErase(text: string): EraseWords {
  const option = /^ *--prefix[ =]/.exec(text)?.[0];
  const words = text.slice(option?.length);
  const { key, end } = readKey(words, erase.usage);
  const rest = words.slice(end).trimEnd();
  if (/^ *--/.test(words) || !/^(?: +--yes)?$/.test(rest)) throw oneKeyNeeded();
  return eraseWords([key], option !== undefined, rest !== '');
}

/** Checks that there is one key or prefix. @throws RequestError BAD_ARGUMENT or TOO_LARGE */
export function eraseWords(texts: readonly string[], isPrefix: boolean, yes: boolean): EraseWords {
  const [text = ''] = texts;
  if (text === '' || texts.length > 1) throw oneKeyNeeded();
  keyBytes(text);
  checkErasable(text);
  return { keys: isPrefix ? { keyPrefix: text } : { key: text }, yes };
}

function oneKeyNeeded(): RequestError {
  return badArgument(
    `erase needs one key or one prefix: ${erase.usage}, or erase --prefix P --yes; put one with spaces in double quotes`,
  );
}

function subjectOf({ key, keyPrefix }: KeyOptions): string {
  return escapeControls(`the ${key === undefined ? 'prefix' : 'key'} ${JSON.stringify(key ?? keyPrefix)}`);
}

function noLogNote(result: EraseResult): string[] {
  return result.matchesNoLog
    ? [`${subjectOf(result)} had no log, except perhaps erased or trimmed ones: check its spelling`]
    : [];
}

function keptPairsNote({ keepsPairs, key, keyPrefix = '' }: EraseResult): string[] {
  if (keepsPairs !== true) return [];
  return isReserved(key ?? keyPrefix)
    ? ['waiting and dead events keep their error texts: remove those with consumers skip, and erase again']
    : ['the present pair keeps its value: remove it with kv delete, and erase again'];
}

/** A user who has forgotten --prefix would believe that a person is erased. */
function oneKeyNote(key = ''): string[] {
  return /[/*]$/.test(key) ? ['this is only one key: for all that begin with a text, use --prefix'] : [];
}

/** The refusal of an erasure without --yes. */
async function eraseQuestion(node: CommandNode, keys: KeyOptions, to: number): Promise<RequestError> {
  const isRefusedForPairs = keys.keyPrefix !== undefined && !isReserved(keys.keyPrefix);
  const kept = new Set(await pairIndexes(node, keys, !isRefusedForPairs));
  let count = 0;
  let trimmed = '';
  const onTrimmed = (): unknown => (trimmed = ', and of any trimmed ones that files still have');
  for await (const { index, kv } of logsOf(node, keys, to, onTrimmed))
    if (kv !== 'delete' && (isRefusedForPairs || !kept.has(index))) count++;
  const logs = count === 1 ? 'the value of 1 log' : `the values of ${grouped(count)} logs`;
  const cause = [`this would permanently erase ${logs} of ${subjectOf(keys)}${trimmed}, on every node`];
  if (kept.size > 0) cause.push(isRefusedForPairs ? 'but the prefix has pairs' : 'present pairs would stay');
  const first =
    kept.size > 0 && isRefusedForPairs ? 'delete them with kv delete --prefix at a shell, then ' : '';
  return badArgument({
    cause: [...cause, ...oneKeyNote(keys.key)].join('; '),
    outcome: 'nothing was done',
    advice: `${first}add --yes to confirm`,
  });
}

/** The indexes of the selected pairs. Without `needsAll`, only those of the first page. */
async function pairIndexes({ pairs }: CommandNode, keys: KeyOptions, needsAll: boolean): Promise<number[]> {
  const { key, keyPrefix = '' } = keys;
  if (key !== undefined) return [await pairs.get(key)].flatMap((pair) => pair?.index ?? []);
  const indexes: number[] = [];
  for (let after: string | undefined; ;) {
    const page = await pairs.page({ keyPrefix, after });
    indexes.push(...page.pairs.map(({ index }) => index));
    if (page.next === null || !needsAll) return indexes;
    after = page.next;
  }
}

/** The selected logs that are neither trimmed nor erased, up to the index `to`. */
async function* logsOf(
  node: CommandNode,
  keys: KeyOptions,
  to: number,
  onTrimmed?: () => unknown,
): AsyncGenerator<LogEntry, void> {
  for (let from = 1; from <= to;)
    try {
      const page = await node.storedLogs.page({ ...keys, from });
      yield* ('logs' in page ? page.logs : page.entries.map(toLogEntry)).filter(
        ({ index, erased }) => index <= to && !erased,
      );
      from = page.upToDate ? Infinity : page.next;
    } catch (thrown) {
      if (!(thrown instanceof TrimmedError) || thrown.floor < from) throw thrown;
      from = thrown.floor + 1;
      onTrimmed?.();
    }
}
