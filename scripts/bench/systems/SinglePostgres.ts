import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { Client } from 'pg';
import { HOST } from '../clients/Client';
import { SERVES_WITHIN_MS } from '../cluster/BenchCluster';
import type { RunLife } from '../RunLife';
import { until } from '../until';
import { isRoot, NOBODY } from './postgres';

const USER = 'postgres';

/**
 * Runs the server until a line on stdin names the signal that ends it. At SIGTERM and at the end of stdin, which comes however
 * this process ends, the signal is QUIT: the server then removes its shared memory. A starting server may ignore the first one.
 */
const GUARD = `
  trap : TERM
  "$@" &
  read signal
  while kill -s "\${signal:-QUIT}" $! 2>/dev/null; do sleep 0.05; done`;

/** One PostgreSQL server without standbys, for the outbox recipe. It never outlives this process. */
export class SinglePostgres {
  #running: { readonly guard: ChildProcess; readonly ended: Promise<unknown> } | null = null;

  /**
   * @param server the path of the program `postgres`
   * @param directory an empty one, for its data
   */
  constructor(
    private readonly server: string,
    private readonly directory: string,
    private readonly port: number,
    private readonly life?: RunLife,
  ) {}

  get url(): string {
    return `postgres://${USER}@${HOST}:${this.port}/postgres`;
  }

  /** The folder of `initdb` and `psql`. */
  get programs(): string {
    return dirname(realpathSync(this.server));
  }

  /** Makes an empty database, and starts the server. */
  async create(): Promise<void> {
    if (isRoot()) chownSync(this.directory, NOBODY.uid, NOBODY.gid);
    const args = ['-D', '.', '-U', USER, '--auth=trust', '--locale=C', '--encoding=UTF8', '--no-sync'];
    const making = promisify(execFile)(join(this.programs, 'initdb'), args, this.#spawnOptions());
    this.life?.track(making.child, { endSignal: 'SIGTERM' });
    await making;
    await this.start();
  }

  /** Resolves when the server answers. It reuses the shared memory of one that was killed. */
  async start(): Promise<void> {
    const args = ['-D', '.', '-h', HOST, '-p', String(this.port), '-k', ''];
    const options = { ...this.#spawnOptions(), detached: true };
    const guard = spawn('sh', ['-c', GUARD, 'sh', this.server, ...args], options);
    const lastWords: string[] = [];
    guard.stderr.setEncoding('utf8').on('data', (text: string) => lastWords.splice(0, Infinity, text.trim()));
    this.life?.track(guard, { endSignal: 'SIGTERM', lastWords });
    // The server's children share its stderr, so 'close' comes after the last of them has ended.
    this.#running = { guard, ended: once(guard, 'close') };
    await until('PostgreSQL answers', SERVES_WITHIN_MS, () => this.query('SELECT 1')).catch(
      (cause: unknown) => {
        throw new Error(`PostgreSQL does not answer: ${lastWords.join('')}`, { cause });
      },
    );
  }

  /** A new connection. If it is lost, only its queries fail. */
  async connect(): Promise<Client> {
    const client = new Client(this.url).on('error', () => undefined);
    await client.connect();
    return client;
  }

  /** Runs statements on a connection of their own. Returns the rows, if there is only one statement. */
  async query<Row extends object>(text: string): Promise<Row[]> {
    const client = await this.connect();
    try {
      return (await client.query<Row>(text)).rows;
    } finally {
      await client.end();
    }
  }

  /** After KILL, start the server again: else its shared memory stays. */
  async stop(signal: 'QUIT' | 'KILL' = 'QUIT'): Promise<void> {
    const running = this.#running;
    this.#running = null;
    running?.guard.stdin?.end(`${signal}\n`);
    await running?.ended;
  }

  /** Of the environment it gets only PATH: PG* variables are for the user's own server. */
  #spawnOptions() {
    return {
      cwd: this.directory,
      env: { PATH: process.env['PATH'], LC_ALL: 'C' },
      ...(isRoot() ? NOBODY : {}),
    };
  }
}
