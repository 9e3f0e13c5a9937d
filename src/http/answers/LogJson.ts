import {
  entryNonce,
  entryPairWrite,
  entryTransaction,
  entryTtlMs,
  isExpiry,
  isPlainLog,
  KEY_AT,
  keyEnd,
  valueEnd,
  type Entry,
} from '../../entry/Entry';
import { HASH_BYTES } from '../../entry/LogPoint';

const ASCII_CONTROLS_END = 0x20;
const DIGIT_ZERO = 0x30;
const HEX_DIGITS = Buffer.from('0123456789abcdef');

/** From this many bytes on, a copy by Buffer is quicker than a loop. */
const COPY_BYTES_MIN = 256;

/** The escape of each byte in a JSON string; undefined for a byte that needs none. */
const ESCAPES: readonly (Buffer | undefined)[] = Array.from({ length: 256 }, (_, byte) =>
  byte < ASCII_CONTROLS_END || byte === 0x22 || byte === 0x5c
    ? Buffer.from(JSON.stringify(String.fromCharCode(byte)).slice(1, -1))
    : undefined,
);

/** The length in JSON of each byte of UTF-8. */
const LENGTHS = Uint8Array.from(ESCAPES, (escape) => escape?.length ?? 1);

/** The JSON before each field of a log, and after its nonce. */
const BEFORE = {
  index: Buffer.from('{"index":'),
  term: Buffer.from(',"term":'),
  hash: Buffer.from(',"hash":"'),
  createdAt: Buffer.from('","createdAt":'),
  key: Buffer.from(',"log":{"key":"'),
  value: Buffer.from('","value":{"value":"'),
  nonce: Buffer.from('","nonce":'),
};
const PLAIN_END = Buffer.from('}}}');
const FIXED_LENGTH = Object.values(BEFORE).reduce((sum, { length }) => sum + length, 2 * HASH_BYTES);

/**
 * The JSON of `toLogEntry(entry)`, written from the entry's bytes. Making strings would take longer,
 * and V8 would keep a long value until it collects its whole heap.
 */
export class LogJson {
  /** In bytes. */
  readonly length: number;
  private readonly end: Buffer;
  private readonly hasEscapes: boolean;

  constructor(private readonly entry: Entry) {
    const { logNumber, term, createdAt, bytes } = entry;
    const to = valueEnd(bytes);
    let escapedLength = 0;
    for (let at = KEY_AT; at < to; at++) escapedLength += LENGTHS[bytes[at] ?? 0] ?? 0;
    const digits = digitsOf(logNumber) + digitsOf(term) + digitsOf(createdAt) + digitsOf(entryNonce(entry));
    this.hasEscapes = escapedLength > to - KEY_AT;
    this.end = isPlainLog(entry) ? PLAIN_END : Buffer.from(`}}${optionalFieldsOf(entry)}}`);
    this.length = FIXED_LENGTH + digits + escapedLength + this.end.length;
  }

  /** Returns the offset after the JSON, as do all functions below. */
  writeTo(target: Buffer, start: number): number {
    const { entry } = this;
    const { bytes } = entry;
    const valueAt = keyEnd(bytes);
    let at = writeNumber(entry.logNumber, target, writeBytes(BEFORE.index, target, start));
    at = writeNumber(entry.term, target, writeBytes(BEFORE.term, target, at));
    at = writeHash(bytes, target, writeBytes(BEFORE.hash, target, at));
    at = writeNumber(entry.createdAt, target, writeBytes(BEFORE.createdAt, target, at));
    at = this.writeText(KEY_AT, valueAt, target, writeBytes(BEFORE.key, target, at));
    at = this.writeText(valueAt, valueEnd(bytes), target, writeBytes(BEFORE.value, target, at));
    at = writeNumber(entryNonce(entry), target, writeBytes(BEFORE.nonce, target, at));
    return writeBytes(this.end, target, at);
  }

  private writeText(from: number, to: number, target: Buffer, start: number): number {
    const { bytes } = this.entry;
    if (!this.hasEscapes && to - from >= COPY_BYTES_MIN) return start + bytes.copy(target, start, from, to);
    let at = start;
    for (let read = from; read < to; read++) {
      const byte = bytes[read] ?? 0;
      const escape = ESCAPES[byte];
      if (escape === undefined) target[at++] = byte;
      else at = writeBytes(escape, target, at);
    }
    return at;
  }
}

function writeBytes(bytes: Buffer, target: Buffer, at: number): number {
  for (let read = 0; read < bytes.length; read++) target[at + read] = bytes[read] ?? 0;
  return at + bytes.length;
}

function writeHash(entry: Buffer, target: Buffer, start: number): number {
  let at = start;
  for (let read = entry.length - HASH_BYTES; read < entry.length; read++) {
    const byte = entry[read] ?? 0;
    target[at++] = HEX_DIGITS[byte >> 4] ?? 0;
    target[at++] = HEX_DIGITS[byte & 15] ?? 0;
  }
  return at;
}

/** @param number a safe integer from 0 on */
function writeNumber(number: number, target: Buffer, start: number): number {
  const end = start + digitsOf(number);
  for (let at = end - 1, rest = number; at >= start; at--) {
    const tens = Math.floor(rest / 10);
    target[at] = DIGIT_ZERO + (rest - 10 * tens);
    rest = tens;
  }
  return end;
}

function digitsOf(number: number): number {
  let digits = 1;
  for (let limit = 10; number >= limit; limit *= 10) digits++;
  return digits;
}

/** The fields that a plain log lacks, each after a comma. */
function optionalFieldsOf(entry: Entry): string {
  const kv = entryPairWrite(entry);
  const ttlMs = entryTtlMs(entry);
  const transaction = entryTransaction(entry);
  const ofPair = kv === null ? '' : `,"kv":"${kv}"${ttlMs === null ? '' : `,"ttlMs":${ttlMs}`}`;
  if (isExpiry(entry)) return `${ofPair},"expired":true`;
  return transaction === null ? ofPair : `${ofPair},"transaction":${JSON.stringify(transaction)}`;
}
