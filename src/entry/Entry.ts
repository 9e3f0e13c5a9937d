import { RequestError, MalformedEntryError } from '../errors';
import { KEY_BYTES_MAX, VALUE_BYTES_MAX } from '../limits/log';
import { checkCopy, checkTtl, decodeCopy, hasTimedPair, TTL_BYTES, type StoredPair } from './copy';
import { GENESIS_HASH, HASH_BYTES, IDENTITY_BYTES, NUMBER_BYTES, type LogPoint } from './LogPoint';
import { sha256 } from './sha256';
import { decodeTrim, type Trim } from './trim';

/**
 * An entry of the replicated log and its canonical bytes. The same bytes are hashed, stored and sent. An entry is
 * encoded once, on the leader, and never again.
 *
 * | offset | bytes | field |
 * | --- | --- | --- |
 * | 0 | 1 | kind: 0 empty (from a new leader, Raft 5.4.2), 1 a log, 2 a trim, 3 a copy |
 * | 1 | 6 | index: Raft's, 1, 2, 3, … over all entries |
 * | 7 | 6 | term |
 * | 13 | 6 | logNumber: the number of logs up to and including this entry. Users see it as a log's index |
 * | 19 | 6 | createdAt, ms since 1970, by the leader's clock |
 * | 25 | n | content. Of a log: its payload, see {@link encodePayload}. Of a trim: see {@link encodeTrim}. Of a copy: see {@link encodeCopy}. Of the first entry: its cluster's identity. Else nothing |
 * | 25 + n | 32 | sha256 over the previous entry's hash and the bytes before this field |
 */
export interface Entry {
  readonly kind: EntryKind;
  readonly index: number;
  readonly term: number;
  readonly logNumber: number;
  readonly createdAt: number;
  readonly bytes: Buffer;
}

export const enum EntryKind {
  Empty = 0,
  Log = 1,
  /** Removes the beginning of the log up to some entry. */
  Trim = 2,
  /** Holds pairs whose earlier entries are about to be trimmed. */
  Copy = 3,
}

/** A log may put or delete the pair of its key. A plain append does neither. */
export type PairWrite = 'put' | 'delete';

/** A log as users see it, in the tutorial's shape. */
export interface LogEntry {
  readonly index: number;
  readonly term: number;
  readonly hash: string;
  readonly createdAt: number;
  readonly log: { readonly key: string; readonly value: { readonly value: string; readonly nonce: number } };
  /** Only in a log that puts or deletes a pair. The value of a delete is empty. */
  readonly kv?: PairWrite;
  /** Only in the put of a pair that expires: its time, ms. */
  readonly ttlMs?: number;
  /** Only in a delete that the leader has made, because the pair's time had passed. */
  readonly expired?: true;
  /** Only in a log of a transaction: the indexes of its first and last log. */
  readonly transaction?: TransactionRange;
}

/** The logs of a transaction. */
export interface TransactionRange {
  readonly first: number;
  readonly last: number;
}

