import { RequestError as ClientError } from '../../client/clientErrors';
import { FileError, InvariantError, RequestError, StartError, toError } from '../../errors';
import { NodeUnreachableError } from '../local/NodeClient';
import { statusOfCode } from '../commands/errorHelp';

/** An error that ends a program. `code` is INTERNAL for errors that are not this project's. */
export interface ProgramFailure {
  readonly code: string;
  readonly message: string;
  /** Comes with CONDITION_FAILED. */
  readonly lastIndex?: number | undefined;
  /** Comes with TRIMMED. */
  readonly floor?: number | undefined;
  /** The exit status. The other fields are the error's JSON. */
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
  const { lastIndex, floor }: Partial<ProgramFailure> = error;
  return { code, message, lastIndex, floor, status: statusOfCode(code) };
}
