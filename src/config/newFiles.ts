import { closeSync, fsyncSync, mkdirSync, openSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isPresent } from '../system/files';

export interface NewFile {
  readonly path: string;
  readonly text: string;
  readonly mode: number;
}

const DIRECTORY_MODE = 0o700;

/** Besides the keys, the folder often gets tokens and a node's data. */
const IGNORED = '*\n!.gitignore\n!cluster.json\n';

/**
 * Writes all files into a directory, or none. Existing files are never changed. A missing directory is
 * created in its existing parent, with the mode 0700, and a .gitignore for all but cluster.json.
 *
 * @throws Error when a file exists already or cannot be written.
 */
export function writeNewFiles(directory: string, files: readonly NewFile[]): void {
  const undo: (() => void)[] = [];
  try {
    const present = files.filter(({ path }) => isPresent(path)).map(({ path }) => path);
    if (present.length > 0) throw new Error(`already there: ${present.join(', ')}`);
    if (!isPresent(directory)) {
      mkdirSync(directory, DIRECTORY_MODE);
      undo.push(() => rmdirSync(directory));
      files = [...files, { path: join(directory, '.gitignore'), text: IGNORED, mode: 0o644 }];
    }
    for (const { path, text, mode } of files) {
      // 'wx' fails if another process has created the file since the check above.
      const descriptor = openSync(path, 'wx', mode);
      undo.push(() => rmSync(path));
      try {
        writeFileSync(descriptor, text);
        // Once others know a public key, its secret must survive a crash of the machine.
        fsyncSync(descriptor);
      } finally {
        closeSync(descriptor);
      }
    }
  } catch (thrown) {
    for (const step of undo.reverse()) step();
    throw thrown;
  }
}
