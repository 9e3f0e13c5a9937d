import { buildEntry, entryHash, entryPushId, type Entry } from './Entry';
import { readSession, writeSession, type PushId } from './payload';
import { HASH_BYTES, NUMBER_BYTES, type LogPoint, type PushedEntry } from './LogPoint';
import { invariant, MalformedEntryError } from '../shared/errors';
import { REMEMBERED_PUSHES_MAX } from '../limits/log';

/**
 * The data that are kept of a trimmed entry. With them the leader recognises a retry of the push that made
 * the entry, and answers it.
 */
export interface Receipt extends PushedEntry {
  /** The id of the push that made the entry; null if the entry has none (see `entryPushId`). */
  readonly push: PushId | null;
}

const FIRST_BYTES = NUMBER_BYTES;
const HEADER_BYTES = FIRST_BYTES + HASH_BYTES;

const LOG_NUMBER_AT = NUMBER_BYTES;
const CREATED_AT_AT = LOG_NUMBER_AT + NUMBER_BYTES;
const SESSION_AT = CREATED_AT_AT + NUMBER_BYTES;
const NONCE_AT = SESSION_AT + 8;
const HASH_AT = NONCE_AT + 8;

/** Length of one receipt, bytes. */
export const RECEIPT_BYTES = HASH_AT + HASH_BYTES;

/** The nonce in the receipt of an entry without a push id. */
const NO_PUSH = -1;

/**
 * Receipts of consecutive entries, in the form in which they are stored, sent between nodes and kept in a
 * backup.
 *
 * | bytes | field |
 * | --- | --- |
 * | 6 | index of the first entry |
 * | 32 | hash of the entry before it |
 * | 66 each | term (6), logNumber (6), createdAt (6), session (8), nonce (8, a double; -1 for an entry that is not a log), hash (32) |
 */
export class Receipts {
  private constructor(readonly bytes: Buffer) {}

  /**
   * Makes receipts of consecutive entries, at least one. `previousHash`: the hash of the entry before them.
   */
  static of(entries: readonly Entry[], previousHash: Buffer): Receipts {
    const bytes = Buffer.alloc(HEADER_BYTES + entries.length * RECEIPT_BYTES);
    bytes.writeUIntBE(entries[0]?.index ?? 0, 0, NUMBER_BYTES);
    bytes.set(previousHash, FIRST_BYTES);
    let at = HEADER_BYTES;
    for (const entry of entries) {
      writeReceipt(entry, bytes, at);
      at += RECEIPT_BYTES;
    }
    return new Receipts(bytes);
  }

  /** @throws MalformedEntryError when the bytes are not receipts. */
  static decode(bytes: Buffer): Receipts {
    const count = (bytes.length - HEADER_BYTES) / RECEIPT_BYTES;
    if (count < 1 || !Number.isInteger(count))
      throw new MalformedEntryError(`receipts of ${bytes.length} bytes`);
    const receipts = new Receipts(bytes);
    if (receipts.first === 0) throw new MalformedEntryError('receipts from position 0 on');
    return receipts;
  }

  /** Joins consecutive ranges of receipts into one. */
  static join(runs: readonly [Receipts, ...Receipts[]]): Receipts {
    const [first, ...rest] = runs;
    for (const [at, run] of rest.entries())
      invariant(runs[at]?.last === run.first - 1, () => `a gap before the receipt of ${run.first}`);
    return new Receipts(
      Buffer.concat([first.bytes, ...rest.map(({ bytes }) => bytes.subarray(HEADER_BYTES))]),
    );
  }

  get first(): number {
    return this.bytes.readUIntBE(0, NUMBER_BYTES);
  }

  get last(): number {
    return this.first + (this.bytes.length - HEADER_BYTES) / RECEIPT_BYTES - 1;
  }

  /** The hash of the last entry. It covers all entries before it. */
  get lastHash(): Buffer {
    return this.hashAt(this.last);
  }

  /** The hash of the entry before the first one. */
  get previousHash(): Buffer {
    return this.bytes.subarray(FIRST_BYTES, HEADER_BYTES);
  }

  /** The receipt of the entry at an index; null if the index is not between `first` and `last`. */
  at(index: number): Receipt | null {
    const { bytes, first } = this;
    const at = this.offsetOf(index);
    if (index < first || at >= bytes.length) return null;
    const nonce = bytes.readDoubleBE(at + NONCE_AT);
    return {
      index,
      term: bytes.readUIntBE(at, NUMBER_BYTES),
      logNumber: bytes.readUIntBE(at + LOG_NUMBER_AT, NUMBER_BYTES),
      createdAt: bytes.readUIntBE(at + CREATED_AT_AT, NUMBER_BYTES),
      push: nonce === NO_PUSH ? null : { session: readSession(bytes, at + SESSION_AT), nonce },
      bytes: this.hashAt(index),
    };
  }

  /** The receipts from one index to another, both included. The result must have at least one. */
  slice(from: number, to: number): Receipts {
    const first = Math.max(from, this.first);
    const header = Buffer.alloc(HEADER_BYTES);
    header.writeUIntBE(first, 0, NUMBER_BYTES);
    header.set(this.hashBefore(first), FIRST_BYTES);
    return new Receipts(
      Buffer.concat([
        header,
        this.bytes.subarray(this.offsetOf(first), this.offsetOf(Math.min(to, this.last) + 1)),
      ]),
    );
  }

  /**
   * Whether exactly this push made the entry at an index: same id, key and value. The index must be between
   * `first` and `last`.
   */
  hasPayload(index: number, payload: Buffer): boolean {
    const receipt = this.at(index);
    if (receipt === null) return false;
    const entry = buildEntry(receipt, payload, { ...receipt, bytes: this.hashBefore(index) });
    return entryHash(entry).equals(receipt.bytes);
  }

  private hashBefore(index: number): Buffer {
    return index === this.first ? this.previousHash : this.hashAt(index - 1);
  }

  private hashAt(index: number): Buffer {
    const at = this.offsetOf(index) + HASH_AT;
    return this.bytes.subarray(at, at + HASH_BYTES);
  }

  private offsetOf(index: number): number {
    return HEADER_BYTES + (index - this.first) * RECEIPT_BYTES;
  }
}

/**
 * Collects the receipts of the last entries up to a floor; null if there are none, or a trim removes some.
 *
 * @param read returns some receipts from an index on, or from the first one that is kept
 */
export async function collectReceipts(
  floor: LogPoint,
  read: (from: number) => Promise<Receipts | null>,
): Promise<Receipts | null> {
  const parts: Receipts[] = [];
  for (let next = Math.max(1, floor.index - REMEMBERED_PUSHES_MAX + 1); next <= floor.index;) {
    const part = await read(next);
    if (part === null || part.first > (parts.length === 0 ? floor.index : next)) return null;
    parts.push(part.slice(next, floor.index));
    next = part.last + 1;
  }
  const [first, ...rest] = parts;
  return first === undefined ? null : Receipts.join([first, ...rest]);
}

function writeReceipt(entry: Entry, into: Buffer, at: number): void {
  const push = entryPushId(entry);
  into.writeUIntBE(entry.term, at, NUMBER_BYTES);
  into.writeUIntBE(entry.logNumber, at + LOG_NUMBER_AT, NUMBER_BYTES);
  into.writeUIntBE(entry.createdAt, at + CREATED_AT_AT, NUMBER_BYTES);
  if (push !== null) writeSession(push.session, into, at + SESSION_AT);
  into.writeDoubleBE(push?.nonce ?? NO_PUSH, at + NONCE_AT);
  into.set(entryHash(entry), at + HASH_AT);
}
