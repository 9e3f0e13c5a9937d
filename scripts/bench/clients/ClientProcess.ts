import { spawn, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { ROOT } from '../cluster/BenchNode';
import { requestLoad } from '../load/runLoad';
import { SILENCE_MS_MAX, type Load, type LoadResult, type OnProgress } from '../load/load';
import type { RunLife } from '../RunLife';
import type { Target, ToClient } from './Client';

const PROGRAM = ['-r', 'ts-node/register', join(__dirname, 'clientMain.ts')];

/** A system's client in a new process, so that no system finds the heap or the compiled code of another. */
export class ClientProcess {
  readonly process: ChildProcess;
  readonly ended: Promise<void>;

  constructor(
    private readonly system: string,
    private readonly target: Target,
    life: RunLife,
  ) {
    this.process = spawn(process.execPath, PROGRAM, {
      cwd: ROOT,
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    });
    life.track(this.process, {});
    this.process.once('error', (error) => life.fail(error));
    this.ended = new Promise((resolve) => this.process.once('close', () => resolve()));
  }

  /** @throws Error when the load fails, or is not over long after its time: some clients wait for ever. */
  async run(load: Load, onProgress: OnProgress): Promise<LoadResult> {
    const name = `the client of ${this.system}`;
    const message: ToClient = { target: this.target, load };
    const plannedMs = 'measureMs' in load.length ? load.length.warmupMs + load.length.measureMs : 0;
    let timer: NodeJS.Timeout | undefined;
    const overdue = new Promise<never>((_, reject) => {
      const error = new Error(`${name} is not done ${SILENCE_MS_MAX / 1000} s after the end of its load`);
      timer = setTimeout(() => reject(error), plannedMs + SILENCE_MS_MAX);
    });
    return Promise.race([requestLoad(this, name, message, onProgress), overdue]).finally(() =>
      clearTimeout(timer),
    );
  }

  async end(): Promise<void> {
    this.process.kill('SIGKILL');
    await this.ended;
  }
}
