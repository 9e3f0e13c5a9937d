import { type Entry, entryHash } from '../../entry/Entry';
import type { LogPoint } from '../../entry/LogPoint';
import { StartError } from '../../shared/errors';

/**
 * A source of {@link joinedLog}: a part of the Raft log whose entries are read in order, from its first one
 * on.
 */
export interface ArchiveSource {
  /** The path for error messages. */
  readonly path: string;
  readonly first: number;
  readonly last: number;
  /**
   * The entry at an index. It must follow `previous`, which is null if the entry before is not known.
   *
   * @throws StartError DATA_DAMAGED
   */
  entryAt(index: number, previous: LogPoint | null): Entry;
  /**
   * Checks the source's metadata, such as its index by key, and closes it. Call this after reading the last
   * entry.
   *
   * @throws StartError DATA_DAMAGED
   */
  end(): void;
  /** Closes the source without a check. */
  close(): void;
}

/**
 * Reads the entries of a Raft log from several sources, which may overlap. In each source every entry must
 * follow the one before it, and overlapping sources must have the same entries.
 *
 * @param previous the point before the first entry; null when it is not known
 * @throws StartError DATA_DAMAGED: a source is damaged, two sources differ, or entries are missing from every
 * source
 */
export function* joinedLog(sources: readonly ArchiveSource[], previous: LogPoint | null): Generator<Entry> {
  const waiting = sources
    .filter(({ first, last }) => first <= last)
    .sort((one, other) => one.first - other.first);
  let open: ArchiveSource[] = [];
  let before: ArchiveSource | null = null;
  try {
    for (let index = waiting[0]?.first ?? 0; waiting.length > 0 || open.length > 0; index++) {
      for (let next = waiting[0]; next?.first === index; next = waiting[0]) {
        open.push(next);
        waiting.shift();
      }
      const [first, ...others] = open;
      if (first === undefined) throw gap(before, waiting[0], index);
      const entry = first.entryAt(index, previous);
      for (const other of others)
        if (!entryHash(other.entryAt(index, previous)).equals(entryHash(entry)))
          throw differing(first.path, other.path, index);
      yield entry;
      previous = entry;
      for (const source of open) if (source.last === index) source.end();
      before = open.find(({ last }) => last === index) ?? before;
      open = open.filter(({ last }) => last > index);
    }
  } finally {
    for (const source of open) source.close();
  }
}

/** DATA_DAMAGED for two sources with different entries at the same position. */
export function differing(one: string, other: string, index: number): StartError {
  return new StartError(
    'DATA_DAMAGED',
    `${one} and ${other} hold different entries at position ${index}: one of them belongs to another cluster, or was altered; check each without the other, or with the archive of another node`,
  );
}

function gap(before: ArchiveSource | null, next: ArchiveSource | undefined, index: number): StartError {
  const missing = `positions ${index} to ${(next?.first ?? index) - 1}`;
  return new StartError(
    'DATA_DAMAGED',
    `${missing} are missing: they are neither in ${before?.path ?? 'what comes before'} nor in ${next?.path ?? 'what follows'}, and in no other file here; put the file back that held them, or name the archive of another node too, which may have them`,
  );
}
