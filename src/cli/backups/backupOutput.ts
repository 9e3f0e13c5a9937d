/** How `backup`, `restore` and `verify` describe the Raft log that they have read. */
import { basename, join } from 'node:path';
import type { LogPoint } from '../../entry/LogPoint';
import { lastLogOf, type BackupHead } from '../../backup/BackupHead';
import type { ExtendedSeries, SeriesReason } from '../../backup/extendSeries';
import type { PointRange } from '../../backup/findPoint';
import type { NamedOrder } from '../../backup/ordersAfter';
import type { RestoredBackup } from '../../backup/restoreBackup';
import type { RestorePoint } from '../../backup/RestorePoints';
import { seriesNames, type Series } from '../../backup/Series';
import type { UndoableTrim } from '../../backup/verifyBackup';
import { KEYS_SHOWN_MAX } from '../../limits/backups';
import type { CheckedPairs } from '../../storage/PairCheck';
import { escapeControls } from '../../text/escapeControls';
import type { Output } from '../shell/Program';
import { isReserved } from '../../shared/consumers/records';
import { INCOMPLETE_STATUS } from '../../prompt/commands/errorHelp';

const REASONS: Readonly<Record<SeriesReason, string>> = {
  first: 'the folder had none',
  full: '--full was given',
  restored: 'the cluster has another identity: it was restored, or came back empty',
  trimmed: 'the log is trimmed past the end of the last one; back up more often, or retain more',
  damaged: 'the last one has a damaged, missing or foreign file; verify names it',
  diverged: 'the log does not continue the last one: the data of the nodes may be an older copy',
};

/**
 * The output of `backup` or `restore`. `made` is the new file or directory. `outcome` continues the line that
 * counts the logs.
 */
export function backupOutput(
  head: BackupHead & CheckedPairs,
  made: string,
  outcome: string,
): { lines: string[]; result: object; warnings: string[]; status: number } {
  const { entries, logs, floor, clusterId, headHash, pairsMayBeMissing } = head;
  return {
    lines: [`${entries} entries, head ${headHash}`, escapeControls(`${logsInWords(head)}, ${outcome}`)],
    result: { entries, logs, floor: floor.logNumber, clusterId, headHash, made, pairsMayBeMissing },
    ...pairOutput(head),
  };
}

/** The output of `backup --into`. */
export function seriesOutput({ series, made, head, newSeries, withErasedValues }: ExtendedSeries): Output {
  const { entries, logs, floor, clusterId, headHash, identity } = head;
  const lastIndex = lastLogOf(head);
  const facts = { entries, logs, lastIndex, clusterId, identity, headHash, made, series, newSeries };
  const result = { ...facts, ...(withErasedValues.length > 0 && { withErasedValues }) };
  const advice = withErasedValues.includes(series)
    ? 'begin a clean one with --full, and then remove'
    : 'remove';
  const warning = `warning: erased values may still be in ${withErasedValues.join(', ')}: ${advice} those series`;
  const warnings = withErasedValues.length > 0 ? [escapeControls(warning)] : [];
  if (made === null)
    return { result, warnings, lines: [escapeControls(`nothing new: ${series} ends with log ${lastIndex}`)] };
  const added =
    logs === 0 ? '0 of them logs' : `${logs} of them logs (${floor.logNumber + 1} to ${lastIndex})`;
  const lines = [
    `${entries} entries, head ${headHash}`,
    `${newSeries === null ? added : logsInWords(head)}, written to ${made}`,
  ];
  if (newSeries !== null) lines.push(`this begins a new series, because ${REASONS[newSeries]}`);
  if (newSeries !== null && newSeries !== 'first' && floor.index > 0 && withErasedValues.length === 0)
    lines.push('keep the series before it too: this one cannot restore every earlier point');
  return { result, warnings, lines: lines.map(escapeControls) };
}

