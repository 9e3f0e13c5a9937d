import { textOf } from '../support/pages';

/** The blocks in this language between a heading of a page, of any level, and the next heading. */
export function blocksOf(page: string, heading: string, language = 'bash'): string[] {
  const text = RegExp(`\n#+ ${heading}\n([^]*?)(\n#+ |$)`).exec(textOf(`docs/${page}`))?.[1];
  if (text === undefined) throw new Error(`${page} has no heading "${heading}"`);
  return [...text.matchAll(RegExp('```' + language + '\n([^]*?)```', 'g'))].map(([, block = '']) => block);
}

/** A script that adds the settings of a block to a cluster.json, with timeouts that emulated nodes can keep. */
export function addSettings(file: string, block: string): string {
  return `node -e '
    const config = JSON.parse(fs.readFileSync("${file}"));
    Object.assign(config, ${block});
    Object.assign(config.settings, { heartbeat: 500, electionTimeout: 3000 });
    fs.writeFileSync("${file}", JSON.stringify(config));'`;
}
