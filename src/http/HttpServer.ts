import { once } from 'node:events';
import {
  createServer,
  type IncomingMessage,
  type Server,
  type ServerResponse,
  type ServerOptions,
  STATUS_CODES,
} from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { createServer as createHttpsServer } from 'node:https';
import type { Duplex } from 'node:stream';
import { RequestError } from '../shared/requestErrors';
import { notBound } from '../system/systemErrors';
import {
  HTTP_CHANGES_MAX,
  HTTP_CONNECTIONS_MAX,
  HTTP_HEAD_BYTES_MAX,
  HTTP_HEAD_MS,
  HTTP_IDLE_MS,
  HTTP_KEEP_OPEN_CHANGES_MAX,
  HTTP_KEEP_OPEN_READS_MAX,
  HTTP_OPEN_READS_MAX,
  HTTP_RENEWALS_MAX,
  HTTP_REQUESTS_MAX,
} from '../limits/http';
import type { StoredLogs } from '../api';
import { endsOf } from '../system/endsOf';
import { unshared } from '../system/unshared';
import { Authorizer, type AdmittedRequest } from './access/Authorizer';
import type { Allowed, Origins } from './access/Origins';
import type { Tokens } from './access/Tokens';
import { HttpExchange } from './answers/HttpExchange';
import { problemAnswer, StatusError } from './answers/problemAnswer';
import { confinedContext } from './confinedContext';
import { Connections } from './Connections';
import { refuseIgnored } from './requests/pushHeaders';
import { RequestTurns } from './RequestTurns';
import { allowedBy, RouteTable, type RouteMatch } from './RouteTable';
import { hasLines, refuseUnsupported } from './requests/requestBody';
import type { RouteContext, ServedRoute } from './contract/Route';
import { type Certificate, TLS_VERSION_MIN } from './Certificate';
import { invariant, toError } from '../shared/errors';
import { waitAtMost } from '../system/waitAtMost';
import type { Incoming } from './answers/messages';

/**
 * Connections that the operating system keeps until the node accepts them. The readers of a node that has
 * died all come at once.
 */
const HTTP_BACKLOG = 4096;

/**
 * Connections in their TLS handshake, which need no token. One more closes the oldest. When a node has died,
 * a thousand of its readers may come at once.
 */
const HTTPS_HANDSHAKES_MAX = 1100;

/** How often connections are checked against the header timeout, HTTP_HEAD_MS, in ms. */
const HTTP_POLL_MS = 2000;

export interface HttpServerOptions {
  readonly tls: Certificate | null;
  /** null: every request has all scopes. Such a server cannot listen, and only has `accept`. */
  readonly guards: { readonly tokens: Tokens; readonly origins: Origins } | null;
  /** Called with errors that are answered as INTERNAL, and with errors of the server itself. */
  readonly unexpected: (error: Error) => void;
}

/** The HTTP server of one node. It admits requests, counts them, and lets their routes answer them. */
export class HttpServer {
  private readonly table: RouteTable;
  private readonly allowed: Allowed;
  private readonly server: Server;
  private readonly connections: Connections;
  private readonly handshakes = new TlsHandshakes(HTTPS_HANDSHAKES_MAX);
  private readonly turns = new RequestTurns();
  private readonly active = {
    changes: new ActiveRequests(HTTP_CHANGES_MAX),
    renewals: new ActiveRequests(HTTP_RENEWALS_MAX),
    reads: new ActiveRequests(HTTP_REQUESTS_MAX),
    openReads: new ActiveRequests(HTTP_OPEN_READS_MAX),
    /** Streams and long polls. ReaderSlots limits their number. */
    live: new ActiveRequests(Infinity),
    withoutToken: new ActiveRequests(HTTP_REQUESTS_MAX),
  };
  private readonly readers: ReaderSlots;
  private readonly authorizer: Authorizer | null = null;
  /** The route context of each token with prefixes. The key is the token's array of prefixes. */
  private readonly confined = new WeakMap<readonly string[], RouteContext>();
  private stopping = false;

