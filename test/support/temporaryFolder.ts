import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Set by jest/PlainEnvironment, which removes them. */
declare const temporaryFolders: string[];

/**
 * A new, empty folder. One that a test or its `beforeEach` makes is removed after that test's last `afterEach`.
 * Any other is removed after the file's tests.
 */
export function temporaryFolder(parent = tmpdir()): string {
  const folder = mkdtempSync(join(parent, 'mokka-'));
  temporaryFolders.push(folder);
  return folder;
}
