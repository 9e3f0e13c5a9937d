import { identityIn, type NodeAnswer, unreachable } from './answers';
import { Fault, RequestError, badArgument } from './clientErrors';
import { HttpRequest } from './HttpRequest';
import type { Retries } from './Retries';
import { NotSent, reasonOf, type AnswerHead, type OutgoingRequest, type Transport } from './Transport';
import { wrongType } from './checkArguments';
import { CLIENT_SINCE_MS } from './clientLimits';

const SINCE = 'mokka-since';

/** A request that any node can answer. */
export interface RequestContent {
  readonly path: string;
  readonly method?: OutgoingRequest['method'];
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** See {@link OutgoingRequest.staysOpen}. */
  readonly staysOpen?: boolean;
  /** How long the node may wait on purpose before it answers, ms. */
  readonly waitMs?: number;
  /**
   * Only for requests that change the log: the text of the error when an earlier try without an answer may have
   * succeeded, or may yet.
   */
  readonly doubt?: string;
}

/** An answer that is still being sent. */
export interface OpenAnswer {
  readonly node: string;
  readonly exchange: HttpRequest;
  readonly status: number;
  /** The node's cluster; null: the node did not name it. */
  readonly identity: string | null;
}

/** Sends requests to the given endpoints, and to no other address. */
export class NodeRequests {
  private readonly authorization: Readonly<Record<string, string>>;

  constructor(
    readonly endpoints: Endpoints,
    token: string | undefined,
    /** See {@link ConnectOptions.idle}. */
    readonly idle: number,
    private readonly transport: Transport,
  ) {
    this.authorization = token === undefined ? {} : { authorization: `Bearer ${token}` };
  }

  /**
   * Sends a request to one node after another until `read` accepts an answer.
   *
   * @param read throws a Fault when the request should be retried
   * @throws RequestError; the signal's reason.
   */
  async request<T>(
    content: RequestContent,
    retries: Retries,
    signal: AbortSignal | undefined,
    read: (answer: NodeAnswer) => T,
  ): Promise<T> {
    for (;;) {
      const node = this.endpoints.current;
      try {
        return read(await this.requestOnce(node, content, signal, () => this.timeout(retries)));
      } catch (thrown) {
        await this.afterFault(node, content, thrown, retries, signal);
      }
    }
  }

  /**
   * Sends a request to one node, once.
   *
   * @param timeout the time limit for the next piece of the answer, ms
   * @throws Fault
   */
  async requestOnce(
    node: string,
    content: RequestContent,
    signal: AbortSignal | undefined,
    timeout = (): number => this.idle,
  ): Promise<NodeAnswer> {
    const { exchange, head } = await this.begin(node, content, signal, timeout());
    try {
      return {
        status: head.status,
        text: await exchange.readAll(timeout),
        since: head.header(SINCE),
        url: node,
      };
    } catch (thrown) {
      throw faultOf(node, thrown);
    } finally {
      exchange.close();
    }
  }

  /** Opens a continuing answer at the current node. @throws Fault */
  async open(
    content: RequestContent,
    retries: Retries,
    signal: AbortSignal | undefined,
  ): Promise<OpenAnswer> {
    const node = this.endpoints.current;
    const { exchange, head } = await this.begin(node, content, signal, this.timeout(retries));
    const identity = identityIn(head.header(SINCE));
    return { node, exchange, status: head.status, identity };
  }

  /** Sends a request, and resolves with the head of its answer. The caller must close the exchange. @throws Fault */
  async begin(
    node: string,
    { path, method = 'GET', headers, body, staysOpen = false }: RequestContent,
    signal: AbortSignal | undefined,
    ms: number,
  ): Promise<{ readonly exchange: HttpRequest; readonly head: AnswerHead }> {
    const exchange = new HttpRequest(this.transport, signal);
    try {
      const request = { method, headers: { ...headers, ...this.authorization }, body, staysOpen };
      const head = await exchange.open(node + path, request, ms);
      // An answer to GET may come from a cache, and its since is as old as that answer.
      if (method === 'POST') this.endpoints.reported(node, head.header(SINCE), head.header('mokka-role'));
      return { exchange, head };
    } catch (thrown) {
      exchange.close();
      throw faultOf(node, thrown);
    }
  }

