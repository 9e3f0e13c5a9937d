/** `mokka-cluster export`: writes logs or pairs to stdout as NDJSON. See docs/import.md. */
import { REMOTE_OPTIONS } from '../cli/remote/remoteCluster';
import { badArgument } from '../shared/requestErrors';
import { withPrefixAdvice, checkPrefix } from '../cli/shell/prefixOption';
import { defineProgram, type Shell } from '../cli/shell/Program';
import { DEFAULT_CLUSTER_HELP, findCluster } from '../cli/transfer/findCluster';
import { limitHeap } from '../cli/process/limitHeap';
import { stdoutJson } from '../cli/process/stdout';
import { connectTo } from '../cli/remote/ShellRequests';
import { indexOrTime, lastIndexOrTime, TIME_FORMS } from '../cli/shell/indexOrTime';
import { exportPages, type Selection } from '../cli/transfer/exportPages';
import { pairsOverHttp, type ExportedLog, controlPairs } from '../cli/transfer/exportPairs';
import { exportPresentPairs } from '../cli/transfer/exportPresentPairs';
import { withEnding } from '../cli/transfer/transferErrors';
import type { LogClient } from '../client';
import type { KeyOptions } from '../shared/contract';
import { PairPages } from '../client/pairs/PairPages';
import { keyBytes } from '../entry/payload';
import { TRANSFER_DEADLINE_MS, TRANSFER_FIRST_DEADLINE_MS } from '../limits/transfer';

const USAGE = `npx mokka-cluster export [--from N] [--to N] [--key K | --prefix P] > FILE
npx mokka-cluster export --pairs [--key K | --prefix P] > FILE

Writes the logs committed so far to stdout, oldest first, as one line of JSON each. import reads this format.
Without --from and --to, the pairs whose puts are trimmed come first.
With --pairs, it writes each present pair once instead, sorted by key, and all as of one index.
${DEFAULT_CLUSTER_HELP}
N is an index, or a time such as ${TIME_FORMS}.`;

export const program = defineProgram(USAGE, {
  options: {
    from: { type: 'string', value: 'N', help: 'start here (default: the first log that is not trimmed)' },
    to: { type: 'string', value: 'N', help: 'end here (default: the last log)' },
    key: { type: 'string', value: 'K', help: 'export only this key' },
    prefix: { type: 'string', value: 'P', help: 'export only the keys that begin with P' },
    pairs: { type: 'boolean', help: 'export the present pairs, without their history' },
    json: { type: 'boolean', help: 'print an error as a line of JSON on stdout' },
    ...REMOTE_OPTIONS,
  },
  takesWords: true,
  run: async (values, words, { env, progress }, args) => {
    if (words.length > 0)
      throw badArgument('export takes only options, and writes to stdout: npx mokka-cluster export > FILE');
    const keys = keysOf(values);
    if (values.pairs === true && (values.from ?? values.to) !== undefined)
      throw badArgument('--pairs exports the pairs as they are now: leave out --from and --to');
    const from = values.from === undefined ? undefined : indexOrTime('--from', values.from);
    const to = values.to === undefined ? undefined : lastIndexOrTime('--to', values.to, ['export', ...args]);
    if (typeof from === typeof to && Number(from) > Number(to))
      throw badArgument('--from is after --to: give the lower index, or the earlier time, first');
    const client = connectTo(await findCluster(values, env), { deadline: TRANSFER_DEADLINE_MS });
    limitHeap();
    const isForAll = (keys.key ?? keys.keyPrefix) === undefined;
    await (
      values.pairs === true
        ? writePairs(client, keys, progress)
        : writeLogs(client, { from, to, ...keys }, progress)
    ).catch((thrown: unknown) => {
      throw isForAll ? withPrefixAdvice(thrown, 'export') : thrown;
    });
    return {};
  },
});

function keysOf({ key, prefix }: { key?: string; prefix?: string }): Pick<Selection, 'key' | 'keyPrefix'> {
  if (key !== undefined && prefix !== undefined) throw badArgument('give either --key or --prefix');
  if (key !== undefined) keyBytes(key);
  if (prefix !== undefined) checkPrefix(prefix, 'leave it out to export all keys');
  return { key, keyPrefix: prefix };
}

function writeLogs(client: LogClient, selection: Selection, progress: Shell['progress']): Promise<void> {
  const { key, keyPrefix } = selection;
  const keys = { key, keyPrefix };
  const pairs = { read: pairsOverHttp(client, keys), controls: () => controlPairs(client, keys) };
  return exportPages(client, pairs, selection, {
    write,
    onProgress: (done, total) => {
      // If the logs go to the terminal, they show the progress themselves.
      if (!process.stdout.isTTY)
        progress.count(done, total, (key ?? keyPrefix) === undefined ? 'logs' : 'logs searched');
    },
    note: (text) => progress.note(text),
  });
}

async function writePairs(client: LogClient, keys: KeyOptions, progress: Shell['progress']): Promise<void> {
  // This first request has a short deadline, so that a wrong address is reported soon.
  const controls = await client
    .info({ deadline: TRANSFER_FIRST_DEADLINE_MS })
    .then(() => controlPairs(client, keys))
    .catch((thrown: unknown) => {
      throw withEnding(thrown, 'nothing was exported');
    });
  const pages = new PairPages(client.calls, keys, {});
  await exportPresentPairs(
    { read: (after) => pages.read(after), logs: pages.logs, controls, info: () => client.info() },
    {
      write,
      onProgress: (text) => {
        if (!process.stdout.isTTY) progress.show(text);
      },
      note: (text) => progress.note(text),
    },
  );
}

/** Resolves when stdout has taken the logs. If it fails, watchOutput ends the process. */
function write(logs: readonly ExportedLog[]): Promise<void> {
  const text = logs.map((entry) => `${stdoutJson(entry)}\n`).join('');
  return new Promise((resolve) => process.stdout.write(text, () => resolve()));
}
