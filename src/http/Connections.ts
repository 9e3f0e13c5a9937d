import type { Server } from 'node:http';
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { HTTP_IDLE_MS } from '../limits/http';
import type { HttpExchange } from './answers/HttpExchange';

/**
 * Unanswered requests of one connection; their answers must be sent in order. One more closes the connection.
 * Otherwise one client that reads nothing could use up the server's limit of requests in progress.
 */
export const HTTP_PIPELINED_MAX = 32;

/**
 * A client that closes its half of the connection while it waits or follows may be gone. The node tests that
 * by sending something. This is the pause before the first test, ms; each next pause is twice as long. A
 * client that is gone gives up its slot by the second test. A client that still reads gets little extra data.
 */
const HTTP_HALF_CLOSED_PROBE_MS = 500;

/**
 * The longest pause between those tests, ms. Without a limit, the pause would overflow a timer after 50 days.
 * It exceeds HTTP_IDLE_MS, so that the tests keep no idle connection open.
 */
export const HTTP_HALF_CLOSED_PROBE_MS_MAX = 2 * HTTP_IDLE_MS;

interface Use {
  /** Requests of the client that are not answered yet, in order. */
  readonly unanswered: HttpExchange[];
  /**
   * Grows with each new connection and request, over all connections. The lowest value marks the connection
   * that was used longest ago.
   */
  last: number;
}

/**
 * The connections of a server, up to a maximum. One more closes the connection that has been without a
 * request for longest, so that idle connections keep no client out.
 */
export class Connections {
  /** Called when the last request is answered. */
  onIdle: () => void = () => undefined;
  private readonly open = new Map<Socket, Use>();
  private begun = 0;
  private requests = 0;

  constructor(
    private readonly server: Server,
    private readonly max: () => number,
  ) {}

  get isIdle(): boolean {
    return this.requests === 0;
  }

  /** Starts counting connections. `event`: the event that the server emits for each one. */
  watch(event: 'connection' | 'secureConnection'): void {
    this.server.on(event, (socket: Socket) => {
      if (this.open.size >= this.max()) this.closeOneIdle();
      const use: Use = { unanswered: [], last: ++this.begun };
      this.open.set(socket, use);
      socket.once('end', () => watchReader(socket, use));
      socket.once('close', () => {
        this.open.delete(socket);
        closePipelined(use);
      });
    });
  }

  /**
   * Notes that a request has begun. Its connection then counts as the most recently used one. A connection
   * with too many unanswered requests is closed. Returns whether the request is to be answered.
   */
  begin(socket: Socket, exchange: HttpExchange): boolean {
    const use = this.open.get(socket);
    if (use === undefined) return false;
    const { unanswered } = use;
    unanswered.push(exchange);
    this.requests++;
    exchange.outgoing.once('close', () => {
      unanswered.splice(unanswered.indexOf(exchange), 1);
      if (--this.requests === 0) this.onIdle();
    });
    use.last = ++this.begun;
    if (unanswered.length > HTTP_PIPELINED_MAX) socket.destroy();
    return !socket.destroyed;
  }

  isAnswering(socket: Duplex): boolean {
    return socket instanceof Socket && (this.open.get(socket)?.unanswered.length ?? 0) > 0;
  }

  /** Closes the connections without an unanswered request. */
  closeIdle(): void {
    for (const [socket, { unanswered }] of this.open) if (unanswered.length === 0) socket.destroy();
  }

  closeAll(): void {
    for (const socket of this.open.keys()) socket.destroy();
  }

  private closeOneIdle(): void {
    let oldest: Socket | null = null;
    let last = Infinity;
    for (const [socket, use] of this.open)
      if (use.unanswered.length === 0 && use.last < last) {
        oldest = socket;
        last = use.last;
      }
    if (oldest === null) return;
    this.open.delete(oldest);
    oldest.destroy();
  }
}

/**
 * Probes a client that has closed its half of the connection. It may still read, or may be gone, and only
 * sending shows which. The operating system of a client that is gone refuses the first bytes. That closes the
 * connection, at the latest with the next bytes.
 */
function watchReader(socket: Socket, { unanswered }: Use): void {
  let pause = HTTP_HALF_CLOSED_PROBE_MS;
  const probe = (): void => {
    unanswered[0]?.probeClient();
    pause = Math.min(2 * pause, HTTP_HALF_CLOSED_PROBE_MS_MAX);
    timer = setTimeout(probe, pause);
  };
  let timer = setTimeout(probe, pause);
  socket.once('close', () => clearTimeout(timer));
}

/**
 * Of the pipelined requests on a connection, Node.js reports its closing only to the first one's answer. The
 * other answers are closed here, because they would count as requests in progress for ever.
 */
function closePipelined({ unanswered }: Use): void {
  for (const { outgoing } of [...unanswered])
    if (outgoing.socket === null) {
      outgoing.destroy();
      outgoing.emit('close');
    }
}
