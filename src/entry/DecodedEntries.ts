import { toLogEntry, type Entry, type LogEntry } from './Entry';

/**
 * The number of cached logs: as many as one page of a live reader has. So when twenty readers read the same
 * page, it is decoded once.
 */
const KEPT_MAX = 512;

/**
 * The largest entry that is cached, bytes. Larger ones are decoded for each reader, so the cache takes a few
 * MiB at most.
 */
const KEPT_BYTES_MAX = 2048;

/** Caches the decoded logs that were read last, for all readers. */
export class DecodedEntries {
  private readonly kept: ({ readonly logNumber: number; readonly log: LogEntry } | undefined)[] = [];

  /**
   * Decodes a log as {@link toLogEntry} does, or returns it from the cache. The entry must be committed,
   * because only then does its log number identify it.
   */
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
