/** Advice by command, for when a token that is limited to key prefixes is refused a read of all keys. */
import { ForbiddenKeyError } from '../../shared/requestErrors';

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
