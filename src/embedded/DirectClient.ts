import type { ServedNode } from '../api';
import { RequestError } from '../client/clientErrors';
import { CLIENT_IDLE_MS } from '../client/clientLimits';
import { Endpoints } from '../client/Endpoints';
import type { HttpRequest } from '../client/HttpRequest';
import { CALLS, LogClient } from '../client/LogClient';
import { NodeRequests } from '../client/NodeRequests';
import type { Work } from '../client/Tries';
import type { Input } from '../node/leave';
import { waitAtMost } from '../system/waitAtMost';
import { DirectServer } from './DirectServer';
import type { ClientOptions } from './startOptions';

/** Messages name the node by it. It is never dialled. */
const ADDRESS = 'http://this-node';

/** `node.log`: the client of a node in the same process. It ends with its node. */
export class DirectClient implements Input {
  readonly log: LogClient;
  private readonly server: DirectServer;
  /** The error of the calls that the node no longer answers; null while it runs. */
  private ending: RequestError | null = null;

  constructor(node: ServedNode, options: ClientOptions, unexpected: (error: Error) => void) {
    this.server = new DirectServer(node, unexpected);
    this.log = new LogClient({ endpoints: ADDRESS, ...options }, new DirectRequests(this.server));
  }

  /** The node has failed. Refuses new calls, and fails the readers. Call {@link stop} afterwards. */
  fail(cause: Error): void {
    this.ending = new RequestError('NODE_UNREACHABLE', `this node has failed: ${cause.message}`, { cause });
    void this.log[CALLS].close({ error: this.ending, failsFollow: true });
  }

  /**
   * The first call refuses new calls, ends the readers, and waits for the other calls. The next one must come after the node has
   * left. It passes on the node's last answers, and ends the remaining calls. Each waits for `deadline` ms at most.
   */
  async stop(deadline: number): Promise<void> {
    const { server } = this;
    const calls = this.log[CALLS];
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

class DirectRequests extends NodeRequests {
  constructor(server: DirectServer) {
    super(new Endpoints(ADDRESS), undefined, CLIENT_IDLE_MS, (url, request) =>
      server.send(url.slice(ADDRESS.length), request),
    );
  }

  /** No request gets lost, and there is no other node. So a late answer is awaited. */
  override async failOver<T>(request: HttpRequest, work: Work<T>): Promise<T> {
    try {
      return await work.attempt(request);
    } catch (thrown) {
      request.close();
      throw thrown;
    }
  }
}
