import { FileError, InvariantError, StartError, toError } from '../../shared/errors';
import { errorFields, RequestError } from '../../shared/requestErrors';
import { isDiskFull } from '../../storage/storeErrors';
import { closedFolderOf } from '../../system/closedFolder';
import { spaceAdvice } from '../../prompt/commands/suggestions';
import { statusOfCode } from '../../prompt/commands/errorHelp';

/** An error that ends a program. `code` is INTERNAL for errors that are not this project's. */
export interface ProgramFailure extends ReturnType<typeof errorFields> {
  readonly code: string;
  readonly message: string;
  /** The exit status. The other fields are the error's JSON. */
  readonly status: number;
}

/**
 * The failure of a task that may be partly done. Its JSON has the fields of its cause, and the counts of what
 * was done.
 */
export class PartialFailure extends Error {
  override readonly name = 'PartialFailure';
  constructor(
    cause: Error,
    message: string,
    readonly counts: Readonly<Record<string, number>>,
  ) {
    super(message, { cause });
  }
}

export function programFailure(thrown: unknown): ProgramFailure {
  const error = asFileError(toError(thrown));
  const closed = closedFolderOf(error);
  const message =
    closed === null ? error.message : `${error.message} (this user may not enter the folder ${closed})`;
  if (error instanceof PartialFailure) return { ...programFailure(error.cause), message, ...error.counts };
  if (error instanceof FileError || error instanceof StartError)
    return { code: error.code, message, status: error.exitStatus };
  const known = error instanceof RequestError || error instanceof InvariantError;
  const code = known ? error.code : 'INTERNAL';
  return { code, message, ...errorFields(error), status: statusOfCode(code) };
}

/** An error of the system about a path is no bug, even if no other code has explained it. */
function asFileError(error: NodeJS.ErrnoException): Error {
  if (error.syscall === undefined || error.path === undefined) return error;
  const advice = isDiskFull(error) ? 'free disk space, and try again' : 'name a path that this user may use';
  return new FileError('FILE_FAILED', `${error.message}; ${advice}`, { cause: error });
}

/** Adds to a refusal of these arguments that one has a special space. A shell does not split words there. */
export function withSpaceAdvice(failure: ProgramFailure, args: readonly string[]): ProgramFailure {
  // A shell does split at tabs, so a tab in an argument was quoted on purpose.
  const advice = spaceAdvice(args.join(' ').replaceAll('\t', ' '));
  if (failure.code !== 'BAD_ARGUMENT' || advice === null || failure.message.endsWith(advice)) return failure;
  return { ...failure, message: `${failure.message}; ${advice}` };
}
