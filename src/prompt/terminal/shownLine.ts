/** How the line being typed looks on the screen. */
import { LINE_BREAK } from './lineBreaks';

/**
 * A terminal shows at most this many characters of the line being typed. readline measures them several
 * times for each key.
 */
const LINE_SHOWN_LENGTH_MAX = 2000;

/** A line of this many characters is shown whole even in a tiny terminal. Shortening saves nothing. */
const LINE_SHOWN_LENGTH_MIN = 80;

/** A line being typed, and the cursor's offset in it. */
export interface EditedLine {
  readonly line: string;
  readonly cursor: number;
}

/** The signs for characters that would move the terminal's cursor. */
const SIGNS: Readonly<Partial<Record<string, string>>> = { [LINE_BREAK]: '↵', '\t': '⇥' };

/** The usual height, for a terminal that reports none. */
const ROWS_DEFAULT = 24;

/** Rows for the prompt, the counts of hidden characters, and the status line. */
const ROWS_RESERVED = 4;

/**
 * The length of the longest line that a terminal shows whole. It fits even if each character takes two
 * columns, because readline cannot draw a line again that has scrolled off the screen.
 */
export function shownLengthMax(columns: number, rows = 0): number {
  const fitting = (columns * ((rows > 0 ? rows : ROWS_DEFAULT) - ROWS_RESERVED)) / 2;
  return Math.max(LINE_SHOWN_LENGTH_MIN, Math.min(LINE_SHOWN_LENGTH_MAX, fitting));
}

/**
 * The text that is drawn for a line. Of a line over `lengthMax`, that is the beginning and the part around
 * the cursor. That part moves in steps, so most keys leave the text where it is.
 */
export function shownLine({ line, cursor }: EditedLine, lengthMax: number): EditedLine {
  if (line.length <= lengthMax) return { line: withSigns(line), cursor };
  const step = Math.floor(lengthMax / 4);
  const cursorStep = Math.max(2, Math.floor(cursor / step));
  const headEnd = characterStart(line, step);
  const start = characterStart(line, (cursorStep - 1) * step);
  const end = characterStart(line, (cursorStep + 2) * step);
  const head = line.slice(0, headEnd) + hidden(start - headEnd);
  return {
    line: withSigns(head + line.slice(start, end) + hidden(line.length - end)),
    cursor: head.length + cursor - start,
  };
}

function hidden(length: number): string {
  return length > 0 ? `[… ${length} more …]` : '';
}

/** Moves an offset out of the middle of a surrogate pair. */
function characterStart(line: string, offset: number): number {
  return (line.codePointAt(offset - 1) ?? 0) > 0xffff ? offset - 1 : offset;
}

function withSigns(text: string): string {
  return text.replace(/[\p{Control}\p{Surrogate}]/gu, (character) => SIGNS[character] ?? '␦');
}