  constructor(
    routes: readonly ServedRoute[],
    private readonly context: RouteContext,
    private readonly options: HttpServerOptions,
  ) {
    this.table = new RouteTable(routes);
    this.allowed = allowedBy(routes);
    this.readers = new ReaderSlots(context.node.storedLogs);
    if (options.guards !== null) {
      const authorizer = (this.authorizer = new Authorizer(options.guards.tokens));
      options.guards.tokens.onChange = () => authorizer.checkAgain(this.requests);
    }
    this.server = this.createServer((incoming, outgoing) => this.receive(incoming, outgoing));
    const { live, changes, renewals, openReads } = this.active;
    this.connections = new Connections(
      this.server,
      () => HTTP_CONNECTIONS_MAX + live.size + changes.size + renewals.size + openReads.size,
    );
    this.connections.watch(options.tls === null ? 'connection' : 'secureConnection');
    this.server.on('connection', () => this.turns.accepted());
    refuseMalformed(this.server, this.connections);
    if (options.tls !== null) this.handshakes.watch(this.server);
  }

  get port(): number {
    return (this.server.address() as AddressInfo).port;
  }

  /** @throws StartError PORT_TAKEN or CANNOT_LISTEN */
  async listen(host: string, port: number): Promise<void> {
    invariant(this.authorizer !== null, () => 'a server without tokens must not listen on a port');
    const { server } = this;
    server.listen(unshared({ host, port, backlog: HTTP_BACKLOG }));
    await once(server, 'listening').catch((thrown: unknown) => {
      const where = `for HTTP on ${host}:${port}`;
      const taken =
        'choose another port with HTTP_PORT or settings.http.port, or turn HTTP off with HTTP_PORT=off';
      throw notBound({ where, taken, setting: 'settings.http.host and the port' }, toError(thrown));
    });
    // From now on an error means that a connection could not be accepted, because too many files are open.
    // The other connections continue.
    server.on('error', this.options.unexpected);
  }

  /** Serves a connection that another server has accepted. */
  accept(socket: Socket): void {
    this.server.emit('connection', socket);
  }

  /**
   * Accepts no more requests, ends those that wait or follow, and resolves when the others are answered, or
   * after `deadline` ms. Requests that are left then may still be answered. A second call waits for them, and
   * then closes all connections.
   */
  async stop(deadline: number): Promise<void> {
    const again = this.stopping;
    this.stopping = true;
    this.server.close();
    this.options.guards?.tokens.close();
    this.options.tls?.close();
    this.handshakes.closeAll();
    this.connections.closeIdle();
    for (const { exchange } of this.requests) exchange.end();
    if (!this.connections.isIdle)
      await waitAtMost(deadline, new Promise<void>((resolve) => (this.connections.onIdle = resolve)));
    if (again || this.connections.isIdle) this.connections.closeAll();
  }

  private get requests(): AdmittedRequest[] {
    return Object.values(this.active).flatMap((kind) => kind.list());
  }

  private createServer(listener: (incoming: IncomingMessage, outgoing: ServerResponse) => void): Server {
    const serverOptions = {
      headersTimeout: HTTP_HEAD_MS,
      // A request may take any time, as long as its connection is not idle.
      requestTimeout: 0,
      connectionsCheckingInterval: HTTP_POLL_MS,
      keepAliveTimeout: HTTP_IDLE_MS,
      maxHeaderSize: HTTP_HEAD_BYTES_MAX,
      noDelay: true,
      // Origins checks the Host header, and refuses a request without one like any other bad request.
      requireHostHeader: false,
      // If a header such as Authorization comes twice, Node would otherwise keep only the first value. A
      // proxy may have checked the last one.
      joinDuplicateHeaders: true,
      // Only a TLS server needs `allowHalfOpen`. For a plain server, Node sets it itself.
      allowHalfOpen: true,
    };
    const { tls } = this.options;
    const server =
      tls === null ? createServer(serverOptions, listener) : createTlsServer(serverOptions, tls, listener);
    server.timeout = HTTP_IDLE_MS;
    // A client may close its half of the connection after its last request, and still gets its answer.
    Object.assign(server, { httpAllowHalfOpen: true });
    // A server may ignore every expectation except 100-continue (RFC 9110, 10.1.1).
    server.on('checkExpectation', listener);
    // A refusal is sent at once. A route that reads the body sends 100 Continue itself.
    server.on('checkContinue', listener);
    return server;
  }

  private receive(incoming: IncomingMessage, outgoing: ServerResponse): void {
    const match = this.table.find(incoming.method ?? '', incoming.url ?? '');
    const exchange = new HttpExchange(incoming, outgoing, match.path, match.query, this.context.node);
    if (this.connections.begin(incoming.socket, exchange))
      this.turns.add(() => void this.serve(exchange, match), match.route.isUrgent);
  }

