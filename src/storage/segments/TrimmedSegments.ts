import { join } from 'node:path';
import type { StoreDisk } from '../StoreDisk';

/** Takes the files of trimmed segments. Without an archive they are removed. */
export interface SegmentArchive {
  /**
   * Moves a file to the archive, on another thread, and retries until that succeeds. `done` is called in a
   * later turn of the event loop, when the file is synced in the archive and removed from the store.
   *
   * @param path the file's current path
   * @param identity of the log's cluster, 32 hex digits
   */
  take(path: string, identity: string, done: () => void): void;
  /** Why the last try failed, in a sentence that says what to do; null when it succeeded. */
  readonly problem: string | null;
  /** Takes no more files. A move in progress may be completed or not. */
  close(): void;
}

/** An archive for a store that is only read: trimmed files stay where they are. */
export const KEEP_TRIMMED: SegmentArchive = {
  take: () => undefined,
  problem: null,
  close: () => undefined,
};

/**
 * The files of trimmed segments that are still in the folder of segments, until they are removed or archived.
 */
export class TrimmedSegments {
  private readonly names: string[] = [];
  private removing = false;
  private closed = false;

  /** @param archive receives the trimmed files; null: they are removed */
  constructor(
    private readonly disk: StoreDisk,
    private readonly archive: SegmentArchive | null,
  ) {}

  get isArchived(): boolean {
    return this.archive !== null;
  }

  /** Why a file could not be archived; null when there is no problem. */
  get problem(): string | null {
    return this.archive?.problem ?? null;
  }

  /**
   * Whether trimmed files are waiting to be removed or archived, and no problem of the archive blocks them.
   */
  get isRemoving(): boolean {
    return !this.isEmpty && this.problem === null;
  }

  /** Whether all trimmed files have left the store. */
  get isEmpty(): boolean {
    return !this.removing && this.names.length === 0;
  }

  add(name: string): void {
    this.names.push(name);
  }

  /** Takes a trimmed file that was found at a start. Without an archive it is removed at once. */
  found(name: string): void {
    if (this.archive === null) this.disk.remove(name);
    else this.add(name);
  }

  /**
   * Removes or archives the first file on another thread, and then calls `done`, which should start the next
   * removal. It is one file at a time, since a trim may free thousands. If the process ends before, the next
   * start finds the rest.
   *
   * @param identity the cluster's identity, if it is known: before that nothing is archived
   * @param leaving called with the file's name before the file is removed
   */
  removeLater(
    identity: string | null,
    leaving: (name: string) => void,
    done: (error: Error | null) => void,
  ): void {
    if (this.removing || this.closed || (this.isArchived && identity === null)) return;
    const name = this.names.shift();
    if (name === undefined) return;
    this.removing = true;
    leaving(name);
    this.remove(name, identity ?? '', (error) => {
      this.removing = false;
      done(error);
    });
  }

  close(): void {
    this.closed = true;
    this.archive?.close();
  }

  private remove(name: string, identity: string, done: (error: Error | null) => void): void {
    if (this.archive === null) this.disk.removeLater(name, done);
    else this.archive.take(join(this.disk.place, name), identity, () => done(null));
  }
}
