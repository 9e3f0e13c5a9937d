import { RequestError } from '../shared/requestErrors';
import { LogClient } from '../client/LogClient';
import type { TCPMokka } from '../TCPMokka';
import type { Input } from '../node/leave';
import { waitAtMost } from '../system/waitAtMost';
import { DirectRequests } from './DirectRequests';
import { DirectServer } from './DirectServer';
import type { ClientOptions } from './startOptions';

/** `node.log`: the client of a node in the same process. It ends with its node. */
export class DirectClient implements Input {
  readonly log: LogClient;
  private readonly server: DirectServer;
  /** The error of the calls that the node no longer answers; null while it runs. */
  private ending: RequestError | null = null;

  constructor(mokka: TCPMokka, options: ClientOptions, unexpected: (error: Error) => void) {
    this.server = new DirectServer(mokka, unexpected);
    const requests = new DirectRequests(this.server, mokka);
    this.log = new LogClient({ endpoints: requests.endpoints.urls, ...options }, requests, 'startNode');
  }

  /**
   * Closes the client after the node has failed and disconnected by itself. This replaces the first call of
   * {@link stop}. Unlike a stop, it makes `follow` fail too.
   */
  fail(cause: Error): void {
    this.ending = new RequestError('NODE_UNREACHABLE', `this node has failed: ${cause.message}`, { cause });
    void this.log.calls.close({ error: this.ending, failsFollow: true });
  }

  /**
   * Stops the client in two phases, so call it twice. The first `stop` refuses new calls of `log`, ends the
   * readers, and waits for the other calls. The second must come after the node has disconnected. It passes
   * on the node's last answers, and ends the remaining calls. Each phase waits for `deadline` ms at most.
   *
   * The work of each `keepHolding` ends before the first phase, within its own `graceMs`.
   */
  stop(deadline: number): Promise<void> {
    return this.log.locks.afterLoops(() => this.stopCalls(deadline));
  }

  private async stopCalls(deadline: number): Promise<void> {
    const { server } = this;
    const calls = this.log.calls;
    if (this.ending === null) {
      this.ending = new RequestError('NODE_UNREACHABLE', 'this node was stopped: startNode starts a new one');
      const appended = calls.close({ error: this.ending, failsFollow: false });
      await waitAtMost(deadline, Promise.all([appended, server.idle()]));
    } else {
      await waitAtMost(deadline, server.idle());
      calls.giveUp(this.ending);
      server.close();
      await server.idle();
    }
  }
}
