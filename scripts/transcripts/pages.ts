import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

/** Reads the pages, and reads and replaces the transcripts in them. */

const ROOT = resolve(__dirname, '..', '..');

/** The text of each page for users and developers, by its path in the repository. */
export function readPages(): Map<string, string> {
  const docs = readdirSync(join(ROOT, 'docs')).filter((name) => name.endsWith('.md'));
  const paths = ['README.md', ...docs.sort().map((name) => `docs/${name}`)];
  return new Map(paths.map((path) => [path, readFileSync(join(ROOT, path), 'utf8')]));
}

/** A fenced block of a page that shows what a command prints: an HTML comment names it. */
const BLOCK = /(<!-- transcript: (?<name>[a-z0-9-]+) -->\n\n?```console\n)(?<text>[^]*?)(\n```\n)/g;

/** The transcripts of a page, by name. */
export function transcriptsOf(page: string): Map<string, string> {
  return new Map(
    [...page.matchAll(BLOCK)].map(({ groups }) => [groups?.['name'] ?? '', groups?.['text'] ?? '']),
  );
}

/** The page with these transcripts in place of its own. @throws Error if one of its blocks was not recorded. */
export function withTranscripts(page: string, recorded: ReadonlyMap<string, string>): string {
  return page.replace(BLOCK, (_block, start: string, name: string, _text: string, end: string) => {
    const text = recorded.get(name);
    if (text === undefined) throw new Error(`no command is recorded for the block ${name}`);
    return `${start}${text}${end}`;
  });
}
