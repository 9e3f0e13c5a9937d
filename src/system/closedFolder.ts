import { accessSync, constants, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { toError } from '../shared/errors';
import { errorOf } from './systemErrors';

/**
 * If an error or one of its causes is EACCES: the folder above its path that this user may not enter. The
 * system names only the whole path. Returns null if there is no such folder.
 */
export function closedFolderOf(error: NodeJS.ErrnoException): string | null {
  const { code, path, cause } = error;
  if (code !== 'EACCES' || path === undefined)
    return cause === undefined ? null : closedFolderOf(toError(cause));
  let nearest = resolve(path);
  while (nearest !== dirname(nearest) && errorOf(() => statSync(nearest)) !== null)
    nearest = dirname(nearest);
  const isClosed =
    statSync(nearest).isDirectory() && errorOf(() => accessSync(nearest, constants.X_OK)) !== null;
  return isClosed ? nearest : null;
}
