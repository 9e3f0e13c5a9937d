import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { StartedProgram } from '../../support/processes/StartedProgram';
import { MEASURED, type Supervisor } from './Supervisor';

/** A program in the folder `programs`. */
export type ProgramName = 'shop' | 'mailer' | 'sales' | 'billing';

/** Both shops work. Of the other programs, one instance works, and the second waits to take over. */
export const INSTANCES = [0, 1];

/** The instances of one program. */
export class Service {
  private readonly instances: ChildProcess[] = [];

  constructor(
    readonly name: ProgramName,
    private readonly supervisor: Supervisor,
    private readonly env: NodeJS.ProcessEnv,
  ) {}

  processOf(instance: number): ChildProcess {
    const child = this.instances[instance];
    if (child === undefined) throw new Error(`${this.name}-${instance} was not started`);
    return child;
  }

  /** Resolves when the new process handles SIGTERM. */
  async start(instance: number): Promise<void> {
    const { supervisor } = this;
    const name = `${this.name}-${instance}`;
    const command = [process.execPath, ...MEASURED, join(__dirname, 'programs', `${this.name}.ts`)];
    const program = supervisor.start(
      name,
      (env) =>
        new StartedProgram(command, { cwd: supervisor.folder, env: { ...process.env, ...this.env, ...env } }),
    );
    this.instances[instance] = program.child;
    await supervisor.until(`${name} starts`, () => program.lines.includes('started'));
  }

  async startAll(): Promise<void> {
    await Promise.all(INSTANCES.map((instance) => this.start(instance)));
  }

  async stopAll(): Promise<void> {
    await Promise.all(this.instances.map((child) => this.supervisor.stop(child, 'SIGTERM')));
  }
}