  private async serve(exchange: HttpExchange, match: RouteMatch): Promise<void> {
    const { incoming, outgoing } = exchange;
    if (exchange.gone) return;
    try {
      const origins = this.options.guards?.origins;
      origins?.checkHost(incoming);
      if (origins?.admit(incoming, outgoing, this.allowed) === true) outgoing.writeHead(204).end();
      else await this.serveAdmitted(exchange, match);
    } catch (thrown) {
      exchange.fail(thrown, this.options.unexpected);
    }
  }

  private serveAdmitted(exchange: HttpExchange, { route }: RouteMatch): Promise<void> | void {
    const { authorizer } = this;
    const prefixes = route.scope === null ? undefined : authorizer?.check(exchange.incoming, route.scope);
    if (route.scope !== null) {
      exchange.isAuthorized = true;
      if (authorizer !== null)
        exchange.checkReads = (prefix) => authorizer.checkReads(exchange.incoming, prefix);
      refuseUnsupported(exchange.incoming);
      if (route.scope !== 'read' && exchange.incoming.method !== 'GET' && !exchange.isHead)
        refuseIgnored(exchange.incoming, exchange.query, route.headers);
    }
    const isLive = route.isLive?.(exchange.query) === true;
    const kind = isLive ? this.active.live : this.kindOf(route, exchange.incoming);
    this.begin({ exchange, scope: route.scope, prefixes }, kind);
    const { changes, openReads } = this.active;
    exchange.mayStayOpen =
      kind === changes
        ? changes.size <= HTTP_KEEP_OPEN_CHANGES_MAX
        : openReads.size <= HTTP_KEEP_OPEN_READS_MAX;
    if (isLive) this.readers.take(exchange);
    return route.serve(exchange, prefixes === undefined ? this.context : this.confinedTo(prefixes));
  }

  private confinedTo(prefixes: readonly string[]): RouteContext {
    const context = this.confined.get(prefixes) ?? confinedContext(this.context, prefixes);
    this.confined.set(prefixes, context);
    return context;
  }

  private kindOf({ scope, isUrgent }: RouteMatch['route'], incoming: Incoming): ActiveRequests {
    const { changes, renewals, reads, openReads, withoutToken } = this.active;
    if (scope === null) return withoutToken;
    if (isUrgent === true) return renewals;
    if (incoming.method === 'GET' || incoming.method === 'HEAD') return reads;
    return scope !== 'read' ? changes : hasLines(incoming) ? openReads : reads;
  }

  /**
   * Counts a request until its answer is sent, or its client is gone.
   *
   * @throws RequestError BUSY, NODE_UNREACHABLE
   */
  private begin(request: AdmittedRequest, active: ActiveRequests): void {
    const { incoming, outgoing } = request.exchange;
    if (this.stopping) {
      outgoing.setHeader('connection', 'close');
      throw new RequestError('NODE_UNREACHABLE', 'this node is stopping: try another node');
    }
    if (active.isFull)
      throw new RequestError('BUSY', {
        cause: `${active.size} requests are in flight at this node`,
        outcome: 'nothing was done',
        advice: 'try again when some have finished',
      });
    const slot = active.add(request);
    outgoing.once('close', () => {
      active.remove(slot);
      // The client would keep the connection for a next request, which nobody would answer.
      if (this.stopping) incoming.socket.destroySoon();
    });
  }
}

/**
 * The requests in progress. Each has a slot in an array. A Set would keep finished requests in memory: after
 * a number of removals V8 gives the Set a new table, and links the old table to it. Once one of these tables
 * is in the old generation, each finished request lives on, and is copied, until V8 collects the whole heap.
 */
class ActiveRequests {
  private readonly slots: (AdmittedRequest | null)[] = [];
  private readonly free: number[] = [];

  constructor(private readonly max: number) {}

  get isFull(): boolean {
    return this.size >= this.max;
  }

  get size(): number {
    return this.slots.length - this.free.length;
  }

  /** Returns the request's slot, for {@link remove}. */
  add(request: AdmittedRequest): number {
    const slot = this.free.pop() ?? this.slots.length;
    this.slots[slot] = request;
    return slot;
  }

  /** Removes a request. Call it once for each added request. */
  remove(slot: number): void {
    this.slots[slot] = null;
    this.free.push(slot);
  }

  list(): AdmittedRequest[] {
    return this.slots.filter((request) => request !== null);
  }
}

/**
 * Counts streams and long polls towards the node's limit of live readers: each occupies one slot. A client
 * that has closed its half of the connection is usually gone, but it takes a second or more to find that out.
 * So if all slots are taken, such a client loses its slot to a new reader.
 */
