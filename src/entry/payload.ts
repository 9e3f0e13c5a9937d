/**
 * The payload of a log: the bytes of one push. They are the same in a message to the leader, and in the
 * entry.
 */
import type { PairWrite } from '../shared/contract';
import { KEY_BYTES_MAX } from '../shared/limits';
import { MalformedEntryError } from '../shared/errors';
import { RequestError } from '../shared/requestErrors';
import { VALUE_BYTES_MAX } from '../limits/log';
import { checkTtl, TTL_BYTES } from './copy';
import { readHalf, readNumber, writeNumber, writeUint32 } from './numbers';

export type { PairWrite };

/** Where a log is among those of its transaction. */
export interface RunPosition {
  /** The log's position in its transaction, from 0. */
  readonly position: number;
  readonly count: number;
}

/** Identifies a push. A retry has the same id (Raft dissertation, 6.3). */
export interface PushId {
  /** 16 hex digits: random at each start of a node, or the caller's own. */
  readonly session: string;
  /** A whole number of at least 0; a session's nonces increase. */
  readonly nonce: number;
}

/** Whether an id is a name, which is known for as long as its log is kept (docs/consensus.md, Names). */
export function isName({ nonce }: PushId): boolean {
  return nonce === 0;
}

/** The content of one log. */
export interface Write {
  readonly id: PushId;
  readonly key: string;
  readonly value: string;
  readonly kv?: PairWrite | null | undefined;
  readonly ttlMs?: number | null | undefined;
  /** The log's position in its transaction. */
  readonly run?: RunPosition | null | undefined;
  /** The result of {@link payloadBytes}, if the write is checked already. */
  readonly bytes?: number;
}

export const PAYLOAD_HEADER_BYTES = 22;
/**
 * The offset of the byte with a payload's kind. Its lowest two bits select one of PAIR_WRITES. The next bits
 * are IN_RUN, HAS_TTL and EXPIRED.
 */
const KIND_AT = 18;
const PAIR_WRITES = [null, 'put', 'delete'] as const;
const PAIR_WRITE_BITS = 3;
const IN_RUN = 4;
const HAS_TTL = 8;
const EXPIRED = 16;
const PUT_WITH_TTL = PAIR_WRITES.indexOf('put') | HAS_TTL;
const EXPIRY = PAIR_WRITES.indexOf('delete') | EXPIRED;
/**
 * The length of the trailer of a transaction's payload: one byte for its position, and one for the position
 * of the transaction's last log.
 */
export const RUN_POSITION_BYTES = 2;

/** The largest payload of a push, bytes. */
export const PAYLOAD_BYTES_MAX = PAYLOAD_HEADER_BYTES + KEY_BYTES_MAX + VALUE_BYTES_MAX + TTL_BYTES;

/**
 * Checks a push and returns the length of its payload, bytes.
 *
 * @throws RequestError TOO_LARGE, or BAD_ARGUMENT for a malformed id, an empty key or a lone surrogate.
 */
export function payloadBytes(id: PushId, key: string, value: string): number {
  const keyBytes = Buffer.byteLength(key);
  const valueBytes = Buffer.byteLength(value);
  if (keyBytes === 0)
    throw new RequestError('BAD_ARGUMENT', 'a log needs a key: give one of at least one byte');
  if (keyBytes > KEY_BYTES_MAX)
    throw new RequestError(
      'TOO_LARGE',
      `the key has ${keyBytes} bytes; at most ${KEY_BYTES_MAX} are allowed`,
    );
  if (valueBytes > VALUE_BYTES_MAX)
    throw new RequestError(
      'TOO_LARGE',
      `the value has ${valueBytes} bytes; at most ${VALUE_BYTES_MAX} are allowed`,
    );
  if ((keyBytes > key.length && !key.isWellFormed()) || (valueBytes > value.length && !value.isWellFormed()))
    throw new RequestError(
      'BAD_ARGUMENT',
      'the key or the value has half a surrogate pair, which UTF-8 cannot encode: remove it',
    );
  if (!Number.isSafeInteger(id.nonce) || id.nonce < 0)
    throw new RequestError('BAD_ARGUMENT', 'a nonce must be a whole number from 0 to 2^53 - 1');
  if (id.session !== lastSession.name && !SESSION.test(id.session))
    throw new RequestError('BAD_ARGUMENT', 'a session must be 16 hex digits (0-9, a-f)');
  return PAYLOAD_HEADER_BYTES + keyBytes + valueBytes;
}

/**
 * Checks a key, and returns its bytes in UTF-8.
 *
 * @throws RequestError TOO_LARGE, or BAD_ARGUMENT for an empty key, a lone surrogate, or a key that is no
 * string.
 */
export function keyBytes(key: string): Buffer {
  if (typeof key !== 'string')
    throw new RequestError('BAD_ARGUMENT', `a key must be a string, not ${typeof key}`);
  payloadBytes(NO_PUSH, key, '');
  return Buffer.from(key);
}

const NO_PUSH: PushId = { session: '0'.repeat(16), nonce: 0 };

