import { clearLine, cursorTo, moveCursor } from 'node:readline';
import { Writable } from 'node:stream';
import { terminalWidth } from '../render/render';

/** The output of a terminal, such as process.stdout. */
export type TerminalOutput = Writable & { readonly columns?: number };

/** The cursor's position in the text that was written last. */
export interface CursorPosition {
  /** The number of rows of that text below the cursor. */
  readonly rowsBelow: number;
  /** The cursor's column; 0 is the leftmost. */
  readonly column: number;
}

/**
 * A terminal with a status line below everything else. The line is erased before each write, and drawn again
 * below the new text. This happens at the end of the same turn of the event loop, since readline writes a
 * line in several parts. No scrolling region is set, because a killed process would leave it behind.
 */
export class StatusTerminal extends Writable {
  private readonly onResize = (): void => this.resize();
  private render: (columns: number) => string = () => '';
  /** The visible status line, and its distance from the cursor in rows; null when there is none. */
  private drawn: { readonly text: string; readonly down: number } | null = null;
  private scheduled = false;

  /** `cursor` is called after each turn of the event loop in which something was written. */
  constructor(
    private readonly terminal: TerminalOutput,
    private readonly cursor: () => CursorPosition,
  ) {
    super({ decodeStrings: false });
    terminal.on('resize', this.onResize);
  }

  get columns(): number {
    return terminalWidth(this.terminal);
  }

  /**
   * Shows the text that `render` returns for the current width. It must be shorter than a row. For '' nothing
   * is shown.
   */
  showStatus(render: (columns: number) => string): void {
    this.render = render;
    if (this.drawn?.text === render(this.columns)) return;
    this.draw();
  }

  /** Removes the status line for good. Later writes are only passed on. */
  hideStatus(): void {
    this.render = () => '';
    this.erase();
    this.terminal.off('resize', this.onResize);
  }

  /** Writes at once, as terminals do. Buffered text would appear after the text of other writers. */
  override _write(chunk: string | Buffer, _encoding: BufferEncoding, done: () => void): void {
    this.erase();
    this.terminal.write(chunk);
    done();
    if (this.scheduled) return;
    this.scheduled = true;
    queueMicrotask(() => {
      this.scheduled = false;
      this.draw();
    });
  }

  private erase(): void {
    if (this.drawn === null) return;
    const { down } = this.drawn;
    this.drawn = null;
    moveCursor(this.terminal, 0, down);
    clearLine(this.terminal, 0);
    moveCursor(this.terminal, 0, -down);
  }

  private draw(): void {
    this.erase();
    const text = this.render(this.columns);
    if (text === '') return;
    const { rowsBelow, column } = this.cursor();
    const down = rowsBelow + 1;
    moveCursor(this.terminal, 0, rowsBelow);
    // A line feed, because the screen must scroll if there is no row below.
    this.terminal.write(`\r\n${text}`);
    moveCursor(this.terminal, 0, -down);
    cursorTo(this.terminal, column);
    this.drawn = { text, down };
  }

  /**
   * Handles a new size of the terminal. The status line is not erased here: the terminal may have wrapped it,
   * so its position is unknown. readline clears everything below the prompt.
   */
  private resize(): void {
    this.drawn = null;
    this.emit('resize');
  }
}