  /** The time limit for the next piece of an answer, ms. */
  timeout(retries: Retries): number {
    return Math.min(this.idle, retries.left);
  }

  /**
   * Moves on to the next node after a pause.
   *
   * @throws any error that is no Fault, and the error that ends the retries. A refusal becomes UNKNOWN_OUTCOME if an
   * earlier try may have succeeded.
   */
  async afterFault(
    node: string,
    { doubt }: Pick<RequestContent, 'doubt'>,
    thrown: unknown,
    retries: Retries,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    signal?.throwIfAborted();
    if (!(thrown instanceof Fault)) throw thrown instanceof RequestError ? retries.last(thrown) : thrown;
    this.endpoints.failed(node);
    await retries.pause(thrown.error, thrown.mayBeDone ? doubt : undefined);
  }
}

/** Makes a Fault of an error on the way to a node or back. */
export function faultOf(node: string, thrown: unknown): Fault {
  if (thrown instanceof Fault) return thrown;
  const isSent = !(thrown instanceof NotSent);
  const cause = thrown instanceof NotSent ? thrown.cause : thrown;
  return new Fault(unreachable(node, reasonOf(cause), cause), isSent);
}

/** A node's own statements in its last answer to an append. */
interface Report {
  /** null: the node has not named it. Releases before 0.4.0 never do. */
  role: string | null;
  since: string | null;
  /** When `since` came, monotonic ms. */
  at: number;
}

/** The nodes' addresses, what each has reported, and which of them gets the next request. */
export class Endpoints {
  readonly urls: readonly string[];
  private at: number;
  private readonly reports = new Map<string, Report>();

  /** @throws RequestError BAD_ARGUMENT */
  constructor(endpoints: readonly string[] | string) {
    const all: unknown =
      typeof endpoints === 'string' ? endpoints.split(',').filter((each) => each.trim() !== '') : endpoints;
    if (!Array.isArray(all))
      throw wrongType('endpoints is an address like http://127.0.0.1:2100, or an array of them', all);
    if (all.length === 0) throw badArgument('endpoints names no node: give at least one address');
    this.urls = all.map(baseOf);
    // A random first node: many programs that start at once must not all use the same one.
    this.at = Math.floor(Math.random() * this.urls.length);
  }

  /** The node that gets the next request. */
  get current(): string {
    return this.urls[this.at] ?? '';
  }

  /**
   * The since that the current node sent a moment ago, for the next push; null when it is too old. The since of
   * another node is not used, because that node may have been cut off for long.
   */
  get recentSince(): string | null {
    const report = this.reports.get(this.current);
    return report !== undefined && performance.now() - report.at < CLIENT_SINCE_MS ? report.since : null;
  }

  /** `leader` or `follower`. A node that names its role also knows the header Prefer. */
  roleOf(url: string): string | null {
    return this.reports.get(url)?.role ?? null;
  }

  /** A node has answered a POST with these headers. An error names no role. */
  reported(url: string, since: string | null, role: string | null): void {
    const report = this.reports.get(url) ?? { role, since, at: -Infinity };
    report.role = role ?? report.role;
    if (since !== null) Object.assign(report, { since, at: performance.now() });
    this.reports.set(url, report);
  }

  /** A node has failed. The next node is used, unless another request has already moved on. */
  failed(url: string): void {
    // It may come back with another release.
    const report = this.reports.get(url);
    if (report !== undefined) report.role = null;
    if (url === this.current) this.at = (this.at + 1) % this.urls.length;
  }

  /** This node is used from now on. */
  prefer(url: string): void {
    this.at = this.urls.indexOf(url);
  }
}

function baseOf(endpoint: string): string {
  let url: URL;
  try {
    url = new URL(endpoint);
  } catch {
    throw badArgument(`endpoint ${JSON.stringify(endpoint)} is no address like http://127.0.0.1:2100`);
  }
  if (!['http:', 'https:'].includes(url.protocol) || url.search !== '' || url.hash !== '')
    throw badArgument(`endpoint ${JSON.stringify(endpoint)} is to be like http://127.0.0.1:2100`);
  return url.href.replace(/\/+$/, '');
}
