import type { ChildProcess } from 'node:child_process';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { BY_SWC } from '../../support/processes/programs';
import { until } from '../../support/until';
import type { Samples, Usage } from './growth';

/** Node.js's arguments for a process that reports its usage. */
export const MEASURED = ['--expose-gc', ...BY_SWC, '-r', join(__dirname, 'preloads', 'reportUsage.ts')];

/** The lines of stderr that are shown for an unasked exit: enough for an error with its stack. */
const LAST_LINES = 15;

/** Owns the processes of a run and their files. The first failure ends all waits, and prevents new processes. */
export class Supervisor {
  private readonly names = new Map<ChildProcess, string>();
  private readonly askedToEnd = new WeakSet<ChildProcess>();
  private readonly failure = new AbortController();
  /** Rejects with the first failure. */
  readonly failed = new Promise<never>((_, reject) => {
    this.failure.signal.addEventListener('abort', () => reject(this.failure.signal.reason as Error));
  });

  constructor(readonly folder: string) {
    // A run that has passed no longer waits for a failure when it ends.
    this.failed.catch(() => undefined);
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

  async until(what: string, holds: () => boolean | Promise<boolean>, seen?: () => string): Promise<void> {
    const poll = async (): Promise<true | undefined> => {
      this.failure.signal.throwIfAborted();
      return (await holds()) || undefined;
    };
    await until(SERVES_WITHIN_MS, what, poll, seen);
  }

  requestSamples(): void {
    for (const child of this.names.keys()) child.kill('SIGUSR2');
  }

  /** The samples of the running processes. */
  samples(): Samples {
    const read = (name: string): Usage[] =>
      this.linesOf(`${name}.usage`).map((line) => JSON.parse(line) as Usage);
    return new Map([...this.names.values()].sort().map((name) => [name, read(name)]));
  }

  /** The whole lines of a file in the run's folder. */
  linesOf(name: string): string[] {
    const file = join(this.folder, name);
    return existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : [];
  }

  async end(): Promise<void> {
    this.fail(new Error('the run is over'));
    for (const child of this.names.keys()) child.kill('SIGKILL');
    await until(SERVES_WITHIN_MS, 'all processes end', () => this.names.size === 0 || undefined);
  }
}
