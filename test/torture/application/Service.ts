import type { ChildProcess } from 'node:child_process';
import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import { LAST_VERSION } from '../../released/lastPackage';
import { StartedProgram } from '../../support/processes/StartedProgram';
import type { Release, Version } from './releases';
import { MEASURED, type Supervisor } from './Supervisor';

/** A program in the folder `programs`. */
export type ProgramName = 'shop' | 'mailer' | 'sales' | 'billing' | 'clerk' | 'reminder' | 'audit' | 'desk';

/**
 * Both shops, clerks and desks work. Of the other programs, one instance works, and the second waits to take
 * over.
 */
export const INSTANCES = [0, 1];

/** How to start an instance, and the line that it prints once it handles SIGTERM. */
export interface Launch {
  readonly command: readonly string[];
  readonly started: string;
  readonly env?: NodeJS.ProcessEnv;
}

/** Starts a program in the folder `programs` with the client of a release. */
export function launchOf(name: ProgramName, { folder, programs }: Release): Launch {
  return {
    command: [process.execPath, ...MEASURED, join(programs, `${name}.ts`)],
    started: `started with ${realpathSync(join(folder, 'dist', 'client', 'index.js'))}`,
  };
}

/** The instances of one program. */
export class Service {
  private readonly instances: ChildProcess[] = [];
  private readonly versions: Version[] = [];

  constructor(
    readonly name: string,
    private readonly supervisor: Supervisor,
    private readonly launch: (version: Version, instance: number) => Launch,
    private readonly env: NodeJS.ProcessEnv,
  ) {}

  /** Chooses the release whose client an instance uses from its next start on. */
  install(instance: number, version: Version): void {
    this.versions[instance] = version;
  }

  processOf(instance: number): ChildProcess {
    const child = this.instances[instance];
    if (child === undefined) throw new Error(`${this.name}-${instance} was not started`);
    return child;
  }

  /** Resolves when the new process handles SIGTERM. */
  async start(instance: number): Promise<void> {
    const { supervisor } = this;
    const name = `${this.name}-${instance}`;
    const { command, started, env: own } = this.launch(this.versions[instance] ?? LAST_VERSION, instance);
    const program = supervisor.start(
      name,
      (env) =>
        new StartedProgram(command, {
          cwd: supervisor.folder,
          env: { ...process.env, ...this.env, ...own, ...env },
        }),
    );
    this.instances[instance] = program.child;
    await supervisor.until(
      `${name} has ${started}`,
      () => program.lines.includes(started),
      () => program.printed,
    );
  }

  async startAll(): Promise<void> {
    await Promise.all(INSTANCES.map((instance) => this.start(instance)));
  }

  async stopAll(): Promise<void> {
    await Promise.all(this.instances.map((child) => this.supervisor.stop(child, 'SIGTERM')));
  }
}
