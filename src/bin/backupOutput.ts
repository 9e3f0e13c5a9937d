/** How `backup`, `restore` and `verify` describe the Raft log that they have read. */
import type { LogPoint } from '../entry/LogPoint';
import type { BackupHead } from '../storage/backup/BackupHead';
import type { CheckedPairs } from '../storage/PairCheck';
import { escapeControls } from '../text/escapeControls';

/**
 * The output of `backup` or `restore`. `made` is the new file or directory. `outcome` continues the line that
 * counts the logs.
 */
export function backupOutput(
  head: BackupHead & CheckedPairs,
  made: string,
  outcome: string,
): { lines: string[]; result: object; warnings: string[] } {
  const { entries, logs, floor, clusterId, headHash, pairsMayBeMissing } = head;
  return {
    lines: [`${entries} entries, head ${headHash}`, escapeControls(`${logsInWords(head)}, ${outcome}`)],
    result: { entries, logs, floor: floor.logNumber, clusterId, headHash, made, pairsMayBeMissing },
    warnings: pairWarnings(head),
  };
}

/** The warning for a backup or store that may lack pairs. */
export function pairWarnings({ pairsMayBeMissing }: CheckedPairs): string[] {
  return pairsMayBeMissing === true
    ? [
        'warning: pairs may be missing: this log is trimmed, and may end before the copies of its trimmed pairs; prefer the data of a node that has caught up',
      ]
    : [];
}

interface SomeLogs {
  readonly floor: Pick<LogPoint, 'logNumber'>;
  readonly logs: number;
}

/**
 * Describes the logs among some entries. `floor` is the point before the first entry, `logs` the number of
 * logs.
 */
export function logsInWords({ floor, logs }: SomeLogs): string {
  if (floor.logNumber === 0) return `${logs} of them logs`;
  const range = logs === 0 ? '' : `${floor.logNumber + 1} to ${floor.logNumber + logs}, `;
  return `${logs} of them logs (${range}trimmed up to ${floor.logNumber})`;
}
