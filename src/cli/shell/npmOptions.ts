/**
 * Finds the options that npm took for itself, as it does with all that come before `--`. A program must not
 * run without them: it would use another file or node than the user named.
 *
 * npm passes them on as variables, npm_config_NAME. It passes on the user's settings in the same way, and
 * those are no mistake. It leaves no trace of --key and --before.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { environmentOf } from '../../system/processes';

/**
 * The npm options to which npm expands ours: npm 10 reads --node, and npm 11 reads --to, as an abbreviation.
 * Our values for both begin with a digit.
 */
const EXPANDED: Readonly<Record<string, string>> = { node: 'node-options', to: 'token-description' };

/**
 * Values that only npm's own settings have: false or none, a scope of packages, and the PEM of `ca` or `key`.
 */
const OF_NPM = /^(null|@[\w.-]+)?$|-----BEGIN /;

/**
 * The message for the first of these options that npm took; null if it took none, or does not run this
 * script.
 *
 * @param words the arguments that the user must type before the option
 */
export function whyNpmTookOptions(
  script: string,
  options: readonly string[],
  env: NodeJS.ProcessEnv,
  words: readonly string[] = [],
): string | null {
  if (env['npm_lifecycle_event'] !== script) return null;
  // npm always passes on a --prefix of its own. If it takes the user's, it runs no script of this package.
  const taken = options
    .filter((name) => name !== 'prefix')
    .find(
      (name) => typedValue(name, env) !== null || /^\d/.test(typedValue(EXPANDED[name] ?? name, env) ?? ''),
    );
  if (taken === undefined) return null;
  const example = ['npm run', script, '--', ...words, `--${taken}`].join(' ');
  return `npm took --${taken} for itself: put -- before the arguments, as in ${example} …`;
}

/** The value of an option on npm's command line; null if it was not there. */
function typedValue(name: string, env: NodeJS.ProcessEnv): string | null {
  const variable = `npm_config_${name.replaceAll('-', '_')}`;
  const value = env[variable] ?? '';
  return OF_NPM.test(value) || isInNpmrc(name, value, env) || isInherited(variable, env) ? null : value;
}

/**
 * Whether npm itself was started with this variable. Only Linux shows that, and only if npm is the parent.
 */
function isInherited(variable: string, env: NodeJS.ProcessEnv): boolean {
  const parent = environmentOf(process.ppid)?.map((line) => Buffer.from(line, 'latin1').toString()) ?? [];
  const has = (name: string): boolean => parent.includes(`${name}=${env[name] ?? ''}`);
  return has(variable) && !has('npm_lifecycle_event');
}

function isInNpmrc(name: string, value: string, env: NodeJS.ProcessEnv): boolean {
  const ofProject = join(env['npm_config_local_prefix'] ?? '', '.npmrc');
  const files = [ofProject, env['npm_config_userconfig'], env['npm_config_globalconfig']];
  return files.flatMap(linesOf).some((line) => {
    const [, key = '', text = 'true'] = /^([\w-]+)(?:\[\])?\s*(?:=\s*(.*))?$/.exec(line.trim()) ?? [];
    const bare = /^(["'])(.*)\1$/.exec(text)?.[2] ?? text.replace(/\s*[;#].*/, '');
    const setting = bare.replace(/\$\{(\w+)\??\}/g, (all, variable: string) => env[variable] ?? all);
    // npm joins the items of a list with empty lines.
    return key.toLowerCase().replaceAll('_', '-') === name && value.split('\n\n').includes(setting);
  });
}

function linesOf(file = ''): string[] {
  try {
    return readFileSync(file, 'utf8').split('\n');
  } catch {
    return [];
  }
}
