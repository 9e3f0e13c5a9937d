/** Parses and checks the arguments of a program. */
import { parseArgs } from 'node:util';
import { requireWorkingDirectory } from '../../config/input/workingDirectory';
import { RequestError } from '../../errors';
import { nearestName, spaceAdvice } from '../commands/suggestions';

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
  unknownAdvice = 'see --help',
): { values: Values<O>; words: string[]; wantsHelp: boolean } {
  const help = { type: 'boolean', short: 'h' } as const;
  const options: Options = { ...own, help };
  const { values, positionals, tokens } = parseArgs({
    args: [...args],
    options,
    strict: false,
    tokens: true,
  });
  const seen = new Set<string>();
  for (const token of tokens) {
    if (token.kind !== 'option') continue;
    const { name, rawName, value, inlineValue } = token;
    if (!Object.hasOwn(options, name)) {
      const nearest = nearestOption(name, Object.keys(options));
      const advice =
        spaceAdvice(rawName) ?? (nearest === null ? unknownAdvice : `did you mean --${nearest}?`);
      throw badArgument(`unknown option '${rawName}': ${advice}`);
    }
    if (options[name]?.type === 'boolean') {
      if (value !== undefined) throw badArgument(`--${name} does not take a value`);
      continue;
    }
    if (value === undefined) throw badArgument(`--${name} needs a value`);
    if (!inlineValue && /^-./s.test(value))
      throw badArgument(`--${name} needs a value: if it begins with a dash, write --${name}=VALUE`);
    if (seen.has(name) && options[name]?.multiple !== true)
      throw badArgument(`--${name} is given twice: give it once`);
    seen.add(name);
  }
  return { values: values as Values<O>, words: positionals, wantsHelp: 'help' in values };
}

/** Finds a similar option. nearestName expects underscores in names. */
function nearestOption(name: string, names: readonly string[]): string | null {
  const nearest = nearestName(
    name,
    names.map((each) => each.replaceAll('-', '_')),
  );
  return nearest?.replaceAll('_', '-') ?? null;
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

export function badArgument(message: string): RequestError {
  return new RequestError('BAD_ARGUMENT', message);
}
