import { z } from 'zod';
import { MalformedEntryError } from '../shared/errors';

const logNumber = z.int().nonnegative();

const orderSchema = z.strictObject({
  /** The key, or with `isPrefix` the beginning of the keys, which may be empty. */
  key: z.string(),
  isPrefix: z.boolean(),
  /** The order covers the logs after this number, up to and including `to`. */
  after: logNumber,
  to: logNumber,
  /** Whether it leaves out all puts, as the order of a rule does. */
  keepsPuts: z.boolean(),
  /** The puts of present pairs, which it leaves out. */
  keptLogs: z.array(logNumber).readonly(),
  /** Longer prefixes, whose keys it leaves out. */
  keptPrefixes: z.array(z.string()).readonly(),
});

/**
 * The content of an entry that orders every node to erase values (docs/consensus.md, Erasure). It decides
 * about each log by that log alone, and about a copied pair by its put. So a node needs no index of pairs.
 */
export type ErasureOrder = Readonly<z.infer<typeof orderSchema>>;

/** The fields that say which keys an order is about, and up to which log. */
export type OrderReach = Pick<ErasureOrder, 'key' | 'isPrefix' | 'to' | 'keptPrefixes'>;

/** Whether an order may cover logs whose keys have this prefix. */
export function mayCover({ key, isPrefix, keptPrefixes }: OrderReach, prefix: string): boolean {
  if (keptPrefixes.some((kept) => prefix.startsWith(kept))) return false;
  return key.startsWith(prefix) || (isPrefix && prefix.startsWith(key));
}

/** Encodes an order as JSON. Equal orders have equal bytes. */
export function encodeOrder(order: ErasureOrder): Buffer {
  return Buffer.from(JSON.stringify(orderSchema.parse(order)));
}

/** @throws MalformedEntryError when the bytes are not the content of an order. */
export function decodeOrder(content: Buffer): ErasureOrder {
  try {
    return orderSchema.parse(JSON.parse(content.toString()));
  } catch {
    throw new MalformedEntryError('an order to erase is of no known layout');
  }
}
