import type { LogEntry, TransactionRange } from '../shared/contract';
import { MalformedEntryError } from '../shared/errors';
import { checkCopy, decodeCopy, hasPairWithTtl, TTL_BYTES, type StoredPair } from './copy';
import { GENESIS_HASH, HASH_BYTES, IDENTITY_BYTES, NUMBER_BYTES, type LogPoint } from './LogPoint';
import { readNumber, writeNumber } from './numbers';
import {
  checkPayload,
  isExpiryAt,
  isPlainAt,
  isRunOrTtlAt,
  PAYLOAD_BYTES_MAX,
  PAYLOAD_HEADER_BYTES,
  readPairWrite,
  readRun,
  readSession,
  readTtl,
  RUN_POSITION_BYTES,
  trailerBytesAt,
  type PairWrite,
  type PushId,
  type RunPosition,
} from './payload';
import { sha256 } from './sha256';
import { decodeTrim, type Trim } from './trim';
import { RESERVED_PREFIX } from '../shared/consumers/records';
import { decodeOrder, type ErasureOrder } from './order';

/**
 * An entry of the replicated log and its canonical bytes. The same bytes are hashed, stored and sent. An
 * entry is encoded once, on the leader.
 *
 * | offset | bytes | field |
 * | --- | --- | --- |
 * | 0 | 1 | kind: 0 empty (from a new leader, Raft 5.4.2), 1 a log, 2 a trim, 3 a copy, 4 an order to erase. 128 is added if values are erased |
 * | 1 | 6 | index: Raft's, 1, 2, 3, … over all entries |
 * | 7 | 6 | term |
 * | 13 | 6 | logNumber: the number of logs up to and including this entry. Users see it as a log's index |
 * | 19 | 6 | createdAt, ms since 1970, by the leader's clock |
 * | 25 | n | content. Of a log: its payload, see {@link encodePayload}. Of a trim: see {@link encodeTrim}. Of a copy: see {@link encodeCopy}. Of an order: see {@link encodeOrder}. Of the first entry: its cluster's identity. Else nothing |
 * | 25 + n | 32 | sha256 over the previous entry's hash and the bytes before this field |
 *
 * Only an erasure changes an entry. The entry keeps its hash, which no longer fits its bytes. So it gets a
 * checksum between its content and its hash: see {@link buildErased}.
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
  /** Orders every node to erase values of earlier entries. */
  Order = 4,
}

export type { LogEntry };

const HEADER_BYTES = 25;
const INDEX_AT = 1;
const TERM_AT = 7;
const LOG_NUMBER_AT = 13;
const CREATED_AT_AT = 19;

/** Added to the kind of a log or a copy whose values are erased. */
const ERASED = 0x80;

/** The checksum of an erased entry is half a SHA-256, since every erased log keeps it for ever. */
const CHECKSUM_BYTES = 16;

/** The largest index, term, log number and createdAt that an entry can hold. */
export const ENTRY_NUMBER_MAX = 2 ** (8 * NUMBER_BYTES) - 1;

/** The smallest and the largest size of an entry in bytes. */
export const ENTRY_BYTES_MIN = HEADER_BYTES + HASH_BYTES;
export const ENTRY_BYTES_MAX = ENTRY_BYTES_MIN + PAYLOAD_BYTES_MAX;

/** The maximum overhead in bytes of a transaction's entry: its size not counting its key and value. */
export const RUN_ENTRY_BYTES_OWN =
  ENTRY_BYTES_MIN + PAYLOAD_HEADER_BYTES + Math.max(TTL_BYTES, CHECKSUM_BYTES) + RUN_POSITION_BYTES;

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

/**
 * Makes the form of an entry that has this content, which lacks values. Its checksum covers the previous
 * entry's hash, its own hash and its other bytes. So it still fits only into its own history.
 *
 * @param previous null if that entry is trimmed and unknown. The result then fits after any entry.
 */
export function buildErased(entry: Entry, content: Buffer, previous: Pick<LogPoint, 'bytes'> | null): Entry {
  const checksumAt = HEADER_BYTES + content.length;
  const bytes = Buffer.allocUnsafe(checksumAt + CHECKSUM_BYTES + HASH_BYTES);
  entry.bytes.copy(bytes, 0, 0, HEADER_BYTES);
  bytes[0] = entry.kind | ERASED;
  bytes.set(content, HEADER_BYTES);
  bytes.set(entryHash(entry), checksumAt + CHECKSUM_BYTES);
  bytes.write(checksumOf(bytes, previous), checksumAt, 'latin1');
  const { kind, index, term, logNumber, createdAt } = entry;
  return { kind, index, term, logNumber, createdAt, bytes };
}

