import { dirname } from 'node:path';
import { StartError, FileError, InvariantError, toError } from '../shared/errors';
import { lacksDescriptors } from '../system/systemErrors';

/**
 * The errors of a store, each with advice: DATA_DAMAGED for damaged files, STORE_FAILED for errors of the
 * system.
 */

/**
 * DATA_DAMAGED for a file of a data directory, or of one of its folders. `reason` follows the file's path in
 * the message: "is empty".
 */
export function damaged(
  file: string,
  reason: string,
  cause?: unknown,
  directory = dirname(file),
): StartError {
  return new StartError('DATA_DAMAGED', `${file} ${reason}; ${howToRejoin(directory)}`, { cause });
}

function howToRejoin(directory: string): string {
  return (
    `to rejoin the cluster, stop this node, remove the directory ${directory} and start it again: ` +
    'it gets the log from the other members, of which a majority must run without it'
  );
}

/** Makes the error for a damaged file. `reason` follows the file's path in the message. */
export type DamagedAs = (path: string, reason: string, cause?: unknown) => StartError;

/** DATA_DAMAGED for a segment. The data directory is the parent of the segment's folder. */
export function damagedSegment(path: string, reason: string, cause?: unknown): StartError {
  return damaged(path, reason, cause, dirname(dirname(path)));
}

/** DATA_DAMAGED for a file in an archive. `reason` follows the file's path in the message. */
export const damagedArchive: DamagedAs = (path, reason, cause) =>
  new StartError(
    'DATA_DAMAGED',
    `${path} ${reason}; move it away, and check again with a copy of it, or with the archive of another node, which has the same logs`,
    { cause },
  );

/** Advice for errors of the system, which follows the system's message. */
const ADVICE: Readonly<Record<string, string>> = {
  EACCES: 'permission denied: run it as the user who owns the data, or name another directory',
  EPERM: 'permission denied: run it as the user who owns the data, or name another directory',
  EROFS: 'the file system is read-only: mount it for writing, or name another directory',
  ENOSPC: 'the file system is full: free disk space, then start again',
  EDQUOT: 'the quota is used up: free disk space, then start again',
  EEXIST: 'something else has that name, such as a broken link: remove it, or name another directory',
  ENOENT: 'nothing can be made there: name another directory',
  ENOTDIR: 'that is not a directory: name another directory',
  EMFILE: 'this process has too many open files: raise the limit (ulimit -n), then start again',
  ENFILE: 'this machine has too many files open: close some, then start again',
};

const ADVICE_ELSE =
  'check that this user may write there and that the disk works and has space, then start again';

export function isDiskFull(thrown: unknown): boolean {
  const { code }: NodeJS.ErrnoException = toError(thrown);
  return code === 'ENOSPC' || code === 'EDQUOT';
}

/**
 * Makes a STORE_FAILED error with advice. Its message begins with `what` ("cannot open the store in …").
 * Errors of this program are returned unchanged.
 */
export function asStoreFailed(thrown: unknown, what: string): Error {
  for (const own of [StartError, FileError, InvariantError]) if (thrown instanceof own) return thrown;
  const error: NodeJS.ErrnoException = toError(thrown);
  const advice = ADVICE[error.code ?? ''] ?? ADVICE_ELSE;
  return new StartError('STORE_FAILED', `${what}: ${error.message}; ${advice}`, { cause: error });
}

export function writeFailed(thrown: unknown, place: string): StartError {
  const { code = '', message }: NodeJS.ErrnoException = toError(thrown);
  const ofFiles = lacksDescriptors(thrown) ? ADVICE[code] : undefined;
  const advice = ofFiles ?? 'check that the disk works and has space, then start again';
  return new StartError('STORE_FAILED', `cannot write to ${place}: ${message}; ${advice}`, { cause: thrown });
}

/**
 * For stored data: DATA_DAMAGED for a file of an earlier format. `reason` follows the file's path in the
 * message: "is empty". The directory may hold the only copy of the log, so the advice is to keep it.
 */
export function damagedEarlier(file: string, reason: string, cause?: unknown): StartError {
  return new StartError(
    'DATA_DAMAGED',
    `${file} ${reason}; the log was not converted. Keep ${dirname(file)}, whose files are unchanged. If it is a copy, copy it again, from a node that is stopped. Otherwise, if other members hold the log, start this node with another DATA_DIR, and it gets the log from them; or restore a backup there`,
    { cause },
  );
}
