import { FileError, MalformedEntryError } from '../shared/errors';
import {
  ERASURE_RELEASE,
  PAIRS_RELEASE,
  RELEASE_BYTES,
  releaseIn,
  TRANSACTIONS_RELEASE,
  writtenLater,
} from '../storage/laterVersion';
import { RECEIPTS_MAX } from '../storage/StoreLimits';
import {
  decodePoint,
  encodePoint,
  GENESIS,
  HASH_BYTES,
  IDENTITY_BYTES,
  NUMBER_BYTES,
  POINT_BYTES,
  type LogPoint,
} from '../entry/LogPoint';
import { entryHashHex } from '../entry/Entry';
import type { BackupHeadJson } from '../http/contract/backupHeadJson';
import { LENGTH_BYTES } from '../entry/entryFrames';
import { RECEIPT_BYTES, Receipts } from '../entry/Receipts';

/**
 * The beginning of a backup file. Layout of the file:
 *
 * | bytes | field |
 * | --- | --- |
 * | 8 | `MOKKABAK` |
 * | 2 | version of this format |
 * | 8 | from version 3 on: the release that can read it, in ASCII, padded with zeros |
 * | 6 | number of entries |
 * | 6 | number of logs among them |
 * | 32 | fingerprint of the cluster that was backed up |
 * | 32 | head hash: the hash of the last entry, which covers all entries before it |
 * | 50 | from version 2 on: the floor, after which the entries begin ({@link encodePoint}) |
 * | 16 | from version 2 on: the identity of the cluster that was backed up; zeros: unknown, or unconfirmed |
 * | 4 | from version 3 on: length of the next field, which may be 0 from version 4 on |
 * | … | from version 3 on: receipts of trimmed entries, up to the floor ({@link Receipts}) |
 * | … | each entry after the floor: its length (4 bytes), then its bytes as in the store |
 * | 32 | sha256 over all bytes before |
 *
 * A file of version 1 begins with the log's first entry, which contains the identity. Version 3 is only
 * written when there are receipts, version 4 for a cluster with pairs, and version 5 for one with
 * transactions. So release 0.2.0 can restore all other backups.
 *
 * Version 6 is an increment: the entries after another file of its series. Its floor is that file's last
 * entry, with the term 0, and it has no receipts. It lacks the pairs from before its floor, so no release may
 * restore it alone.
 *
 * A cluster that erases values writes version 7 for a whole backup, and version 8 for an increment.
 *
 * A file of a later version begins with the same three fields as version 3. It ends with the same checksum,
 * which distinguishes it from a damaged file.
 */
export interface BackupHead {
  /** The number of entries in the backup, at least 1. */
  readonly entries: number;
  readonly logs: number;
  /** The cluster's fingerprint, in hex. */
  readonly clusterId: string;
  /** The hash of the last entry, in hex. */
  readonly headHash: string;
  /** The last trimmed entry, after which the backup begins; {@link GENESIS} when nothing is trimmed. */
  readonly floor: LogPoint;
  /** The cluster's identity, in hex; null: the file's header does not contain it. */
  readonly identity: string | null;
  /** Receipts of trimmed entries, up to the floor. Left out when there are none. */
  readonly receipts?: Receipts;
  /** Set if the cluster has used pairs: its level is at least PAIRS_LEVEL. */
  readonly hasPairs?: true;
  /** Set if the cluster's level is at least TRANSACTIONS_LEVEL, which implies `hasPairs`. */
  readonly hasTransactions?: true;
  /** Set if the cluster's level is at least ERASURE_LEVEL. A whole backup then has the two above. */
  readonly hasErasures?: true;
  /** Set for an increment, which may have pairs and transactions. */
  readonly isIncrement?: true;
}

/** The latest version of the backup format ({@link BackupHead}). Files of later versions are refused. */
export const BACKUP_FORMAT = 8;

/** The versions of the format, by what each has added. */
const FORMAT = {
  first: 1,
  floor: 2,
  receipts: 3,
  pairs: 4,
  transactions: 5,
  increments: 6,
  erasures: 7,
  incrementsWithErasures: 8,
};

/** The first releases that read receipts and increments. */
const RELEASE_OF_RECEIPTS = '0.3.0';
const RELEASE_OF_INCREMENTS = '0.8.0';

/** Length of the sha256 at the end of a backup, bytes. */
export const CHECKSUM_BYTES = 32;

const MAGIC = Buffer.from('MOKKABAK');
const FORMAT_AT = MAGIC.length;
const ENTRIES_AT = FORMAT_AT + 2;
const LOGS_AT = ENTRIES_AT + NUMBER_BYTES;
const CLUSTER_AT = LOGS_AT + NUMBER_BYTES;
const CLUSTER_BYTES = 32;
const HASH_AT = CLUSTER_AT + CLUSTER_BYTES;
const FLOOR_AT = HASH_AT + HASH_BYTES;
const IDENTITY_AT = FLOOR_AT + POINT_BYTES;
const NO_IDENTITY = '0'.repeat(2 * IDENTITY_BYTES);

