/** Parses a program's options, and finds those that npm has taken for itself. */
import { parseArgs, type ParseArgsConfig } from 'node:util';
import { RequestError, toError } from '../../errors';
import { nearestName } from '../commands/suggestions';

/** The available options of a program. */
type Options = NonNullable<ParseArgsConfig['options']>;

interface Settings<O extends Options> {
  readonly args: readonly string[];
  readonly options: O;
  /** Whether words that are not options are allowed (default false). */
  readonly allowPositionals?: boolean;
}

type Parsed<O extends Options> = ReturnType<
  typeof parseArgs<{ args: string[]; options: O; allowPositionals: boolean; strict: true }>
>;

/**
 * node:util's parseArgs in strict mode, with errors of one line, and a guess for a mistyped option. An option with a
 * value may only be given once, since nobody knows which of two values is meant.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function parseOptions<const O extends Options>({
  args,
  options,
  allowPositionals = false,
}: Settings<O>): Parsed<O> {
  checkOptions(args, options);
  try {
    return parseArgs({ args: [...args], options, allowPositionals, strict: true });
  } catch (cause) {
    throw new RequestError('BAD_ARGUMENT', toError(cause).message.replaceAll('\n', ' '), { cause });
  }
}

function checkOptions(args: readonly string[], options: Options): void {
  const { tokens } = parseArgs({ args: [...args], options, strict: false, tokens: true });
  const withValue = new Set<string>();
  for (const token of tokens) {
    if (token.kind !== 'option') continue;
    if (Object.hasOwn(options, token.name)) {
      if (withValue.has(token.name))
        throw new RequestError('BAD_ARGUMENT', `--${token.name} is given twice: give it once`);
      if (options[token.name]?.type === 'string') withValue.add(token.name);
      continue;
    }
    const nearest = nearestOption(token.name, Object.keys(options));
    const advice = nearest === null ? '--help lists what there is' : `did you mean --${nearest}?`;
    throw new RequestError('BAD_ARGUMENT', `there is no option '${token.rawName}' here: ${advice}`);
  }
}

/** Finds a similar option. nearestName expects underscores in names. */
function nearestOption(name: string, names: readonly string[]): string | null {
  const nearest = nearestName(
    name,
    names.map((each) => each.replaceAll('-', '_')),
  );
  return nearest?.replaceAll('_', '-') ?? null;
}

/**
 * The error message when npm has taken one of a script's options for itself, which happens without `--` before them;
 * null when it has not. The script must not run: without the option it would do something that the user did not ask
 * for.
 */
export function whyNpmTookOptions(
  script: string,
  options: readonly string[],
  env: NodeJS.ProcessEnv,
): string | null {
  if (env['npm_lifecycle_event'] !== script) return null;
  const taken = options.find((name) => isTaken(name, env[`npm_config_${name.replaceAll('-', '_')}`]));
  return taken === undefined
    ? null
    : `npm took --${taken} for itself: write  npm run ${script} -- --${taken} …`;
}

/** `ca` and `key` are also settings of npm, which users may have in their .npmrc. Those hold PEM. */
function isTaken(name: string, value: string | undefined): boolean {
  return value !== undefined && !(['ca', 'key'].includes(name) && /^(null)?$|-----BEGIN /.test(value));
}
