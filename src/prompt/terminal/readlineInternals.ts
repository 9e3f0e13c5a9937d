/**
 * All used parts of node:readline that are not documented. Tested with Node.js 26. If a member is
 * missing, the feature that needs it is skipped, and the prompt works without it.
 */
import type { Interface } from 'node:readline';
import type { EditedLine } from './shownLine';
import { MiB } from '../../limits/bytes';

/** Characters that the prompt keeps for undo. readline alone would keep 2048 copies of the longest line. */
const UNDO_LENGTH_MAX = 8 * MiB;

interface Internals {
  /** Inserts text at the cursor. */
  _insertString?: (text: string) => void;
  /** Draws the prompt and the line again. */
  _refreshLine?: () => void;
  _moveCursor?: (by: number) => void;
  _wordLeft?: () => void;
  _deleteWordLeft?: () => void;
  /** The number of rows between the beginning of the line and the cursor, when the line was last drawn. */
  prevRows?: number;
}

/**
 * Lets readline edit a line of any length. readline measures and draws its whole line at most keys. For a
 * long value, that blocks a node until its peers elect another leader. So readline edits the whole line, but
 * measures and draws only the result of `show`.
 */
export class ReadlineInternals {
  private readonly readline: Interface & Internals;
  private readonly insertString: Internals['_insertString'];
  /** Whether readline has the shown line in place of the real one. */
  private hasShownLine = false;

  constructor(
    readline: Interface,
    private readonly show: (edited: EditedLine) => EditedLine,
  ) {
    this.readline = readline;
    this.insertString = this.readline._insertString?.bind(readline);
    const refresh = this.readline._refreshLine?.bind(readline);
    const move = this.readline._moveCursor?.bind(readline);
    const cursorPosition = readline.getCursorPos.bind(readline);
    if (refresh === undefined || move === undefined) return;
    this.readline.getCursorPos = () => this.withShownLine(cursorPosition);
    this.readline._refreshLine = () => this.withShownLine(refresh);
    this.readline._insertString = (text) => this.insert(text);
    this.readline._moveCursor = (by) => {
      const before = show(readline).line;
      move(by);
      if (show(readline).line !== before) readline.prompt(true);
    };
    // readline would reverse the whole line to find a word's start.
    this.readline._wordLeft = () => this.readline._moveCursor?.(wordStart(readline) - readline.cursor);
    this.readline._deleteWordLeft = () => this.edit(replaced(readline, wordStart(readline), ''));
  }

  /** The number of rows that readline moves up before it draws the line again. */
  get rowsAboveCursor(): number {
    return this.readline.prevRows ?? 0;
  }

  /** The number of rows of the line being typed that are below the cursor. */
  get rowsBelowCursor(): number {
    return this.withShownLine(() => {
      const { rows } = this.readline.getCursorPos();
      // readline only returns the row of the cursor, so the cursor is moved to the end for a moment.
      this.setLine({ line: this.readline.line, cursor: this.readline.line.length });
      return this.readline.getCursorPos().rows - rows;
    });
  }

  /** Inserts text at the cursor. Unlike readline's `write`, it never ends the line at U+2028 or U+2029. */
  insert(text: string): void {
    const edited = replaced(this.readline, this.readline.cursor, text);
    if (this.insertString !== undefined && this.show(edited).line === edited.line) this.insertString(text);
    else this.edit(edited);
  }

  /** Replaces the line, and draws nothing. */
  setLine({ line, cursor }: EditedLine): void {
    Object.assign(this.readline, { line, cursor });
  }

  /** Drops the oldest steps of undo, until the rest fits into UNDO_LENGTH_MAX. */
  limitUndo(): void {
    const key = Object.getOwnPropertySymbols(this.readline).find((each) => each.description === '_undoStack');
    const steps: unknown = key === undefined ? undefined : Reflect.get(this.readline, key);
    const kept = Math.ceil(UNDO_LENGTH_MAX / this.readline.line.length);
    if (Array.isArray(steps) && steps.length > kept) steps.splice(0, steps.length - kept);
  }

  private edit(edited: EditedLine): void {
    // An empty insertion saves the present line for undo.
    this.insertString?.('');
    this.setLine(edited);
    this.readline.prompt(true);
  }

  private withShownLine<Result>(action: () => Result): Result {
    if (this.hasShownLine) return action();
    const { line, cursor } = this.readline;
    this.setLine(this.show({ line, cursor }));
    this.hasShownLine = true;
    try {
      return action();
    } finally {
      this.hasShownLine = false;
      this.setLine({ line, cursor });
    }
  }
}

/** The line with `text` in place of the part between `start` and the cursor. */
function replaced({ line, cursor }: EditedLine, start: number, text: string): EditedLine {
  return { line: line.slice(0, start) + text + line.slice(cursor), cursor: start + text.length };
}

/** Where the word before the cursor begins. As in readline, a run of punctuation is a word too. */
function wordStart({ line, cursor }: EditedLine): number {
  const wordBefore = /(?<=((?:\w+|[^\w\s]+)?\s*))/y;
  wordBefore.lastIndex = cursor;
  return cursor - (wordBefore.exec(line)?.[1]?.length ?? 0);
}
