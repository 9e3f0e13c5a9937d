/** The folders in which `backup --into` writes a file until it is complete. Each run has its own. */
import { randomBytes } from 'node:crypto';
import { lstatSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { errorOf } from '../system/systemErrors';
import { DIRECTORY_MODE } from '../storage/directory/durableFile';

/**
 * An incomplete file or series is removed when it has not changed for this time, ms. A running backup writes
 * or fails within minutes.
 */
export const BACKUP_LEFTOVER_MS = 3_600_000;

const PARTIAL_NAME = /^partial-[0-9a-f]{16}$/;

/** Runs `work` with a new folder inside `folder`, and then removes what it has not moved away. */
export async function inPartialFolder<T>(folder: string, work: (partial: string) => Promise<T>): Promise<T> {
  const partial = newPath(folder);
  mkdirSync(partial, DIRECTORY_MODE);
  try {
    return await work(partial);
  } finally {
    rmSync(partial, { recursive: true, force: true });
  }
}

/** Removes the folders of killed runs. A failure is ignored: another run may be removing the same folder. */
export function removeLeftovers(folder: string): void {
  for (const name of readdirSync(folder).filter((each) => PARTIAL_NAME.test(each)))
    errorOf(() => {
      const partial = join(folder, name);
      if (Date.now() - changedAt(partial) < BACKUP_LEFTOVER_MS) return;
      // Its run may only be suspended. Without the rename, it could make a series of the emptied folder.
      const taken = newPath(folder);
      renameSync(partial, taken);
      rmSync(taken, { recursive: true });
    });
}

function changedAt(partial: string): number {
  const paths = [partial, ...readdirSync(partial).map((name) => join(partial, name))];
  return Math.max(...paths.map((path) => lstatSync(path).mtimeMs));
}

function newPath(folder: string): string {
  return join(folder, `partial-${randomBytes(8).toString('hex')}`);
}
