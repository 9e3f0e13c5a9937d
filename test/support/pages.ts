import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { REPOSITORY } from './repository';

/** The text of a file of the repository. */
export function textOf(file: string): string {
  return readFileSync(join(REPOSITORY, file), 'utf8');
}

/** The text below a heading of a page, up to the next heading of that level. */
export function section(page: string, heading: string): string {
  const [, text] = textOf(page).split(`\n## ${heading}\n`);
  if (text === undefined) throw new Error(`${page} has no section "${heading}"`);
  return text.split('\n## ')[0] ?? '';
}

/** The rows of the table with this title of its first column, as lists of cells. */
export function table(page: string, heading: string, title: string): string[][] {
  const lines = section(page, heading).split('\n');
  const start = lines.findIndex((line) => line.startsWith(`| ${title} `));
  const end = lines.findIndex((line, at) => at > start && !line.startsWith('|'));
  if (start < 0) throw new Error(`"${heading}" of ${page} has no table of "${title}"`);
  return lines.slice(start + 2, end).map((line) =>
    line
      .split('|')
      .slice(1, -1)
      .map((cell) => cell.trim()),
  );
}

/** The cells of a table by the name in its first column, without backquotes. */
export function rows(page: string, heading: string, title: string): Map<string, string[]> {
  return new Map(
    table(page, heading, title).map(([name = '', ...cells]) => [name.replaceAll('`', ''), cells]),
  );
}

/** The text of all source files in these folders. */
export function sources(...folders: string[]): string {
  return folders
    .flatMap((folder) =>
      readdirSync(join(REPOSITORY, folder), { recursive: true, encoding: 'utf8' })
        .filter((name) => name.endsWith('.ts'))
        .map((name) => textOf(join(folder, name))),
    )
    .join('\n');
}

/** The README's examples as one program, for a demo cluster with this START_PORT. */
export function readmeProgram(startPort: number): string {
  const blocks = [...section('README.md', 'From a program').matchAll(/```js\n([^]*?)```/g)];
  return blocks
    .map(([, block]) => block)
    .join('')
    .replace(':2100', `:${startPort + 100}`);
}

/** The blocks of code in this language in a text. */
export function blocksOf(text: string, language: string): string[] {
  return [...text.matchAll(new RegExp('```' + language + '\n([^]*?)```', 'g'))].map(([, code = '']) => code);
}

/** An example below a heading of a page in docs. */
export function example(page: string, heading: string, language: string, nth = 0): string {
  const text = readFileSync(join(REPOSITORY, 'docs', `${page}.md`), 'utf8');
  const below = text.split(`\n## ${heading}\n`)[1]?.split('\n## ')[0] ?? '';
  const code = blocksOf(below, language)[nth];
  if (code === undefined) throw new Error(`"${heading}" has no example in ${language}`);
  return code;
}