/**
 * Makes the first entry of a new cluster: an empty one that contains the cluster's identity, 32 hex digits.
 */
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
  const kind = kindAt(bytes, 0);
  const index = readNumber(bytes, INDEX_AT);
  if (kind === EntryKind.Log) checkPayload(bytes, HEADER_BYTES, contentEnd(bytes));
  else if (kind === EntryKind.Copy) checkCopy(contentOf(bytes));
  else checkValueless(bytes, index);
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

function checkValueless(bytes: Buffer, index: number): void {
  const kind = bytes[0];
  const contentBytes = bytes.length - ENTRY_BYTES_MIN;
  if (kind === EntryKind.Trim) decodeTrim(contentOf(bytes));
  else if (kind === EntryKind.Order) decodeOrder(contentOf(bytes));
  else if (
    kind !== EntryKind.Empty ||
    !(contentBytes === 0 || (index === 1 && contentBytes === IDENTITY_BYTES))
  )
    throw new MalformedEntryError(`an entry of kind ${String(kind)} and ${bytes.length} bytes`);
}

/** The kind of the entry at an offset, erased or not. */
export function kindAt(bytes: Buffer, start: number): EntryKind {
  // oxlint-disable-next-line typescript/no-unsafe-enum-assignment -- parseEntry refuses all other numbers
  return (bytes[start] ?? 0) & ~ERASED;
}

/** Whether an entry is a log that has lost its value, or a copy that has lost some. */
export function isErased({ bytes }: Pick<Entry, 'bytes'>): boolean {
  return (bytes[0] ?? 0) >= ERASED;
}

/** Whether an entry is an order, or is erased. Releases before 0.9.0 cannot read these. */
export function isOfErasure({ bytes }: Entry): boolean {
  return bytes[0] === EntryKind.Order || isErased({ bytes });
}

/** The content of an order. Only for entries of kind Order. */
export function entryOrder({ bytes }: Entry): ErasureOrder {
  return decodeOrder(contentOf(bytes));
}

/**
 * The log number of the log at an offset, if it has a value that could be erased; else 0. A delete has none.
 */
export function valuedLogAt(bytes: Buffer, start: number): number {
  const hasValue = bytes[start] === EntryKind.Log && readPairWrite(bytes, start + HEADER_BYTES) !== 'delete';
  return hasValue ? readNumber(bytes, start + LOG_NUMBER_AT) : 0;
}

/** Whether the log at an offset is a put, erased or not. */
export function isPutAt(bytes: Buffer, start: number): boolean {
  return readPairWrite(bytes, start + HEADER_BYTES) === 'put';
}

/** The content of a trim. Only for entries of kind Trim. */
export function entryTrim({ bytes }: Entry): Trim {
  return decodeTrim(contentOf(bytes));
}

/** The content in the bytes of an entry, as a view. */
export function contentOf(bytes: Buffer): Buffer {
  return bytes.subarray(HEADER_BYTES, contentEnd(bytes));
}

function contentEnd(bytes: Buffer, start = 0, end = bytes.length): number {
  return end - ((bytes[start] ?? 0) < ERASED ? HASH_BYTES : CHECKSUM_BYTES + HASH_BYTES);
}

/**
 * Whether an entry is the log of a plain append, with its value. No rule of pairs, expiry, transactions or
 * erasure concerns it.
 */
export function isPlainLog({ bytes }: Entry): boolean {
  return bytes[0] === EntryKind.Log && isPlainAt(bytes, HEADER_BYTES);
}

/** Whether an entry is a put or a delete; null for any other, and for an erased put. */
export function entryPairWrite({ bytes }: Entry): PairWrite | null {
  return bytes[0] === EntryKind.Log ? readPairWrite(bytes, HEADER_BYTES) : null;
}

/** The TTL of the pair that an entry puts; null if it has none. */
export function entryTtlMs({ kind, bytes }: Entry): number | null {
  return kind === EntryKind.Log ? readTtl(bytes, HEADER_BYTES, contentEnd(bytes)) : null;
}

