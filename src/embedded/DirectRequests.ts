import { RequestError } from '../shared/requestErrors';
import { CLIENT_IDLE_MS } from '../client/clientLimits';
import { Endpoints } from '../client/nodes/Endpoints';
import type { Work } from '../client/nodes/Failover';
import { NodeRequests } from '../client/nodes/NodeRequests';
import type { HttpRequest } from '../client/transports/HttpRequest';
import type { MeasuredNode } from '../metrics/NodeMetrics';
import type { DirectServer } from './DirectServer';

/** The client needs an address. This one is never dialled. */
const ADDRESS = 'http://this-node';

/** The codes of a call that has waited for the cluster in vain. */
const OF_WAITING = ['NODE_UNREACHABLE', 'NO_LEADER', 'UNKNOWN_OUTCOME'];

/** The requests of `node.log`. They all go to the node in this process. */
export class DirectRequests extends NodeRequests {
  constructor(server: DirectServer, node: MeasuredNode) {
    super(new OwnEndpoint(node), undefined, CLIENT_IDLE_MS, (url, request) =>
      server.send(url.slice(ADDRESS.length), request),
    );
  }

  /**
   * Waits for a late response instead of failing over. No request gets lost within a process, and there is no
   * other node.
   */
  override async failOver<T>(request: HttpRequest, work: Work<T>): Promise<T> {
    try {
      return await work.attempt(request);
    } catch (thrown) {
      request.close();
      throw thrown;
    }
  }
}

class OwnEndpoint extends Endpoints {
  constructor(private readonly node: MeasuredNode) {
    super(ADDRESS);
  }

  override explain(error: RequestError): RequestError {
    const { code, cause } = error;
    if (!OF_WAITING.includes(code)) return error;
    return new RequestError(
      code,
      { ...error.parts, address: undefined, problem: this.problem ?? undefined },
      { cause },
    );
  }

  private get problem(): string | null {
    try {
      return this.node.vitals().info.problem;
    } catch {
      // The node has stopped, and the error says so.
      return null;
    }
  }
}
