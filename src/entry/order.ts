import { MalformedEntryError } from '../shared/errors';
import { flag, listOf, objectOf, parse, text, whole } from '../shared/shapes';

/**
 * The content of an entry that orders every node to erase values (docs/consensus.md, Erasure). It decides
 * about each log by that log alone, and about a copied pair by its put. So a node needs no index of pairs.
 */
export interface ErasureOrder {
  /** The key, or with `isPrefix` the beginning of the keys, which may be empty. */
  readonly key: string;
  readonly isPrefix: boolean;
  /** The order covers the logs after this number, up to and including `to`. */
  readonly after: number;
  readonly to: number;
  /** Whether it leaves out all puts, as the order of a rule does. */
  readonly keepsPuts: boolean;
  /** The puts of present pairs, which it leaves out. */
  readonly keptLogs: readonly number[];
  /** Longer prefixes, whose keys it leaves out. */
  readonly keptPrefixes: readonly string[];
}

const logNumber = (value: unknown): value is number => whole(value) && value >= 0;

const FIELDS = {
  key: text,
  isPrefix: flag,
  after: logNumber,
  to: logNumber,
  keepsPuts: flag,
  keptLogs: listOf(logNumber),
  keptPrefixes: listOf(text),
};

const isOrder = objectOf<ErasureOrder>(FIELDS);

/** The fields that say which keys an order is about, and up to which log. */
export type OrderReach = Pick<ErasureOrder, 'key' | 'isPrefix' | 'to' | 'keptPrefixes'>;

/** Whether an order may cover logs whose keys have this prefix. */
export function mayCover({ key, isPrefix, keptPrefixes }: OrderReach, prefix: string): boolean {
  if (keptPrefixes.some((kept) => prefix.startsWith(kept))) return false;
  return key.startsWith(prefix) || (isPrefix && prefix.startsWith(key));
}

/** Encodes an order as JSON. Equal orders have equal bytes. */
export function encodeOrder(order: ErasureOrder): Buffer {
  return Buffer.from(JSON.stringify(order, Object.keys(FIELDS)));
}

/** @throws MalformedEntryError when the bytes are not the content of an order. */
export function decodeOrder(content: Buffer): ErasureOrder {
  const order: unknown = parse(content.toString());
  // An unknown field could spare values that this release would erase.
  if (isOrder(order) && Object.keys(order).every((name) => Object.hasOwn(FIELDS, name))) return order;
  throw new MalformedEntryError('an order to erase is of no known layout');
}
