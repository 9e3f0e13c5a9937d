/** `mokka-cluster export [--from N] [--to N] [--key K]`: writes logs to stdout as NDJSON. See docs/import.md. */
import { REMOTE_OPTIONS } from '../cli/remote/remoteCluster';
import { badArgument } from '../cli/shell/parseOptions';
import { defineProgram } from '../cli/shell/Program';
import { requireUtf8 } from '../cli/shell/requireUtf8';
import { DEFAULT_CLUSTER_HELP, findCluster } from '../cli/transfer/findCluster';
import { limitHeap } from '../cli/transfer/limitHeap';
import { stdoutJson } from '../cli/process/stdoutJson';
import { connectTo } from '../cli/remote/ShellRequests';
import { indexOrTime, TIME_FORMS } from '../cli/shell/indexOrTime';
import { exportPages } from '../cli/transfer/exportPages';
import { pairsOverHttp, type ExportedLog } from '../cli/transfer/exportPairs';
import { keyBytes } from '../entry/Entry';
import { TRANSFER_DEADLINE_MS } from '../limits';

const USAGE = `npx mokka-cluster export [--from N] [--to N] [--key K] > FILE

Writes the logs committed so far to stdout, oldest first, as one line of JSON each. import reads this format.
Without --from and --to, the pairs whose puts are trimmed come first.
${DEFAULT_CLUSTER_HELP}
N is an index, or a time such as ${TIME_FORMS}.`;

export const program = defineProgram(USAGE, {
  options: {
    from: { type: 'string', value: 'N', help: 'start here (default: the first log that is not trimmed)' },
    to: { type: 'string', value: 'N', help: 'end here (default: the last log)' },
    key: { type: 'string', value: 'K', help: 'export only the logs of this key' },
    json: { type: 'boolean', help: 'print an error as a line of JSON on stdout' },
    ...REMOTE_OPTIONS,
  },
  takesWords: true,
  check: requireUtf8,
  run: async (values, words, { env, progress }) => {
    if (words.length > 0)
      throw badArgument('export takes only options, and writes to stdout: npx mokka-cluster export > FILE');
    const { key } = values;
    const from = values.from === undefined ? undefined : indexOrTime('--from', values.from);
    const to = values.to === undefined ? undefined : indexOrTime('--to', values.to);
    if (typeof from === typeof to && Number(from) > Number(to))
      throw badArgument('--from is after --to: give the lower index, or the earlier time, first');
    if (key !== undefined) keyBytes(key);
    const client = connectTo(await findCluster(values, env), { deadline: TRANSFER_DEADLINE_MS });
    limitHeap();
    await exportPages(
      client,
      pairsOverHttp(client, key),
      { from, to, key },
      {
        write,
        onProgress: (done, total) => {
          // On one terminal, the logs show the progress themselves.
          if (!process.stdout.isTTY)
            progress.count(done, total, key === undefined ? 'logs' : 'logs searched');
        },
        note: (text) => progress.note(text),
      },
    );
    return {};
  },
});

/** Resolves when stdout has taken the logs. If it fails, watchOutput ends the process. */
function write(logs: readonly ExportedLog[]): Promise<void> {
  const text = logs.map((entry) => `${stdoutJson(entry)}\n`).join('');
  return new Promise((resolve) => process.stdout.write(text, () => resolve()));
}
