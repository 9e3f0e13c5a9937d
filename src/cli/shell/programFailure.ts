import { RequestError as ClientError } from '../../client/clientErrors';
import { escapeControls } from '../../text/escapeControls';
import { FileError, InvariantError, RequestError, StartError, toError } from '../../errors';
import { NodeUnreachableError } from '../local/NodeClient';
import { statusOfCode } from '../commands/errorHelp';

/** An error that ends a program. `code` is INTERNAL for errors that are not this project's. */
export interface ProgramFailure {
  readonly code: string;
  readonly message: string;
  /** The exit status. */
  readonly status: number;
}

export function programFailure(thrown: unknown): ProgramFailure {
  const error = toError(thrown);
  const { message } = error;
  if (error instanceof FileError || error instanceof StartError)
    return { code: error.code, message, status: error.exitStatus };
  const known =
    error instanceof RequestError ||
    error instanceof ClientError ||
    error instanceof NodeUnreachableError ||
    error instanceof InvariantError;
  const code = known ? error.code : 'INTERNAL';
  return { code, message, status: statusOfCode(code) };
}

/** Writes an error to stderr in one line, and sets the exit status for the end of the process. */
export function endWithError(thrown: unknown): void {
  const { code, message, status } = programFailure(thrown);
  process.stderr.write(`${escapeControls(`${code}: ${message}`)}\n`);
  process.exitCode = status;
}
