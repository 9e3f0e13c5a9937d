import type { Agent, AgentOptions, ClientRequest, ClientRequestArgs, IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import type { AnswerHead } from '../answers/answers';
import { CLIENT_READ_AHEAD_LENGTH } from '../clientLimits';
import { NOTHING } from '../waits';
import { sharedLookup } from './sharedLookup';
import { SharedRequests } from './SharedRequests';
import {
  isNotConnected,
  NotSent,
  runtime,
  type OutgoingRequest,
  type Transfer,
  type Transport,
} from './Transport';
import { ENTRIES_TYPE } from '../../shared/contract';

/**
 * Idle connections of a process to one node: as many as the node keeps. With Node.js's default of 256, a
 * thousand clients would keep reconnecting.
 */
const CLIENT_IDLE_CONNECTIONS_MAX = 1100;

/** `node:http` or `node:https`. */
type HttpModule = Pick<typeof import('node:http'), 'Agent' | 'globalAgent' | 'request'>;

/** Some gateways refuse a request without a User-Agent. `fetch` sends its own. */
const USER_AGENT = { 'user-agent': 'mokka-cluster-client' };

const REDIRECTS = [301, 302, 303, 307, 308];

/**
 * All clients of a process share their connections. An idle one does not keep the process alive. The key is
 * the module's global agent, which `setGlobalProxyFromEnv` replaces.
 */
const agents = new WeakMap<Agent, Agent>();
const shared = new SharedRequests();
/** `dns.lookup` is read at each call, as Node.js does, since a program may replace it. */
const lookup = sharedLookup((host, options, callback) => {
  const dns = runtime().getBuiltinModule?.('node:dns') as typeof import('node:dns');
  dns.lookup(host, options, callback);
});

/**
 * Sends requests by `node:http`, which takes half the CPU of Node's `fetch`. The module is not imported, so
 * that a bundler does not see it. Returns null in browsers, and in Bun and Deno, whose `fetch` is their own.
 *
 * @param redirected repeats a request that a proxy has redirected, and follows the redirect
 */
export function nodeTransport(redirected: Transport): Transport | null {
  const { getBuiltinModule, versions } = runtime();
  if (getBuiltinModule === undefined || (versions?.['bun'] ?? versions?.['deno']) !== undefined) return null;
  const transport: Transport = (url, request) => {
    const http = getBuiltinModule(url.startsWith('https:') ? 'node:https' : 'node:http') as HttpModule;
    const agent = agents.get(http.globalAgent) ?? newAgent(http);
    let transfer: Transfer = new NodeTransfer(http, agent, url, request);
    const head = transfer.head.then((first) => {
      if (request.staysOpen || !REDIRECTS.includes(first.status)) return first;
      transfer.abort();
      transfer = redirected(url, request);
      return transfer.head;
    });
    return {
      head,
      read: () => transfer.read(),
      rest: () => transfer.rest?.() ?? null,
      write: (text) => transfer.write?.(text),
      unref: () => transfer.unref?.(),
      isReadable: () => transfer.isReadable?.() === true,
      abort: () => transfer.abort(),
    };
  };
  return (url, request) => shared.send(transport, url, request);
}

/**
 * A request gets its socket only when a proxy has opened the tunnel. If the proxy is silent or refuses,
 * Node.js leaves that socket open. So the agent puts it here, for the request to close.
 */
interface OpeningOptions {
  readonly opening: Duplex[];
}

/** It uses the proxies that Node.js itself uses, as with NODE_USE_ENV_PROXY. */
function newAgent(http: HttpModule): Agent {
  const { proxyEnv } = (http.globalAgent as { options?: AgentOptions }).options ?? {};
  const agent = new http.Agent({
    keepAlive: true,
    maxFreeSockets: CLIENT_IDLE_CONNECTIONS_MAX,
    lookup,
    proxyEnv,
  });
  if (proxyEnv !== undefined) {
    const createConnection = agent.createConnection.bind(agent);
    agent.createConnection = (options: ClientRequestArgs & Partial<OpeningOptions>, callback) => {
      const socket = createConnection(options, callback);
      if (socket) options.opening?.push(socket.on('error', NOTHING));
      return socket;
    };
  }
  agents.set(http.globalAgent, agent);
  return agent;
}

/**
 * One request by `node:http` or `node:https`. It follows no redirect.
 *
 * @internal The client's declarations must not need the types of Node.js.
 */
export class NodeTransfer implements Transfer {
  readonly head: Promise<AnswerHead>;
  private readonly outgoing: ClientRequest;
  /** The socket that was made for this request, until the request has it. */
  private readonly opening: Duplex[] = [];
  private answer: IncomingMessage | null = null;
  /** The part of the body that has come, and was not read yet. */
  private text = '';
  private end: 'whole' | Error | null = null;
  private isUnreferenced = false;
  private wake: () => void = () => undefined;

  constructor(
    http: HttpModule,
    agent: Agent,
    url: string,
    { method, headers, body, staysOpen, reconnects }: OutgoingRequest,
  ) {
    const { protocol, hostname, port, pathname, search, username, password } = new URL(url);
    const host = hostname.startsWith('[') ? hostname.slice(1, -1) : hostname;
    if (reconnects === true) closeIdle(agent, `${host}:${port || (protocol === 'https:' ? 443 : 80)}:`);
    // The options are built by hand, because Node.js is slow to derive them from a URL, and to spread
    // headers.
    const all = Object.assign({}, USER_AGENT, headers);
    const { opening } = this;
    const path = pathname + search;
    const options = { protocol, hostname: host, port, path, method, headers: all, agent, opening };
    const outgoing = username + password === '' ? http.request(options) : http.request(url, options);
    this.outgoing = outgoing;
    // Only a socket that is seen connecting proves that nothing was sent. Cloudflare's workerd has
    // `node:http` without sockets.
    let isConnecting = false;
    if (!outgoing.reusedSocket)
      outgoing.once('socket', (socket) => {
        // Node.js has no error listener while it frees a socket. Without this one, an error in the last
        // write of an open request would end the process.
        socket.on('error', NOTHING);
        opening.length = 0;
        isConnecting = socket.connecting;
        socket.once(url.startsWith('https:') ? 'secureConnect' : 'connect', () => (isConnecting = false));
      });
    this.head = new Promise((resolve, reject) => {
      outgoing.on('error', (error) => {
        reject(isConnecting || isNotConnected(error) ? new NotSent(error) : error);
        this.ended(error);
        opening.pop()?.destroy();
      });
      outgoing.on('response', (answer) => resolve(this.begin(answer)));
    });
    if (staysOpen) outgoing.write(body ?? '');
    else outgoing.end(body);
  }

  async read(): Promise<string | null> {
    while (!this.isReadable()) await new Promise<void>((resolve) => (this.wake = resolve));
    const { text, end } = this;
    this.text = '';
    if (text.length >= CLIENT_READ_AHEAD_LENGTH) this.answer?.resume();
    if (text !== '') return text;
    if (end === 'whole' || end === null) return null;
    throw end;
  }

  rest(): string | null {
    return this.end === 'whole' ? this.text : null;
  }

  write(text: string | null): void {
    const { outgoing } = this;
    const { socket } = outgoing;
    if (this.isUnreferenced) socket?.ref();
    this.isUnreferenced = false;
    if (text === null) outgoing.end();
    else if (text === '' || socket?.writable !== true || outgoing.writableLength > 0) outgoing.write(text);
    // Write the HTTP chunk directly. Node.js would make four writes of it, and send them only after all
    // microtasks. `Buffer` without `globalThis` would make bundlers add a polyfill.
    else socket.write(`${globalThis.Buffer.byteLength(text).toString(16)}\r\n${text}\r\n`);
  }

  unref(): void {
    this.isUnreferenced = true;
    this.outgoing.socket?.unref();
  }

  isReadable(): boolean {
    return this.text !== '' || this.end !== null;
  }

  abort(): void {
    this.outgoing.destroy();
    this.opening.pop()?.destroy(new Error('the request was aborted'));
  }

  private begin(answer: IncomingMessage): AnswerHead {
    const isBinary = answer.headers['content-type']?.startsWith(ENTRIES_TYPE) === true;
    this.answer = answer.setEncoding(isBinary ? 'latin1' : 'utf8');
    answer.on('data', (text: string) => {
      this.text += text;
      if (this.text.length >= CLIENT_READ_AHEAD_LENGTH) answer.pause();
      this.wake();
    });
    answer.on('end', () => this.ended('whole')).on('error', (error) => this.ended(error));
    return {
      status: answer.statusCode ?? 0,
      localPort: this.outgoing.socket?.localPort,
      header: (name) => answer.headers[name]?.toString() ?? null,
    };
  }

  private ended(end: 'whole' | Error): void {
    this.end ??= end;
    this.wake();
  }
}

function closeIdle({ freeSockets = {} }: Partial<Agent>, address: string): void {
  for (const [name, sockets = []] of Object.entries(freeSockets))
    if (name.startsWith(address)) for (const socket of sockets) socket.destroy();
}
