/** Runs `npm run bench` for the file that imports this. Each test gets a new directory, and its runs end with it. */
import { BY_TS_NODE, QUICK_START } from '../../support/processes/programs';
import { StartedProgram, type Ending } from '../../support/processes/StartedProgram';
import { temporaryFolder } from '../../support/temporaryFolder';

const runs = new Set<StartedProgram>();
export let directory: string;

beforeEach(() => {
  directory = temporaryFolder();
});

afterEach(() => {
  for (const run of runs) run.child.kill('SIGTERM');
});

export function startBench(...args: string[]): StartedProgram {
  const command = [process.execPath, ...BY_TS_NODE, 'scripts/bench.ts', '--dir', directory, ...args];
  const env = { ...process.env, NODE_OPTIONS: `--require ${JSON.stringify(QUICK_START)}` };
  const run = new StartedProgram(command, { env });
  runs.add(run);
  void run.ended.then(() => runs.delete(run));
  return run;
}

export function bench(...args: string[]): Promise<Ending> {
  return startBench(...args).ended;
}

export function rowsOf(stdout: string): Record<string, unknown>[] {
  return stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Record<string, unknown>);
}

export const TINY = ['--inflight', '8', '--seconds', '0.5', '--warmup', '0.1', '--json'];

/** Enough for the rows beside those of peers, and faster to start than three nodes. */
export const ONE_NODE_ONCE = ['--size', '1', '--rounds', '1'];

/** The notes of a bench on the parts that it could not run. */
export const errorsIn = (stderr: string): string[] =>
  stderr.split('\n').filter((line) => line.includes('bench:'));
