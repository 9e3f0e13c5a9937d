/** A file for reading. Calls throw the system's errors. */
export interface ReadableFile {
  /** The file's path, for error messages. */
  readonly path: string;
  /** Length, bytes. */
  readonly size: number;
  /**
   * Reads from an offset into a buffer. Returns the number of bytes read, which is smaller than the buffer
   * only at the file's end.
   */
  read(into: Buffer, at: number): number;
  close(): void;
}

/**
 * A file of a store. Calls throw the system's errors. Written data are safe only after a sync. Until then a
 * crash may keep any of the written sectors of 512 bytes and lose others, in any order.
 */
export interface StoreFile extends ReadableFile {
  /** Writes the first `length` bytes, completely, at an offset. */
  write(bytes: Buffer, at: number, length: number): void;
  truncate(size: number): void;
  /** Writes all data to disk. */
  sync(): void;
  /** Syncs on another thread. `done` is called in a later turn of the event loop, even after a close. */
  syncLater(done: (error: Error | null) => void): void;
  /**
   * Begins a sync for which the caller can later wait synchronously. A disk runs at most one such sync at a
   * time.
   *
   * If the disk chooses to sync during the call, this returns null, and `done` is not called. Otherwise
   * `done` is called in a later turn of the event loop, even after a wait or a close. If the method is left
   * out, callers use {@link sync}.
   */
  beginSync?(done: (error: Error | null) => void): RunningSync | null;
}

export interface RunningSync {
  /** Returns when the sync has ended, or throws its error. Call this at most once, and not after `done`. */
  wait(): void;
}

/**
 * The files of one node's store. Names are relative: `journal-0`, `log/00000000000000000001.seg`. Creating,
 * renaming and removing a file is safe on disk only after {@link syncNames} of its folder.
 */
export interface StoreDisk {
  /** The directory of all files, for error messages. */
  readonly place: string;
  /** The names of the files in a folder; '' is the store's top folder. Empty if the folder does not exist. */
  names(folder: string): string[];
  /** Makes a folder if it is missing. Its parent directory is synced on return. */
  makeFolder(folder: string): void;
  /** Opens a file for reading and writing; null when there is none. */
  open(name: string): StoreFile | null;
  /** Makes an empty file. It replaces a file with this name. */
  create(name: string): StoreFile;
  /** Renames a file. It replaces a file with the new name. The folder of the new name must exist. */
  rename(from: string, to: string): void;
  /** Removes a file. A missing file is no error, since another instance of the store may have removed it. */
  remove(name: string): void;
  /** Removes a file on another thread. `done` is called in a later turn of the event loop. */
  removeLater(name: string, done: (error: Error | null) => void): void;
  syncNames(folder: string): void;
  /** Syncs a directory on another thread, and then calls `done`. */
  syncNamesLater(folder: string, done: (error: Error | null) => void): void;
  /** Does work that nobody waits for, after the present turn of the event loop. A test may do it at once. */
  afterTurn(work: () => void): void;
}

/** The size of a sector, bytes. A disk writes a sector completely or not at all, also in a crash. */
export const SECTOR_BYTES = 512;

/** The content of a short file; null when there is no file. */
export function readContent(disk: StoreDisk, name: string): Buffer | null {
  const file = disk.open(name);
  if (file === null) return null;
  try {
    const content = Buffer.alloc(file.size);
    return content.subarray(0, file.read(content, 0));
  } finally {
    file.close();
  }
}
