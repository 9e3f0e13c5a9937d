import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The page with the tables of all variables and fields of cluster.json. Only it gives their units and ranges. */
const PAGE = 'docs/configuration.md';

/** Columns that programs and their users count on; the others explain. */
const COLUMNS = ['unit', 'default', 'range'];

/** The variables of a node's environment, and the fields of a cluster.json. */
export function configurationLines(clone: string): string[] {
  const lines: string[] = [];
  let head: readonly string[] = [];
  for (const line of readFileSync(join(clone, PAGE), 'utf8').split('\n')) {
    const cells = line
      .split('|')
      .slice(1, -1)
      .map((cell) => cell.trim().replaceAll('`', ''));
    if (cells.length === 0 || head.length === 0) head = cells;
    else if (!/^-+$/.test(cells[0] ?? '')) lines.push(rowLine(head, cells));
  }
  return lines;
}

/** The first column has the names; its title says of what, as in `in settings.http`. */
function rowLine(
  [title = '', ...columns]: readonly string[],
  [name = '', ...cells]: readonly string[],
): string {
  const limits = columns.flatMap((column, at) =>
    COLUMNS.includes(column) ? [`${column}: ${cells[at] ?? ''}`] : [],
  );
  const kind = title === 'variable' ? 'environment' : 'cluster.json';
  const path = title.startsWith('in ') ? `${title.slice(3)}.${name}` : name;
  return `${kind} ${path} ${limits.length === 0 ? '' : `(${limits.join('; ')})`}`;
}
