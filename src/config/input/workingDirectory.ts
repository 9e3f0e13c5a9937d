import { isAbsolute } from 'node:path';
import { StartError } from '../../shared/errors';

/**
 * Checks that a relative path can be resolved. Call this before using a path that a user gave.
 *
 * @throws StartError BAD_CONFIG when the path is relative and the working directory no longer exists.
 */
export function requireWorkingDirectory(path: string): void {
  if (isAbsolute(path)) return;
  try {
    process.cwd();
  } catch (cause) {
    throw new StartError(
      'BAD_CONFIG',
      `cannot find "${path}", because the working directory no longer exists: cd to another first`,
      { cause },
    );
  }
}
