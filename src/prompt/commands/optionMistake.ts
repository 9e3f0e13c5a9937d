/** Explains a refused line by an option that its command lacks, or takes in another position. */
import type { Command } from './Command';

/** The words of a line. A key in double quotes is one word. */
const WORD = /"(?:[^"\\]|\\.)*"|[^ ]+/g;
const OPTION = /^--?[a-z][\w-]{0,31}(?==|$)/i;

/** Characters of a line that are searched for options. The longest key fits, with all options. */
const SEARCHED_LENGTH_MAX = 4096;

/** The options of every command at a shell. */
const SHELL_OPTIONS = ['--json', '--node', '--url', '--token-file', '--ca'];

/** The message for the first wrong option in the text after a command's name; null if there is none. */
export function optionMistake(command: Command, text: string): string | null {
  const { flags = [], valued = [], comeLast = false, wordsBeforeValue = Infinity } = command.options ?? {};
  const words = [...(text.slice(0, SEARCHED_LENGTH_MAX).match(WORD) ?? [])];
  let lastOption: string | null = null;
  let positionals = 0;
  while (positionals < wordsBeforeValue) {
    const word = words.shift();
    if (word === undefined || word === '--') break;
    const option = OPTION.exec(word)?.[0];
    if (option === undefined) {
      if (comeLast && lastOption !== null)
        return `put ${lastOption} after the other arguments: ${command.usage}`;
      positionals++;
    } else if (flags.includes(option) || valued.includes(option)) {
      lastOption = option;
      if (valued.includes(word)) words.shift();
    } else return unknownOption(command, option);
  }
  return null;
}

function unknownOption({ name, usage, options }: Command, option: string): string {
  if (SHELL_OPTIONS.includes(option))
    return `${option} only works at a shell: see npx mokka-cluster ${name} --help`;
  const keyAdvice = usage.includes('KEY') ? '; if it is the key, put it in double quotes' : '';
  const advice = options?.advice ?? `help ${name} explains it`;
  return `${name} has no option ${option} here: ${usage}; ${advice}${keyAdvice}`;
}
