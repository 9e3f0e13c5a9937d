import { parse, type AnswerHead } from '../answers/answers';
import { isEntry, isHistory, isInfo, isPage, isTrimmed } from '../answers/answerShapes';
import { CLIENT_LOST_MS, CLIENT_PROBE_MS } from '../clientLimits';
import { wait } from '../waits';
import { fetchTransport } from './fetchTransport';
import { HttpRequest } from './HttpRequest';
import { nodeTransport } from './nodeTransport';
import type { OutgoingRequest, Transfer, Transport } from './Transport';

const LIVEZ: OutgoingRequest = {
  method: 'GET',
  headers: {},
  body: undefined,
  staysOpen: false,
  isShared: true,
};

/** The transport of one client. @param own the option `fetch` of `connect` */
export function transportOf(urls: readonly string[], own: typeof fetch | undefined): Transport {
  const byFetch = fetchTransport(own ?? ((input, init) => fetch(input, init)));
  const direct = own === undefined ? nodeTransport(byFetch) : null;
  return direct === null ? byFetch : new TransportChoice(urls, direct, byFetch).transport;
}

/**
 * Chooses between direct connections (`node:http`) and `fetch`.
 *
 * For earlier releases: up to 0.3.0 the client sent all requests by `fetch`, where a program may have its
 * proxy, its certificates or a mock. Since 0.4.0 it connects directly, and a program's proxy may be meant for
 * other hosts.
 *
 * So requests go directly. They switch to `fetch` only if no endpoint has ever answered directly, and one
 * answers a request without the token through `fetch`.
 */
class TransportChoice {
  private chosen: Transport | null = null;
  /** The endpoints whose direct requests have failed. */
  private readonly failed = new Set<string>();
  /** The direct requests that have no answer yet. */
  private readonly waiting = new Set<Transfer>();
  /** Ends the requests and timers of the running test of both transports; null: there is none. */
  private probing: AbortController | null = null;

  constructor(
    private readonly urls: readonly string[],
    private readonly direct: Transport,
    private readonly byFetch: Transport,
  ) {}

  readonly transport: Transport = (url, request) =>
    this.chosen?.(url, request) ?? this.tryDirect(url, request);

  private tryDirect(url: string, request: OutgoingRequest): Transfer {
    const transfer = this.direct(url, request);
    const node = this.urls.find((each) => url.startsWith(`${each}/v1/`)) ?? '';
    // A mock of `fetch` does not know the path of NodeSearch's probes, so these must not start a test of the
    // transports.
    if (node === '') return transfer;
    const probe = (): void => void this.probe(url.slice(node.length), request);
    // A firewall may drop direct connections in silence, so a request without an answer starts a test too.
    const timer = setTimeout(probe, CLIENT_LOST_MS);
    const stopWaiting = (): boolean => {
      clearTimeout(timer);
      return this.waiting.delete(transfer);
    };
    this.waiting.add(transfer);
    transfer.head.then(
      () => {
        stopWaiting();
        this.chosen ??= this.direct;
      },
      () => {
        if (!stopWaiting()) return;
        this.failed.add(node);
        if (this.urls.every((each) => this.failed.has(each))) probe();
      },
    );
    const abort = (): void => {
      stopWaiting();
      transfer.abort();
    };
    return { ...transfer, abort };
  }

  /** Tests both transports, and chooses one through which an endpoint answers. */
  private async probe(path: string, { method, headers, body }: OutgoingRequest): Promise<void> {
    if (this.probing !== null || this.chosen !== null) return;
    this.probing = new AbortController();
    // The test repeats the request's path, because a mock knows only the paths that its program uses. It
    // drops the body, so that it changes nothing.
    const type = headers['content-type'];
    const bare = {
      method,
      headers: type === undefined ? {} : { 'content-type': type },
      body: body && '',
      staysOpen: false,
    };
    const turns =
      (await this.noneAnswersDirectly()) &&
      (await this.oneAnswersByFetch(path, bare)) &&
      // Check again: the node that answered through `fetch` may have started just now.
      (await this.noneAnswersDirectly());
    this.probing.abort();
    this.probing = null;
    if (!turns) return;
    this.chosen = this.byFetch;
    // The waiting direct requests fail, and are retried through `fetch`.
    for (const transfer of this.waiting) transfer.abort();
  }

  /**
   * Whether no endpoint answers directly within CLIENT_LOST_MS. Slower requests go on until {@link probe}
   * ends, and their answers count too.
   */
  private async noneAnswersDirectly(): Promise<boolean> {
    const answered = (): void => void (this.chosen ??= this.direct);
    await Promise.race([
      this.askAll(this.direct, '/livez', LIVEZ, answered),
      wait(CLIENT_LOST_MS, this.probing?.signal),
    ]);
    return this.chosen === null;
  }

  private oneAnswersByFetch(path: string, request: OutgoingRequest): Promise<boolean> {
    return this.askAll(this.byFetch, path, request, async (head, exchange) => {
      if (!(await isOfNode(head, exchange))) throw new Error('the response is not from a node');
    });
  }

  /** Sends a request to each endpoint. Resolves with true as soon as `check` accepts an answer. */
  private askAll(
    transport: Transport,
    path: string,
    request: OutgoingRequest,
    check: (head: AnswerHead, exchange: HttpRequest) => Promise<void> | void,
  ): Promise<boolean> {
    const ask = async (url: string): Promise<boolean> => {
      const exchange = new HttpRequest(transport, url, this.probing?.signal);
      try {
        await check(await exchange.open(path, request, CLIENT_PROBE_MS), exchange);
        return true;
      } finally {
        exchange.close();
      }
    };
    return Promise.any(this.urls.map(ask)).catch(() => false);
  }
}

/**
 * Whether a response comes from a node. A proxy's own errors may look like a node's. So only a node's headers
 * count, or a result as a mock gives it.
 */
async function isOfNode(head: AnswerHead, exchange: HttpRequest): Promise<boolean> {
  const challenge = head.header('www-authenticate') ?? '';
  if (challenge.includes('realm="mokka-cluster"') || head.header('mokka-since') !== null) return true;
  if (head.status >= 300) return false;
  const text = ((await exchange.read(CLIENT_LOST_MS)) ?? '').trim();
  const content = parse(text) ?? parse(text.split('\n', 1).join());
  return [isEntry, isPage, isHistory, isInfo, isTrimmed].some((shape) => shape(content, false));
}
