import { spawn, type ChildProcess } from 'node:child_process';
import dns from 'node:dns';
import { isIP, type LookupFunction } from 'node:net';
import { urlToHttpOptions } from 'node:url';
import { OWN_SESSION } from '../../system/processes';
import { waitAtMost } from '../../system/waitAtMost';

/**
 * The threads that look up the host names of --url. Node.js uses half of them, so 15 names can hang without
 * delaying another.
 */
const REMOTE_LOOKUP_THREADS = 32;

/**
 * How long, in ms, a command waits for the start of the process that looks up host names. An emulated machine
 * took up to 6 s. After this time the addresses are checked anyway, within the command's deadline.
 */
export const REMOTE_LOOKUP_START_MS_MAX = 15_000;

type Callback = Parameters<LookupFunction>[2];

/** The arguments of a look-up's callback, with the number of its request. */
interface LookupAnswer {
  readonly id: number;
  readonly error: { readonly message: string } | null;
  readonly address: Parameters<Callback>[1];
  readonly family?: number;
}

/**
 * The child's program. Its first message answers no request, and says that it runs. It kills itself when its
 * parent has ended, because an exit would wait for the look-ups.
 */
const PROGRAM = `
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
process.on('message', ({ id, host, options }) =>
  require('node:dns').lookup(host, options, (error, address, family) =>
    process.send({ id, error: error && { ...error, message: error.message }, address, family }, () => {})));
if (!process.connected) process.kill(process.pid, 'SIGKILL');
process.send({ id: 0 }, () => {});
`;

/** localhost needs no DNS server, and so is not worth the start of a process. */
const needsChild = (host: string): boolean => host !== 'localhost';

/**
 * Looks host names up in a child process, with the system's resolver. Such a look-up cannot be cancelled, and
 * even `process.exit` waits for it. So in this process a look-up that hangs would delay the end of a command
 * by 10 s or more.
 *
 * The child starts when it is first needed, and does not keep this process alive: the timeout timer of the
 * HTTP request does that.
 */
export class LookupProcess {
  private child: ChildProcess | null = null;
  /** Resolves when the child runs, has ended, or is overdue. */
  private started = Promise.resolve();
  private readonly waiting = new Map<number, Callback>();
  private lastId = 0;

  readonly lookup: LookupFunction = (host, options, callback) => {
    const child = needsChild(host) ? (this.child ??= this.start()) : null;
    if (child === null) {
      dns.lookup(host, options, callback);
      return;
    }
    this.waiting.set(++this.lastId, callback);
    child.send({ id: this.lastId, host, options });
  };

  /**
   * Waits until the hosts of these URLs can be looked up. On a busy machine the child starts slowly.
   * Within the timeout of a request, that time would make a healthy node seem silent.
   */
  async prepareFor(urls: readonly string[]): Promise<void> {
    const hosts = urls.map((url) => urlToHttpOptions(new URL(url)).hostname ?? '');
    if (!hosts.some((host) => isIP(host) === 0 && needsChild(host))) return;
    this.child ??= this.start();
    await this.started;
  }

  /** Returns null if this process may not start another. */
  private start(): ChildProcess | null {
    const order = process.execArgv.filter((option) => option.startsWith('--dns-result-order='));
    try {
      const child = spawn(process.execPath, [...order, '--input-type=commonjs', '-e', PROGRAM], {
        stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
        env: { ...process.env, UV_THREADPOOL_SIZE: String(REMOTE_LOOKUP_THREADS) },
        windowsHide: true,
        // Ctrl-Z must not suspend the child: `hold` goes on, and needs look-ups to renew its lock.
        ...OWN_SESSION,
      });
      // A failed start has no pid, and a failed send is followed by `disconnect`.
      child.on('error', () => undefined);
      if (child.pid === undefined) return null;
      child.on('message', (answer: LookupAnswer) => this.answer(answer));
      child.on('disconnect', () => this.failAll());
      // The timer of this wait keeps this process alive.
      const started = new Promise((resolve) => child.once('message', resolve).once('disconnect', resolve));
      this.started = waitAtMost(REMOTE_LOOKUP_START_MS_MAX, started);
      child.unref();
      child.channel?.unref();
      return child;
    } catch {
      return null;
    }
  }

  private answer({ id, error, address, family }: LookupAnswer): void {
    const callback = this.waiting.get(id);
    this.waiting.delete(id);
    callback?.(error && Object.assign(new Error(error.message), error), address, family);
  }

  /** Fails the waiting look-ups after the child was killed. The next look-up starts another child. */
  private failAll(): void {
    this.child = null;
    const error = { message: 'the process that looks up host names has ended' };
    for (const id of [...this.waiting.keys()]) this.answer({ id, error, address: '' });
  }
}
