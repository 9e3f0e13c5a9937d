import { setTimeout as delay } from 'node:timers/promises';
import { transformFileSync } from '@swc/core';
import { StartedProgram } from '../../support/processes/StartedProgram';
import { examplePath } from './examples';

const RESTART_MS = 200;

/** The command of an example without arguments. It is compiled here, because ts-node would add a second to each start. */
export function compiled(name: string): string[] {
  return [process.execPath, '-e', codeOf(name)];
}

/** An example as JavaScript, with the examples that it imports. */
function codeOf(name: string): string {
  const options = { swcrc: false, jsc: { target: 'es2022' }, module: { type: 'commonjs' } } as const;
  return transformFileSync(examplePath(name), options).code.replaceAll(
    /require\("\.\/(\w+)"\)/g,
    (_, imported: string) => `((exports) => { ${codeOf(`${imported}.ts`)}; return exports; })({})`,
  );
}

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