/** Length of an encoded header, bytes. */
export const HEAD_BYTES = IDENTITY_AT + IDENTITY_BYTES;

/**
 * The largest accepted size of the receipts: as many as a store keeps, and half a MiB for their header and
 * for a higher RECEIPTS_MAX in the future.
 */
const RECEIPTS_BYTES_MAX = RECEIPTS_MAX * RECEIPT_BYTES + 512 * 1024;

/** A file that is read from its beginning to its end. */
interface HeadSource {
  readonly path: string;
  /** Returns the next bytes. There are fewer than `length` only at the file's end. */
  takeUpTo(length: number): Buffer;
  /** Reads the rest of the file. Returns whether the checksum at its end is correct. */
  endsWithChecksum(): boolean;
}

/** Raft's index of the last entry. */
export function lastIndexOf({ floor, entries }: Pick<BackupHead, 'floor' | 'entries'>): number {
  return floor.index + entries;
}

export function lastLogOf({ floor, logs }: Pick<BackupHead, 'floor' | 'logs'>): number {
  return floor.logNumber + logs;
}

/** The header of the same cluster for the entries after `floor`, up to `last`. */
export function headOfRange(head: BackupHead, floor: LogPoint, last: LogPoint): BackupHead {
  const entries = last.index - floor.index;
  return { ...head, floor, entries, logs: last.logNumber - floor.logNumber, headHash: entryHashHex(last) };
}

/** The header of the increment from the end of the file `before` to the end of the log `now`. */
export function incrementAfter(before: BackupHead, now: BackupHead): BackupHead {
  const { entries, logs, clusterId, headHash, floor, identity } = headOfRange(now, endOf(before), endOf(now));
  const head = { entries, logs, clusterId, headHash, floor, identity };
  return { ...head, isIncrement: true, ...(now.hasErasures && { hasErasures: true }) };
}

/** A header does not have the term of its last entry. The hash covers it. */
function endOf(head: BackupHead): LogPoint {
  const bytes = Buffer.from(head.headHash, 'hex');
  return { index: lastIndexOf(head), term: 0, logNumber: lastLogOf(head), bytes };
}

/** Decodes the head that a node has sent. @throws MalformedEntryError */
export function headOfJson({ floor, receipts, ...rest }: Omit<BackupHeadJson, 'isErasing'>): BackupHead {
  const head = { ...rest, floor: decodePoint(Buffer.from(floor, 'hex')) };
  return receipts === undefined
    ? head
    : { ...head, receipts: Receipts.decode(Buffer.from(receipts, 'base64')) };
}

export function encodeHead(head: BackupHead): Buffer {
  const receipts = head.receipts?.bytes ?? Buffer.alloc(0);
  const plain = encodePlainHead(head);
  const { format, needs } = namingFormatOf(head);
  if (receipts.length === 0 && format === FORMAT.receipts) return plain;
  plain.writeUInt16BE(format, FORMAT_AT);
  const release = Buffer.alloc(RELEASE_BYTES);
  release.write(needs, 'latin1');
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt32BE(receipts.length);
  return Buffer.concat([
    plain.subarray(0, ENTRIES_AT),
    release,
    plain.subarray(ENTRIES_AT),
    length,
    receipts,
  ]);
}

/** The lowest format version from 3 on that can hold this header, and the first release that reads it. */
function namingFormatOf(head: BackupHead): { format: number; needs: string } {
  const { hasPairs, hasTransactions, hasErasures, isIncrement } = head;
  if (hasErasures === true) {
    const format = isIncrement === true ? FORMAT.incrementsWithErasures : FORMAT.erasures;
    return { format, needs: ERASURE_RELEASE };
  }
  if (isIncrement === true) return { format: FORMAT.increments, needs: RELEASE_OF_INCREMENTS };
  if (hasTransactions === true) return { format: FORMAT.transactions, needs: TRANSACTIONS_RELEASE };
  if (hasPairs === true) return { format: FORMAT.pairs, needs: PAIRS_RELEASE };
  return { format: FORMAT.receipts, needs: RELEASE_OF_RECEIPTS };
}

function encodePlainHead({ entries, logs, clusterId, headHash, floor, identity }: BackupHead): Buffer {
  const bytes = Buffer.alloc(HEAD_BYTES);
  MAGIC.copy(bytes);
  bytes.writeUInt16BE(FORMAT.floor, FORMAT_AT);
  bytes.writeUIntBE(entries, ENTRIES_AT, NUMBER_BYTES);
  bytes.writeUIntBE(logs, LOGS_AT, NUMBER_BYTES);
  bytes.write(clusterId, CLUSTER_AT, CLUSTER_BYTES, 'hex');
  bytes.write(headHash, HASH_AT, HASH_BYTES, 'hex');
  encodePoint(floor).copy(bytes, FLOOR_AT);
  bytes.write(identity ?? NO_IDENTITY, IDENTITY_AT, IDENTITY_BYTES, 'hex');
  return bytes;
}