/**
 * Encodes a push, for messages and for its entry: session (8 bytes), nonce (8, a double), length of the key
 * (2), kind (1: 0 for a plain append, 1 a put, 2 a delete), length of the value (3), key, value, both in
 * UTF-8.
 *
 * - A put with a TTL has 8 added to its kind. After its value comes the TTL (6).
 * - A log of a transaction has 4 added. It ends with its position (1) and that of the last log (1).
 * - An expiry has 16 added: see {@link encodeExpiry}.
 *
 * @throws RequestError as {@link payloadBytes}.
 */
export function encodePayload(write: Write): Buffer {
  const { id, key, value, kv = null, ttlMs = null, run = null } = write;
  const bytes = write.bytes ?? payloadBytes(id, key, value);
  // Text with one byte a character is ASCII. Written as latin1, it takes half the time.
  const isAscii = bytes === PAYLOAD_HEADER_BYTES + key.length + value.length;
  const keyBytes = isAscii ? key.length : Buffer.byteLength(key);
  const valueAt = PAYLOAD_HEADER_BYTES + keyBytes;
  const kind =
    (kv === null ? 0 : PAIR_WRITES.indexOf(kv)) |
    (run === null ? 0 : IN_RUN) |
    (ttlMs === null ? 0 : HAS_TTL);
  const payload = Buffer.allocUnsafe(bytes + trailerBytes(kind));
  writeSession(id.session, payload, 0);
  payload.writeDoubleBE(id.nonce, 8);
  payload.writeUInt16BE(keyBytes, 16);
  writeUint32(bytes - valueAt, payload, 18);
  payload[KIND_AT] = kind;
  if (ttlMs !== null) writeNumber(ttlMs, payload, bytes);
  if (run !== null) payload.set([run.position, run.count - 1], payload.length - RUN_POSITION_BYTES);
  const encoding = isAscii ? 'latin1' : 'utf8';
  payload.write(key, PAYLOAD_HEADER_BYTES, encoding);
  payload.write(value, valueAt, encoding);
  return payload;
}

/**
 * The payload of the delete that a leader makes when a pair's TTL has passed. It is no push, so its session
 * and nonce are 0.
 */
export function encodeExpiry(key: Buffer): Buffer {
  const payload = Buffer.allocUnsafe(PAYLOAD_HEADER_BYTES + key.length).fill(0);
  payload.writeUInt16BE(key.length, 16);
  payload[KIND_AT] = EXPIRY;
  payload.set(key, PAYLOAD_HEADER_BYTES);
  return payload;
}

/** A payload without its value and its TTL. It keeps its id, its key, and its position in a transaction. */
export function withoutValue(payload: Buffer): Buffer {
  const kind = kindOf(payload, 0) & ~HAS_TTL;
  const keyEnd = PAYLOAD_HEADER_BYTES + payload.readUInt16BE(16);
  const rest = Buffer.allocUnsafe(keyEnd + trailerBytes(kind));
  payload.copy(rest, 0, 0, keyEnd);
  writeUint32(0, rest, KIND_AT);
  rest[KIND_AT] = kind;
  if (rest.length > keyEnd) payload.copy(rest, keyEnd, payload.length - RUN_POSITION_BYTES);
  return rest;
}

/** @throws MalformedEntryError when the bytes in this range are not a payload within the limits. */
export function checkPayload(bytes: Buffer, start: number, end: number): void {
  if (end - start < PAYLOAD_HEADER_BYTES) throw new MalformedEntryError('a payload is cut short');
  const nonce = bytes.readDoubleBE(start + 8);
  const keyBytes = bytes.readUInt16BE(start + 16);
  const valueBytes = readHalf(bytes, start + KIND_AT + 1);
  const kind = kindOf(bytes, start);
  if ((kind & ~IN_RUN) >= PAIR_WRITES.length && (kind & ~IN_RUN) !== PUT_WITH_TTL && kind !== EXPIRY)
    throw new MalformedEntryError('a payload is of no known kind');
  if (!Number.isSafeInteger(nonce) || nonce < 0) throw new MalformedEntryError('a nonce is out of range');
  if (keyBytes === 0 || keyBytes > KEY_BYTES_MAX || valueBytes > VALUE_BYTES_MAX)
    throw new MalformedEntryError(`a key of ${keyBytes} or a value of ${valueBytes} bytes is out of range`);
  if (end - start !== PAYLOAD_HEADER_BYTES + keyBytes + valueBytes + trailerBytes(kind))
    throw new MalformedEntryError('a payload is not as long as it says');
  if (kind <= PAIR_WRITE_BITS) return;
  const run = readRun(bytes, start, end);
  if (run !== null && run.position >= run.count)
    throw new MalformedEntryError('a log is after the end of its transaction');
  checkTtl(readTtl(bytes, start, end));
}

/** The kind of the payload at an offset. */
function kindOf(bytes: Buffer, start: number): number {
  return bytes[start + KIND_AT] ?? 0;
}

