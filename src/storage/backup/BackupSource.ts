import type { Entry } from '../../entry/Entry';
import type { BackupHead } from './BackupHead';

/** The node or cluster from which a backup is taken. */
export interface BackupSource {
  /**
   * Whether the source includes entries that may not be committed, which a leader can replace during the
   * copy.
   */
  readonly mayChange?: boolean;
  /** Describes the log and its cluster. Only a whole backup needs the receipts, which have megabytes. */
  head(withReceipts: boolean): Promise<BackupHead>;
  /**
   * Entries from an index on: at least one, and a bounded number of bytes.
   *
   * @throws RequestError TRIMMED when the entries are trimmed; MalformedEntryError
   */
  read(from: number, request: PageRequest): Promise<readonly Entry[]>;
}

export interface PageRequest {
  /** The backup that the entries are for. */
  readonly head: BackupHead;
  /** Whether the node must check their hashes. That is most of its work. */
  readonly isChecked: boolean;
}

/** Called with the number of entries done, and of all entries. */
export type OnProgress = (done: number, total: number) => void;
