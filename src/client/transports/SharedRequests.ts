import { CLIENT_LATE_MS } from '../clientLimits';
import type { OutgoingRequest, Transfer, Transport } from './Transport';

/**
 * Lets the clients of a process share their probes: the requests that only check a node's state. Clients
 * start together, and notice a slow node together. With a request and a connection for each, a thousand
 * clients would be busy for seconds.
 *
 * A probe joins an equal one that has no answer yet, and is younger than CLIENT_LATE_MS. So no client gets an
 * old answer, and no retry joins the request that it replaces.
 */
export class SharedRequests {
  private readonly joinable = new Map<string, SharedRequest>();

  send(transport: Transport, url: string, request: OutgoingRequest): Transfer {
    if (request.isShared !== true || request.reconnects === true) return transport(url, request);
    const { joinable } = this;
    const name = JSON.stringify([url, request]);
    const known = joinable.get(name);
    if (known !== undefined && performance.now() - known.begunAt < CLIENT_LATE_MS) return known.join();
    const begun = new SharedRequest(transport(url, request), () => {
      if (joinable.get(name) === begun) joinable.delete(name);
    });
    joinable.set(name, begun);
    return begun.join();
  }
}

/** One request with several readers. Each gets the whole answer. It is aborted when all have given up. */
class SharedRequest {
  readonly begunAt = performance.now();
  private readers = 0;
  private readonly pieces: Promise<string | null>[] = [];

  constructor(
    private readonly transfer: Transfer,
    private readonly endJoining: () => void,
  ) {
    transfer.head.then(endJoining, endJoining);
  }

  join(): Transfer {
    const { transfer, pieces } = this;
    let next = 0;
    let hasLeft = false;
    this.readers++;
    return {
      head: transfer.head,
      read: () => (pieces[next++] ??= transfer.read()),
      write: (text) => transfer.write?.(text),
      abort: () => {
        if (!hasLeft) this.leave();
        hasLeft = true;
      },
    };
  }

  private leave(): void {
    if (--this.readers > 0) return;
    this.endJoining();
    this.transfer.abort();
  }
}
