import {
  entryHashHex,
  entryNonce,
  entryPairWrite,
  entryTransaction,
  entryTtlMs,
  isExpiry,
  KEY_AT,
  keyEnd,
  valueEnd,
  type Entry,
} from '../../entry/Entry';
import { HTTP_BYTES_OWN, LOG_TEXT_LENGTH_MAX } from '../../limits/http';

const ASCII_CONTROLS_END = 0x20;

/** The escape of each byte in a JSON string; undefined for a byte that needs none. */
const ESCAPES: readonly (Buffer | undefined)[] = Array.from({ length: 256 }, (_, byte) =>
  byte < ASCII_CONTROLS_END || byte === 0x22 || byte === 0x5c
    ? Buffer.from(JSON.stringify(String.fromCharCode(byte)).slice(1, -1))
    : undefined,
);

/** The length in JSON of each byte of UTF-8. */
const LENGTHS = Uint8Array.from(ESCAPES, (escape) => escape?.length ?? 1);

/**
 * UTF-8 that is copied into JSON, with the necessary escapes. So a long value never becomes a string, which
 * V8 would keep until it collects its whole heap.
 */
class EscapedBytes {
  /** The length with escapes, in bytes. */
  readonly length: number;

  constructor(private readonly bytes: Buffer) {
    let length = 0;
    for (let at = 0; at < bytes.length; at++) length += LENGTHS[bytes[at] ?? 0] ?? 0;
    this.length = length;
  }

  writeTo(target: Buffer, at: number): void {
    const { bytes } = this;
    if (this.length === bytes.length) {
      target.set(bytes, at);
      return;
    }
    let to = at;
    for (const byte of bytes) {
      const escape = ESCAPES[byte];
      if (escape === undefined) target[to++] = byte;
      else {
        target.set(escape, to);
        to += escape.length;
      }
    }
  }
}

/**
 * JSON to be sent, in pieces. Its length is known before it is built, so that memory can be reserved first.
 */
export class JsonText {
  private readonly pieces: (string | EscapedBytes)[] = [];
  /** The end of the JSON, which is not in `pieces` yet. */
  private text = '';
  private bytes = 0;

  /** The length of the JSON, in bytes. */
  get length(): number {
    return this.bytes;
  }

  /** Adds text that is JSON already. */
  add(text: string): this {
    this.text += text;
    this.bytes += Buffer.byteLength(text);
    if (this.text.length >= HTTP_BYTES_OWN) this.endPiece();
    return this;
  }

  /** Adds the JSON of `toLogEntry(entry)`. Building that object for `JSON.stringify` would take longer. */
  addLog(entry: Entry): this {
    const { logNumber, term, createdAt, bytes } = entry;
    const valueAt = keyEnd(bytes);
    const key = JSON.stringify(bytes.toString('utf8', KEY_AT, valueAt));
    const before = `{"index":${logNumber},"term":${term},"hash":"${entryHashHex(entry)}","createdAt":${createdAt},"log":{"key":${key},"value":{"value":`;
    const after = `,"nonce":${entryNonce(entry)}}}${optionalFieldsOf(entry)}}`;
    if (bytes.length <= LOG_TEXT_LENGTH_MAX)
      return this.add(before + JSON.stringify(bytes.toString('utf8', valueAt, valueEnd(bytes))) + after);
    const escaped = new EscapedBytes(bytes.subarray(valueAt, valueEnd(bytes)));
    this.add(`${before}"`).endPiece();
    this.pieces.push(escaped);
    this.bytes += escaped.length;
    return this.add(`"${after}`);
  }

  /**
   * Returns the JSON for a socket: a string, or bytes if it is long. A long string would be in memory twice
   * until the client reads it.
   */
  toSend(): string | Buffer {
    return this.pieces.length === 0 ? this.text : this.toBytes();
  }

  toBytes(): Buffer {
    this.endPiece();
    const sent = Buffer.allocUnsafeSlow(this.bytes);
    let at = 0;
    for (const piece of this.pieces)
      if (typeof piece === 'string') at += sent.write(piece, at);
      else {
        piece.writeTo(sent, at);
        at += piece.length;
      }
    return sent;
  }

  private endPiece(): void {
    this.pieces.push(this.text);
    this.text = '';
  }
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
