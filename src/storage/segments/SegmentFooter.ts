import { hash } from 'node:crypto';
import { z } from 'zod';
import { HASH_BYTES } from '../../entry/LogPoint';
import { ERASURE_RELEASE, PAIRS_RELEASE, readProven, TRANSACTIONS_RELEASE } from '../laterVersion';

const count = z.number().int().nonnegative();
/** A start checks thousands of these in each footer. `z.array(count)` would take most of its time. */
const counts = z.custom<number[]>(
  (list) =>
    Array.isArray(list) && list.every((each: unknown) => Number.isSafeInteger(each) && Number(each) >= 0),
);
const footerSchema = z.strictObject({
  /** The index of the first entry. */
  first: count,
  /** The index of the last entry. */
  last: count,
  /** The last entry's log number. */
  logNumber: count,
  /** The last entry's hash in hex, which covers all entries before it. */
  hash: z.string(),
  /** Bytes of all entries, which begin at offset 0 without gaps. */
  bytes: count,
  /** The index of each block's first entry. */
  blockFirsts: counts,
  /** The offset of each block. */
  blockStarts: counts,
  /** Indexes of the entries that are not logs. */
  empties: counts,
  /**
   * The seed of the hashes in the index by key, which is between the entries and the footer: see
   * KeyPagesInfo.
   */
  keySeed: z.string(),
  /** The number of logs in the index by key. */
  keyCount: count,
  /** The first (hash, ordinal) pair of each page of the index by key. */
  keyFirsts: counts,
  /** Indexes of the orders to erase. Only set if there are some. */
  orders: counts.optional(),
  /** The first release that reads the segment. Only set if it has more than plain logs and trims. */
  needs: z.literal([PAIRS_RELEASE, TRANSACTIONS_RELEASE, ERASURE_RELEASE]).optional(),
});

export type SegmentFooter = Readonly<z.infer<typeof footerSchema>>;

/**
 * The last bytes of a closed segment. The footer's JSON is followed by a trailer: the JSON's SHA-256, its
 * length, and these bytes.
 */
const MAGIC = Buffer.from('mokkaSEG');
const LENGTH_AT = HASH_BYTES;
const MAGIC_AT = LENGTH_AT + 4;

export const TRAILER_BYTES = MAGIC_AT + MAGIC.length;

export function encodeFooter(footer: SegmentFooter): Buffer {
  const json = Buffer.from(JSON.stringify(footer));
  const trailer = Buffer.alloc(TRAILER_BYTES);
  trailer.set(hash('sha256', json, 'buffer'));
  trailer.writeUInt32BE(json.length, LENGTH_AT);
  trailer.set(MAGIC, MAGIC_AT);
  return Buffer.concat([json, trailer]);
}

/** The length in bytes of the JSON before a trailer; null when these bytes are not a trailer. */
export function footerBytes(trailer: Buffer): number | null {
  if (trailer.length < TRAILER_BYTES || !trailer.subarray(MAGIC_AT).equals(MAGIC)) return null;
  return trailer.readUInt32BE(LENGTH_AT);
}

/**
 * Decodes a footer from its JSON and the trailer after it; null when one of them was changed.
 *
 * @throws StartError DATA_FOREIGN
 */
export function decodeFooter(path: string, json: Buffer, trailer: Buffer): SegmentFooter | null {
  if (!hash('sha256', json, 'buffer').equals(trailer.subarray(0, LENGTH_AT))) return null;
  return readProven(path, footerSchema, json.toString());
}
