import { isUtf8 } from 'node:buffer';
import { badArgument, RequestError } from '../shared/requestErrors';
import { LINE_BYTES_MAX } from '../limits/prompt';

const LINE_FEED = 0x0a;
const CARRIAGE_RETURN = 0x0d;

/** Bytes of a refused line that are kept, so that the answer can name its command. */
const HEAD_BYTES = 128;

/** A line that cannot be a command. Its answer is `error`. `head` is the beginning of the line. */
export class RefusedLine {
  constructor(
    readonly head: string,
    readonly error: RequestError,
  ) {}
}

/** One line of input, without its line end. */
export type InputLine = string | RefusedLine;

/**
 * Splits bytes into lines. Only LF ends a line: a lone CR or U+2028 does not.
 * One CR before the LF is dropped. The last line needs no LF. A line is decoded as a whole, so that no
 * character is cut, and must be UTF-8. A line over the limit is read to its end in bounded memory, and
 * refused.
 *
 * readline would split a line at a lone CR, and at U+2028. It can also damage a character
 * that is split over two reads.
 *
 * The caller must push a chunk, and then take lines until there are none before it pushes the next one. So at
 * most one chunk and one unfinished line are in memory.
 */
export class LineReader {
  private chunk: Buffer = Buffer.alloc(0);
  private offset = 0;
  /** The unfinished line's bytes from earlier chunks, at most `keptMax` of them. */
  private partial: Buffer = Buffer.alloc(0);
  /** The full length of the unfinished line, including bytes that were not kept. */
  private partialBytes = 0;
  private ended = false;
  private fed = false;
  /**
   * Bytes of an unfinished line that are kept. That is one more than the limit, because the last byte may be
   * the CR of a line of exactly the limit.
   */
  private readonly keptMax: number;

  /**
   * `lineMax`: the greatest length of a line in bytes. Infinity is for input from a trusted program, such as
   * one of this project's own nodes.
   */
  constructor(private readonly lineMax = LINE_BYTES_MAX) {
    this.keptMax = lineMax + 1;
  }

  /** Takes the next bytes. All lines of the previous chunk must have been taken. */
  push(chunk: Buffer): void {
    this.chunk = chunk;
    this.offset = 0;
  }

  /** Bytes of memory that the unfinished line uses. */
  get unfinishedBytes(): number {
    return Math.min(this.partialBytes, this.keptMax);
  }

  /** Whether any line so far ended with LF. */
  get sawLineFeed(): boolean {
    return this.fed;
  }

  /** Marks the end of the input: the rest is the last line. */
  end(): void {
    this.ended = true;
  }

  /** The next line; null when more bytes are needed, or after {@link end}, when there are no more lines. */
  next(): InputLine | null {
    const start = this.offset;
    const feed = start < this.chunk.length ? this.chunk.indexOf(LINE_FEED, start) : -1;
    if (feed === -1) {
      this.keep(start, this.chunk.length);
      this.offset = this.chunk.length;
      return this.ended && this.partialBytes > 0 ? this.takePartial() : null;
    }
    this.offset = feed + 1;
    this.fed = true;
    if (this.partialBytes === 0) return this.decode(this.chunk, start, feed);
    this.keep(start, feed);
    return this.takePartial();
  }

  /** Adds bytes of the chunk to the unfinished line. Bytes over the limit are only counted. */
  private keep(start: number, end: number): void {
    const kept = Math.min(this.partialBytes + end - start, this.keptMax);
    if (kept > this.partial.length) {
      const larger = Buffer.allocUnsafe(Math.min(2 * kept, this.keptMax));
      this.partial.copy(larger, 0, 0, this.partialBytes);
      this.partial = larger;
    }
    if (this.partialBytes < kept) this.chunk.copy(this.partial, this.partialBytes, start, end);
    this.partialBytes += end - start;
  }

  private takePartial(): InputLine {
    const bytes = this.partial;
    const length = this.partialBytes;
    this.partial = Buffer.alloc(0);
    this.partialBytes = 0;
    return length > this.keptMax
      ? refuseLength(bytes, 0, bytes.length, this.lineMax)
      : this.decode(bytes, 0, length);
  }

  private decode(bytes: Buffer, start: number, feed: number): InputLine {
    const end = feed > start && bytes[feed - 1] === CARRIAGE_RETURN ? feed - 1 : feed;
    if (end - start > this.lineMax) return refuseLength(bytes, start, end, this.lineMax);
    const line = bytes.toString('utf8', start, end);
    // Decoding replaces bytes that are not UTF-8 by U+FFFD. Only a line with that character is checked again.
    if (line.includes('\uFFFD') && !isUtf8(bytes.subarray(start, end)))
      return new RefusedLine(
        line.slice(0, HEAD_BYTES),
        badArgument('the line is not UTF-8: send text in UTF-8, binary data as hex or base64'),
      );
    return line;
  }
}

function refuseLength(bytes: Buffer, start: number, end: number, lineMax: number): RefusedLine {
  return tooLongLine(bytes.toString('utf8', start, Math.min(end, start + HEAD_BYTES)), lineMax);
}

export function tooLongLine(head: string, lineMax: number): RefusedLine {
  return new RefusedLine(
    head,
    new RequestError('TOO_LARGE', `the line is longer than ${lineMax} bytes; the whole line was ignored`),
  );
}