/**
 * Reads the header at the beginning of a file.
 *
 * @throws FileError BACKUP_FOREIGN when the file is no backup, or of a later version; BACKUP_DAMAGED when it
 * is truncated, or its header is invalid.
 */
export function decodeHead(file: HeadSource): BackupHead {
  const { path } = file;
  const format = readFormat(file);
  if (format >= FORMAT.receipts) file.takeUpTo(RELEASE_BYTES);
  const at = (field: number): number => field - ENTRIES_AT;
  const bytes = takeWhole(file, at(FLOOR_AT));
  const entries = bytes.readUIntBE(at(ENTRIES_AT), NUMBER_BYTES);
  const logs = bytes.readUIntBE(at(LOGS_AT), NUMBER_BYTES);
  if (entries === 0 || logs > entries)
    throw damagedBackup(path, `is damaged: it claims ${logs} logs among ${entries} entries`);
  const head = {
    entries,
    logs,
    clusterId: bytes.toString('hex', at(CLUSTER_AT), at(HASH_AT)),
    headHash: bytes.toString('hex', at(HASH_AT), at(FLOOR_AT)),
  };
  if (format === FORMAT.first) return { ...head, floor: GENESIS, identity: null };
  const begun = { ...head, ...decodeBeginning(file) };
  if (format < FORMAT.receipts) return begun;
  const length = takeWhole(file, LENGTH_BYTES).readUInt32BE();
  const common: BackupHead = format >= FORMAT.erasures ? { ...begun, hasErasures: true } : begun;
  if (format === FORMAT.increments || format === FORMAT.incrementsWithErasures)
    return { ...common, isIncrement: true };
  const hasPairs = format >= FORMAT.pairs;
  return {
    ...common,
    ...(hasPairs && { hasPairs }),
    ...(format >= FORMAT.transactions && { hasTransactions: true }),
    ...((!hasPairs || length > 0) && { receipts: decodeReceipts(file, length, begun.floor) }),
  };
}

/** Reads the version of a backup, and refuses files that this release cannot read. */
function readFormat(file: HeadSource): number {
  const { path } = file;
  const bytes = file.takeUpTo(ENTRIES_AT);
  const magic = bytes.subarray(0, MAGIC.length);
  if (!magic.equals(MAGIC.subarray(0, magic.length)))
    throw new FileError(
      'BACKUP_FOREIGN',
      `${path} is not a backup: name a file that mokka-cluster backup wrote`,
    );
  if (bytes.length < ENTRIES_AT) throw damagedBackup(path, `is truncated: it has ${bytes.length} bytes`);
  const format = bytes.readUInt16BE(FORMAT_AT);
  if (format >= FORMAT.first && format <= BACKUP_FORMAT) return format;
  const release = releaseIn(file.takeUpTo(RELEASE_BYTES));
  if (!file.endsWithChecksum()) throw damagedBackup(path, 'is damaged: its checksum is wrong');
  throw new FileError('BACKUP_FOREIGN', `${path} ${writtenLater(release)}`);
}

/** Returns the next bytes. @throws FileError BACKUP_DAMAGED when the file ends before. */
function takeWhole(file: HeadSource, length: number): Buffer {
  const bytes = file.takeUpTo(length);
  if (bytes.length === length) return bytes;
  throw damagedBackup(file.path, 'is truncated: it ends within its header');
}

function decodeReceipts(file: HeadSource, length: number, floor: LogPoint): Receipts {
  if (length > RECEIPTS_BYTES_MAX)
    throw damagedBackup(file.path, `is damaged: it claims to have receipts of ${length} bytes`);
  const bytes = takeWhole(file, length);
  return decoding(file.path, 'is damaged in its receipts:', () => {
    const receipts = Receipts.decode(bytes);
    if (receipts.last === floor.index && receipts.lastHash.equals(floor.bytes)) return receipts;
    throw new MalformedEntryError('they do not end with its floor');
  });
}

function decodeBeginning(file: HeadSource): Pick<BackupHead, 'floor' | 'identity'> {
  const bytes = takeWhole(file, HEAD_BYTES - FLOOR_AT);
  const identity = bytes.toString('hex', IDENTITY_AT - FLOOR_AT);
  const floor = decoding(file.path, 'is damaged: it claims to begin after', () => decodePoint(bytes));
  return { floor, identity: identity === NO_IDENTITY ? null : identity };
}

/** Turns a MalformedEntryError into BACKUP_DAMAGED. Its message follows the `reason`. */
function decoding<T>(path: string, reason: string, decode: () => T): T {
  try {
    return decode();
  } catch (error) {
    throw error instanceof MalformedEntryError
      ? damagedBackup(path, `${reason} ${error.message}`, error)
      : error;
  }
}

/** BACKUP_DAMAGED. `reason` follows the file's path in the message. */
export function damagedBackup(path: string, reason: string, cause?: unknown): FileError {
  return new FileError(
    'BACKUP_DAMAGED',
    `${path} ${reason}; nothing was restored: use another copy or an older backup`,
    { cause },
  );
}