/** Whether an entry is the delete of a pair whose TTL had passed. */
export function isExpiry({ kind, bytes }: Entry): boolean {
  return kind === EntryKind.Log && isExpiryAt(bytes, HEADER_BYTES);
}

/** The position of an entry in its transaction; null if it belongs to no transaction. */
export function runOf({ kind, bytes }: Entry): RunPosition | null {
  return kind === EntryKind.Log ? readRun(bytes, HEADER_BYTES, contentEnd(bytes)) : null;
}

/** The numbers of the first and last log of an entry's transaction; null if it belongs to no transaction. */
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

/**
 * Whether an entry is of a transaction, is an expiry, or holds a pair with a TTL. Releases before 0.6.0
 * cannot read these.
 */
export function isRunOrTtl({ kind, bytes }: Entry): boolean {
  if (kind === EntryKind.Copy) return hasPairWithTtl(contentOf(bytes));
  return kind === EntryKind.Log && isRunOrTtlAt(bytes, HEADER_BYTES);
}

/**
 * The pairs that a put or a copy holds, without the erased ones.
 *
 * @param only a log number. Of a copy, only the pair of that put is returned.
 */
export function entryPairs(entry: Entry, only?: number): StoredPair[] {
  const { kind, bytes, logNumber, createdAt } = entry;
  if (kind === EntryKind.Copy) return decodeCopy(contentOf(bytes), only).filter(hasValue);
  if (entryPairWrite(entry) !== 'put') return [];
  const valueAt = keyEnd(bytes);
  const value = bytes.subarray(valueAt, valueEnd(bytes));
  return [{ key: bytes.subarray(KEY_AT, valueAt), value, logNumber, createdAt, ttlMs: entryTtlMs(entry) }];
}

function hasValue({ erased }: StoredPair): boolean {
  return erased === undefined;
}

/** The keys of the pairs whose values an entry has lost. Each counts as a delete. */
export function erasedPairKeys(entry: Entry): Buffer[] {
  const { kind, bytes } = entry;
  if (!isErased(entry)) return [];
  if (kind === EntryKind.Log) return isPutAt(bytes, 0) ? [bytes.subarray(KEY_AT, keyEnd(bytes))] : [];
  return decodeCopy(contentOf(bytes)).flatMap((pair) => (hasValue(pair) ? [] : [pair.key]));
}

/** The hash at the end of an entry. */
export function entryHash({ bytes }: Pick<Entry, 'bytes'>): Buffer {
  return bytes.subarray(bytes.length - HASH_BYTES);
}

/** The hash at the end of an entry, as 64 hex digits. */
export function entryHashHex({ bytes }: Pick<Entry, 'bytes'>): string {
  return bytes.toString('hex', bytes.length - HASH_BYTES);
}

/**
 * Whether an entry's hash is correct after `previous`, which is null for the first entry of the Raft log. Of
 * an erased entry, it checks the checksum.
 */
export function followsHash(entry: Entry, previous: Pick<LogPoint, 'bytes'> | null): boolean {
  const { bytes } = entry;
  const hashAt = bytes.length - HASH_BYTES;
  if (!isErased(entry)) return chainHash(previous, bytes, hashAt) === bytes.toString('latin1', hashAt);
  const checksum = bytes.toString('latin1', hashAt - CHECKSUM_BYTES, hashAt);
  return checksum === checksumOf(bytes, previous) || checksum === checksumOf(bytes, null);
}

const bothHashes = Buffer.alloc(2 * HASH_BYTES);

function checksumOf(erased: Buffer, previous: Pick<LogPoint, 'bytes'> | null): string {
  const before = previous?.bytes ?? GENESIS_HASH;
  for (let at = 0; at < HASH_BYTES; at++) {
    bothHashes[at] = before[before.length - HASH_BYTES + at] ?? 0;
    bothHashes[HASH_BYTES + at] = erased[erased.length - HASH_BYTES + at] ?? 0;
  }
  return sha256(bothHashes, 0, erased, contentEnd(erased)).slice(0, CHECKSUM_BYTES);
}

function chainHash(previous: Pick<LogPoint, 'bytes'> | null, bytes: Buffer, hashAt: number): string {
  const before = previous?.bytes ?? GENESIS_HASH;
  return sha256(before, before.length - HASH_BYTES, bytes, hashAt);
}

