import { nearestName } from './nearestName';

/** The programs of `mokka-cluster`. They run at a shell; a prompt only knows their names, to say so. */
export const PROGRAM_NAMES = [
  'start',
  'node',
  'gen-keys',
  'token',
  'health',
  'members',
  'add_member',
  'remove_member',
  'replace_member',
  'backup',
  'restore',
  'verify',
] as const;

export type ProgramName = (typeof PROGRAM_NAMES)[number];

/** The first words of lines that the manual shows for a shell. */
const SHELL_WORDS = ['npx', 'npm', 'mokka-cluster'];

/** Longer words are not compared with the names. */
const NAME_LENGTH_MAX = 32;

/** Whether `mokka-cluster` has a program of this name. */
export function isProgram(word: string): boolean {
  return PROGRAM_NAMES.some((name) => name === word);
}

/** Advice for a word that is meant for a shell, or is similar to a program and to none of `commands`; otherwise null. */
export function shellAdvice(word: string, commands: readonly string[]): string | null {
  if (SHELL_WORDS.includes(word)) return 'type this line at a shell, not at the prompt of a node';
  if (word.length > NAME_LENGTH_MAX) return null;
  // A slip in a command is more likely than one in a program.
  if (!isProgram(word) && nearestName(word, commands) !== null) return null;
  const program = nearestName(word, PROGRAM_NAMES);
  return program === null ? null : `${program} is a program: run npx mokka-cluster ${program} at a shell`;
}
