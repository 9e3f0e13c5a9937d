import { IS_WINDOWS } from './platform';

/** Quotes a path so that this system's shell reads it as one word. */
export function shellQuote(path: string): string {
  if (/^[\w./-]+$/.test(path)) return path;
  return IS_WINDOWS ? `"${path}"` : `'${path.replaceAll("'", String.raw`'\''`)}'`;
}

/**
 * A line for this system's shell that runs a command with these variables. `quote` is for the values in sh.
 */
export function withVariables(
  command: string,
  variables: Readonly<Record<string, string | number>>,
  quote = shellQuote,
): string {
  const settings = Object.entries(variables).map(([name, value]) => {
    if (IS_WINDOWS) return `set "${name}=${value}" &&`;
    return `${name}=${typeof value === 'number' ? value : quote(value)}`;
  });
  return [...settings, command].join(' ');
}