/** The identity in the first entry of a cluster, 32 hex digits; null for any other entry. */
export function entryIdentity(entry: Entry): string | null {
  if (entry.kind !== EntryKind.Empty || entry.bytes.length === ENTRY_BYTES_MIN) return null;
  return entry.bytes.toString('hex', HEADER_BYTES, HEADER_BYTES + IDENTITY_BYTES);
}

/**
 * The id of the push that made a log. null for an expiry, and for an entry that is not a log. In a
 * transaction, only the first log has the id.
 */
export function entryPushId(entry: Entry): PushId | null {
  if (entry.kind !== EntryKind.Log) return null;
  if (!isPlainLog(entry) && ((runOf(entry)?.position ?? 0) > 0 || isExpiry(entry))) return null;
  return {
    session: readSession(entry.bytes, HEADER_BYTES),
    nonce: entryNonce(entry),
  };
}

/**
 * The offset of the session of the entry in this range of bytes, if its push has a name; else -1. A name is a
 * session with the nonce 0, which is what an idempotency key becomes.
 */
export function nameOffset(bytes: Buffer, start: number, end: number): number {
  const at = start + HEADER_BYTES;
  // Of whole numbers, only 0 and -0 begin with an exponent of zeros.
  if (kindAt(bytes, start) !== EntryKind.Log || ((bytes[at + 8] ?? 0) & 0x7f) !== 0) return -1;
  const position = readRun(bytes, at, contentEnd(bytes, start, end))?.position ?? 0;
  return isExpiryAt(bytes, at) || position > 0 ? -1 : at;
}

/** The nonce of a log. All logs of a transaction have the same nonce. */
export function entryNonce({ bytes }: Entry): number {
  return bytes.readDoubleBE(HEADER_BYTES + 8);
}

/** Whether a log entry was made by exactly this push: same id, key and value. It must not be erased. */
export function entryHasPayload(entry: Entry, payload: Buffer): boolean {
  return payload.compare(entry.bytes, HEADER_BYTES, entry.bytes.length - HASH_BYTES) === 0;
}

/** Offset of the key in the bytes of a log. */
export const KEY_AT = HEADER_BYTES + PAYLOAD_HEADER_BYTES;

/** Offset after the key of the log at an offset, where the value begins. */
export function keyEnd(bytes: Buffer, start = 0): number {
  const lengthAt = start + HEADER_BYTES + 16;
  // This takes a third of the time of readUInt16BE. It runs for every entry.
  return start + KEY_AT + ((bytes[lengthAt] ?? 0) << 8) + (bytes[lengthAt + 1] ?? 0);
}

/** Offset after the value in the bytes of a log. */
export function valueEnd(bytes: Buffer): number {
  return contentEnd(bytes) - trailerBytesAt(bytes, HEADER_BYTES);
}

/** Whether an entry is a log with this key, which is given in UTF-8. */
export function hasKey({ kind, bytes }: Entry, key: Buffer): boolean {
  if (kind !== EntryKind.Log || keyEnd(bytes) !== KEY_AT + key.length) return false;
  // Most keys differ near their end. Buffer's `equals` would first need a view.
  for (let at = key.length - 1; at >= 0; at--) if (bytes[KEY_AT + at] !== key[at]) return false;
  return true;
}

/** Whether an entry is a log whose key begins with these bytes. */
export function hasKeyPrefix({ kind, bytes }: Entry, prefix: Buffer): boolean {
  if (kind !== EntryKind.Log || KEY_AT + prefix.length > keyEnd(bytes)) return false;
  // Prefixes are short, so this is quicker than a call of Buffer's `compare`.
  for (let at = prefix.length - 1; at >= 0; at--) if (bytes[KEY_AT + at] !== prefix[at]) return false;
  return true;
}

const RESERVED = Buffer.from(RESERVED_PREFIX);

/** Whether an entry is a log of this package, such as a consumer's record. */
export function isReservedLog(entry: Entry): boolean {
  return hasKeyPrefix(entry, RESERVED);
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
  if (isErased(entry)) Object.assign(marked, { erased: true });
  return transaction === null ? marked : Object.assign(marked, { transaction });
}

/** Adds the fields of a put or a delete to a new log. */
export function withPairWrite(log: LogEntry, kv: PairWrite | null, ttlMs: number | null): LogEntry {
  return kv === null ? log : Object.assign(log, ttlMs === null ? { kv } : { kv, ttlMs });
}
