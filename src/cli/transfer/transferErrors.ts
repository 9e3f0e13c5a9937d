import { withoutOutcome } from '../../client/clientErrors';
import { FileError, ForbiddenKeyError, RequestError, toError, TrimmedError } from '../../errors';

/** Returns an error of the client as the project's own. The message of both ends with what is stored. Bugs stay as they are. */
export function withEnding(thrown: unknown, ending: string): Error {
  const error = toError(thrown);
  const message = `${withoutOutcome(error.message)}; ${ending}`;
  if (error instanceof FileError) return new FileError(error.code, message, { cause: error });
  if (error instanceof TrimmedError) return new TrimmedError(error.floor, message);
  if (error instanceof ForbiddenKeyError) return new ForbiddenKeyError(error.prefixes, message);
  return error instanceof RequestError ? new RequestError(error.code, message, { cause: error }) : error;
}