/** Where a log is among those of its transaction. */
export interface RunPosition {
  /** 0, 1, 2, … */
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

const HEADER_BYTES = 25;
const PAYLOAD_HEADER_BYTES = 22;
/** The offset of a payload's kind. Its lowest two bits select one of PAIR_WRITES. The next ones are IN_RUN, TIMED and EXPIRED. */
const KIND_AT = 18;
const PAIR_WRITES = [null, 'put', 'delete'] as const;
const PAIR_WRITE_BITS = 3;
const IN_RUN = 4;
const TIMED = 8;
const EXPIRED = 16;
const TIMED_PUT = PAIR_WRITES.indexOf('put') | TIMED;
const EXPIRY = PAIR_WRITES.indexOf('delete') | EXPIRED;
/** The end of a payload with IN_RUN: its position, and that of its transaction's last log. */
export const RUN_POSITION_BYTES = 2;
const INDEX_AT = 1;
const TERM_AT = 7;
const LOG_NUMBER_AT = 13;
const CREATED_AT_AT = 19;

/** The largest index, term, log number and createdAt that an entry can hold. */
export const ENTRY_NUMBER_MAX = 2 ** (8 * NUMBER_BYTES) - 1;

/** The largest payload of a push, bytes. */
export const PAYLOAD_BYTES_MAX = PAYLOAD_HEADER_BYTES + KEY_BYTES_MAX + VALUE_BYTES_MAX + TTL_BYTES;

/** The smallest and the largest entry, bytes. */
export const ENTRY_BYTES_MIN = HEADER_BYTES + HASH_BYTES;
export const ENTRY_BYTES_MAX = ENTRY_BYTES_MIN + PAYLOAD_BYTES_MAX;

/** The most bytes of a transaction's entry without its key and value. */
export const RUN_ENTRY_BYTES_OWN = ENTRY_BYTES_MIN + PAYLOAD_HEADER_BYTES + TTL_BYTES + RUN_POSITION_BYTES;

/**
 * Checks a push and returns the length of its payload, bytes.
 *
 * @throws RequestError TOO_LARGE, or BAD_ARGUMENT for a malformed id, an empty key or broken text.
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
  if ((keyBytes > key.length && isBroken(key)) || (valueBytes > value.length && isBroken(value)))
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
 * @throws RequestError TOO_LARGE, or BAD_ARGUMENT for an empty key, broken text or another type.
 */
export function keyBytes(key: string): Buffer {
  if (typeof key !== 'string')
    throw new RequestError('BAD_ARGUMENT', `a key must be a string, not ${typeof key}`);
  payloadBytes(NO_PUSH, key, '');
  return Buffer.from(key);
}

const NO_PUSH: PushId = { session: '0'.repeat(16), nonce: 0 };

/** Whether a text has one half of a surrogate pair without the other. */
function isBroken(text: string): boolean {
  return /\p{Surrogate}/u.test(text);
}

/**
 * Encodes a push, for messages and for its entry: session (8 bytes), nonce (8, a double), length of the key (2), kind (1: 0 for a
 * plain append, 1 a put, 2 a delete), length of the value (3), key, value, both in UTF-8.
 *
 * - A put with a time has 8 added to its kind. After its value comes the time (6).
 * - A log of a transaction has 4 added. It ends with its position (1) and that of the last log (1).
 * - An expiry has 16 added: see {@link encodeExpiry}.
 *
 * @param bytes the result of {@link payloadBytes}, if the push is checked already
 * @throws RequestError as {@link payloadBytes}.
 */
export function encodePayload(
  id: PushId,
  key: string,
  value: string,
  bytes = payloadBytes(id, key, value),
  kv: PairWrite | null = null,
  run: RunPosition | null = null,
  ttlMs: number | null = null,
): Buffer {
  // Text with one byte a character is ASCII. Written as latin1, it takes half the time.
  const isAscii = bytes === PAYLOAD_HEADER_BYTES + key.length + value.length;
  const keyBytes = isAscii ? key.length : Buffer.byteLength(key);
  const valueAt = PAYLOAD_HEADER_BYTES + keyBytes;
  const kind =
    (kv === null ? 0 : PAIR_WRITES.indexOf(kv)) | (run === null ? 0 : IN_RUN) | (ttlMs === null ? 0 : TIMED);
  const payload = Buffer.allocUnsafe(bytes + trailerBytes(kind));
  writeSession(id.session, payload, 0);
  payload.writeDoubleBE(id.nonce, 8);
  payload.writeUInt16BE(keyBytes, 16);
  payload.writeUInt32BE(bytes - valueAt, 18);
  payload[KIND_AT] = kind;
  if (ttlMs !== null) writeNumber(ttlMs, payload, bytes);
  if (run !== null) payload.set([run.position, run.count - 1], payload.length - RUN_POSITION_BYTES);
  const encoding = isAscii ? 'latin1' : 'utf8';
  payload.write(key, PAYLOAD_HEADER_BYTES, encoding);
  payload.write(value, valueAt, encoding);
  return payload;
}

/** The payload of the delete that a leader makes when a pair's time has passed. It is no push, so its session and nonce are 0. */
export function encodeExpiry(key: Buffer): Buffer {
  const payload = Buffer.allocUnsafe(PAYLOAD_HEADER_BYTES + key.length).fill(0);
  payload.writeUInt16BE(key.length, 16);
  payload[KIND_AT] = EXPIRY;
  payload.set(key, PAYLOAD_HEADER_BYTES);
  return payload;
}

function checkPayload(bytes: Buffer, start: number, end: number): void {
  if (end - start < PAYLOAD_HEADER_BYTES) throw new MalformedEntryError('a payload is cut short');
  const nonce = bytes.readDoubleBE(start + 8);
  const keyBytes = bytes.readUInt16BE(start + 16);
  const valueBytes = readHalf(bytes, start + KIND_AT + 1);
  const kind = kindOf(bytes, start);
  if ((kind & ~IN_RUN) >= PAIR_WRITES.length && (kind & ~IN_RUN) !== TIMED_PUT && kind !== EXPIRY)
    throw new MalformedEntryError('a payload is of no known kind');
  if (!Number.isSafeInteger(nonce) || nonce < 0) throw new MalformedEntryError('a nonce is out of range');
  if (keyBytes === 0 || keyBytes > KEY_BYTES_MAX || valueBytes > VALUE_BYTES_MAX)
    throw new MalformedEntryError(`a key of ${keyBytes} or a value of ${valueBytes} bytes is out of range`);
  if (end - start !== PAYLOAD_HEADER_BYTES + keyBytes + valueBytes + trailerBytes(kind))
    throw new MalformedEntryError('a payload is not as long as it says');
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
  return ((kind & TIMED) === 0 ? 0 : TTL_BYTES) + ((kind & IN_RUN) === 0 ? 0 : RUN_POSITION_BYTES);
}

function readTtl(bytes: Buffer, start: number, end: number): number | null {
  const kind = kindOf(bytes, start);
  return (kind & TIMED) === 0 ? null : readNumber(bytes, end - trailerBytes(kind));
}

function readRun(bytes: Buffer, start: number, end: number): RunPosition | null {
  if ((kindOf(bytes, start) & IN_RUN) === 0) return null;
  return { position: bytes[end - 2] ?? 0, count: (bytes[end - 1] ?? 0) + 1 };
}

function readPairWrite(bytes: Buffer, start: number): PairWrite | null {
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

/** Whether a push's payload is a put or a delete; null for a plain append. */
export function payloadPairWrite(payload: Buffer): PairWrite | null {
  return readPairWrite(payload, 0);
}

/** The time of the pair that a payload puts; null if it has none. */
export function payloadTtlMs(payload: Buffer): number | null {
  return readTtl(payload, 0, payload.length);
}

/** Where a payload is in its transaction; null if it is of none. */
export function payloadRun(payload: Buffer): RunPosition | null {
  return readRun(payload, 0, payload.length);
}

/** The bytes of the key and the value in a push's payload. */
export function payloadPairBytes(payload: Buffer): number {
  return payload.length - PAYLOAD_HEADER_BYTES - trailerBytes(kindOf(payload, 0));
}

/** Bytes of a session, which has two hex digits a byte. */
export const SESSION_BYTES = 8;

/** A session as text. */
export const SESSION = /^[0-9a-f]{16}$/;

/**
 * Caches the last session. Most pushes have the same session as the one before, and converting hex digits costs more
 * than this check.
 */
let lastSession = { name: '0'.repeat(2 * SESSION_BYTES), high: 0, low: 0 };

/** Reads the session at an offset. */
export function readSession(bytes: Buffer, at: number): string {
  const high = bytes.readUInt32BE(at);
  const low = bytes.readUInt32BE(at + 4);
  if (high !== lastSession.high || low !== lastSession.low)
    lastSession = { name: bytes.toString('hex', at, at + SESSION_BYTES), high, low };
  return lastSession.name;
}

/** Writes a session, 16 hex digits, at an offset. */
export function writeSession(name: string, into: Buffer, at: number): void {
  if (name !== lastSession.name)
    lastSession = { name, high: parseInt(name.slice(0, 8), 16), low: parseInt(name.slice(8), 16) };
  into.writeUInt32BE(lastSession.high, at);
  into.writeUInt32BE(lastSession.low, at + 4);
}

/** Allocates memory for the bytes of an entry. */
export interface EntryMemory {
  allocate(length: number): Buffer;
}

const ownMemory: EntryMemory = { allocate: (length) => Buffer.allocUnsafe(length) };

/**
 * Makes the entry after `previous`, with its hash.
 *
 * @param content the payload of a log; null for an empty entry
 */
export function buildEntry(
  { index, term, logNumber, createdAt }: Omit<Entry, 'kind' | 'bytes'>,
  content: Buffer | null,
  previous: LogPoint | null,
  memory = ownMemory,
  kind = content === null ? EntryKind.Empty : EntryKind.Log,
): Entry {
  const hashAt = HEADER_BYTES + (content?.length ?? 0);
  const bytes = memory.allocate(hashAt + HASH_BYTES);
  bytes[0] = kind;
  writeNumber(index, bytes, INDEX_AT);
  writeNumber(term, bytes, TERM_AT);
  writeNumber(logNumber, bytes, LOG_NUMBER_AT);
  writeNumber(createdAt, bytes, CREATED_AT_AT);
  if (content !== null) bytes.set(content, HEADER_BYTES);
  bytes.write(chainHash(previous, bytes, hashAt), hashAt, 'latin1');
  return { kind, index, term, logNumber, createdAt, bytes };
}

/** Makes the first entry of a new cluster: an empty one that contains the cluster's identity, 32 hex digits. */
export function buildFirstEntry(
  { term, createdAt }: Pick<Entry, 'term' | 'createdAt'>,
  identity: string,
  memory = ownMemory,
): Entry {
  const header = { index: 1, term, logNumber: 0, createdAt };
  return buildEntry(header, Buffer.from(identity, 'hex'), null, memory, EntryKind.Empty);
}

/**
 * Reads an entry's header and checks its lengths. {@link followsHash} checks its hash.
 *
 * @throws MalformedEntryError when the bytes are not an entry within the limits.
 */
export function parseEntry(bytes: Buffer): Entry {
  if (bytes.length < ENTRY_BYTES_MIN || bytes.length > ENTRY_BYTES_MAX)
    throw new MalformedEntryError(`an entry of ${bytes.length} bytes is out of range`);
  const kind = bytes[0];
  const index = readNumber(bytes, INDEX_AT);
  const contentBytes = bytes.length - ENTRY_BYTES_MIN;
  if (kind === EntryKind.Log) checkPayload(bytes, HEADER_BYTES, bytes.length - HASH_BYTES);
  else if (kind === EntryKind.Trim) decodeTrim(contentOf(bytes));
  else if (kind === EntryKind.Copy) checkCopy(contentOf(bytes));
  else if (
    kind !== EntryKind.Empty ||
    !(contentBytes === 0 || (index === 1 && contentBytes === IDENTITY_BYTES))
  )
    throw new MalformedEntryError(`an entry of kind ${String(kind)} and ${bytes.length} bytes`);
  const logNumber = readNumber(bytes, LOG_NUMBER_AT);
  if (index === 0 || logNumber > index)
    throw new MalformedEntryError(`position ${index}, index ${logNumber}`);
  return {
    kind,
    index,
    term: readNumber(bytes, TERM_AT),
    logNumber,
    createdAt: readNumber(bytes, CREATED_AT_AT),
    bytes,
  };
}

/** The content of a trim. Only for entries of kind Trim. */
export function entryTrim({ bytes }: Entry): Trim {
  return decodeTrim(contentOf(bytes));
}

function contentOf(bytes: Buffer): Buffer {
  return bytes.subarray(HEADER_BYTES, bytes.length - HASH_BYTES);
}

/** Whether an entry is a put or a delete; null for any other. */
export function entryPairWrite({ kind, bytes }: Entry): PairWrite | null {
  return kind === EntryKind.Log ? readPairWrite(bytes, HEADER_BYTES) : null;
}

/** The time of the pair that an entry puts; null if it has none. */
export function entryTtlMs({ kind, bytes }: Entry): number | null {
  return kind === EntryKind.Log ? readTtl(bytes, HEADER_BYTES, bytes.length - HASH_BYTES) : null;
}

/** Whether an entry is the delete of a pair whose time had passed. */
export function isExpiry({ kind, bytes }: Entry): boolean {
  return kind === EntryKind.Log && kindOf(bytes, HEADER_BYTES) === EXPIRY;
}

/** Where an entry is in its transaction; null if it is of none. */
export function runOf({ kind, bytes }: Entry): RunPosition | null {
  return kind === EntryKind.Log ? readRun(bytes, HEADER_BYTES, bytes.length - HASH_BYTES) : null;
}

/** The numbers of the first and last log of an entry's transaction; null if it is of none. */
export function entryTransaction(entry: Entry): TransactionRange | null {
  const run = runOf(entry);
  if (run === null) return null;
  const first = entry.logNumber - run.position;
  return { first, last: first + run.count - 1 };
}

/** Whether an entry is a put, a delete or a copy. Releases before 0.5.0 cannot read these. */
export function isPairEntry(entry: Entry): boolean {
  return entry.kind === EntryKind.Copy || entryPairWrite(entry) !== null;
}

/** Whether an entry is of a transaction, is an expiry, or holds a pair with a time. Releases before 0.6.0 cannot read these. */
export function isRunOrTimed({ kind, bytes }: Entry): boolean {
  if (kind === EntryKind.Copy) return hasTimedPair(contentOf(bytes));
  return kind === EntryKind.Log && kindOf(bytes, HEADER_BYTES) > PAIR_WRITE_BITS;
}

/** The pairs that a put or a copy holds. `only`: see {@link decodeCopy}. */
export function entryPairs(entry: Entry, only?: number): StoredPair[] {
  const { kind, bytes, logNumber, createdAt } = entry;
  if (kind === EntryKind.Copy) return decodeCopy(contentOf(bytes), only);
  if (entryPairWrite(entry) !== 'put') return [];
  const valueAt = keyEnd(bytes);
  const value = bytes.subarray(valueAt, valueEnd(bytes));
  return [{ key: bytes.subarray(KEY_AT, valueAt), value, logNumber, createdAt, ttlMs: entryTtlMs(entry) }];
}

/** The hash at the end of an entry. */
export function entryHash({ bytes }: Pick<Entry, 'bytes'>): Buffer {
  return bytes.subarray(bytes.length - HASH_BYTES);
}

/** The same hash in 64 hex digits. */
export function entryHashHex({ bytes }: Pick<Entry, 'bytes'>): string {
  return bytes.toString('hex', bytes.length - HASH_BYTES);
}

/** Whether an entry's hash is correct after `previous`; null: the entry is the first of the log. */
export function followsHash({ bytes }: Entry, previous: LogPoint | null): boolean {
  const hashAt = bytes.length - HASH_BYTES;
  return chainHash(previous, bytes, hashAt) === bytes.toString('latin1', hashAt);
}

function chainHash(previous: LogPoint | null, bytes: Buffer, hashAt: number): string {
  const before = previous?.bytes ?? GENESIS_HASH;
  return sha256(before, before.length - HASH_BYTES, bytes, hashAt);
}

/** The identity in the first entry of a cluster, 32 hex digits; null for any other entry. */
export function entryIdentity(entry: Entry): string | null {
  if (entry.kind !== EntryKind.Empty || entry.bytes.length === ENTRY_BYTES_MIN) return null;
  return entry.bytes.toString('hex', HEADER_BYTES, HEADER_BYTES + IDENTITY_BYTES);
}

/** The id of the push that made a log; null for an expiry, and an entry of another kind. A transaction is known by its first log alone. */
export function entryPushId(entry: Entry): PushId | null {
  if (entry.kind !== EntryKind.Log || (runOf(entry)?.position ?? 0) > 0 || isExpiry(entry)) return null;
  return {
    session: readSession(entry.bytes, HEADER_BYTES),
    nonce: entryNonce(entry),
  };
}

/** The nonce of a log. All logs of a transaction have the same. */
export function entryNonce({ bytes }: Entry): number {
  return bytes.readDoubleBE(HEADER_BYTES + 8);
}

/** Whether a log entry was made by exactly this push: same id, key and value. */
export function entryHasPayload(entry: Entry, payload: Buffer): boolean {
  return payload.compare(entry.bytes, HEADER_BYTES, entry.bytes.length - HASH_BYTES) === 0;
}

/** Offset of the key in the bytes of a log. */
export const KEY_AT = HEADER_BYTES + PAYLOAD_HEADER_BYTES;

/** Offset after the key in the bytes of a log, where the value begins. */
export function keyEnd(bytes: Buffer): number {
  // This takes a third of the time of readUInt16BE. Each entry passes here.
  return KEY_AT + ((bytes[HEADER_BYTES + 16] ?? 0) << 8) + (bytes[HEADER_BYTES + 17] ?? 0);
}

/** Offset after the value in the bytes of a log. */
export function valueEnd(bytes: Buffer): number {
  return bytes.length - HASH_BYTES - trailerBytes(kindOf(bytes, HEADER_BYTES));
}

/** Whether an entry is a log of this key, UTF-8. */
export function hasKey({ kind, bytes }: Entry, key: Buffer): boolean {
  return kind === EntryKind.Log && key.equals(bytes.subarray(KEY_AT, keyEnd(bytes)));
}

/** Whether an entry is a log whose key begins with these bytes. */
export function hasKeyPrefix({ kind, bytes }: Entry, prefix: Buffer): boolean {
  const end = KEY_AT + prefix.length;
  return kind === EntryKind.Log && end <= keyEnd(bytes) && prefix.compare(bytes, KEY_AT, end) === 0;
}

/** The key of a log, and its value as UTF-8 bytes. Only for entries of kind Log. */
export function logParts({ bytes }: Entry): { key: string; value: Buffer } {
  const valueAt = keyEnd(bytes);
  return {
    key: bytes.toString('utf8', KEY_AT, valueAt),
    value: bytes.subarray(valueAt, valueEnd(bytes)),
  };
}

/** Decodes a log to the tutorial's shape. Only for entries of kind Log. */
export function toLogEntry(entry: Entry): LogEntry {
  const { bytes } = entry;
  const valueAt = keyEnd(bytes);
  const log = {
    index: entry.logNumber,
    term: entry.term,
    hash: entryHashHex(entry),
    createdAt: entry.createdAt,
    log: {
      key: bytes.toString('utf8', KEY_AT, valueAt),
      value: {
        value: bytes.toString('utf8', valueAt, valueEnd(bytes)),
        nonce: entryNonce(entry),
      },
    },
  };
  const transaction = entryTransaction(entry);
  const marked = withPairWrite(log, entryPairWrite(entry), entryTtlMs(entry));
  if (isExpiry(entry)) return Object.assign(marked, { expired: true });
  return transaction === null ? marked : Object.assign(marked, { transaction });
}

/** Adds the fields of a put or a delete to a new log. */
export function withPairWrite(log: LogEntry, kv: PairWrite | null, ttlMs: number | null): LogEntry {
  return kv === null ? log : Object.assign(log, ttlMs === null ? { kv } : { kv, ttlMs });
}

// The numbers of an entry's header. The caller checks that they lie within the buffer.

const HALF = 0x1000000;

/** Reads a number of 6 bytes, big-endian. Unlike readUIntBE, it gives V8 an integer, which needs no object of its own. */
export function readNumber(bytes: Buffer, at: number): number {
  return readHalf(bytes, at) * HALF + readHalf(bytes, at + 3);
}

/** Writes a number of 6 bytes, big-endian. @throws RangeError when it does not fit. */
export function writeNumber(number: number, into: Buffer, at: number): void {
  if (!(number >= 0 && number < HALF * HALF)) throw new RangeError(`${number} does not fit into an entry`);
  writeHalf(number / HALF, into, at);
  writeHalf(number, into, at + 3);
}

function readHalf(bytes: Buffer, at: number): number {
  return ((bytes[at] ?? 0) << 16) | ((bytes[at + 1] ?? 0) << 8) | (bytes[at + 2] ?? 0);
}

/** Writes the lowest 3 bytes of a number's whole part. */
function writeHalf(number: number, into: Buffer, at: number): void {
  into[at] = number >>> 16;
  into[at + 1] = number >>> 8;
  into[at + 2] = number;
}
