/**
 * Remembers which series may have erased values. A backup reads no earlier file, and a trim removes orders.
 * So the run that meets a new order puts a mark into every series before it.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { FILE_MODE } from '../storage/directory/durableFile';
import { syncDirectory } from '../system/files';
import { allSeries, seriesNames } from './Series';

const MARK_NAME = 'has-erased-values';

/** The series of a folder that may have erased values: those up to the last one with a mark. */
export function markedSeries(folder: string): string[] {
  const paths = seriesNames(folder).map((name) => join(folder, name));
  return paths.slice(0, paths.findLastIndex(isMarked) + 1);
}

/** Marks each series, since any may be removed first. @throws the system's error for the last one */
export function markSeries(folder: string): void {
  const paths = allSeries(folder).map(({ path }) => path);
  for (const path of paths.filter((each) => !isMarked(each))) {
    try {
      writeFileSync(join(path, MARK_NAME), '', { mode: FILE_MODE });
      syncDirectory(path);
    } catch (error) {
      // An old series that is read-only must not stop the backups.
      if (path === paths.at(-1)) throw error;
    }
  }
}

function isMarked(path: string): boolean {
  return existsSync(join(path, MARK_NAME));
}
