import { ForbiddenKeyError, badArgument } from '../../shared/requestErrors';
import { keyBytes } from '../../entry/payload';

/** Advice by command, for when a token that is limited to key prefixes is refused a read of all keys. */
const WITH_PREFIX: Readonly<Partial<Record<string, string>>> = {
  list: 'use export --prefix P --from INDEX, history KEY or get_log INDEX',
  tail: 'use tail --key KEY, or tail --follow --prefix P',
  'kv list': 'use kv list PREFIX',
  export: 'add --prefix P or --key KEY',
};

/**
 * Adds advice to a ForbiddenKeyError: how to limit this command to the keys that the token allows. Other
 * errors stay as they are.
 */
export function withPrefixAdvice(thrown: unknown, command: string): unknown {
  const advice = WITH_PREFIX[command];
  if (!(thrown instanceof ForbiddenKeyError) || advice === undefined) return thrown;
  return new ForbiddenKeyError(thrown.prefixes, `${thrown.message}; ${advice}`);
}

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
