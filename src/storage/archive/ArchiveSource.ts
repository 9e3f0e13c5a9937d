import type { Entry } from '../../entry/Entry';
import type { LogPoint } from '../../entry/LogPoint';

/** A part of a log whose entries are read in order, from its first one on. */
export interface ArchiveSource {
  /** The path for messages. */
  readonly path: string;
  /** The indexes of the first and the last entry. */
  readonly first: number;
  readonly last: number;
  /**
   * The entry at an index, which must follow `previous`; null: the entry before it is not known.
   *
   * @throws StartError DATA_DAMAGED
   */
  entryAt(index: number, previous: LogPoint | null): Entry;
  /**
   * Checks the source's other data and closes it. Call this after reading the last entry. @throws StartError
   * DATA_DAMAGED
   */
  end(): void;
  /** Closes the source without a check. */
  close(): void;
}
