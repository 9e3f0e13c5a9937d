/**
 * Reads the options that earlier releases ignored. A program may have a field of that name, so a value of
 * another type is not refused.
 */
import type { ListOptions } from '../pairContract';
import { checkIdentity, isIdentity, isNumber, wholeNumberIn, wrongType } from './checkArguments';
import { warnOnce } from './warnOnce';

/** The last index that a call reads; Infinity if it has none. */
export function toOf(call: 'entries' | 'scan', { to }: { readonly to?: unknown }): number {
  const index = to == null || to === Infinity ? Infinity : wholeNumberIn(to);
  if (index === null) warnOnce(`${call} to`, `the option to of ${call} must be the index of a log`);
  return index ?? Infinity;
}

/**
 * The most pairs that a list yields; Infinity if it has no limit.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function limitOf({ limit }: { readonly limit?: unknown }): number {
  if (limit == null || limit === Infinity) return Infinity;
  const rule = 'the limit of list must be a whole number of at least 1';
  const count = wholeNumberIn(limit) ?? 0;
  if (count > 0) return count;
  if (isNumber(limit)) throw wrongType(rule, limit);
  warnOnce('list limit type', rule);
  return Infinity;
}

/** The function that gets the invalid values of a list or a watch; undefined if it has none. */
export function onInvalidOf(call: 'list' | 'watch', { onInvalid }: ListOptions): ListOptions['onInvalid'] {
  if (typeof onInvalid === 'function') return onInvalid;
  if ((onInvalid as unknown) != null)
    warnOnce(
      `${call} onInvalid type`,
      `the option onInvalid of ${call} must be a function of the key and the error`,
    );
  return undefined;
}

/**
 * The cluster that a put or a delete requires; undefined if it names none.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function identityOf(
  call: 'put' | 'delete' | undefined,
  { identity }: { readonly identity?: unknown },
): string | undefined {
  if (call === undefined || identity == null) return undefined;
  if (typeof identity === 'string') {
    checkIdentity(identity);
    return identity;
  }
  warnOnce(
    `${call} identity type`,
    `the option identity of ${call} must be the result of await log.clusterIdentity()`,
  );
  return undefined;
}

/**
 * The cluster that a put or a delete of `appendMany` requires; undefined if it names none.
 *
 * For earlier releases: such a log may be a row with an `identity` of its own. So the field counts only
 * beside `ifIndex`, and only if it has the form of a cluster's identity.
 */
export function identityOfLog({
  identity,
  ifIndex,
}: {
  readonly identity?: unknown;
  readonly ifIndex?: unknown;
}): string | undefined {
  if (identity == null) return undefined;
  if (ifIndex !== undefined && isIdentity(identity)) return identity;
  if (ifIndex !== undefined || isIdentity(identity))
    warnOnce(
      'appendMany identity',
      'the identity in a log of appendMany needs ifIndex, and must be the result of await log.clusterIdentity()',
    );
  return undefined;
}
