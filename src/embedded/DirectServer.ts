import { NotSent, type OutgoingRequest, type Transfer } from '../client/transports/Transport';
import { NOTHING } from '../client/waits';
import { HttpExchange } from '../http/answers/HttpExchange';
import { MemoryBudget } from '../http/answers/MemoryBudget';
import type { RouteContext } from '../http/contract/Route';
import { allRoutes } from '../http/routes/allRoutes';
import { RouteTable } from '../http/RouteTable';
import type { TCPMokka } from '../TCPMokka';
import { DirectTransfer } from './DirectTransfer';
import { routeContext } from '../http/routeContext';

/**
 * Serves the routes of HTTP to the node's own program, with all scopes. So its calls have the results and
 * errors of any client's. It uses neither a socket nor `node:http`, which the tests of a program often
 * replace.
 */
export class DirectServer {
  private readonly table = new RouteTable(allRoutes(false));
  private readonly context: RouteContext;
  private readonly open = new Set<DirectTransfer>();
  private isClosed = false;
  private onIdle = NOTHING;

  constructor(
    private readonly mokka: TCPMokka,
    private readonly unexpected: (error: Error) => void,
  ) {
    // No memory limit is needed: the only client limits its requests, and a slow reader holds only a few
    // pages. With a limit, a slow reader could block the other calls.
    const bytes = new MemoryBudget(Infinity);
    this.context = { ...routeContext(mokka.served), bytes, readBytes: bytes, unread: bytes };
  }

  /** @throws NotSent after {@link close} */
  send(path: string, request: OutgoingRequest): Transfer {
    if (this.isClosed) throw new NotSent('it has stopped');
    const transfer = new DirectTransfer(path, request);
    this.open.add(transfer);
    transfer.outgoing.once('close', () => {
      this.open.delete(transfer);
      if (this.open.size === 0) this.onIdle();
    });
    void this.serve(transfer);
    return transfer;
  }

  /**
   * Resolves when the client has handled all answers, and has sent no further request. Only the latest call
   * resolves.
   */
  idle(): Promise<void> {
    return new Promise((resolve) => {
      this.onIdle = () =>
        setImmediate(() => {
          if (this.open.size === 0) resolve();
        });
      this.onIdle();
    });
  }

  close(): void {
    this.isClosed = true;
    for (const transfer of this.open) transfer.abort();
    this.context.keepAlives.close();
  }

  private async serve({ incoming, outgoing }: DirectTransfer): Promise<void> {
    const { node } = this.context;
    const { route, path, query } = this.table.find(incoming.method, incoming.url);
    const exchange = new HttpExchange(incoming, outgoing, path, query, node);
    exchange.isAuthorized = true;
    // Requests for reads are not kept open. A cluster of one member would answer each of their lines without
    // a turn of the event loop, so a loop of gets would starve the node's timers.
    exchange.mayStayOpen = route.scope !== 'read';
    try {
      if (route.isLive?.(query) === true) this.admitReader(exchange);
      await route.serve(exchange, this.context);
    } catch (thrown) {
      exchange.fail(thrown, this.unexpected);
    }
  }

  private admitReader(exchange: HttpExchange): void {
    const refusal = this.mokka.pushRefusal;
    // A removed member gets no more logs. Other clients go on at another node, but this one would wait for
    // ever. So its reader is refused.
    if (refusal?.code === 'NODE_UNREACHABLE') throw refusal;
    exchange.holdUntilClosed(this.context.node.storedLogs.takePlace());
  }
}
