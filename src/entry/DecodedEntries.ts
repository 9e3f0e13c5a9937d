import { toLogEntry, type Entry, type LogEntry } from './Entry';

/**
 * Entries that are kept: as many as one follower's page has. So when twenty readers read the same page, it is decoded
 * once.
 */
const KEPT_MAX = 512;

/** Larger entries, in bytes, are decoded for each reader. So the kept ones take a few MiB at most. */
const KEPT_BYTES_MAX = 2048;

/** Caches the decoded logs that were read last, for all readers. */
export class DecodedEntries {
  private readonly kept: ({ readonly logNumber: number; readonly log: LogEntry } | undefined)[] = [];

  /** The same result as {@link toLogEntry}. The entry must be committed: then its number identifies it. */
  logOf(entry: Entry): LogEntry {
    if (entry.bytes.length > KEPT_BYTES_MAX) return toLogEntry(entry);
    const { logNumber } = entry;
    const slot = logNumber % KEPT_MAX;
    const kept = this.kept[slot];
    if (kept?.logNumber === logNumber) return kept.log;
    const log = toLogEntry(entry);
    this.kept[slot] = { logNumber, log };
    return log;
  }
}
