import type { LogEntry } from '../../../src/entry/Entry';

/** A read of several logs that was answered. It says: these stand between two places of the log, and no others. */
export interface ListRecord {
  /** In words. */
  readonly what: string;
  readonly node: number;
  /** Of which key they are; null: of all. */
  readonly key: string | null;
  /** All up to this index is left out. */
  readonly after: number;
  /** All from this index on is left out; null: nothing is that was committed when the read began. */
  readonly before: number | null;
  /** In the log's order. */
  readonly logs: readonly LogEntry[];
  readonly invokedAt: number;
  readonly completedAt: number;
}

/** What is wrong with a list, given the committed logs; null when nothing is. */
export function listFault(
  { what, node, key, after, before, logs }: ListRecord,
  committed: readonly LogEntry[],
): string | null {
  const end = before ?? (logs.at(-1)?.index ?? after) + 1;
  const due = committed.filter(
    ({ index, log }) => index > after && index < end && (key === null || log.key === key),
  );
  // A node may not have carried out a trim yet that others have.
  const found = logs.filter(({ index }) => index > after);
  const isWhole = found.length === due.length && found.every(({ hash }, at) => hash === due[at]?.hash);
  if (isWhole) return null;
  const [given, wanted] = [found, due].map((list) => list.map(({ index }) => index).join(' ') || 'none');
  return `node ${node} gave ${given} for ${what}, committed are ${wanted}`;
}

/** The index of the first log that a list would have had if it had been there when the read began; null where none is known. */
export function missedBy(
  { key, after, before, logs }: ListRecord,
  committed: readonly LogEntry[],
): number | null {
  if (before !== null) return null;
  const last = logs.at(-1)?.index ?? after;
  return committed.find(({ index, log }) => index > last && (key === null || log.key === key))?.index ?? null;
}
