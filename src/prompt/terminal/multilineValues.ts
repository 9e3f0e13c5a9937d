/**
 * Distinguishes a pasted value of several lines from several pasted commands. If each line ran as a command,
 * the value's first line would be stored alone, and could overwrite a good pair.
 */
import type { Command } from '../commands/Command';
import { FOR_PROGRAMS, splitLine } from '../commands/CommandTable';
import { clusterAdvice, nearestName, shellAdvice } from '../commands/suggestions';
import { TRANSACTION } from '../commands/transactionWords';
import type { TextInput } from './TerminalInput';
import { typedWrite } from './typedWrite';

/**
 * This many pasted lines after a write decide whether they continue its value. Each is compared with the
 * names of all commands, which would take seconds for a long value.
 */
const PASTE_LINES_COMPARED_MAX = 8;

/** The start of an object or array. It may follow a quote, as at a shell. */
const JSON_START = /^\s*['`]?[[{]/;

/** The first line of a certificate or a private key. */
const PEM_START = /^\s*-----BEGIN [A-Z\d ]+-----\s*$/;

/** A line such as `mode: 1`, `mode = 1` or `export MODE=1`. Its first word may resemble a command. */
const SETTING = /^(?:export +)?[\w.-]+ *[:=]/;

const ENTER_AGAIN = 'To store it as it is, enter it again: the arrow up brings it back.';

/** The advice if later commands run. The arrow up would bring the last of them back, which may be a write. */
const PASTE_ALONE = 'To store it as it is, paste it again without the commands after it.';

/** Finds the ends of the commands in pasted text. */
export class PastedCommands {
  /** The first words of the commands. */
  private readonly names: readonly string[];
  private readonly endBeforeCommand: RegExp;

  constructor(commands: readonly Command[]) {
    const names = [...commands, ...FOR_PROGRAMS].flatMap(({ name, synonyms = [] }) => [name, ...synonyms]);
    this.names = [...new Set(names.map((name) => name.replace(/ .*/, '')))];
    const anyName = this.names.join('|').replaceAll('?', String.raw`\?`);
    // A line such as `status = "new"` is part of a value.
    this.endBeforeCommand = new RegExp(String.raw`\n[^\S\n]*(?:${anyName})(?!\S| +[:=] )`);
  }

  /**
   * The offset of the LF that ends the first command of a text; the text's length if none does.
   *
   * @param typed the line before the cursor, which the text continues
   */
  firstEnd(typed: string, { text, isBracketed }: TextInput): number {
    const first = lineEnd(text, 0);
    const value = first === text.length ? null : valueIn(typed + text.slice(0, first));
    if (value === null) return first;
    const nextCommand = text.search(this.endBeforeCommand);
    const lines = nextCommand === -1 ? text : text.slice(0, nextCommand);
    const isOneLine = !value.includes('\n') && lines.slice(first).trim() === '';
    if (isOneLine) return first;
    const end = JSON_START.test(value) ? endOfJson(value, lines, first) : first;
    // One unknown line among commands is a wrong command, unless it is a setting.
    const rest = lines.slice(end);
    const isLast = nextCommand === -1 && (isBracketed || !this.endsInName(text));
    const textLinesMin = isLast || SETTING.test(rest.trimStart()) ? 1 : 2;
    const continues = this.countTextLines(rest) >= textLinesMin;
    return continues ? lineEnd(lines, lines.trimEnd().length) : end;
  }

  /** Whether the first line of a text that is not blank has a command. */
  beginsWithCommand(text: string): boolean {
    const lines = text.trimStart();
    return this.endBeforeCommand.test(`\n${lines.slice(0, lineEnd(lines, 0))}`);
  }

  /** Whether the next chunk may complete a command's name in the last line. */
  private endsInName(text: string): boolean {
    const last = text.slice(text.lastIndexOf('\n') + 1).trimStart();
    return last !== '' && this.names.some((name) => name.startsWith(last));
  }

  /** Counts the lines that are neither blank, nor comments, nor mistyped commands. */
  private countTextLines(text: string): number {
    let compared = 0;
    let count = 0;
    for (const [line, word = ''] of text.matchAll(/\n[ \t]*(?!#|\/\/)(\S{1,32}).*/g)) {
      const meant = nearestName(word, this.names) ?? shellAdvice(word, this.names) ?? clusterAdvice(word);
      if (meant === null || word.endsWith(':') || SETTING.test(line.trimStart())) count++;
      if (++compared === PASTE_LINES_COMPARED_MAX) break;
    }
    return count;
  }
}

/** The value of a line's add or put, or the JSON of its transaction; null if the line has none. */
export function valueIn(line: string): string | null {
  const split = splitLine(line);
  return split?.name === TRANSACTION ? split.text : (typedWrite(line)?.value ?? null);
}

/**
 * A warning for a value that may be incomplete, or may contain lines that were meant as commands; null for
 * other lines. The terminal runs such a line only if it is entered again.
 *
 * @param isBeforeCommand whether a command was pasted after the line, so that no rest of the value can follow
 */
export function valueWarning(line: string, isBeforeCommand: boolean): string | null {
  const value = typedWrite(line)?.value ?? '';
  if (value.includes('\n'))
    return isJson(value)
      ? null
      : `Nothing is stored yet: the value has several lines, and is not valid JSON. ${isBeforeCommand ? PASTE_ALONE : ENTER_AGAIN}`;
  const isPem = PEM_START.test(value);
  if (isBeforeCommand || !(isPem || isFirstLineOfJson(value))) return null;
  return `Nothing is stored yet: the value begins ${isPem ? 'a PEM block' : 'JSON'}, but does not close it. Paste all its lines at once. ${ENTER_AGAIN}`;
}

/** Whether a value leaves a bracket open as JSON does. A text such as `[draft` does not. */
function isFirstLineOfJson(value: string): boolean {
  if (!JSON_START.test(value) || closingOffset(value) !== null) return false;
  return /^[\s[{]*(?:"|\/[/*]|-?[\d.]+\s*$)/.test(value) || /[[\]{},:]/.test(value.trimEnd().slice(-1));
}

/** The end of the line that closes the JSON. It begins with `value`, and continues in `lines` at `from`. */
function endOfJson(value: string, lines: string, from: number): number {
  const closing = closingOffset(value + lines.slice(from));
  return closing === null ? lines.length : lineEnd(lines, from + Math.max(0, closing - value.length));
}

/** The offset of the bracket that closes the first one; null if it stays open. Strings are skipped. */
function closingOffset(json: string): number | null {
  let depth = 0;
  const stringOrBracket = /"[^"\\]*(?:\\.[^"\\]*)*"?|[[\]{}]/gs;
  while (stringOrBracket.test(json)) {
    const at = stringOrBracket.lastIndex - 1;
    const character = json[at];
    if (character === '{' || character === '[') depth++;
    else if ((character === '}' || character === ']') && --depth === 0) return at;
  }
  return null;
}

function lineEnd(text: string, from: number): number {
  const end = text.indexOf('\n', from);
  return end === -1 ? text.length : end;
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
