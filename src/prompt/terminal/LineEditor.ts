import { clearScreenDown, createInterface, moveCursor, type Completer, type Interface } from 'node:readline';
import { PassThrough, type Writable } from 'node:stream';
import { LINE_BYTES_MAX } from '../../limits/prompt';
import { withLineBreaks, withLineFeeds } from './lineBreaks';
import { ReadlineInternals } from './readlineInternals';
import { shownLengthMax, shownLine, type EditedLine } from './shownLine';
import type { CursorPosition, StatusTerminal } from './StatusTerminal';

const PROMPT = 'enter command > ';

/** The settings and callbacks of a {@link LineEditor}. */
interface EditorOptions {
  /** Earlier lines, newest first. */
  readonly history: string[];
  readonly completer: Completer;
  /** Whether the terminal cannot move its cursor. readline then only appends to the line. */
  readonly isDumb: boolean;
  readonly onLine: (line: string) => void;
  /** Called at Ctrl-Z. */
  readonly onSuspend: () => void;
  /** Called at Ctrl-D on an empty line, and by {@link LineEditor.close}. */
  readonly onClose: () => void;
}

/**
 * The line being typed, which node:readline edits. readline does not read the terminal itself, because it
 * would handle each character of a paste as a key, and only close its input at the first Ctrl-C.
 */
export class LineEditor {
  private readonly keys = new PassThrough();
  private readonly readline: Interface;
  private readonly internals: ReadlineInternals;
  private readonly isDumb: boolean;

  constructor(
    private readonly terminal: StatusTerminal,
    { history, completer, isDumb, onLine, onSuspend, onClose }: EditorOptions,
  ) {
    this.isDumb = isDumb;
    this.readline = createInterface({
      input: this.keys,
      output: terminal,
      terminal: true,
      prompt: PROMPT,
      history,
      removeHistoryDuplicates: true,
      completer,
    });
    this.internals = new ReadlineInternals(this.readline, (edited) => this.show(edited));
    // readline's `question` would lose lines that arrive together. The 'line' event has them all.
    this.readline.on('line', (line) => onLine(withLineFeeds(line)));
    this.readline.on('SIGTSTP', onSuspend);
    this.readline.once('close', onClose);
  }

  get isEmpty(): boolean {
    return this.readline.line === '';
  }

  get beforeCursor(): string {
    return withLineFeeds(this.readline.line.slice(0, this.readline.cursor));
  }

  /** The cursor's position in the prompt and the line. */
  get cursorPosition(): CursorPosition {
    return { rowsBelow: this.internals.rowsBelowCursor, column: this.readline.getCursorPos().cols };
  }

  /** Handles the control character or escape sequence of one key. */
  press(key: string): void {
    // Escape alone edits nothing, and readline would join it with the next key.
    if (key === '\x1b') return;
    // `write` would delay the key while the stream is paused, so that later text could overtake it.
    this.keys.emit('data', key);
    this.internals.limitUndo();
  }

  /**
   * Inserts text at the cursor. An LF in it does not end the line. A line that is already too long to run
   * takes no more text.
   */
  insert(text: string): void {
    const { line, cursor } = this.readline;
    if (text === '' || line.length > LINE_BYTES_MAX) return;
    const inserted = withLineBreaks(text);
    // readline takes this as a key, and so ends a search in the history.
    this.readline.write('');
    if (this.isDumb) {
      this.internals.setLine({ line: line + inserted, cursor: cursor + inserted.length });
      this.terminal.write(this.show({ line: inserted, cursor: inserted.length }).line);
    } else this.internals.insert(inserted);
    this.internals.limitUndo();
  }

  /** Empties the line. */
  clear(): void {
    if (this.isDumb) {
      this.erase();
      this.internals.setLine({ line: '', cursor: 0 });
      return;
    }
    this.readline.write(null, { ctrl: true, name: 'e' });
    this.readline.write(null, { ctrl: true, name: 'u' });
  }

  /** Draws the prompt and the line. */
  draw(): void {
    this.readline.prompt(true);
  }

  /** Removes the prompt and the line from the screen. The cursor is then where the prompt began. */
  erase(): void {
    const { rows, cols } = this.readline.getCursorPos();
    moveCursor(this.terminal, -cols, -rows);
    clearScreenDown(this.terminal);
  }

  /** Writes lines above the prompt. */
  writeAbove(stream: Writable, text: string): void {
    this.erase();
    stream.write(`${text}\n`);
    this.restore(stream);
  }

  /** Draws the prompt and the line at the cursor, after {@link erase}. */
  restore(stream: Writable = this.terminal): void {
    // readline moves up by this number of rows before it draws the line. Other text must be above them.
    stream.write('\n'.repeat(this.internals.rowsAboveCursor));
    this.draw();
  }

  close(): void {
    this.readline.close();
  }

  private show(edited: EditedLine): EditedLine {
    return shownLine(edited, shownLengthMax(this.terminal.columns, this.terminal.rows));
  }
}
