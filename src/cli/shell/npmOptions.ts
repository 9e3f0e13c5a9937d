/**
 * npm takes all options before `--` for itself, and passes them on as variables, npm_config_NAME. A program
 * must not run without them: it would use another file or node, or drop a condition.
 */

/** npm's own options and settings. Without ours of the same name, a program does no harm. */
const OF_NPM = ['prefix', 'progress', 'yes', 'force'];

/** Values that only npm's own settings have: false or none, a scope of packages, and certificates. */
const SETTING = /^(null|@[\w.-]+)?$|-----BEGIN /;

/** The options of npm that ours are short for. */
const EXPANDED: Readonly<Record<string, string>> = { to: 'token-description' };

/**
 * The message for the first option that npm took; null if it took none.
 *
 * @param missing the program's options that its arguments lack
 */
export function whyNpmTookOptions(missing: readonly string[], env: NodeJS.ProcessEnv): string | null {
  const script = env['npm_lifecycle_event'];
  const isSet = (name = ''): boolean => !SETTING.test(env[`npm_config_${name.replaceAll('-', '_')}`] ?? '');
  const taken = missing.find((name) => !OF_NPM.includes(name) && (isSet(name) || isSet(EXPANDED[name])));
  if (script === undefined || taken === undefined) return null;
  const npm = script === 'npx' ? 'npm exec' : `npm run ${script}`;
  return `npm took --${taken} for itself, or has it as a setting: put -- before the arguments, as in ${npm} -- … --${taken}`;
}
