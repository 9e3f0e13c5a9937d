import { linkSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { requireOwnersAlone } from '../../config/members/keyFile';
import type { Refuse } from '../../config/input/textFile';
import { StartError, toError } from '../../errors';
import { escapeControls } from '../../text/escapeControls';
import { drawToken } from './tokenFile';

/** A token: 256 bits in base64url. */
const TOKEN = /^[\w-]{43}$/;

/**
 * Returns the token in a file of mode 0600, and makes the file if it is missing. Processes that start at the same time
 * get the same token. The directory must exist.
 *
 * @throws StartError BAD_KEY when the file is open to other users or holds something else; STORE_FAILED when it cannot
 * be made.
 */
export function sharedToken(path: string): string {
  const refuse: Refuse = (reason) =>
    new StartError('BAD_KEY', escapeControls(`token file ${JSON.stringify(path)} ${reason}`));
  if (statSync(path, { throwIfNoEntry: false }) === undefined) makeToken(path);
  requireOwnersAlone(path, statSync(path), refuse);
  const token = readFileSync(path, 'utf8').trim();
  if (!TOKEN.test(token)) throw refuse('holds no token: remove it, and a start makes another');
  return token;
}

/**
 * Makes the file whole or not at all: the token is written to a temporary file, which is then linked to `path`. If
 * another process was faster, its file stays.
 */
function makeToken(path: string): void {
  const temporary = `${path}.${process.pid}.new`;
  try {
    writeFileSync(temporary, `${drawToken()}\n`, { mode: 0o600, flush: true });
    linkSync(temporary, path);
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'EEXIST') return;
    throw new StartError(
      'STORE_FAILED',
      escapeControls(`cannot make the token file ${JSON.stringify(path)}: ${toError(thrown).message}`),
      { cause: thrown },
    );
  } finally {
    rmSync(temporary, { force: true });
  }
}
