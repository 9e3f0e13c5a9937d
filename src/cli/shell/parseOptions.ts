import { parseArgs } from 'node:util';
import { requireWorkingDirectory } from '../../config/input/workingDirectory';
import { toError } from '../../shared/errors';
import { badArgument } from '../../shared/requestErrors';

/** Options by their names. --help shows each as `--name VALUE  help`. */
export type Options = Readonly<Record<string, Option>>;

interface Option {
  readonly type: 'string' | 'boolean';
  /** Whether the option may be repeated. Its values are then a list. */
  readonly multiple?: true;
  readonly value?: string;
  readonly help?: string;
}

/** The options that were given. */
export type Values<O extends Options> = {
  readonly [Name in keyof O]?: O[Name] extends { multiple: true }
    ? string[]
    : { string: string; boolean: boolean }[O[Name]['type']];
};

/**
 * Splits arguments into options and positional arguments. Knows -h and --help by itself. An option with a
 * value may only be given once, since nobody knows which of two values is meant. One with `multiple` takes
 * them all.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function parseOptions<O extends Options>(
  args: readonly string[],
  own: O,
  allowPositionals = true,
): { values: Values<O>; words: string[]; wantsHelp: boolean } {
  const options = { ...own, help: { type: 'boolean', short: 'h' } } as Options;
  let parsed;
  try {
    parsed = parseArgs({ args: [...args], options, allowPositionals, tokens: true });
  } catch (thrown) {
    const message = toError(thrown).message.replaceAll('\n', ' ').replace(/\.$/, '');
    // The example in this hint of Node.js lacks a quote.
    throw badArgument(`${message.replace(/, as in '-- .*/, '')}; see --help`);
  }
  const seen = new Set<string>();
  for (const token of parsed.tokens) {
    if (token.kind !== 'option' || token.value === undefined || own[token.name]?.multiple === true) continue;
    if (seen.has(token.name)) throw badArgument(`--${token.name} is given twice: give it once`);
    seen.add(token.name);
  }
  const { values, positionals } = parsed;
  return { values: values as Values<O>, words: positionals, wantsHelp: 'help' in values };
}

/** The arguments that may be options: those before `--`. */
export function optionWords(args: readonly string[]): readonly string[] {
  return args.includes('--') ? args.slice(0, args.indexOf('--')) : args;
}

/** Whether unparsed arguments have an option, with or without a value. */
export function hasOption(args: readonly string[], name: string): boolean {
  return optionWords(args).some((word) => word === `--${name}` || word.startsWith(`--${name}=`));
}

/**
 * The only positional argument of a program that takes a file.
 *
 * @throws RequestError BAD_ARGUMENT; StartError BAD_CONFIG
 */
export function oneFile([file = '', ...others]: readonly string[], usage: string): string {
  if (file === '' || others.length > 0)
    throw badArgument(`expected one file name: npx mokka-cluster ${usage}`);
  if (file !== '-') requireWorkingDirectory(file);
  return file;
}
