import { escapeControls } from '../../text/escapeControls';
import { splitLine } from '../commands/CommandTable';
import { closingOffset, isJson } from '../commands/storedWords';
import { TRANSACTION } from '../commands/transactionCommand';
import { fitColumns, wrap } from '../render/render';
import { typedWrite, type TypedWrite } from './typedWrite';

/** The number of a paste's lines that are shown for each of its meanings. */
const LINES_SHOWN_MAX = 5;

/**
 * An entered text of several lines. It may be one write, or one command in each line. A wrong guess would
 * store half a value, and run the rest. So the user chooses, unless the value is JSON.
 */
export class PastedLines {
  /** The text as one add or put; null if its first line does not begin one. */
  private readonly write: TypedWrite | null = null;
  /** Why the text is refused as one add or put. */
  private readonly refusal: Error | null = null;

  constructor(readonly text: string) {
    const write = typedWrite(text);
    if (write instanceof Error) this.refusal = write;
    else if (write?.value?.includes('\n') === true && !write.key.includes('\n')) this.write = write;
  }

  /** Whether the text is one write of JSON. */
  get isJson(): boolean {
    const split = splitLine(this.text);
    return isJson(split?.name === TRANSACTION ? split.text : (this.write?.value ?? ''));
  }

  get mayBeValue(): boolean {
    return this.write !== null;
  }

  /** What the user can type now. */
  get choice(): string {
    return `Nothing has run yet. Enter ${this.mayBeValue ? 'v to store the value, or ' : ''}c to run the commands. Ctrl-C drops the paste.`;
  }

  /** The lines that are not blank, one by one. A write of JSON keeps all its lines. */
  *commands(): Generator<string> {
    // After one bracket that begins no such write, none is tried: each try may read the whole text.
    let joins = true;
    for (let rest = this.text; rest !== '';) {
      let command = upToLineEnd(rest, 0);
      const bracket = command.search(/ [[{]/);
      if (joins && bracket !== -1 && closingOffset(command.slice(bracket)) === null) {
        const whole = upToLineEnd(rest, bracket + (closingOffset(rest.slice(bracket)) ?? 0));
        joins = new PastedLines(whole).isJson;
        if (joins) command = whole;
      }
      rest = rest.slice(command.length + 1);
      if (command.trim() !== '') yield command;
    }
  }

  /** Shows the meanings of the text, in lines that fit `columns`. */
  describe(columns: number): string {
    const { write, refusal, text } = this;
    const asValue =
      write === null
        ? []
        : [`As one value, for ${write.command} ${write.key}:`, ...firstLines(write.value ?? '')];
    const lines = [...asValue, 'As commands:', ...firstLines(text)].map((line) =>
      fitColumns(escapeControls(line.slice(0, columns + 1)), columns),
    );
    if (refusal !== null)
      lines.unshift(wrap(escapeControls(`As one value it is refused: ${refusal.message}`), columns));
    return lines.join('\n');
  }
}

function upToLineEnd(text: string, from: number): string {
  const end = text.indexOf('\n', from);
  return end === -1 ? text : text.slice(0, end);
}

function firstLines(text: string): string[] {
  const shown = text.split('\n', LINES_SHOWN_MAX).map((line) => `  | ${line}`);
  let more = 1 - shown.length;
  for (let at = text.indexOf('\n'); at !== -1; at = text.indexOf('\n', at + 1)) more++;
  return more === 0 ? shown : [...shown, `  and ${more} more ${more === 1 ? 'line' : 'lines'}`];
}
