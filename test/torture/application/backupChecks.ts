/** Checks the backups of a run, and what their series restore. */
import { differences, type MemberState, type Offenders } from './compare';
import type { Version } from './releases';

/** The result of `backup --into --json`, and the state before that backup. */
export interface Backup {
  /** The name of the series' folder. */
  readonly series: string;
  readonly newSeries: string | null;
  readonly lastIndex: number;
  /** The logs in the new file. */
  readonly logs: number;
  /** That of the node. */
  readonly version: Version;
  /** A log that was committed before the backup began. */
  readonly committed: number;
}

/** All that a node has. */
export interface KeptLog extends MemberState {
  readonly floor: number;
  readonly lastIndex: number;
  /** Of all logs after the floor, as a reader gets them. */
  readonly digest: string;
}

export interface RestoredSeries {
  readonly name: string;
  readonly lastIndex: number;
  /** The restored node at `lastIndex`. The pairs with a TTL are left out, because they expire after its start. */
  readonly found: MemberState;
  /** The same of the observed log. */
  readonly observed: MemberState;
  readonly kept: KeptLog;
}

export interface BackupOutcome {
  readonly backups: readonly Backup[];
  /** The earliest series first. */
  readonly restored: readonly RestoredSeries[];
  readonly cluster: KeptLog;
}

export function backupOffenders({ backups, restored, cluster }: BackupOutcome): Offenders {
  const inWords = ({ series, lastIndex }: Backup): string => `${series} to log ${lastIndex}`;
  const isRestored = (backup: Backup): boolean =>
    restored.some(({ name, lastIndex }) => name === backup.series && lastIndex >= backup.lastIndex);
  const last = restored.at(-1)?.kept;
  return {
    'backups that lack a committed log': backups
      .filter(({ lastIndex, committed }) => lastIndex < committed)
      .map(inWords),
    'series that began without a reason': backups
      .filter((backup, at) => !hasReason(backup, backups[at - 1]))
      .map(({ series, newSeries }) => `${series} as ${String(newSeries)}`),
    'backups that no restore reaches': backups.filter((backup) => !isRestored(backup)).map(inWords),
    'restored series that differ from the observed log': restored.flatMap(({ name, found, observed }) =>
      differences(found, observed).map((what) => `${name} in ${what}`),
    ),
    'differences between the last series and the cluster':
      last === undefined ? ['there is no series'] : keptDifferences(last, cluster),
  };
}

/** No kill, upgrade or other node is a reason for a new series. Only a trim past the last one is. */
function hasReason({ newSeries, lastIndex, logs }: Backup, previous: Backup | undefined): boolean {
  if (newSeries === null) return true;
  if (newSeries === 'first') return previous === undefined;
  // At the same log, the floor can still be past the series, by an entry that is no log.
  return newSeries === 'trimmed' && lastIndex - logs >= (previous?.lastIndex ?? 0);
}

function keptDifferences(one: KeptLog, other: KeptLog): string[] {
  const fields = ['floor', 'lastIndex', 'digest'] as const;
  return [...fields.filter((field) => one[field] !== other[field]), ...differences(one, other)];
}
