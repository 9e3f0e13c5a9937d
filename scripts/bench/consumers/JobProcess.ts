import { fork, type ChildProcess } from 'node:child_process';
import { on, once } from 'node:events';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import type { Target } from '../clients/Client';
import { ROOT } from '../cluster/BenchNode';
import type { Run } from '../Run';
import type { Job } from './Job';

/** A job that sends nothing for this long is stuck, ms. Millions of events take less. */
const FIGURE_MS_MAX = 600_000;

/** A run with the compiled program of its jobs. */
export interface JobRun extends Run {
  readonly program: string;
}

/** Compiles the program of the jobs. Under ts-node, the compiler's memory would hide that of a consumer. */
export function withJobProgram(run: Run): JobRun {
  const program = join(run.life.temporaryDirectory(run.directory), 'job.cjs');
  buildSync({
    entryPoints: [join(__dirname, 'jobMain.ts')],
    bundle: true,
    platform: 'node',
    outfile: program,
  });
  return { ...run, program };
}

/** A job in a new process. The run fails if that process ends by itself, or is stuck. */
export class JobProcess {
  readonly process: ChildProcess;
  private readonly messages: AsyncIterator<unknown[], undefined>;
  private readonly timer: NodeJS.Timeout;
  private isEnding = false;

  constructor({ program, life }: JobRun, target: Target, job: Job) {
    const fail = (what: string): void =>
      life.fail(new Error(`the job ${job.name} of ${target.client} ${what}`));
    this.process = fork(program, { cwd: ROOT, execArgv: [], stdio: ['ignore', 'ignore', 'inherit', 'ipc'] });
    life.track(this.process, {});
    this.messages = on(this.process, 'message');
    this.timer = setTimeout(() => fail(`has sent nothing for ${FIGURE_MS_MAX / 1000} s`), FIGURE_MS_MAX);
    this.process.once('close', () => {
      clearTimeout(this.timer);
      if (!this.isEnding) fail('has ended too early');
    });
    this.process.send({ target, job });
  }

  /** Runs a job that sends one number. */
  static async result(run: JobRun, target: Target, job: Job): Promise<number> {
    const running = new JobProcess(run, target, job);
    return running.next().finally(() => running.kill());
  }

  /** The next number that the job sends. */
  async next(): Promise<number> {
    this.timer.refresh();
    return Number((await this.messages.next()).value?.[0]);
  }

  async kill(): Promise<void> {
    this.isEnding = true;
    this.process.kill('SIGKILL');
    await once(this.process, 'close');
  }
}
