import { join } from 'node:path';
import { syncFileLater } from '../system/files';
import { DirectoryDisk } from '../storage/directory/DirectoryDisk';
import { JOURNAL_NAME } from '../storage/journal/Journal';
import type { StoreFile } from '../storage/StoreDisk';

type Done = (error: Error | null) => void;

/**
 * The disk of a store that a restore builds. It syncs the journal only at the end, since nobody uses the
 * store after an earlier crash. It also lets the restore wait for the store's work in the background.
 */
export class BuildingDisk extends DirectoryDisk {
  private readonly running = new Set<Promise<void>>();

  /** Resolves when the store has written and synced its segments, and removed the trimmed ones. */
  async idle(): Promise<void> {
    while (this.running.size > 0) await Promise.all(this.running);
  }

  /** Call this when the store is closed. */
  async syncJournal(): Promise<void> {
    for (const name of this.names(''))
      if (JOURNAL_NAME.test(name)) await syncFileLater(join(this.place, name));
  }

  override open(name: string): StoreFile | null {
    const file = super.open(name);
    return file && this.adapted(name, file);
  }

  override create(name: string): StoreFile {
    return this.adapted(name, super.create(name));
  }

  override removeLater(name: string, done: Done): void {
    super.removeLater(name, this.awaited(done));
  }

  override syncNamesLater(folder: string, done: Done): void {
    super.syncNamesLater(folder, this.awaited(done));
  }

  override afterTurn(work: () => void): void {
    setImmediate(this.awaited(work), null);
  }

  private adapted(name: string, file: StoreFile): StoreFile {
    if (JOURNAL_NAME.test(name)) return Object.assign(file, { sync: () => undefined, beginSync: () => null });
    const syncLater = file.syncLater.bind(file);
    return Object.assign(file, { syncLater: (done: Done) => syncLater(this.awaited(done)) });
  }

  /** Makes {@link idle} wait until the returned callback was called. */
  private awaited(done: Done): Done {
    const { promise: work, resolve: end } = Promise.withResolvers<void>();
    this.running.add(work);
    return (error) => {
      this.running.delete(work);
      end();
      done(error);
    };
  }
}
