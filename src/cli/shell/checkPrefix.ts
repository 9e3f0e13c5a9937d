import { keyBytes } from '../../entry/payload';
import { badArgument } from '../../shared/requestErrors';

/**
 * Checks the value of --prefix. An empty one is mostly a variable that is not set, and would select every
 * key.
 *
 * @throws RequestError BAD_ARGUMENT or TOO_LARGE
 */
export function checkPrefix(prefix: string, advice: string): void {
  if (prefix === '') throw badArgument(`--prefix is empty, and would select every key: ${advice}`);
  keyBytes(prefix);
}
