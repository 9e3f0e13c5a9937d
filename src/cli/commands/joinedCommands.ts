/** Some editors and spreadsheets on a Mac end lines with CR alone. */
export const ONLY_CR = 'CR alone ends no line: save the commands with LF or CRLF as line ends';

const SEMICOLON = 'a semicolon separates nothing: put each command on its own line, and spaces between words';

/** Finds out why a line has several commands, or none that can be read. It only gives advice, and splits no line. */
export class JoinedCommands {
  private readonly afterCr: RegExp;
  private readonly afterSemicolon: RegExp;

  /** `names`: of the commands, in letters, digits and `_`. */
  constructor(names: readonly string[]) {
    const command = `[ \\t]*(?:${names.join('|')})(?![^ \\t;\\r])`;
    this.afterCr = new RegExp(`\\r${command}`);
    this.afterSemicolon = new RegExp(`;${command}`);
  }

  /** Whether a command follows a CR in this text. */
  followCr(text: string): boolean {
    return this.afterCr.test(text);
  }

  /** A warning for a stored log that seems to contain further commands, or the end of one; null for any other log. */
  warningFor(key: string, value: string): string | null {
    const stored = 'the rest of the line was stored as one value, and no command in it was run';
    if (this.followCr(value)) return `${stored}; ${ONLY_CR}`;
    if (this.afterSemicolon.test(value)) return `${stored}; ${SEMICOLON}`;
    if (this.afterSemicolon.test(key))
      return `the command after the semicolon is part of the key; ${SEMICOLON}`;
    return value.endsWith(';') ? 'the semicolon is part of the value: a command ends with its line' : null;
  }
}

/** The likely cause if this text could not be read as a command or its arguments; null: it has no wrong separator. */
export function separatorAdvice(text: string): string | null {
  if (text.includes('\r')) return ONLY_CR;
  return text.includes(';') ? SEMICOLON : null;
}
