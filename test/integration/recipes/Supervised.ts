import { setTimeout as delay } from 'node:timers/promises';
import { StartedProgram } from '../../support/processes/StartedProgram';

const RESTART_MS = 200;

/** A program that is started again whenever it ends, as by systemd. */
export class Supervised {
  /** The stderr of its last run that failed. */
  lastError = '';
  private program: StartedProgram | null = null;
  private isStopped = false;
  private readonly restarts: Promise<void>;

  constructor(command: readonly string[], env: NodeJS.ProcessEnv) {
    this.restarts = this.run(command, env);
  }

  async kill(): Promise<void> {
    this.program?.child.kill('SIGKILL');
    await this.program?.ended;
  }

  /** kill -9, without another start. */
  async stop(): Promise<void> {
    this.isStopped = true;
    await this.kill();
    await this.restarts;
  }

  private async run(command: readonly string[], env: NodeJS.ProcessEnv): Promise<void> {
    while (!this.isStopped) {
      this.program = new StartedProgram(command, { env });
      const { stderr } = await this.program.ended;
      if (stderr !== '') this.lastError = stderr;
      await delay(RESTART_MS);
    }
  }
}
