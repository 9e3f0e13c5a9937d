import { badArgument, RequestError } from '../../shared/requestErrors';
import { PAGE_LOGS_MAX } from '../../shared/limits';
import { wrongArgument, isObject } from '../pushes/checkPush';

/** @throws RequestError BAD_ARGUMENT */
export function checkObject(options: unknown): void {
  if (!isObject(options)) throw wrongArgument('options must be an object', options);
}

/** Checks a log number, which users call an index. @throws RequestError BAD_ARGUMENT */
export function checkIndex(name: 'from' | 'before', logNumber: unknown): void {
  if (typeof logNumber !== 'number' || !Number.isSafeInteger(logNumber) || logNumber < 1)
    throw wrongArgument(`${name} must be an index, 1 or more`, logNumber);
}

/** The user's `index` is not a number. (A number that no log can have is NOT_FOUND instead.) */
export function noNumber(logNumber: unknown): RequestError {
  return badArgument(`an index must be a number, not ${typeof logNumber}`);
}

/** @throws RequestError BAD_ARGUMENT */
export function checkLimit(limit: number): void {
  if (!Number.isInteger(limit) || limit < 1 || limit > PAGE_LOGS_MAX)
    throw badArgument(`limit must be 1 to ${PAGE_LOGS_MAX}, not ${String(limit)}`);
}
