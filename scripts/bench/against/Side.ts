import { type ChildProcess, spawn } from 'node:child_process';
import { join } from 'node:path';
import { BenchCluster } from '../cluster/BenchCluster';
import { ROOT } from '../cluster/BenchNode';
import type { BenchOptions } from '../options';
import type { Run } from '../Run';
import type { PairedLoad } from './loads';

const PROGRAM = ['-r', 'ts-node/register', join(__dirname, 'callersMain.ts')];

/** Longer than a client tries a call, so that its own error is the one that is shown, ms. */
const STEP_MS_MAX = 120_000;

interface Begin extends Pick<BenchOptions, 'keyBytes' | 'valueBytes'> {
  readonly load: PairedLoad;
  readonly build: string;
  readonly port: number;
  readonly token: string;
}

/** The IPC messages to callersMain.ts and back. The number is the figure of a turn, and 0 for other steps. */
export type Step = Begin | 'turn' | 'finish';
export type Answer = number | { readonly failed: string };

/** A new cluster of one build, and a process with the clients of that build. */
export class Side {
  readonly #process: ChildProcess;
  readonly #ended: Promise<void>;
  #onAnswer: (answer: Answer) => void = () => undefined;
  #termAtBegin = 0;

  private constructor(
    private readonly name: string,
    private readonly build: string,
    private readonly cluster: BenchCluster,
    private readonly run: Run,
  ) {
    this.#process = spawn(process.execPath, PROGRAM, {
      cwd: ROOT,
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    })
      .on('message', (answer: Answer) => this.#onAnswer(answer))
      .on('error', ({ message }) => this.#onAnswer({ failed: message }))
      .on('close', () => this.#onAnswer({ failed: 'its process has ended' }));
    this.#ended = new Promise((resolve) => this.#process.once('close', () => resolve()));
    run.life.track(this.#process, {});
  }

  static async start(name: string, build: string, run: Run): Promise<Side> {
    const { options, directory, life } = run;
    return new Side(
      name,
      build,
      await BenchCluster.start({ ...options, directory, http: true, build }, life),
      run,
    );
  }

  async begin(load: PairedLoad): Promise<void> {
    const { node, keyBytes, valueBytes } = this.run.options;
    const { cluster, build } = this;
    this.#termAtBegin = await this.#term();
    const port = cluster.httpPortOf((await cluster.nodeOfRole(node)).index);
    await this.#request({ load, build, port, token: cluster.token, keyBytes, valueBytes });
  }

  turn(): Promise<number> {
    return this.#request('turn');
  }

  /** Ends a load, and returns whether the cluster has had no election since it began. */
  async finish(): Promise<boolean> {
    await this.#request('finish');
    return (await this.#term()) === this.#termAtBegin;
  }

  async end(): Promise<void> {
    this.#process.kill('SIGKILL');
    await Promise.all([this.#ended, this.cluster.end()]);
  }

  /** The highest term of all nodes. @throws Error if a node has ended, which also changes the figures. */
  async #term(): Promise<number> {
    const infos = await Promise.all(
      Array.from({ length: this.cluster.size }, (_, index) => this.cluster.node(index).info()),
    );
    return Math.max(...infos.map(({ currentTerm }) => currentTerm));
  }

  async #request(step: Step): Promise<number> {
    const timer = setTimeout(() => this.#onAnswer({ failed: `no answer in ${STEP_MS_MAX} ms` }), STEP_MS_MAX);
    const answer = await new Promise<Answer>((resolve) => {
      this.#onAnswer = resolve;
      this.#process.send(step);
    });
    clearTimeout(timer);
    if (typeof answer === 'number') return answer;
    throw new Error(`the client of ${this.name} failed: ${answer.failed}`);
  }
}
