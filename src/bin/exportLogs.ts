/** `mokka-cluster export [--from N] [--to N] [--key K]`: writes logs to stdout as NDJSON. See docs/import.md. */
import type { LogEntry } from '../client';
import { stdoutJson } from '../cli/process/stdoutJson';
import { connectTo } from '../cli/remote/ShellRequests';
import { indexOrTime, TIME_FORMS } from '../cli/shell/indexOrTime';
import { parseOptions } from '../cli/shell/parseOptions';
import { exportPages } from '../cli/transfer/exportPages';
import { findCluster } from '../cli/transfer/findCluster';
import { optionsHelp, requireIntact, runTransfer, TRANSFER_OPTIONS } from '../cli/transfer/transferProgram';
import { keyBytes } from '../entry/Entry';
import { RequestError } from '../errors';
import { TRANSFER_DEADLINE_MS } from '../limits';

const USAGE = `npx mokka-cluster export [--from N] [--to N] [--key K] > FILE

Writes the logs that are committed when it begins to stdout, oldest first: one line of JSON for each. import reads them.
A time is like ${TIME_FORMS}.
${optionsHelp([
  { usage: '--from N', summary: 'the first index or time (default: the first log that is not trimmed)' },
  { usage: '--to N', summary: 'the last index or time (default: the last log)' },
  { usage: '--key K', summary: 'only the logs of this key' },
  { usage: '--json', summary: 'an error is a line of JSON on stdout too' },
])}`;

const OPTIONS = {
  ...TRANSFER_OPTIONS,
  from: { type: 'string' },
  to: { type: 'string' },
  key: { type: 'string' },
} as const;

export function run(args: readonly string[]): Promise<void> {
  return runTransfer('export', args, async (line) => {
    requireIntact(args, OPTIONS);
    const { values, positionals } = parseOptions({ args, options: OPTIONS, allowPositionals: true });
    if (values.help === true) return USAGE;
    if (positionals.length > 0)
      throw new RequestError(
        'BAD_ARGUMENT',
        'export takes only options, and writes to stdout: npx mokka-cluster export > FILE',
      );
    const { key } = values;
    const from = values.from === undefined ? undefined : indexOrTime('--from', values.from);
    const to = values.to === undefined ? undefined : indexOrTime('--to', values.to);
    if (typeof from === typeof to && Number(from) > Number(to))
      throw new RequestError(
        'BAD_ARGUMENT',
        '--from is after --to: give the lower index, or the earlier time, first',
      );
    if (key !== undefined) keyBytes(key);
    const client = connectTo(await findCluster(values, process.env), { deadline: TRANSFER_DEADLINE_MS });
    await exportPages(
      client,
      { from, to, key },
      {
        write,
        onProgress: (done, total) => {
          // On one terminal, the logs show the progress themselves.
          if (!process.stdout.isTTY) line.count(done, total, key === undefined ? 'logs' : 'logs searched');
        },
        note: (text) => line.note(text),
      },
    );
    return null;
  });
}

/** Resolves when stdout has taken the logs. If it fails, watchOutput ends the process. */
function write(logs: readonly LogEntry[]): Promise<void> {
  const text = logs.map((entry) => `${stdoutJson(entry)}\n`).join('');
  return new Promise((resolve) => process.stdout.write(text, () => resolve()));
}
