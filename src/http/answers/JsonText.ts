import type { Entry } from '../../entry/Entry';
import { HTTP_BYTES_OWN, LOG_TEXT_LENGTH_MAX } from '../../limits/http';
import { LogJson } from './LogJson';

const ASCII_END = 0x80;

/**
 * JSON to be sent, in pieces. Its length is known before it is built, so that memory can be reserved first.
 */
export class JsonText {
  /** The length of the JSON, in bytes. Only this class sets it. */
  length = 0;
  private readonly pieces: (string | LogJson)[] = [];

  /** Adds text that is JSON already. */
  add(text: string): this {
    if (text === '') return this;
    this.pieces.push(text);
    this.length += isOneByte(text) ? 1 : Buffer.byteLength(text);
    return this;
  }

  /** Adds the JSON of `toLogEntry(entry)`. */
  addLog(entry: Entry): this {
    const json = new LogJson(entry);
    this.pieces.push(json);
    this.length += json.length;
    return this;
  }

  /**
   * Returns the JSON for a socket: a string, or bytes if it is long. A long string would be in memory twice
   * until the client reads it.
   */
  toSend(): string | Buffer {
    const [first] = this.pieces;
    if (typeof first === 'string' && this.pieces.length === 1 && this.length <= HTTP_BYTES_OWN) return first;
    if (this.length > LOG_TEXT_LENGTH_MAX) return this.toBytes();
    return this.writeTo(Buffer.allocUnsafe(this.length)).toString();
  }

  toBytes(): Buffer {
    return this.writeTo(Buffer.allocUnsafeSlow(this.length));
  }

  private writeTo(target: Buffer): Buffer {
    let at = 0;
    for (const piece of this.pieces)
      if (typeof piece !== 'string') at = piece.writeTo(target, at);
      else if (isOneByte(piece)) target[at++] = piece.charCodeAt(0);
      else at += target.write(piece, at);
    return target;
  }
}

/** A comma or a line end follows each log. Those are written without a call of Buffer, which is slow. */
function isOneByte(text: string): boolean {
  return text.length === 1 && text.charCodeAt(0) < ASCII_END;
}
