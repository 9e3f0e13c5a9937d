/**
 * Guesses what a user meant: a mistyped name, a program of the shell typed at a prompt, or several commands
 * in one line. The guesses only go into messages.
 */

/** The shortest beginning of a name that is completed, in letters. */
const BEGINNING_MIN = 3;

/** The name that a word most likely means; null when none is similar. */
export function nearestName(word: string, names: readonly string[]): string | null {
  const plain = word.toLowerCase().replaceAll('-', '_');
  const distanceMax = Math.max(1, Math.floor(plain.length / 3));
  const near = names
    .map((name) => ({ name, slips: editDistance(plain, name) }))
    .filter(({ slips }) => slips <= distanceMax && slips < plain.length)
    .sort((one, other) => one.slips - other.slips)[0];
  if (near !== undefined) return near.name;
  const begun = plain.length < BEGINNING_MIN ? [] : names.filter((name) => name.startsWith(plain));
  return begun[0] ?? null;
}

/**
 * The number of letters that are missing, surplus, wrong, or swapped with the next one (optimal string
 * alignment distance).
 */
function editDistance(one: string, other: string): number {
  const rows = [Array.from({ length: other.length + 1 }, (_, at) => at)];
  const distance = (row: number, column: number): number => rows[row]?.[column] ?? Infinity;
  for (let row = 1; row <= one.length; row++) {
    const costs = [row];
    rows.push(costs);
    for (let column = 1; column <= other.length; column++) {
      const same = one[row - 1] === other[column - 1];
      const swapped = row > 1 && one[row - 1] === other[column - 2] && one[row - 2] === other[column - 1];
      costs.push(
        Math.min(
          distance(row - 1, column) + 1,
          distance(row, column - 1) + 1,
          distance(row - 1, column - 1) + (same ? 0 : 1),
          swapped ? distance(row - 2, column - 2) + 1 : Infinity,
        ),
      );
    }
  }
  return distance(one.length, other.length);
}

/**
 * The programs of `mokka-cluster`. They run at a shell; a prompt only knows their names, so that it can
 * advise a user who types one there.
 */
const PROGRAM_NAMES = [
  'start',
  'node',
  'gen-keys',
  'token',
  'health',
  'members',
  'add_member',
  'remove_member',
  'replace_member',
  'import',
  'export',
  'hold',
  'consumers',
  'backup',
  'restore',
  'verify',
] as const;

export type ProgramName = (typeof PROGRAM_NAMES)[number];

/** The first words of lines that the manual shows for a shell. */
const SHELL_WORDS = ['npx', 'npm', 'mokka-cluster'];

/** The longest word that is compared with the names of programs, in characters. */
const NAME_LENGTH_MAX = 32;

export function isProgram(word: string): boolean {
  return PROGRAM_NAMES.some((name) => name === word);
}

/**
 * Advice for a word that is meant for a shell, or is similar to a program and to none of `commands`;
 * otherwise null.
 */
export function shellAdvice(word: string, commands: readonly string[]): string | null {
  if (SHELL_WORDS.includes(word)) return 'type this line at a shell, not at the prompt of a node';
  if (word.length > NAME_LENGTH_MAX) return null;
  // A typo in a command is more likely than one in a program.
  if (!isProgram(word) && nearestName(word, commands) !== null) return null;
  const program = nearestName(word, PROGRAM_NAMES);
  return program === null ? null : `${program} is a program: run npx mokka-cluster ${program} at a shell`;
}

/** The advice for lines that end with CR alone, as some editors and spreadsheets on a Mac write them. */
export const ONLY_CR = 'CR alone does not end a line: save the commands with LF or CRLF as line ends';

const SEMICOLON =
  'a semicolon does not separate commands: put each command on its own line, and spaces between words';

/** Tabs and special spaces, also those without width. Copied text may have them in place of plain spaces. */
const OTHER_SPACE = /[^\S \r\n]|[\u180e\u200b\u2060]/;

/**
 * Finds out why a line has several commands, or none that can be read. It only gives advice, and splits no
 * line.
 */
export class JoinedCommands {
  private readonly afterCr: RegExp;
  private readonly afterSemicolon: RegExp;

  /** @param names the names of the commands, which may only contain letters, digits, spaces and `_` */
  constructor(names: readonly string[]) {
    const command = `[ \\t]*(?:${names.join('|')})(?![^ \\t;\\r])`;
    this.afterCr = new RegExp(`\\r${command}`);
    this.afterSemicolon = new RegExp(`;${command}`);
  }

  /** Whether a command follows a CR in this text. */
  followCr(text: string): boolean {
    return this.afterCr.test(text);
  }

  /**
   * A warning for a stored log that seems to contain further commands, or the end of one; null for any other
   * log.
   */
  warningFor(key: string, value: string): string | null {
    const stored = 'the rest of the line was stored as one value, and no command in it was run';
    if (this.followCr(value)) return `${stored}; ${ONLY_CR}`;
    if (this.afterSemicolon.test(value)) return `${stored}; ${SEMICOLON}`;
    if (this.afterSemicolon.test(key))
      return `the command after the semicolon is part of the key; ${SEMICOLON}`;
    return value.endsWith(';') ? 'the semicolon is part of the value: a command ends with its line' : null;
  }
}

/**
 * The likely cause if this text could not be read as a command or its arguments; null: it has no wrong
 * separator.
 */
export function separatorAdvice(text: string): string | null {
  if (text.includes('\r')) return ONLY_CR;
  return text.includes(';') ? SEMICOLON : null;
}

/** Names the first tab or special space of a text; null if it has none. */
export function spaceAdvice(text: string): string | null {
  const space = OTHER_SPACE.exec(text)?.[0];
  if (space === undefined) return null;
  const code = space.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
  const what = space === '\t' ? 'a tab' : `a no-break space or other special space (U+${code})`;
  return `${what} does not separate words: type plain spaces`;
}

/** Replaces each tab and special space. */
export function withPlainSpaces(text: string): string {
  return text.split(OTHER_SPACE).join(' ');
}

/** Advice for a command that only the prompt of a whole cluster has; null for any other word. */
export function clusterAdvice(word: string): string | null {
  return ['kill', 'use'].includes(word)
    ? `${word} N works only at the prompt of npm start, in a terminal`
    : null;
}
