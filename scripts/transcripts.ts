/**
 * `npm run transcripts`: runs the commands that the pages in docs show, in real terminals and temporary
 * directories, and writes their output into the pages. It also takes the page's screenshots. Needs tmux, and
 * chromium for those. Status 1 when a command does not do what its page shows.
 */
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join, resolve } from 'node:path';
import { takeNoArguments } from '../src/cli/shell/scriptUsage';
import { toError } from '../src/shared/errors';
import { CHROMIUM } from './transcripts/chromium';
import { transcriptsOf, withTranscripts, readPages } from './transcripts/pages';
import { record } from './transcripts/record';
import { takeScreenshots } from './transcripts/screenshot';
import { hasTerminals } from './transcripts/Terminal';

const ROOT = resolve(__dirname, '..');
const PICTURES = 'docs/pictures';

/** The pages show the default ports. */
const PORTS = { terminals: 2000, failover: 2010, pipe: 2020 };

async function main(): Promise<void> {
  if (!hasTerminals()) throw new Error('tmux is not installed: it gives the commands a terminal');
  for (const start of Object.values(PORTS))
    for (const port of [start, start + 1, start + 2]) await checkFree(port);
  const recorded = await record(PORTS);
  for (const [path, text] of readPages())
    if (transcriptsOf(text).size > 0) writeFileSync(join(ROOT, path), withTranscripts(text, recorded));
  console.log(`wrote ${recorded.size} transcripts`);
  if (CHROMIUM === null) console.error(`chromium is not installed, so ${PICTURES} is unchanged`);
  else await takeScreenshots(PORTS.terminals, join(ROOT, PICTURES));
}

function checkFree(port: number): Promise<void> {
  return new Promise((free, taken) => {
    const server = createServer()
      .once('error', () => taken(new Error(`port ${port} is taken: stop what listens there`)))
      .listen(port, '127.0.0.1', () => server.close(() => free()));
  });
}

takeNoArguments(
  'npm run transcripts: runs the commands that the pages in docs show, and writes their output into the pages',
);
main().catch((thrown: unknown) => {
  console.error(`transcripts: ${toError(thrown).message}`);
  process.exitCode = 1;
});
