import {
  close,
  fdatasync,
  fdatasyncSync,
  fstatSync,
  ftruncateSync,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
  unlink,
} from 'node:fs';
import { join } from 'node:path';
import { toError } from '../../shared/errors';
import { syncDirectory, syncOpenDirectory } from '../../system/files';
import type { RunningSync, StoreDisk, StoreFile } from '../StoreDisk';
import { FILE_MODE, makeDirectory, readWhole, writeWhole } from './durableFile';
import { IS_WINDOWS } from '../../system/platform';
import { errorOf, isMissing } from '../../system/systemErrors';
import { JournalSyncs } from './JournalSyncs';
import { SpareDescriptors } from './SpareDescriptors';

export class DirectoryDisk implements StoreDisk {
  private readonly journalSyncs = new JournalSyncs();

  constructor(
    readonly place: string,
    private readonly spares = new SpareDescriptors(),
  ) {}

  names(folder: string): string[] {
    try {
      return this.spares.use(() => readdirSync(join(this.place, folder)));
    } catch (error) {
      if (isMissing(error)) return [];
      throw error;
    }
  }

  makeFolder(folder: string): void {
    const path = join(this.place, folder);
    makeDirectory(path, (parent) => this.spares.use(() => syncDirectory(parent)));
  }

  open(name: string): StoreFile | null {
    try {
      return this.openFile(name, 'r+');
    } catch (error) {
      if (isMissing(error)) return null;
      throw error;
    }
  }

  create(name: string): StoreFile {
    return this.openFile(name, 'w+');
  }

  /**
   * The last close of a replaced file frees its blocks, which takes 15 ms for a segment. So another thread
   * does that, except on Windows, which replaces no open file.
   */
  rename(from: string, to: string): void {
    const path = join(this.place, to);
    let replaced = null as number | null;
    if (!IS_WINDOWS) errorOf(() => (replaced = openSync(path, 'r')));
    try {
      renameSync(join(this.place, from), path);
    } finally {
      if (replaced !== null) close(replaced, () => undefined);
    }
  }

  remove(name: string): void {
    rmSync(join(this.place, name), { force: true });
  }

  removeLater(name: string, done: (error: Error | null) => void): void {
    unlink(join(this.place, name), (error) => done(isMissing(error) ? null : error));
  }

  syncNames(folder: string): void {
    this.spares.use(() => syncDirectory(join(this.place, folder)));
  }

  afterTurn(work: () => void): void {
    setImmediate(work);
  }

  syncNamesLater(folder: string, done: (error: Error | null) => void): void {
    let directory: number;
    try {
      directory = this.spares.use(() => openSync(join(this.place, folder), 'r'));
    } catch (thrown) {
      setImmediate(done, toError(thrown));
      return;
    }
    syncOpenDirectory(directory, (error) => {
      this.spares.close(directory);
      done(error);
    });
  }

  /** Ends the thread that {@link StoreFile.beginSync} may have started. */
  close(): void {
    this.journalSyncs.close();
  }

  private openFile(name: string, flags: string): StoreFile {
    const path = join(this.place, name);
    const descriptor = this.spares.use(() => openSync(path, flags, FILE_MODE));
    return new DirectoryFile(path, descriptor, this.spares, this.journalSyncs);
  }
}

class DirectoryFile implements StoreFile {
  private syncs = 0;
  private closed = false;

  constructor(
    readonly path: string,
    private readonly descriptor: number,
    private readonly spares: SpareDescriptors,
    private readonly journalSyncs: JournalSyncs,
  ) {}

  get size(): number {
    return fstatSync(this.descriptor).size;
  }

  read(into: Buffer, at: number): number {
    return readWhole(this.descriptor, into, at);
  }

  write(bytes: Buffer, at: number, length: number): void {
    writeWhole(this.descriptor, bytes, at, length);
  }

  truncate(size: number): void {
    ftruncateSync(this.descriptor, size);
  }

  sync(): void {
    fdatasyncSync(this.descriptor);
  }

  syncLater(done: (error: Error | null) => void): void {
    this.syncs++;
    fdatasync(this.descriptor, (error) => this.syncEnded(error, done));
  }

  beginSync(done: (error: Error | null) => void): RunningSync | null {
    const running = this.journalSyncs.begin(this.descriptor, (error) => this.syncEnded(error, done));
    if (running !== null) this.syncs++;
    return running;
  }

  close(): void {
    // A second close must do nothing: by now the descriptor's number may be that of another file.
    if (this.closed) return;
    this.closed = true;
    this.closeUnused();
  }

  private syncEnded(error: Error | null, done: (error: Error | null) => void): void {
    this.syncs--;
    if (this.closed) this.closeUnused();
    done(error);
  }

  /**
   * Closes the descriptor, unless a sync still runs. If it were closed earlier, the system could give its
   * number to another file, and the sync would apply to that file.
   */
  private closeUnused(): void {
    if (this.syncs === 0) this.spares.close(this.descriptor);
  }
}
