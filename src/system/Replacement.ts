import { randomBytes } from 'node:crypto';
import {
  closeSync,
  fchmodSync,
  fchownSync,
  fstatSync,
  fsyncSync,
  lstatSync,
  openSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
  type Stats,
} from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { FileError, toError } from '../shared/errors';
import { isMissing, errorOf } from './systemErrors';
import { syncDirectory } from './files';

/** The suffix of a draft, which is the temporary file with a file's next content. */
const DRAFT_ENDING = /^\.[0-9a-f]{16}\.new$/;

const PERMISSIONS = 0o777;

/**
 * The next content of a file that people and nodes share: tokens, cluster.json, the prompt's history. It is
 * written to a temporary file (the draft) in the same directory, which is then renamed over the file. So
 * readers see the old or the new content, never a part, also after a crash.
 *
 * The file keeps its owner, group and mode, so that a node can still read what root has changed. A symbolic
 * link stays, and its target is replaced. A new file that root makes belongs to the owner of its directory.
 */
export class Replacement {
  /** The path of the draft. No other Replacement ever has it. */
  readonly draft: string;
  private file: number | null;

  /**
   * Makes the draft, an empty temporary file. Call {@link discard} in the end, whatever happens.
   *
   * @param target the file to replace, as {@link targetOf} returns it
   * @param mode the permissions of the file if it does not exist yet
   */
  constructor(
    private readonly target: string,
    mode: number,
  ) {
    this.draft = `${target}.${randomBytes(8).toString('hex')}.new`;
    this.file = openSync(this.draft, 'wx', mode);
  }

  /**
   * Replaces the file by this text, durably. Returns false, and changes nothing, if the draft was removed.
   */
  commit(text: string): boolean {
    const { file, target } = this;
    if (file === null) return false;
    const present = statSync(target, { throwIfNoEntry: false });
    if (present === undefined) giveToOwnerOf(dirname(target), file);
    else keepAccess(file, present);
    writeFileSync(file, text);
    fsyncSync(file);
    this.close();
    try {
      renameSync(this.draft, target);
    } catch (thrown) {
      if (isMissing(thrown)) return false;
      throw thrown;
    }
    syncDirectory(dirname(target));
    return true;
  }

  /** Removes the temporary file, unless {@link commit} has renamed it. */
  discard(): void {
    this.close();
    rmSync(this.draft, { force: true });
  }

  private close(): void {
    const { file } = this;
    this.file = null;
    if (file !== null) closeSync(file);
  }
}

/**
 * Replaces a file, or makes it with this mode: see {@link Replacement}.
 *
 * @returns the absolute path of the written file
 * @throws FileError FILE_FAILED
 */
export function replaceText(path: string, text: string, mode: number): string {
  return writing(path, () => {
    const target = targetOf(path);
    const replacement = new Replacement(target, mode);
    try {
      if (!replacement.commit(text)) throw new Error('another process changed it meanwhile: try again');
    } finally {
      replacement.discard();
    }
    return target;
  });
}

/** The absolute path of the file that a path leads to, through all links. The file may be missing. */
export function targetOf(path: string): string {
  // A circle of links ends here, with ELOOP.
  if (statSync(path, { throwIfNoEntry: false }) !== undefined) return realpathSync(path);
  if (lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() !== true) return resolve(path);
  return targetOf(resolve(realpathSync(dirname(path)), readlinkSync(path)));
}

/** The paths of all temporary files for replacing a file, also those that killed processes have left. */
export function draftsOf(target: string): string[] {
  const directory = dirname(target);
  const name = basename(target);
  return readdirSync(directory)
    .filter((other) => other.startsWith(name) && DRAFT_ENDING.test(other.slice(name.length)))
    .map((other) => join(directory, other));
}

/** Runs a step of writing a file. @throws FileError FILE_FAILED for any of its errors */
export function writing<T>(path: string, step: () => T): T {
  try {
    return step();
  } catch (thrown) {
    throw notWritten(path, toError(thrown));
  }
}

export function notWritten(path: string, cause: Error): FileError {
  return new FileError('FILE_FAILED', `${JSON.stringify(path)} was not written: ${cause.message}`, { cause });
}

/**
 * Gives an open file this owner, group and mode. It changes only those that differ. On Windows, and on file
 * systems without owners, none differs.
 */
function keepAccess(file: number, { uid, gid, mode }: Stats): void {
  const made = fstatSync(file);
  try {
    if (made.uid !== uid || made.gid !== gid) fchownSync(file, uid, gid);
  } catch (thrown) {
    // After `chown USER FILE`, the file has a group that this user may not assign. That is harmless if the
    // group has the same permissions as all other users.
    const groupMatters = ((mode >> 3) & 0o7) !== (mode & 0o7);
    if (made.uid !== uid || groupMatters)
      throw new Error(`this user cannot keep its owner ${uid} and group ${gid}: run the command as root`, {
        cause: thrown,
      });
  }
  if ((made.mode & PERMISSIONS) !== (mode & PERMISSIONS)) fchmodSync(file, mode & PERMISSIONS);
}

function giveToOwnerOf(directory: string, file: number): void {
  const { uid, gid } = statSync(directory);
  if (uid === 0 || fstatSync(file).uid !== 0) return;
  // Root in a container may lack the right to change owners. The file then belongs to root.
  errorOf(() => fchownSync(file, uid, gid));
}
