/**
 * `mokka-cluster verify DATA_DIR/node-0`: checks the whole log of a stopped node. With archives it also
 * checks the trimmed logs. Status 0: the log is intact; 1: it is damaged, the node runs, or there is no log;
 * 2: wrong usage. `mokka-cluster verify BACKUP` checks a backup, with the exit statuses of `restore`.
 */
import { readdirSync, statSync } from 'node:fs';
import { badArgument } from '../shared/requestErrors';
import { defineProgram, type Output } from '../cli/shell/Program';
import { programFailure, type ProgramFailure } from '../cli/shell/programFailure';
import { FileError } from '../shared/errors';
import { allSeries, type Series } from '../backup/Series';
import { MARKER_NAME } from '../storage/directory/MarkerFile';
import { escapeControls } from '../text/escapeControls';
import { verifyBackup } from '../backup/verifyBackup';
import { limitHeap } from '../cli/process/limitHeap';
import { grouped, type ProgressLine, countOf } from '../system/ProgressLine';
import { requireWorkingDirectory } from '../config/input/workingDirectory';
import { verifyStore, type VerifiedStore } from '../storage/durable/verifyStore';
import {
  logsInWords,
  pairOutput,
  rangeInWords,
  trimInWords,
  unfinishedWarnings,
} from '../cli/backups/backupOutput';

const USAGE = `npx mokka-cluster verify DIRECTORY [ARCHIVE…]
npx mokka-cluster verify BACKUP

Checks a log for damage. DIRECTORY is the data directory of one stopped node, such as data/node-0.
Add the cluster's archives (settings.archive) to check the trimmed logs too.
BACKUP is a file, a series or a folder of series that backup wrote.`;

const MEGABYTE = 1_000_000;

export const program = defineProgram(USAGE, {
  options: {},
  takesWords: true,
  run: async (_values, paths, { progress }) => {
    const [first, ...others] = paths;
    if (first === undefined || paths.includes(''))
      throw badArgument(
        'expected a directory such as data/node-0, or a backup: npx mokka-cluster verify DIRECTORY',
      );
    paths.forEach(requireWorkingDirectory);
    limitHeap();
    const series = mayHaveSeries(first) ? allSeries(first) : [];
    const last = series.at(-1);
    if (!isFile(first) && last === undefined) return verifyDirectories(paths, progress);
    if (others.length > 0)
      throw badArgument('a backup must be the only argument: npx mokka-cluster verify BACKUP');
    if (last !== undefined) return verifySeries(series, unfinishedWarnings(first, last), progress);
    const head = await verifyBackup(first, (done, total) => progress.count(done, total, 'entries'));
    return {
      lines: [
        `whole: a backup of ${head.entries} entries, ${logsInWords(head)}`,
        `head hash ${head.headHash}`,
      ],
      ...pairOutput(head),
    };
  },
});

/** Whether this is a file. Returns false if its stat fails: then the check of a directory reports why. */
function isFile(path: string): boolean {
  try {
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

/** Whether this is a readable folder, and no data directory. */
function mayHaveSeries(path: string): boolean {
  try {
    return !readdirSync(path).includes(MARKER_NAME);
  } catch {
    return false;
  }
}

/** Checks each series, also after a damaged one. The exit status is that of the last fault. */
async function verifySeries(
  all: readonly Series[],
  warnings: readonly string[],
  progress: ProgressLine,
): Promise<Output> {
  const lines: string[] = [];
  const faults: ProgramFailure[] = [];
  for (const series of all) {
    progress.restart();
    try {
      const found = await verifyBackup(series, (done, total) => progress.count(done, total, 'entries'));
      lines.push(
        `whole: ${series.path} ${rangeInWords(found.range)}`,
        `  ${countOf(series.files.length, 'file')}, identity ${String(found.identity)}, head hash ${found.headHash}`,
      );
      if (found.lastTrim !== null) lines.push(`  ${trimInWords(found.lastTrim)}`);
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      faults.push(programFailure(error));
    }
  }
  return {
    lines: lines.map(escapeControls),
    warnings: [...warnings, ...faults.map(({ code, message }) => escapeControls(`${code}: ${message}`))],
    status: faults.at(-1)?.status ?? 0,
  };
}

async function verifyDirectories(directories: readonly string[], progress: ProgressLine): Promise<Output> {
  const begun = performance.now();
  const seconds = (): number => (performance.now() - begun) / 1000;
  const found = await verifyStore(directories, (so) =>
    progress.count(so.read, so.entries, 'entries', `, ${describeRead(so.bytes, seconds())}`),
  );
  const lines = [
    ...(found.archived === null ? [] : [archivedInWords(found.floor.logNumber + 1, found.archived)]),
    `whole: ${found.entries} entries, ${logsInWords(found)}, ${describeRead(found.bytes, seconds())}`,
    `head hash ${found.headHash}`,
  ];
  return { lines, warnings: [...pairOutput(found).warnings, ...found.wrongIndexes.map(indexWarning)] };
}

function indexWarning(fault: string): string {
  return `a search index cannot be used, and no log is affected: ${fault}; remove that file, and the node builds it again`;
}

/** Describes the logs in archived files. `first` is the number of the first one. */
function archivedInWords(first: number, { files, lastLog }: NonNullable<VerifiedStore['archived']>): string {
  const logs = lastLog < first ? 'no logs' : `logs ${first} to ${lastLog}`;
  return `archived: ${logs}, in ${countOf(files, 'file')}`;
}

/**
 * Describes the amount and the speed of the reading. Less than a megabyte is too little to measure a speed.
 */
function describeRead(bytes: number, seconds: number): string {
  return bytes < MEGABYTE
    ? `${grouped(bytes)} bytes`
    : `${(bytes / MEGABYTE).toFixed(1)} MB at ${Math.max(1, Math.round(bytes / MEGABYTE / seconds))} MB/s`;
}
