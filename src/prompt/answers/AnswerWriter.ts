import type { Writable } from 'node:stream';
import { ANSWER_PIECE_LENGTH } from '../../limits/prompt';
import { escapeControlsInJson } from '../../text/escapeControls';
import { JoinedTexts } from '../../text/JoinedTexts';
import type { PromptTurns } from './CommandLoad';

export interface WriterEnvironment {
  /** Called when the writer is writable again. */
  readonly onDrain: () => void;
  /** Called once, when nobody reads the output any more. */
  readonly onClosed: () => void;
  readonly turns: PromptTurns;
}

/**
 * Writes answers. Short answers of one turn of the event loop are joined to one write. A long answer is
 * written piece by piece, and each piece is only made when the reader has taken the ones before. While the
 * reader is slow or a long answer is being written, `isWritable` is false; `onDrain` is called afterwards.
 * When the reader is gone (EPIPE), `onClosed` is called, and later answers are dropped.
 */
export class AnswerWriter {
  private readonly texts = new JoinedTexts(
    (json) => {
      const text = this.output.isTTY === true ? escapeControlsInJson(json) : json;
      // Text with one byte a character is ASCII. Written as latin1, it takes less time.
      if (!this.closed) this.output.write(text, Buffer.byteLength(text) === text.length ? 'latin1' : 'utf8');
    },
    // Answers that complete together are all added before `process.nextTick` fires. So they are written
    // before the node continues, and perhaps blocks on a sync to disk.
    (write) => process.nextTick(write),
  );
  /** The rest of a long answer. */
  private pieces: Iterator<string> | null = null;
  private closed = false;
  private onIdle: () => void = () => undefined;

  constructor(
    private readonly output: Writable & { readonly isTTY?: boolean },
    private readonly environment: WriterEnvironment,
  ) {
    output.on('drain', this.resume);
    // The listener must stay, since a closed stdout reports an error for each write.
    output.on('error', () => this.close());
    output.on('close', () => this.close());
  }

  get isWritable(): boolean {
    return this.closed || (this.pieces === null && !this.output.writableNeedDrain);
  }

  /** Writes an answer soon. Only call this while `isWritable`. */
  write(answer: TextPieces): void {
    if (this.closed) return;
    if (typeof answer === 'string') this.texts.add(answer);
    else {
      this.pieces = answer[Symbol.iterator]();
      this.writePieces();
    }
  }

  /** Resolves when all answers so far are passed to the operating system, or the reader is gone. */
  async flush(): Promise<void> {
    while (this.pieces !== null) await new Promise<void>((resolve) => (this.onIdle = resolve));
    this.texts.flush();
    if (this.closed || this.output.writableLength === 0) return;
    await new Promise<void>((resolve) => {
      const done = (): void => resolve();
      this.output.once('close', done);
      this.output.once('error', done);
      this.output.write('', done);
    });
  }

  /** Continues a long answer, as far as the reader and this turn of the event loop allow. */
  private writePieces(): void {
    if (this.pieces === null) return;
    while (!this.output.writableNeedDrain) {
      if (this.environment.turns.over) {
        this.environment.turns.soon(this.resume);
        return;
      }
      const piece = this.pieces.next();
      if (piece.done === true) {
        this.endPieces();
        return;
      }
      this.texts.add(piece.value);
      if (this.texts.length > ANSWER_PIECE_LENGTH) this.texts.flush();
    }
  }

  private readonly resume = (): void => {
    this.writePieces();
    if (this.isWritable) this.environment.onDrain();
  };

  private endPieces(): void {
    this.pieces = null;
    this.onIdle();
  }

  private close(): void {
    if (this.closed) return;
    this.closed = true;
    this.endPieces();
    this.environment.onClosed();
  }
}

/** A short text, or a long one in pieces. A long text is never made as a whole. */
export type TextPieces = string | Iterable<string>;

/** Cuts a text into pieces of about ANSWER_PIECE_LENGTH characters. It never cuts a surrogate pair. */
export function* piecesOf(text: string): Generator<string> {
  for (let start = 0; start < text.length;) {
    let end = Math.min(start + ANSWER_PIECE_LENGTH, text.length);
    if ((text.codePointAt(end - 1) ?? 0) > 0xffff) end++;
    yield text.slice(start, end);
    start = end;
  }
}
