import { isTtl, KEY_BYTES_MAX } from '../shared/limits';
import { MalformedEntryError } from '../shared/errors';
import { VALUE_BYTES_MAX } from '../limits/log';
import { NUMBER_BYTES } from './LogPoint';

/** A pair as a put or a copy holds it. Key and value are UTF-8, and views of that entry. */
export interface StoredPair {
  readonly key: Buffer;
  readonly value: Buffer;
  /** The log number of the pair's put. `createdAt` is the timestamp of that put. */
  readonly logNumber: number;
  readonly createdAt: number;
  /** The pair's TTL; null if it does not expire. */
  readonly ttlMs: number | null;
  /** Only in a copy: the pair has lost its value and its TTL. */
  readonly erased?: true;
}

const CREATED_AT_AT = NUMBER_BYTES;
const KEY_LENGTH_AT = CREATED_AT_AT + NUMBER_BYTES;
const KIND_AT = KEY_LENGTH_AT + 2;
const HAS_TTL = 1;
const ERASED = 2;
const VALUE_LENGTH_AT = KIND_AT + 1;
const VALUE_LENGTH_BYTES = 3;
/**
 * The length of a pair's header in a copy. A put has a longer header, so a copy of the largest pair fits into
 * an entry.
 */
export const PAIR_HEADER_BYTES = VALUE_LENGTH_AT + VALUE_LENGTH_BYTES;

/** Bytes of a pair's TTL, in its put and in a copy. */
export const TTL_BYTES = NUMBER_BYTES;

/** @throws MalformedEntryError when the TTL is out of range. */
export function checkTtl(ttlMs: number | null): void {
  if (ttlMs !== null && !isTtl(ttlMs))
    throw new MalformedEntryError(`a pair's TTL of ${ttlMs} ms is out of range`);
}

/** The bytes that a pair takes in a copy. */
export function copiedBytes({ key, value, ttlMs }: StoredPair): number {
  return PAIR_HEADER_BYTES + key.length + value.length + (ttlMs === null ? 0 : TTL_BYTES);
}

/**
 * Encodes the content of a copy. For each pair: logNumber (6 bytes), createdAt (6), length of the key (2),
 * kind (1: 1 with a TTL, 2 if erased, else 0), length of the value (3), key, value, and any TTL (6).
 */
export function encodeCopy(pairs: readonly StoredPair[]): Buffer {
  const content = Buffer.allocUnsafe(pairs.reduce((sum, pair) => sum + copiedBytes(pair), 0));
  let at = 0;
  for (const pair of pairs) {
    const { key, value, logNumber, createdAt, ttlMs } = pair;
    content.writeUIntBE(logNumber, at, NUMBER_BYTES);
    content.writeUIntBE(createdAt, at + CREATED_AT_AT, NUMBER_BYTES);
    content.writeUInt16BE(key.length, at + KEY_LENGTH_AT);
    content[at + KIND_AT] = pair.erased ? ERASED : ttlMs === null ? 0 : HAS_TTL;
    content.writeUIntBE(value.length, at + VALUE_LENGTH_AT, VALUE_LENGTH_BYTES);
    content.set(key, at + PAIR_HEADER_BYTES);
    content.set(value, at + PAIR_HEADER_BYTES + key.length);
    at += copiedBytes(pair);
    if (ttlMs !== null) content.writeUIntBE(ttlMs, at - TTL_BYTES, TTL_BYTES);
  }
  return content;
}

/** @throws MalformedEntryError when the bytes are not one or more pairs within the limits. */
export function checkCopy(content: Buffer): void {
  let at = 0;
  do {
    const end = endOfPair(content, at);
    checkTtl(ttlOf(content, at, end));
    at = end;
  } while (at < content.length);
}

/** Whether any pair in the content of a copy has a TTL. */
export function hasPairWithTtl(content: Buffer): boolean {
  for (let at = 0; at < content.length; at = endOfPair(content, at))
    if (content[at + KIND_AT] === HAS_TTL) return true;
  return false;
}

/** The pairs in the content of a copy. With a log number, only the pair of that put. */
export function decodeCopy(content: Buffer, only?: number): StoredPair[] {
  const pairs: StoredPair[] = [];
  for (let at = 0, end; at < content.length; at = end) {
    end = endOfPair(content, at);
    const logNumber = content.readUIntBE(at, NUMBER_BYTES);
    if (only !== undefined && only !== logNumber) continue;
    const valueAt = at + PAIR_HEADER_BYTES + content.readUInt16BE(at + KEY_LENGTH_AT);
    const ttlMs = ttlOf(content, at, end);
    const pair = {
      key: content.subarray(at + PAIR_HEADER_BYTES, valueAt),
      value: content.subarray(valueAt, ttlMs === null ? end : end - TTL_BYTES),
      logNumber,
      createdAt: content.readUIntBE(at + CREATED_AT_AT, NUMBER_BYTES),
      ttlMs,
    };
    pairs.push(content[at + KIND_AT] === ERASED ? { ...pair, erased: true } : pair);
  }
  return pairs;
}

function ttlOf(content: Buffer, at: number, end: number): number | null {
  return content[at + KIND_AT] === HAS_TTL ? content.readUIntBE(end - TTL_BYTES, TTL_BYTES) : null;
}

function endOfPair(content: Buffer, at: number): number {
  if (content.length - at < PAIR_HEADER_BYTES) throw new MalformedEntryError('a copy is cut short');
  const keyBytes = content.readUInt16BE(at + KEY_LENGTH_AT);
  const valueBytes = content.readUIntBE(at + VALUE_LENGTH_AT, VALUE_LENGTH_BYTES);
  const kind = content[at + KIND_AT] ?? 0;
  if (kind > ERASED) throw new MalformedEntryError('a copied pair is of no known kind');
  if (keyBytes === 0 || keyBytes > KEY_BYTES_MAX || valueBytes > VALUE_BYTES_MAX)
    throw new MalformedEntryError(
      `a copied key of ${keyBytes} or value of ${valueBytes} bytes is out of range`,
    );
  const end = at + PAIR_HEADER_BYTES + keyBytes + valueBytes + (kind === HAS_TTL ? TTL_BYTES : 0);
  if (end > content.length) throw new MalformedEntryError('a copy is cut short');
  return end;
}