/** The output of `restore`, which adds what erasures mean for the restored log. */
export function restoreOutput(
  restored: RestoredBackup,
  made: string,
  outcome: string,
): ReturnType<typeof backupOutput> {
  const { result, warnings, ...rest } = backupOutput(restored, made, outcome);
  const { orders, isIncomplete } = restored.leftOut;
  const { keys } = restored.missing;
  // A log that reaches all its orders lacks no pair, however many were erased.
  const lacksOthers = restored.missing.isIncomplete && (keys.length > 0 || orders.length > 0 || isIncomplete);
  if (orders.length > 0)
    warnings.push(
      `warning: --until leaves out the erasure of ${someOf(orders.map(orderInWords))}; those values may be back: delete their pairs, and erase them again`,
    );
  if (isIncomplete)
    warnings.push(
      'warning: --until may leave out erasures that are not named here: a later file is bad or missing, or they are too many',
    );
  warnings.push(...missingWarnings(keys));
  if (lacksOthers) warnings.push('warning: too many pairs are erased to name all that are missing');
  const erasures = {
    ...(orders.length > 0 && { erasuresLeftOut: orders }),
    ...(keys.length > 0 && { missingPairs: keys }),
    ...((isIncomplete || lacksOthers) && { listsMayBeIncomplete: true }),
  };
  return { ...rest, result: { ...result, ...erasures }, warnings };
}

export function missingWarnings(keys: readonly string[]): string[] {
  const names = someOf(keys.map((key) => JSON.stringify(key)));
  const records = keys.some(isReserved) ? '; a consumer takes the event of a missing record as done' : '';
  return keys.length > 0
    ? [`warning: pairs are missing because their values were erased later: ${names}${records}`]
    : [];
}

function orderInWords(order: NamedOrder): string {
  const words =
    'key' in order ? `key ${JSON.stringify(order.key)}` : `prefix ${JSON.stringify(order.keyPrefix)}`;
  return order.isRule === true ? `${words} (by retain.prefixes)` : words;
}

function someOf(names: readonly string[]): string {
  const others = names.length > KEYS_SHOWN_MAX ? ` and ${names.length - KEYS_SHOWN_MAX} more` : '';
  return escapeControls(names.slice(0, KEYS_SHOWN_MAX).join(', ') + others);
}

/** Describes the points that --until may name. The words follow the path of the backup. */
export function rangeInWords({ first, last }: PointRange): string {
  return first === null || last === null
    ? 'covers no log that --until can name'
    : `covers ${pointInWords(first)} to ${pointInWords(last)}`;
}

export function trimInWords({ trimsTo, createdAt, before }: UndoableTrim): string {
  const time = new Date(createdAt).toISOString();
  return `its last trim (${time}) removes the logs up to ${trimsTo}; --until ${before.logNumber} ends before it`;
}

export function pointInWords({ logNumber, createdAt }: RestorePoint): string {
  return `log ${logNumber} (${new Date(createdAt).toISOString()})`;
}

/** Warns of each numbered name in a folder that follows its last series. */
export function unfinishedWarnings(folder: string, last: Series): string[] {
  const names = seriesNames(folder);
  return names
    .slice(names.indexOf(basename(last.path)) + 1)
    .map((name) =>
      escapeControls(`warning: ${join(folder, name)} has no backup file: its copy may be unfinished`),
    );
}

/** The warning and the exit status for a backup or store that may lack pairs. */
export function pairOutput({ pairsMayBeMissing }: CheckedPairs): { warnings: string[]; status: number } {
  const warning =
    'warning: pairs may be missing: this log is trimmed, and may end before the copies of its trimmed pairs; prefer the data of a node that has caught up';
  return pairsMayBeMissing === true
    ? { warnings: [warning], status: INCOMPLETE_STATUS }
    : { warnings: [], status: 0 };
}

/**
 * Describes the logs among some entries. `floor` is the point before the first entry, `logs` the number of
 * logs.
 */
export function logsInWords({ floor, logs }: { floor: Pick<LogPoint, 'logNumber'>; logs: number }): string {
  if (floor.logNumber === 0) return `${logs} of them logs`;
  const range = logs === 0 ? '' : `${floor.logNumber + 1} to ${floor.logNumber + logs}, `;
  return `${logs} of them logs (${range}trimmed up to ${floor.logNumber})`;
}
