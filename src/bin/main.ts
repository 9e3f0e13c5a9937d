/** Connects {@link runProgram} with this process. */
import { once } from 'node:events';
import { isatty } from 'node:tty';
import { ProgressLine } from '../system/ProgressLine';
import { watchOutput } from '../cli/process/stdout';
import { shellStyle } from '../prompt/render/render';
import type { Shell } from '../cli/shell/Program';
import { packageVersion } from '../system/packageVersion';
import { runtimeAdvice } from '../system/runtime';
import { findProgram } from './programs';
import { runProgram } from './runProgram';

const { env, stdout, stderr } = process;
const args = process.argv.slice(2);

const shell: Shell = {
  env,
  style: shellStyle(stdout, env),
  out: (line) => void stdout.write(`${line}\n`),
  write: (text) => void stdout.write(text),
  err: (line) => void stderr.write(`${line}\n`),
  errIsTerminal: stderr.isTTY,
  outIsTerminal: stdout.isTTY,
  progress: new ProgressLine(),
  drained: async (signal) => {
    if (stdout.writableNeedDrain) await once(stdout, 'drain', { signal });
  },
  ...(isatty(0) &&
    stderr.isTTY && {
      ask: async (question, signal) =>
        (await import('../cli/process/askAtTerminal')).askAtTerminal(question, signal),
    }),
  catchSignals: () => {
    const caught = new AbortController();
    for (const name of ['SIGINT', 'SIGTERM']) process.on(name, () => caught.abort());
    return caught.signal;
  },
};

const listed = findProgram(args[0]);
if (listed?.serves !== true) watchOutput();
else for (const stream of [stdout, stderr]) stream.on('error', () => undefined);
// A closed stdout ends the process at once, which would leave the progress line on the terminal.
process.once('exit', () => shell.progress.clear());
// Bun and Deno are not refused at the start, because some programs work there.
process.once('exit', (status) => {
  const advice = runtimeAdvice();
  if (status !== 0 && listed?.local !== undefined && advice !== null) shell.err(`note: ${advice}`);
});

if (args[0] === '--version') shell.out(packageVersion());
else void runProgram(args, shell).then((status) => (process.exitCode = status));
