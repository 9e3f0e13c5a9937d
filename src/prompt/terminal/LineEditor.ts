import { clearScreenDown, createInterface, moveCursor, type Completer, type Interface } from 'node:readline';
import { PassThrough, type Writable } from 'node:stream';
import { hasMarker, markersIn, Pastes } from './Pastes';
import type { CursorPosition, StatusTerminal } from './StatusTerminal';

const PROMPT = 'enter command > ';

const CTRL_D = '\x04';

/** What the keys of a dumb terminal erase at the end of the line: Backspace in two forms, Ctrl-W, Ctrl-U. */
const ERASED: Readonly<Record<string, RegExp>> = {
  '\b': /.$/su,
  '\x7f': /.$/su,
  '\x17': /\S*\s*$/,
  '\x15': /.*/s,
};

/**
 * Text that would make the line longer than this is kept aside. The line then fits a terminal of 80 by 24:
 * readline cannot draw a line again that has scrolled off the screen.
 */
export const EDITED_LENGTH_MAX = 1000;

/** Characters that would end readline's line, or move the terminal's cursor. It can measure a tab. */
const NOT_EDITABLE = /[^\P{Control}\t]|[\u2028\u2029]/u;

interface EditorOptions {
  /** Earlier lines, newest first. */
  readonly history: string[];
  readonly completer: Completer;
  /** Whether the terminal cannot move its cursor. readline then only appends to the line. */
  readonly isDumb: boolean;
  /** Gets the line with its markers, which {@link LineEditor.pastes} expands. */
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
  readonly pastes = new Pastes();
  private readonly keys = new PassThrough();
  private readonly readline: Interface;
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
    // readline's `question` would lose lines that arrive together. The 'line' event has them all.
    this.readline.on('line', onLine);
    this.readline.on('SIGTSTP', onSuspend);
    this.readline.once('close', onClose);
  }

  get isEmpty(): boolean {
    return this.readline.line === '';
  }

  get beforeCursor(): string {
    return this.readline.line.slice(0, this.readline.cursor);
  }

  /** The cursor's position in the prompt and the line. */
  get cursorPosition(): CursorPosition {
    const { line, cursor } = this.readline;
    // readline only returns the row of the cursor, so the cursor is moved to the end for a moment.
    this.setLine(line, line.length);
    const lastRow = this.readline.getCursorPos().rows;
    this.setLine(line, cursor);
    const { rows, cols } = this.readline.getCursorPos();
    return { rowsBelow: lastRow - rows, column: cols };
  }

  /** Handles the control character or escape sequence of one key. */
  press(key: string): void {
    // Escape alone edits nothing, and readline would join it with the next key.
    if (key === '\x1b') return;
    const { line, cursor } = this.readline;
    if (this.isDumb && key !== '\n' && (key !== CTRL_D || line !== '')) {
      this.pressDumb(key);
      return;
    }
    // `write` would delay the key while the stream is paused, so that later text could overtake it.
    this.keys.emit('data', key);
    this.deleteWholeMarkers(line);
    this.leaveMarker(cursor);
  }

  /** Inserts text at the cursor. A long one, or one with line ends, becomes a marker. */
  insert(text: string): void {
    if (text === '') return;
    const { line, cursor } = this.readline;
    if (line.length + text.length <= EDITED_LENGTH_MAX && !NOT_EDITABLE.test(text) && !hasMarker(text)) {
      this.readline.write(text);
      return;
    }
    // A paste may come in parts. They share one marker, so that the line does not grow.
    const start = markersIn(line).find(({ end }) => end === cursor)?.start;
    const marker = this.pastes.keep(text, start === undefined ? undefined : line.slice(start, cursor));
    if (start === undefined) this.readline.write(marker);
    else this.edit(line.slice(0, start) + marker + line.slice(cursor), start + marker.length);
  }

  clear(): void {
    if (this.isDumb) {
      this.erase();
      this.setLine('', 0);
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

  writeAbove(stream: Writable, text: string): void {
    this.erase();
    stream.write(`${text}\n`);
    this.restore(stream);
  }

  /** Draws the prompt and the line at the cursor, after {@link erase}. */
  restore(stream: Writable = this.terminal): void {
    // readline moves up by this number of rows before it draws the line. Other text must be above them.
    stream.write('\n'.repeat(this.readline.getCursorPos().rows));
    this.draw();
  }

  close(): void {
    this.readline.close();
  }

  /** readline would add each key of a dumb terminal to the line, where nobody sees it. */
  private pressDumb(key: string): void {
    const { line } = this.readline;
    const rest = line.replace(ERASED[key] ?? '', '');
    this.setLine(rest, rest.length);
    this.deleteWholeMarkers(line);
    this.terminal.write('\b \b'.repeat(Array.from(line.slice(this.readline.cursor)).length));
  }

  /** If a key has deleted a part of a marker from the line `before`, the rest goes too. */
  private deleteWholeMarkers(before: string): void {
    const { line, cursor } = this.readline;
    const deletedTo = cursor + before.length - line.length;
    if (deletedTo <= cursor || line !== before.slice(0, cursor) + before.slice(deletedTo)) return;
    const cut = markersIn(before).filter(({ start, end }) => start < deletedTo && end > cursor);
    const from = Math.min(cursor, cut[0]?.start ?? cursor);
    if (cut.length > 0)
      this.edit(before.slice(0, from) + before.slice(Math.max(deletedTo, cut.at(-1)?.end ?? 0)), from);
  }

  /** Moves the cursor on to the edge of a marker that it has entered from the offset `from`. */
  private leaveMarker(from: number): void {
    const { line, cursor } = this.readline;
    const entered = markersIn(line).find(({ start, end }) => start < cursor && cursor < end);
    if (entered !== undefined) this.edit(line, cursor < from ? entered.start : entered.end);
  }

  private edit(line: string, cursor: number): void {
    this.setLine(line, cursor);
    if (!this.isDumb) this.draw();
  }

  /** Replaces the line, and draws nothing. */
  private setLine(line: string, cursor: number): void {
    Object.assign(this.readline, { line, cursor });
  }
}
