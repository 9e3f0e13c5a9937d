/**
 * All used parts of node:readline that are not documented. Tested with Node.js 20.20, 22.23, 24.21 and 26.10.
 * If a member is missing, the feature that needs it is skipped, and the prompt works without it.
 */
import type { Interface } from 'node:readline';

/** A key press, as node:readline reports it. */
export interface Key {
  readonly name?: string;
  readonly ctrl?: boolean;
}

interface Internals {
  /** Handles a key press. */
  _ttyWrite?: (text: string | undefined, key?: Key) => void;
  /** Inserts text at the cursor. */
  _insertString?: (text: string) => void;
  /** false while several keys arrive together, as when text is pasted. */
  isCompletionEnabled?: boolean;
  /** The number of rows between the beginning of the line and the cursor, when the line was last drawn. */
  prevRows?: number;
}

/**
 * Passes each key to `intercept` before readline handles it, as node:repl does. If `intercept` returns true,
 * readline does not get the key. U+2028 and U+2029 are inserted like any character, since some versions would
 * end the line at them (docs/consensus.md, readline 2).
 */
export function interceptKeys(readline: Interface, intercept: (key: Key | undefined) => boolean): void {
  const internals: Internals = readline as Interface & Internals;
  const take = internals._ttyWrite?.bind(readline);
  const insert = internals._insertString?.bind(readline);
  if (take === undefined || insert === undefined) return;
  internals._ttyWrite = (text, key) => {
    if (intercept(key)) return;
    if (text === '\u2028' || text === '\u2029') insert(text);
    else take(text, key);
  };
}

/**
 * Corrects how readline handles pasted text. Call this for each key, before readline handles it.
 *
 * When several keys arrive together, readline treats all but the last as pasted text. This has two faults.
 * First, pasted characters go to the end of the line, not to the cursor: with the cursor between "a" and "c",
 * a pasted "b" comes after the "c". Second, readline does not notice that the line fills more rows, and draws
 * it too low the next time. So keys within the line are treated as typed ones, and the rows are counted
 * again.
 */
export function repairPaste(readline: Interface, key: Key | undefined): void {
  const internals: Internals & Interface = readline;
  const withinLine = readline.cursor < readline.line.length;
  // A typed tab completes the word, but a pasted one is a character.
  if (withinLine && key?.name !== 'tab') internals.isCompletionEnabled = true;
  const { rows, cols } = readline.getCursorPos();
  if (internals.isCompletionEnabled !== true || internals.prevRows === rows) return;
  // At column 0 the row above has just been filled, and the terminal's cursor is still in it.
  internals.prevRows = cols === 0 ? rows - 1 : rows;
}

/** The number of rows that readline moves up before it draws the line again. */
export function rowsAboveCursor(readline: Interface): number {
  return (readline as Interface & Internals).prevRows ?? 0;
}

/** The number of rows of the line being typed that are below the cursor. */
export function rowsBelowCursor(readline: Interface): number {
  const { cursor, line } = readline;
  const { rows } = readline.getCursorPos();
  // readline only returns the row of the cursor, so the cursor is moved to the end of the line for a moment.
  Object.assign(readline, { cursor: line.length });
  const lastRow = readline.getCursorPos().rows;
  Object.assign(readline, { cursor });
  return lastRow - rows;
}
