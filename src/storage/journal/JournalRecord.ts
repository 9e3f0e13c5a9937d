import type { Entry } from '../../entry/Entry';
import { HASH_BYTES, NUMBER_BYTES } from '../../entry/LogPoint';
import { framedBytes, writeEntries } from '../../entry/entryFrames';
import { sha256OfBytes } from '../../entry/sha256';
import { laterVersion } from '../laterVersion';
import type { StoredExtent } from '../segments/Segment';
import { SECTOR_BYTES } from '../StoreDisk';
import { writeNumber, writeUint32 } from '../../entry/numbers';

/**
 * A record of a journal. Records begin at sector boundaries, so writing one cannot damage the one before it.
 *
 * | offset | bytes | field |
 * | --- | --- | --- |
 * | 0 | 16 | generation: random for each use of a journal file, so that older data are not taken for a record |
 * | 16 | 4 | number in the generation: 0, 1, 2, … |
 * | 20 | 1 | kind |
 * | 21 | 4 | length of the body |
 * | 25 | 6 | commitIndex |
 * | 31 | 6 | the last index in the segments that is known to be on disk |
 * | 37 | 6 | the first index of the last segment that is known to be on disk |
 * | 43 | 4 | the bytes of that segment's entries that are known to be on disk |
 * | 47 | 32 | sha256 over the bytes before, the previous record's hash in this field (zeros: none), and the body |
 * | 79 | n | body. `append`: entries, see {@link writeEntries}. `floor`: a point, see {@link encodePoint}. `begin`: a point, then entries. Else JSON, or nothing |
 */
export interface JournalRecord {
  readonly kind: RecordKind;
  readonly commitIndex: number;
  readonly stored: StoredExtent;
  readonly body: Buffer;
}

/**
 * The kinds of records. A generation is one use of a journal file. A record contains the kind's index in this
 * list:
 * - `opening`: the first record of a generation, with term, vote, floor, and the older generations that are
 *   needed;
 * - `append`: entries, which replace all from the first one's index on. It may have none, and then only
 *   changes commitIndex;
 * - `hardState`: term and vote;
 * - `floor`: where the log begins;
 * - `begin`: a floor, and the entries after it, which replace all others;
 * - `seal`: no content. It follows the last record, so that damage to that one is not taken for an incomplete
 *   write;
 * - `closing`: the last record of a generation, which names the next one.
 */
const KINDS = ['opening', 'append', 'hardState', 'floor', 'begin', 'seal', 'closing'] as const;
export type RecordKind = (typeof KINDS)[number];

/** The length in bytes of the random id of a generation, which is one use of a journal file. */
export const GENERATION_BYTES = 16;

const NUMBER_AT = 16;
const KIND_AT = 20;
const BODY_BYTES_AT = 21;
const COMMIT_INDEX_AT = 25;
const STORED_INDEX_AT = 31;
const STORED_FIRST_AT = 37;
const STORED_BYTES_AT = 43;
const HASH_AT = 47;
const BODY_AT = HASH_AT + HASH_BYTES;

/** The value that the first record in a journal file uses as its previous record's hash. */
export const NO_HASH = '\0'.repeat(HASH_BYTES);

/** Bytes that a record with this body takes in its journal: whole sectors. */
export function recordBytes(body: Buffer | readonly Entry[]): number {
  return sectors(BODY_AT + (Buffer.isBuffer(body) ? body.length : framedBytes(body)));
}

/**
 * A record's position: the id of this use of the journal file (`generation`), and the record's number in it.
 * `hash`: the previous record's hash, in latin1.
 */
export interface RecordPosition {
  readonly generation: Buffer;
  readonly number: number;
  readonly hash: string;
}

/** Writes a record into a buffer, of at least {@link recordBytes} bytes. Returns its hash, in latin1. */
export function encodeRecord(
  into: Buffer,
  { generation, number, hash }: RecordPosition,
  { kind, commitIndex, stored }: Omit<JournalRecord, 'body'>,
  body: Buffer | readonly Entry[],
): string {
  into.set(generation);
  writeUint32(number, into, NUMBER_AT);
  into[KIND_AT] = KINDS.indexOf(kind);
  writeNumber(commitIndex, into, COMMIT_INDEX_AT);
  writeNumber(stored.index, into, STORED_INDEX_AT);
  writeNumber(stored.first, into, STORED_FIRST_AT);
  into.writeUInt32BE(stored.bytes, STORED_BYTES_AT);
  into.write(hash, HASH_AT, 'latin1');
  let end: number;
  if (Buffer.isBuffer(body)) {
    into.set(body, BODY_AT);
    end = BODY_AT + body.length;
  } else end = writeEntries(body, into, BODY_AT);
  writeUint32(end - BODY_AT, into, BODY_BYTES_AT);
  const own = hashOf(into, end);
  into.write(own, HASH_AT, 'latin1');
  into.fill(0, end, sectors(end));
  return own;
}

/** A complete record that was read from a file. */
export interface FoundRecord extends JournalRecord {
  /** The record's hash, in latin1. */
  readonly hash: string;
  /** Bytes up to the next record. */
  readonly bytes: number;
}

/**
 * The record at an offset of a journal file's content; null when it is incomplete, or does not match
 * `position`.
 *
 * @param path the file's path, for error messages
 * @throws StartError DATA_FOREIGN for a complete record of a kind that only a later version knows
 */
export function decodeRecord(
  content: Buffer,
  at: number,
  position: RecordPosition,
  path: string,
): FoundRecord | null {
  const bytes = content.subarray(at);
  if (bytes.length < BODY_AT) return null;
  const end = BODY_AT + bytes.readUInt32BE(BODY_BYTES_AT);
  if (end > bytes.length) return null;
  if (!position.generation.equals(bytes.subarray(0, GENERATION_BYTES))) return null;
  if (bytes.readUInt32BE(NUMBER_AT) !== position.number) return null;
  const hash = bytes.toString('latin1', HASH_AT, BODY_AT);
  // A copy, since the hash is computed with the previous record's hash in this field.
  const hashed = Buffer.from(bytes.subarray(0, end));
  hashed.write(position.hash, HASH_AT, 'latin1');
  if (hashOf(hashed, end) !== hash) return null;
  const kind = KINDS[bytes.readUInt8(KIND_AT)];
  if (kind === undefined) throw laterVersion(path, null);
  return {
    kind,
    commitIndex: bytes.readUIntBE(COMMIT_INDEX_AT, NUMBER_BYTES),
    stored: {
      index: bytes.readUIntBE(STORED_INDEX_AT, NUMBER_BYTES),
      first: bytes.readUIntBE(STORED_FIRST_AT, NUMBER_BYTES),
      bytes: bytes.readUInt32BE(STORED_BYTES_AT),
    },
    body: hashed.subarray(BODY_AT, end),
    hash,
    bytes: sectors(end),
  };
}

function hashOf(record: Buffer, end: number): string {
  return sha256OfBytes(new Uint8Array(record.buffer, record.byteOffset, end));
}

function sectors(bytes: number): number {
  return Math.ceil(bytes / SECTOR_BYTES) * SECTOR_BYTES;
}