/** The number of bytes after the value in a payload of this kind. */
function trailerBytes(kind: number): number {
  return ((kind & HAS_TTL) === 0 ? 0 : TTL_BYTES) + ((kind & IN_RUN) === 0 ? 0 : RUN_POSITION_BYTES);
}

// The next functions read a payload inside other bytes, such as those of its entry.

export function trailerBytesAt(bytes: Buffer, start: number): number {
  return trailerBytes(kindOf(bytes, start));
}

/** Whether the payload at an offset is a plain append: no put or delete, and of no transaction. */
export function isPlainAt(bytes: Buffer, start: number): boolean {
  return bytes[start + KIND_AT] === 0;
}

export function isExpiryAt(bytes: Buffer, start: number): boolean {
  return kindOf(bytes, start) === EXPIRY;
}

/** Whether the payload at an offset belongs to a transaction, has a TTL, or is an expiry. */
export function isRunOrTtlAt(bytes: Buffer, start: number): boolean {
  return kindOf(bytes, start) > PAIR_WRITE_BITS;
}

export function readTtl(bytes: Buffer, start: number, end: number): number | null {
  const kind = kindOf(bytes, start);
  return (kind & HAS_TTL) === 0 ? null : readNumber(bytes, end - trailerBytes(kind));
}

export function readRun(bytes: Buffer, start: number, end: number): RunPosition | null {
  if ((kindOf(bytes, start) & IN_RUN) === 0) return null;
  return { position: bytes[end - 2] ?? 0, count: (bytes[end - 1] ?? 0) + 1 };
}

export function readPairWrite(bytes: Buffer, start: number): PairWrite | null {
  return PAIR_WRITES[kindOf(bytes, start) & PAIR_WRITE_BITS] ?? null;
}

/**
 * The id in a push's payload.
 *
 * @throws MalformedEntryError when the bytes are not a payload within the limits.
 */
export function payloadId(payload: Buffer): PushId {
  checkPayload(payload, 0, payload.length);
  if (kindOf(payload, 0) === EXPIRY) throw new MalformedEntryError('an expiry is no push');
  return { session: readSession(payload, 0), nonce: payload.readDoubleBE(8) };
}

/** The key in a push's payload, as a view of the payload. */
export function payloadKey(payload: Buffer): Buffer {
  return payload.subarray(PAYLOAD_HEADER_BYTES, PAYLOAD_HEADER_BYTES + payload.readUInt16BE(16));
}

/** A key as a string for maps and trees. It has one character for each byte, so it sorts as the bytes do. */
export function keyTextOf(key: Buffer): string {
  return key.toString('latin1');
}

/** Whether a push's payload is a put or a delete; null for a plain append. */
export function payloadPairWrite(payload: Buffer): PairWrite | null {
  return readPairWrite(payload, 0);
}

/** The TTL of the pair that a payload puts; null if it has none. */
export function payloadTtlMs(payload: Buffer): number | null {
  return readTtl(payload, 0, payload.length);
}

/** The position of a payload in its transaction; null if it belongs to no transaction. */
export function payloadRun(payload: Buffer): RunPosition | null {
  return readRun(payload, 0, payload.length);
}

/** The total length in bytes of the key and the value in a push's payload. */
export function payloadPairBytes(payload: Buffer): number {
  return payload.length - PAYLOAD_HEADER_BYTES - trailerBytes(kindOf(payload, 0));
}

/** Bytes of a session, which has two hex digits a byte. */
export const SESSION_BYTES = 8;

/** A session as text. */
export const SESSION = /^[0-9a-f]{16}$/;

/**
 * Caches the last session. Most pushes have the same session as the one before, and converting hex digits
 * costs more than this check.
 */
let lastSession = { name: '0'.repeat(2 * SESSION_BYTES), high: 0, low: 0 };

/** Reads the session at an offset. */
export function readSession(bytes: Buffer, at: number): string {
  const high = bytes.readInt32BE(at);
  const low = bytes.readInt32BE(at + 4);
  if (high !== lastSession.high || low !== lastSession.low)
    lastSession = { name: bytes.toString('hex', at, at + SESSION_BYTES), high, low };
  return lastSession.name;
}

/** A session, 16 hex digits, as two signed numbers of 32 bits. */
export function halvesOf(name: string): { readonly high: number; readonly low: number } {
  if (name !== lastSession.name) lastSession = { name, high: halfAt(name, 0), low: halfAt(name, 8) };
  return lastSession;
}

/** Reads 8 hex digits. `parseInt` of a slice would slow each named append. */
function halfAt(name: string, from: number): number {
  let half = 0;
  for (let at = from; at < from + 8; at++) {
    const code = name.charCodeAt(at);
    half = (half << 4) | ((code & 15) + 9 * (code >> 6));
  }
  return half;
}

/** Writes a session, 16 hex digits, at an offset. */
export function writeSession(name: string, into: Buffer, at: number): void {
  const { high, low } = halvesOf(name);
  writeUint32(high >>> 0, into, at);
  writeUint32(low >>> 0, into, at + 4);
}
