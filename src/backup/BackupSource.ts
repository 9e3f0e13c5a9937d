import type { Entry } from '../entry/Entry';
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
  /**
   * Returns why a page is wrong, or null. It is set where the source must take more care, as after a wrong
   * page. A local node then checks its disk, and a cluster tries its other nodes.
   */
  readonly check?: ((page: readonly Entry[]) => string | null) | undefined;
}

/** Called with the number of entries done, and of all entries. */
export type OnProgress = (done: number, total: number) => void;
