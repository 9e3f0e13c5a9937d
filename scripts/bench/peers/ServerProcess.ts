import { spawn, type ChildProcess, type SpawnOptions } from 'node:child_process';
import { eachLine } from '../../../src/text/eachLine';
import type { RunLife } from '../RunLife';

/** How a server is started and ended. */
export interface ServerOptions extends Pick<SpawnOptions, 'cwd' | 'uid' | 'gid'> {
  /** SIGKILL where it is left out. */
  readonly endSignal?: NodeJS.Signals;
}

/** One server of a peer. It ends with the run, and its last line on stderr is shown when the run fails. */
export class ServerProcess {
  readonly #child: ChildProcess;
  readonly #endSignal: NodeJS.Signals;
  readonly #ended: Promise<void>;

  constructor(path: string, args: readonly string[], life: RunLife, options: ServerOptions = {}) {
    const { endSignal = 'SIGKILL', ...spawnOptions } = options;
    const child = spawn(path, args, { ...spawnOptions, stdio: ['ignore', 'ignore', 'pipe'] });
    const lastWords: string[] = [];
    life.track(child, { lastWords, endSignal });
    child.once('error', (error) => life.fail(error));
    eachLine(child.stderr, (line) => lastWords.splice(0, Infinity, line));
    this.#child = child;
    this.#endSignal = endSignal;
    this.#ended = new Promise((resolve) => child.once('close', () => resolve()));
  }

  async end(): Promise<void> {
    this.#child.kill(this.#endSignal);
    await this.#ended;
  }
}
