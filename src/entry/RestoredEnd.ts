import { entryHashHex, type Entry } from './Entry';
import { IDENTITY_BYTES } from './LogPoint';

/**
 * The end of the backup from which a node's Raft log was restored. The log goes on after it, but in another
 * cluster. The identities in the restored entries are therefore of earlier clusters, and do not count.
 *
 * The members are restored separately, and exchange no message meanwhile. So they cannot choose the identity
 * of their cluster until its first leader appends an entry. The first half of the identity comes from the
 * hash of that new entry, and the second half from the hash of the last restored one. The new entry contains
 * its time and term. So another restore of the same backup has another identity, but the same second half.
 */
export interface RestoredEnd {
  /** The index of the last restored entry. */
  readonly index: number;
  /** The second half of the identity: 16 hex digits. */
  readonly origin: string;
}

/** Hex digits of each half of a restored cluster's identity. */
const HALF = IDENTITY_BYTES;

/**
 * The placeholder for the first half of a restored cluster's identity, while a node does not know that half.
 */
const UNKNOWN = '0'.repeat(HALF);

/** Describes the end of a backup, by its last entry. */
export function restoredEnd(index: number, hash: string): RestoredEnd {
  return { index, origin: hash.slice(0, HALF) };
}

/** The identity of a restored cluster. `first` is the entry after the restored ones. It must be committed. */
export function restoredIdentity({ origin }: RestoredEnd, first: Entry): string {
  return entryHashHex(first).slice(0, HALF) + origin;
}

/**
 * The placeholder that a restored node sends to its peers until it knows the identity: zeros, and then
 * `origin`, the identity's second half.
 */
export function unknownIdentity({ origin }: RestoredEnd): string {
  return UNKNOWN + origin;
}

/** Whether this is an {@link unknownIdentity}. */
export function isUnknownIdentity(identity: string): boolean {
  return identity.startsWith(UNKNOWN);
}

/**
 * Whether two identities may name the same cluster. If one is an {@link unknownIdentity}, only the second
 * halves are compared.
 */
export function mayBeSameCluster(one: string, other: string): boolean {
  if (one === other) return true;
  return (isUnknownIdentity(one) || isUnknownIdentity(other)) && one.slice(HALF) === other.slice(HALF);
}
