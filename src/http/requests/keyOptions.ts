import type { KeyOptions, WithReserved } from '../../api';
import { badArgument } from '../../shared/requestErrors';
import type { HttpExchange } from '../answers/HttpExchange';
import { isEarlierClient } from './earlierClient';

/**
 * The `key` and `keyPrefix` of a query. A query is read leniently: the first of two values counts, and bytes
 * that are not UTF-8 are replaced. Both would silently select the logs of another key, so they are refused
 * here.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function keyOptionsIn({
  query: { key, keyPrefix },
  incoming,
}: HttpExchange): KeyOptions & WithReserved {
  // The shell of 0.8.0 takes a page with a gap for a lost log.
  const withReserved = isEarlierClient(incoming.headers);
  if (key === undefined && keyPrefix === undefined) return { withReserved };
  const { url = '' } = incoming;
  const query = url.slice(url.indexOf('?') + 1);
  if (new Set(new URLSearchParams(query).getAll(key === undefined ? 'keyPrefix' : 'key')).size > 1)
    throw badArgument('give only one key or one keyPrefix: send a separate request for each');
  requireEncoded(query);
  return { key, keyPrefix, withReserved };
}

/** Checks a part of a URL that has a key. @throws RequestError BAD_ARGUMENT */
export function requireEncoded(part = ''): void {
  if (!isEncoded(part))
    throw badArgument('write the key as percent-encoded UTF-8: a % is %25, and é is %C3%A9');
}

function isEncoded(query: string): boolean {
  try {
    decodeURIComponent(query);
    return !/[^ -~]/.test(query);
  } catch {
    return false;
  }
}
