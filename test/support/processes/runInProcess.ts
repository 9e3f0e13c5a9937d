import { runProgram } from '../../../src/bin/runProgram';
import { ProgressLine } from '../../../src/system/ProgressLine';
import type { Shell } from '../../../src/cli/shell/Program';

/** A stream without output is left out. */
export interface Printed {
  readonly status: number;
  readonly stdout?: string;
  readonly stderr?: string;
}

/** Runs `mokka-cluster ARGS…` in the test's own process. */
export async function runInProcess(args: readonly string[], shell: Partial<Shell> = {}): Promise<Printed> {
  const printed: { stdout?: string; stderr?: string } = {};
  const writer = (stream: keyof typeof printed) => (line: string) => {
    printed[stream] = [printed[stream] ?? [], line].flat().join('\n');
  };
  const status = await runProgram(args, {
    env: {},
    style: { columns: 1000, color: false },
    out: writer('stdout'),
    write: writer('stdout'),
    err: writer('stderr'),
    progress: new ProgressLine(),
    drained: () => Promise.resolve(),
    catchSignals: () => new AbortController().signal,
    ...shell,
  });
  return { status, ...printed };
}
