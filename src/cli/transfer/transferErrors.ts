import { describeOneOfMany } from '../../client/answers/answers';
import { FileError, toError } from '../../shared/errors';
import { ForbiddenKeyError, RequestError, TrimmedError } from '../../shared/requestErrors';

/**
 * Copies a RequestError or FileError, and ends its message with `ending`, which says how much of the work was
 * done. Other errors are returned unchanged.
 */
export function withEnding(thrown: unknown, ending: string): Error {
  const error = toError(thrown);
  const message = `${describeOneOfMany(error)}; ${ending}`;
  if (error instanceof FileError) return new FileError(error.code, message, { cause: error });
  if (error instanceof TrimmedError) return new TrimmedError(error.floor, message);
  if (error instanceof ForbiddenKeyError) return new ForbiddenKeyError(error.prefixes, message);
  return error instanceof RequestError ? new RequestError(error.code, message, { cause: error }) : error;
}
