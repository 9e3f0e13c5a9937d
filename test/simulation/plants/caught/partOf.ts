import { readdirSync } from 'node:fs';
import { basename, dirname } from 'node:path';

/**
 * The cases of one test file. Files whose names differ only in their numbers take the cases in turn.
 *
 * When a file takes more than two minutes, add a copy of it with the next number.
 */
export function partOf<T>(cases: readonly T[], file: string): T[] {
  const withoutNumber = (name: string): string => name.replace(/\d+/, '');
  const own = basename(file);
  const parts = readdirSync(dirname(file))
    .filter((name) => withoutNumber(name) === withoutNumber(own))
    .sort();
  return cases.filter((_, at) => parts[at % parts.length] === own);
}
