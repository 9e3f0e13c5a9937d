/** The `kv` commands at a shell: a value may come from stdin, and a list prints all its pages. */
import type { PairPage } from '../../api';
import { keyBytes } from '../../entry/payload';
import { kvList } from '../../prompt/commands/pairCommands';
import { pairWords, type PairCommandName, type PairWords } from '../../prompt/commands/pairWords';
import { stdoutJson } from '../process/stdout';
import { requireOwnStdin } from '../remote/remoteCluster';
import type { ClusterOverHttp } from '../remote/ClusterOverHttp';
import type { Shell } from './Program';
import { resultPrinter } from './resultPrinter';
import type { OneShot } from './shellWords';
import { valueFromInput } from './valueFromInput';

/**
 * Parses the arguments of a `kv` command. The first argument after the command's name is the key. The others,
 * or stdin, are the value of a put.
 */
export async function readPairWords(
  name: PairCommandName,
  { words: [, key = '', ...rest], pairOptions = {}, choice }: OneShot,
  signal: AbortSignal,
): Promise<PairWords> {
  const value = rest.join(' ');
  const readsStdin = value === '-';
  const given = pairWords(name, rest.length === 0 ? [key] : [key, readsStdin ? '' : value], pairOptions);
  for (const each of [given.key, given.after ?? '']) if (each !== '') keyBytes(each);
  if (!readsStdin) return given;
  requireOwnStdin(choice);
  return { ...given, value: await valueFromInput(process.stdin, signal) };
}

/** Prints all pages of a `kv list`. It reads a page only when stdout has taken the one before. */
export async function printPairs(
  node: ClusterOverHttp,
  given: PairWords,
  shell: Shell & { readonly signal: AbortSignal },
  json: boolean,
): Promise<void> {
  const { out, drained, signal } = shell;
  const print = resultPrinter(shell, kvList.name);
  for (let { after } = given; ;) {
    const result = (await node.run({ command: kvList, given: { ...given, after } })) as PairPage;
    if (json) out(stdoutJson({ command: kvList.name, ok: true, result }));
    else if (result.pairs.length > 0 || after === given.after) print((style) => kvList.render(result, style));
    if (result.next === null) break;
    after = result.next;
    await drained(signal);
  }
}
