/**
 * `mokka-cluster verify DATA_DIR/node-0`: checks the whole log of a stopped node. With archives it also checks the
 * trimmed logs. Status 0: the log is whole; 1: it is damaged, the node runs, or there is no log; 2: wrong usage.
 * `mokka-cluster verify BACKUP` checks a backup, with the exit statuses of `restore`.
 */
import { statSync } from 'node:fs';
import { verifyBackup } from '../storage/backup/verifyBackup';
import { grouped, ProgressLine } from '../cli/process/ProgressLine';
import { watchOutput } from '../cli/process/watchOutput';
import { logsInWords } from '../cli/shell/fileScript';
import { parseOptions } from '../cli/shell/parseOptions';
import { endWithError } from '../cli/shell/programFailure';
import { requireWorkingDirectory } from '../config/input/workingDirectory';
import { RequestError } from '../errors';
import { verifyStore, type VerifiedStore } from '../storage/durable/verifyStore';

const USAGE =
  'npx mokka-cluster verify DIRECTORY [ARCHIVE…], the data directory of one stopped node, like data/node-0, and archives of ' +
  'its cluster (settings.archive), to check the log from their first entry on; or verify BACKUP, a file that backup wrote';

const MEGABYTE = 1_000_000;

export function run(args: readonly string[]): void {
  runOptions(args).catch(endWithError);
}

async function runOptions(args: readonly string[]): Promise<void> {
  const { values, positionals } = parseOptions({
    args,
    options: { help: { type: 'boolean', short: 'h' } },
    allowPositionals: true,
  });
  if (values.help === true) console.log(USAGE);
  else if (positionals.length === 0 || positionals.some((given) => given === ''))
    throw new RequestError('BAD_ARGUMENT', `name a directory: ${USAGE}`);
  else {
    positionals.forEach(requireWorkingDirectory);
    watchOutput();
    const [first = '', ...others] = positionals;
    const isBackup = isFile(first);
    if (isBackup && others.length > 0)
      throw new RequestError('BAD_ARGUMENT', `a backup is checked alone: ${USAGE}`);
    if (isBackup) await verifyFile(first);
    else await verify(positionals);
  }
}

/** Whether this is a file. Returns false if its stat fails: then the check of a directory reports why. */
function isFile(path: string): boolean {
  try {
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

async function verifyFile(file: string): Promise<void> {
  const progress = new ProgressLine();
  try {
    const head = await verifyBackup(file, (done, total) => progress.count(done, total, 'entries'));
    progress.clear();
    console.log(`whole: a backup of ${head.entries} entries, ${logsInWords(head)}`);
    console.log(`head hash ${head.headHash}`);
  } finally {
    progress.clear();
  }
}

async function verify(directories: readonly string[]): Promise<void> {
  const begun = performance.now();
  const seconds = (): number => (performance.now() - begun) / 1000;
  const progress = new ProgressLine();
  try {
    const found = await verifyStore(directories, (so) =>
      progress.count(so.read, so.entries, 'entries', `, ${describeRead(so.bytes, seconds())}`),
    );
    progress.clear();
    if (found.archived !== null) console.log(archivedInWords(found.floor.logNumber + 1, found.archived));
    console.log(
      `whole: ${found.entries} entries, ${logsInWords(found)}, ${describeRead(found.bytes, seconds())}`,
    );
    console.log(`head hash ${found.headHash}`);
  } finally {
    progress.clear();
  }
}

/** Describes the logs in archived files. `first` is the number of the first one. */
function archivedInWords(first: number, { files, lastLog }: NonNullable<VerifiedStore['archived']>): string {
  const logs = lastLog < first ? 'no logs' : `logs ${first} to ${lastLog}`;
  return `archived: ${logs}, in ${grouped(files)} ${files === 1 ? 'file' : 'files'}`;
}

/** Describes the amount and the speed of the reading. Less than a megabyte is too little to measure a speed. */
function describeRead(bytes: number, seconds: number): string {
  return bytes < MEGABYTE
    ? `${grouped(bytes)} bytes`
    : `${(bytes / MEGABYTE).toFixed(1)} MB at ${Math.max(1, Math.round(bytes / MEGABYTE / seconds))} MB/s`;
}
