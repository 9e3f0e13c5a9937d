import {
  entryNonce,
  entryPairWrite,
  entryTransaction,
  entryTtlMs,
  isErased,
  isExpiry,
  isPlainLog,
  KEY_AT,
  keyEnd,
  valueEnd,
  type Entry,
} from '../../entry/Entry';
import { HASH_BYTES } from '../../entry/LogPoint';
import { LOG_TEXT_LENGTH_MAX } from '../../limits/http';

const ASCII_CONTROLS_END = 0x20;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const DIGIT_ZERO = 0x30;
const HEX_DIGITS = Buffer.from('0123456789abcdef');

/** Beyond this many bytes, Node.js copies or escapes a text faster than a loop does. */
const LOOP_BYTES_MAX = 160;

/** The escape of each control character in a JSON string. */
const CONTROLS = Array.from({ length: ASCII_CONTROLS_END }, (_, byte) =>
  Buffer.from(JSON.stringify(String.fromCharCode(byte)).slice(1, -1)),
);

/** The length in JSON of each byte of UTF-8. */
const LENGTHS = Uint8Array.from({ length: 256 }, (_, byte) =>
  byte === QUOTE || byte === BACKSLASH ? 2 : (CONTROLS[byte]?.length ?? 1),
);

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

/** The JSON of `toLogEntry(entry)`, written from the entry's bytes. Strings would take longer. */
export class LogJson {
  /** In bytes. */
  readonly length: number;
  /**
   * The escaped value, if it has a medium length. A long one never becomes a string, which V8 would keep
   * until it collects its whole heap.
   */
  private readonly value: string | null;
  private readonly valueLength: number;
  private readonly end: Buffer;

  constructor(private readonly entry: Entry) {
    const { logNumber, term, createdAt, bytes } = entry;
    const from = keyEnd(bytes);
    const to = valueEnd(bytes);
    const isMedium = to - from > LOOP_BYTES_MAX && to - from <= LOG_TEXT_LENGTH_MAX;
    this.value = isMedium ? JSON.stringify(bytes.toString('utf8', from, to)).slice(1, -1) : null;
    this.valueLength = this.value === null ? escapedLength(bytes, from, to) : Buffer.byteLength(this.value);
    this.end = isPlainLog(entry) ? PLAIN_END : Buffer.from(`}}${optionalFieldsOf(entry)}}`);
    const digits = digitsOf(logNumber) + digitsOf(term) + digitsOf(createdAt) + digitsOf(entryNonce(entry));
    const keyLength = escapedLength(bytes, KEY_AT, from);
    this.length = FIXED_LENGTH + digits + keyLength + this.valueLength + this.end.length;
  }

  /** Returns the offset after the JSON. Each function below that writes does the same. */
  writeTo(target: Buffer, start: number): number {
    const { entry } = this;
    const { bytes } = entry;
    let at = writeNumber(entry.logNumber, target, writeBytes(BEFORE.index, target, start));
    at = writeNumber(entry.term, target, writeBytes(BEFORE.term, target, at));
    at = writeHash(bytes, target, writeBytes(BEFORE.hash, target, at));
    at = writeNumber(entry.createdAt, target, writeBytes(BEFORE.createdAt, target, at));
    at = writeEscaped(bytes, KEY_AT, keyEnd(bytes), target, writeBytes(BEFORE.key, target, at));
    at = this.writeValue(target, writeBytes(BEFORE.value, target, at));
    at = writeNumber(entryNonce(entry), target, writeBytes(BEFORE.nonce, target, at));
    return writeBytes(this.end, target, at);
  }

  private writeValue(target: Buffer, at: number): number {
    if (this.value !== null) return at + target.write(this.value, at);
    const { bytes } = this.entry;
    const from = keyEnd(bytes);
    const to = valueEnd(bytes);
    const isCopied = to - from > LOOP_BYTES_MAX && this.valueLength === to - from;
    return isCopied ? at + bytes.copy(target, at, from, to) : writeEscaped(bytes, from, to, target, at);
  }
}

function escapedLength(bytes: Buffer, from: number, to: number): number {
  let length = 0;
  for (let at = from; at < to; at++) length += LENGTHS[bytes[at] ?? 0] ?? 0;
  return length;
}

function writeEscaped(bytes: Buffer, from: number, to: number, target: Buffer, start: number): number {
  let at = start;
  for (let read = from; read < to; read++) {
    const byte = bytes[read] ?? 0;
    const control = byte < ASCII_CONTROLS_END ? CONTROLS[byte] : undefined;
    if (control !== undefined) at = writeBytes(control, target, at);
    else {
      if (byte === QUOTE || byte === BACKSLASH) target[at++] = BACKSLASH;
      target[at++] = byte;
    }
  }
  return at;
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
  const marks = isErased(entry) ? ',"erased":true' : ofPair;
  return transaction === null ? marks : `${marks},"transaction":${JSON.stringify(transaction)}`;
}
