import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { asStoreFailed } from '../storeErrors';
import { makeDirectory } from './durableFile';

/**
 * Makes the DATA_DIR of the demo cluster, if it is missing. It is often inside a user's project, and gets the
 * cluster's token. So it has a .gitignore for all its files.
 *
 * @throws StartError STORE_FAILED
 */
export function makeDemoDirectory(path: string): void {
  try {
    if (makeDirectory(path).length > 0) writeFileSync(join(path, '.gitignore'), '*\n');
  } catch (error) {
    throw asStoreFailed(error, `cannot use ${path}`);
  }
}
