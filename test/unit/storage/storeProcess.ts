import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { z } from 'zod';
import { BY_SWC } from '../../support/processes/programs';
import { StartedProgram } from '../../support/processes/StartedProgram';

const CHILD = join(__dirname, 'storeChild.ts');

const line = z.union([
  z.strictObject({ opened: z.literal(true) }),
  z.strictObject({ code: z.string(), message: z.string(), cause: z.string().nullable() }),
]);

/** A child's output, and how it ended. */
export interface Outcome {
  readonly lines: readonly z.infer<typeof line>[];
  readonly status: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stderr: string;
}

/** Runs {@link CHILD} to its end. `fileBytesMax`: the longest file that it may write, rounded down to whole KiB. */
export async function runStore(
  task: 'open' | 'read' | 'fill' | 'calls',
  directories: readonly string[],
  { file = '', fileBytesMax = 0 } = {},
): Promise<Outcome> {
  const args = [...BY_SWC, CHILD, task, file, ...directories];
  const program = [process.execPath, ...args];
  const started = new StartedProgram(fileBytesMax === 0 ? program : withFileLimit(fileBytesMax, program));
  const { status, signal, stderr } = await started.ended;
  return { lines: started.lines.map((text) => line.parse(JSON.parse(text))), status, signal, stderr };
}

/** Shells differ in the unit of `ulimit -f`. That of bash is 1024 bytes in every version, outside its POSIX mode. */
function withFileLimit(bytes: number, program: readonly string[]): string[] {
  const limit = `set +o posix && ulimit -f ${Math.floor(bytes / 1024)}`;
  return ['bash', '-c', `${limit} && exec "$0" "$@"`, ...program];
}

/** Starts a child that appends until it is killed, and says after each call how far it is. */
export function startAppending(directory: string): StartedProgram {
  return new StartedProgram([process.execPath, ...BY_SWC, CHILD, 'append', '', directory]);
}

/** Starts a child that opens the store and keeps it; resolves when it has it. */
export async function holdStore(directory: string): Promise<ChildProcess> {
  const holder = new StartedProgram([process.execPath, ...BY_SWC, CHILD, 'hold', '', directory]);
  const { stdout } = holder.child;
  if (stdout === null) throw new Error('no pipe');
  const ended = holder.ended.then(({ stderr }) =>
    Promise.reject(new Error(`the child ended before it had the store: ${stderr}`)),
  );
  while (holder.lines.length === 0) await Promise.race([once(stdout, 'data'), ended]);
  line.parse(JSON.parse(holder.lines[0] ?? ''));
  return holder.child;
}
