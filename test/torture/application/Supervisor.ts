import type { ChildProcess } from 'node:child_process';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { BY_SWC, MOKKA_CLUSTER } from '../../support/processes/programs';
import { StartedProgram, type Ending } from '../../support/processes/StartedProgram';
import { until } from '../../support/until';
import type { Samples, Usage } from './growth';

/** Node.js's arguments for a process that reports its usage. */
export const MEASURED = ['--expose-gc', ...BY_SWC, '-r', join(__dirname, 'preloads', 'reportUsage.ts')];

/** The lines of stderr that are shown for an unasked exit: enough for an error with its stack. */
const LAST_LINES = 15;

/** The time for work that reads a whole log, for each of its logs. A quiet machine needs a tenth of it. */
const MS_A_LOG = 0.3;

type Holds = () => boolean | Promise<boolean>;

/** Owns the processes of a run and their files. The first failure ends all waits, and prevents new processes. */
export class Supervisor {
  private readonly names = new Map<ChildProcess, string>();
  private readonly commands = new Set<ChildProcess>();
  private readonly askedToEnd = new WeakSet<ChildProcess>();
  private readonly failure = new AbortController();
  /** Rejects with the first failure. */
  readonly failed = new Promise<never>((_, reject) => {
    this.failure.signal.addEventListener('abort', () => reject(this.failure.signal.reason as Error));
  });

  /** @param logs those of the history, which {@link untilLogIsRead} allows for */
  constructor(
    readonly folder: string,
    private readonly logs = 0,
  ) {
    // A run that has passed no longer waits for a failure when it ends.
    this.failed.catch(() => undefined);
  }

  /** Aborts at the first failure. */
  get signal(): AbortSignal {
    return this.failure.signal;
  }

  fail(error: unknown): void {
    this.failure.abort(error);
  }

  /** Starts a process, and saves its stderr in NAME.log. The run fails if the process exits unasked. */
  start<T extends { child: ChildProcess }>(name: string, spawn: (env: NodeJS.ProcessEnv) => T): T {
    this.failure.signal.throwIfAborted();
    const started = spawn({ USAGE_FILE: join(this.folder, `${name}.usage`) });
    const { child } = started;
    this.names.set(child, name);
    child.stderr?.on('data', (text: Buffer) => appendFileSync(join(this.folder, `${name}.log`), text));
    child.once('close', (status, signal) => {
      this.names.delete(child);
      if (this.askedToEnd.has(child)) return;
      const lastLines = this.linesOf(`${name}.log`).slice(-LAST_LINES).join('\n');
      this.fail(new Error(`${name} exited unasked, with ${String(signal ?? status)}:\n${lastLines}`));
    });
    return started;
  }

  /** Starts today's `mokka-cluster`. Unlike other processes, it may exit, and gives no samples. */
  startCommand(words: readonly string[], env: NodeJS.ProcessEnv): StartedProgram {
    this.failure.signal.throwIfAborted();
    const program = new StartedProgram([process.execPath, ...MOKKA_CLUSTER, ...words], { env });
    const { child } = program;
    this.commands.add(child);
    child.once('close', () => this.commands.delete(child));
    return program;
  }

  /** Waits for the end of a command, and saves what it has printed in commands.log. */
  async endOf(program: StartedProgram): Promise<Ending> {
    const words = program.child.spawnargs.slice(2).join(' ');
    await this.untilLogIsRead(`${words} ends`, () => !this.commands.has(program.child));
    appendFileSync(
      join(this.folder, 'commands.log'),
      `${new Date().toISOString()} ${words}\n${program.printed}`,
    );
    return program.ended;
  }

  /** The stdout of a command that must succeed without a warning. */
  async outputOf(words: readonly string[], env: NodeJS.ProcessEnv): Promise<string> {
    const { status, stdout, stderr } = await this.endOf(this.startCommand(words, env));
    if (status === 0 && stderr === '') return stdout;
    throw new Error(`${words.join(' ')} ended with ${String(status)}: ${stdout}${stderr}`);
  }

  /** Ends a process. After SIGTERM, its status must be 0. */
  async stop(child: ChildProcess, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    const name = this.names.get(child) ?? 'a process';
    this.askedToEnd.add(child);
    child.kill(signal);
    await this.until(`${name} exits at ${signal}`, () => !this.names.has(child));
    const ending = child.signalCode ?? child.exitCode;
    if (ending !== (signal === 'SIGTERM' ? 0 : signal))
      throw new Error(`${name} exited at ${signal} with ${String(ending)}`);
  }

  async freeze(child: ChildProcess, ms: number): Promise<void> {
    child.kill('SIGSTOP');
    await this.pause(ms);
    child.kill('SIGCONT');
  }

  pause(ms: number): Promise<void> {
    return delay(ms, undefined, { signal: this.failure.signal });
  }

  until(what: string, holds: Holds, seen?: () => string): Promise<void> {
    return this.within(SERVES_WITHIN_MS, what, holds, seen);
  }

  /** Like `until`, for something that may have to read or copy the whole history. */
  untilLogIsRead(what: string, holds: Holds, seen?: () => string): Promise<void> {
    return this.within(SERVES_WITHIN_MS + this.logs * MS_A_LOG, what, holds, seen);
  }

  requestSamples(): void {
    for (const [child] of this.measured) child.kill('SIGUSR2');
  }

  /** The samples of the running processes. */
  samples(): Samples {
    const read = (name: string): Usage[] => this.recordsOf(`${name}.usage`);
    return new Map(
      this.measured
        .map(([, name]) => name)
        .sort()
        .map((name) => [name, read(name)]),
    );
  }

  /** The whole lines of a file in the run's folder. */
  linesOf(name: string): string[] {
    const file = join(this.folder, name);
    return existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : [];
  }

  /** The same for a file with lines of JSON. */
  recordsOf<Item>(name: string): Item[] {
    return this.linesOf(name).map((line) => JSON.parse(line) as Item);
  }

  async end(): Promise<void> {
    this.fail(new Error('the run is over'));
    const left = (): ChildProcess[] => [...this.names.keys(), ...this.commands];
    for (const child of left()) child.kill('SIGKILL');
    await until(SERVES_WITHIN_MS, 'all processes end', () => left().length === 0 || undefined);
  }

  private get measured(): [ChildProcess, string][] {
    return [...this.names].filter(([{ spawnfile }]) => spawnfile === process.execPath);
  }

  private async within(ms: number, what: string, holds: Holds, seen?: () => string): Promise<void> {
    const poll = async (): Promise<true | undefined> => {
      this.failure.signal.throwIfAborted();
      return (await holds()) || undefined;
    };
    await until(ms, what, poll, seen);
  }
}
