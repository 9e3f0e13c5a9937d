import type { StoredLogs } from '../api';
import type { HttpExchange } from './answers/HttpExchange';

/**
 * The places of streams and long polls among the readers of a node. A client that has closed its half of the connection is
 * mostly gone, but it takes a second or more to find that out. So if all places are taken, such a reader gives up its own.
 */
export class ReaderPlaces {
  /** The function that releases each place. */
  private readonly taken = new Map<HttpExchange, () => void>();

  constructor(private readonly logs: Pick<StoredLogs, 'takePlace'>) {}

  /** Takes a place until the answer is sent, or the client is gone. @throws RequestError BUSY */
  take(exchange: HttpExchange): void {
    this.taken.set(exchange, this.freePlace());
    exchange.holdUntilClosed(() => this.release(exchange));
  }

  private freePlace(): () => void {
    try {
      return this.logs.takePlace();
    } catch (busy) {
      const closed = [...this.taken.keys()].find(({ incoming }) => !incoming.socket.readable);
      if (closed === undefined) throw busy;
      this.release(closed);
      closed.incoming.socket.destroy();
      return this.logs.takePlace();
    }
  }

  private release(exchange: HttpExchange): void {
    this.taken.get(exchange)?.();
    this.taken.delete(exchange);
  }
}
