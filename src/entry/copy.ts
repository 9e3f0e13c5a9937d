import { MalformedEntryError } from '../errors';
import { KEY_BYTES_MAX, VALUE_BYTES_MAX } from '../limits/log';
import { NUMBER_BYTES } from './LogPoint';

/** A pair as a put or a copy holds it. Key and value are UTF-8, and views of that entry. */
export interface StoredPair {
  readonly key: Buffer;
  readonly value: Buffer;
  /** The log number and the time of its put. */
  readonly logNumber: number;
  readonly createdAt: number;
}

const CREATED_AT_AT = NUMBER_BYTES;
const KEY_LENGTH_AT = CREATED_AT_AT + NUMBER_BYTES;
const VALUE_LENGTH_AT = KEY_LENGTH_AT + 2;
/** Bytes of a pair in a copy before its key. A put has more, so a copy of the largest pair fits into an entry. */
export const PAIR_HEADER_BYTES = VALUE_LENGTH_AT + 4;

/** The bytes that a pair takes in a copy. */
export function copiedBytes({ key, value }: StoredPair): number {
  return PAIR_HEADER_BYTES + key.length + value.length;
}

/** Encodes the content of a copy. For each pair: logNumber (6 bytes), createdAt (6), length of key (2) and value (4), key, value. */
export function encodeCopy(pairs: readonly StoredPair[]): Buffer {
  const content = Buffer.allocUnsafe(pairs.reduce((sum, pair) => sum + copiedBytes(pair), 0));
  let at = 0;
  for (const pair of pairs) {
    const { key, value, logNumber, createdAt } = pair;
    content.writeUIntBE(logNumber, at, NUMBER_BYTES);
    content.writeUIntBE(createdAt, at + CREATED_AT_AT, NUMBER_BYTES);
    content.writeUInt16BE(key.length, at + KEY_LENGTH_AT);
    content.writeUInt32BE(value.length, at + VALUE_LENGTH_AT);
    content.set(key, at + PAIR_HEADER_BYTES);
    content.set(value, at + PAIR_HEADER_BYTES + key.length);
    at += copiedBytes(pair);
  }
  return content;
}

/** @throws MalformedEntryError when the bytes are not one or more pairs within the limits. */
export function checkCopy(content: Buffer): void {
  let at = 0;
  do at = endOfPair(content, at);
  while (at < content.length);
}

/** The pairs in the content of a copy. With a log number, only the pair of that put. */
export function decodeCopy(content: Buffer, only?: number): StoredPair[] {
  const pairs: StoredPair[] = [];
  for (let at = 0, end; at < content.length; at = end) {
    end = endOfPair(content, at);
    const logNumber = content.readUIntBE(at, NUMBER_BYTES);
    if (only !== undefined && only !== logNumber) continue;
    const valueAt = end - content.readUInt32BE(at + VALUE_LENGTH_AT);
    pairs.push({
      key: content.subarray(at + PAIR_HEADER_BYTES, valueAt),
      value: content.subarray(valueAt, end),
      logNumber,
      createdAt: content.readUIntBE(at + CREATED_AT_AT, NUMBER_BYTES),
    });
  }
  return pairs;
}

function endOfPair(content: Buffer, at: number): number {
  if (content.length - at < PAIR_HEADER_BYTES) throw new MalformedEntryError('a copy is cut short');
  const keyBytes = content.readUInt16BE(at + KEY_LENGTH_AT);
  const valueBytes = content.readUInt32BE(at + VALUE_LENGTH_AT);
  if (keyBytes === 0 || keyBytes > KEY_BYTES_MAX || valueBytes > VALUE_BYTES_MAX)
    throw new MalformedEntryError(
      `a copied key of ${keyBytes} or value of ${valueBytes} bytes is out of range`,
    );
  const end = at + PAIR_HEADER_BYTES + keyBytes + valueBytes;
  if (end > content.length) throw new MalformedEntryError('a copy is cut short');
  return end;
}