export class ReaderSlots {
  /** The function that releases each slot. */
  private readonly taken = new Map<HttpExchange, () => void>();

  constructor(private readonly logs: Pick<StoredLogs, 'takePlace'>) {}

  /** Takes a slot until the answer is sent, or the client is gone. @throws RequestError BUSY */
  take(exchange: HttpExchange): void {
    this.taken.set(exchange, this.acquire());
    exchange.holdUntilClosed(() => this.release(exchange));
  }

  private acquire(): () => void {
    try {
      return this.logs.takePlace();
    } catch (busy) {
      const closed = this.taken.keys().find(({ incoming }) => !incoming.socket.readable);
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

/** A server over TLS that always uses the current certificate. */
function createTlsServer(
  serverOptions: ServerOptions,
  certificate: Certificate,
  listener: (incoming: IncomingMessage, outgoing: ServerResponse) => void,
): Server {
  const server = createHttpsServer(
    { ...serverOptions, ...certificate.options, handshakeTimeout: HTTP_HEAD_MS, minVersion: TLS_VERSION_MIN },
    listener,
  );
  // The client speaks no TLS, or does not trust the certificate. Its connection is closed, and nothing is
  // logged.
  server.on('tlsClientError', (_error, socket) => socket.destroy());
  certificate.watch(server);
  return server;
}

/** The connections in their TLS handshake, up to a maximum. One more closes the oldest. */
export class TlsHandshakes {
  /** The sockets in their handshake, by the addresses of their connections' ends. */
  private readonly open = new Map<string, Socket>();

  constructor(private readonly max: number) {}

  watch(server: Server): void {
    server.on('connection', (socket) => this.begin(socket));
    server.on('secureConnection', (socket: Socket) => this.open.delete(endsOf(socket)));
  }

  closeAll(): void {
    for (const socket of this.open.values()) socket.destroy();
  }

  private begin(socket: Socket): void {
    const ends = endsOf(socket);
    this.open.set(ends, socket);
    socket.once('close', () => {
      if (this.open.get(ends) === socket) this.open.delete(ends);
    });
    const [oldest] = this.open;
    if (this.open.size <= this.max || oldest === undefined) return;
    this.open.delete(oldest[0]);
    oldest[1].destroy();
  }
}

/**
 * Answers input that Node does not report as a request: CONNECT, and headers that are malformed, too long or
 * too slow. The client gets a JSON error body, as with every refusal. Then the connection is closed, since
 * nobody knows where the next request would begin.
 */
function refuseMalformed(server: Server, connections: Connections): void {
  server.on('clientError', (error: NodeJS.ErrnoException, socket) => {
    // Another answer may be half sent, and the refusal would end up inside it.
    if (!socket.writable || error.code === 'ECONNRESET' || connections.isAnswering(socket)) socket.destroy();
    else refuse(socket, refusalOf(error));
  });
  server.on('connect', (_, socket: Duplex) => {
    socket.on('error', () => socket.destroy());
    refuse(
      socket,
      new StatusError(405, 'BAD_COMMAND', 'CONNECT is not supported: this server is not a proxy'),
    );
  });
}

function refuse(socket: Duplex, error: StatusError): void {
  const { status, headers, body } = problemAnswer(error);
  const text = typeof body === 'string' ? body : '';
  const all = { ...headers, 'content-length': Buffer.byteLength(text), connection: 'close' };
  const lines = Object.entries(all).map(([name, value]) => `${name}: ${value}\r\n`);
  socket.end(`HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}\r\n${lines.join('')}\r\n${text}`, () =>
    socket.destroy(),
  );
}

function refusalOf({ code, message }: NodeJS.ErrnoException): StatusError {
  if (code === 'HPE_HEADER_OVERFLOW')
    return new StatusError(
      431,
      'TOO_LARGE',
      `the request line and headers are longer than ${HTTP_HEAD_BYTES_MAX} bytes`,
    );
  if (code === 'HPE_CHUNK_EXTENSIONS_OVERFLOW')
    return new StatusError(413, 'TOO_LARGE', 'the extensions of a chunk are too long');
  if (code === 'ERR_HTTP_REQUEST_TIMEOUT')
    return new StatusError(
      408,
      'BAD_ARGUMENT',
      `the request headers did not arrive within ${HTTP_HEAD_MS} ms`,
    );
  return new StatusError(400, 'BAD_ARGUMENT', `this is not a valid HTTP/1.1 request: ${message}`);
}
