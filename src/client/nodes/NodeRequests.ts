import { answerOf, identityIn, keepOpenMsOf, type AnswerHead, type NodeAnswer } from '../answers/answers';
import { outcomeOf, RequestError, type RequestErrorCode } from '../../shared/requestErrors';
import { CLIENT_LOST_MS } from '../clientLimits';
import type { Doubt } from '../clientErrors';
import { HttpRequest } from '../transports/HttpRequest';
import type { OutgoingRequest, Transport } from '../transports/Transport';
import { AnswerTimes } from './AnswerTimes';
import { BusyNodes } from './BusyNodes';
import type { Deadline } from './Deadline';
import type { Endpoints } from './Endpoints';
import { Failover, type Work } from './Failover';
import { LeaderSearch } from './LeaderSearch';
import { NodeSearch } from './NodeSearch';

/** The time limit of a probe, ms: 1.5 s at the node, and a new connection over a long distance. */
const CLIENT_PROBE_MS = 4_000;

/**
 * The header that makes a node send frequent keep-alives, and end the response when the node cannot get new
 * logs.
 */
export const KEEP_ALIVE = { accept: '*/*; keep-alive=fast, */*' };

/** A request that any node can answer. */
export interface RequestContent {
  readonly path: string;
  readonly method?: OutgoingRequest['method'];
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** Whether more of the body follows later. */
  readonly staysOpen?: boolean;
  /** Whether other clients of this process may share the response. Only for requests that change nothing. */
  readonly isShared?: boolean;
  /** How long, in ms, the node may wait on purpose before it answers. */
  readonly waitMs?: number;
  /** The longest answer, in characters, if that may exceed CLIENT_ANSWER_LENGTH_MAX. */
  readonly lengthMax?: number;
  /**
   * Only for requests that change the log: the text of the error when an earlier try without an answer may
   * have succeeded, or may yet.
   */
  readonly doubt?: Doubt;
  /**
   * The code of an error that reports the outcome of all tries together. That error is not turned into
   * UNKNOWN_OUTCOME, unless it may say that nothing was done, which holds only for its own try.
   */
  readonly finalCode?: RequestErrorCode;
}

/** A request with a body of JSON. @param identity the cluster that its indexes are of, for a header */
export function postOf(path: string, content: object, identity: string | null = null): RequestContent {
  const headers = { 'content-type': 'application/json', ...(identity && { 'mokka-if-identity': identity }) };
  return { path, method: 'POST', headers, body: JSON.stringify(content) };
}

/** Sends requests to the given endpoints, and to no other address. */
export class NodeRequests {
  /** The response times of all requests except appends, which wait for disks. */
  readonly times = new AnswerTimes();
  readonly leaderSearch: LeaderSearch;
  /** The header with the token, if there is one. */
  readonly authorization: { readonly authorization?: string };
  private readonly search: NodeSearch;

  constructor(
    readonly endpoints: Endpoints,
    token: string | undefined,
    /** A connection on which nothing comes for this time, ms, is closed. */
    readonly idle: number,
    protected readonly transport: Transport,
    private readonly busy = new BusyNodes(),
  ) {
    this.authorization = token === undefined ? {} : { authorization: `Bearer ${token}` };
    this.leaderSearch = new LeaderSearch(endpoints);
    this.search = new NodeSearch(endpoints, (node, signal) => this.canServe(node, signal));
  }

  /**
   * Repeats a request until `read` accepts an answer.
   *
   * @param read throws a Fault when the request should be retried
   * @throws RequestError; the signal's reason.
   */
  async request<T>(
    content: RequestContent,
    deadline: Deadline,
    signal: AbortSignal | undefined,
    read: (answer: NodeAnswer) => T,
  ): Promise<T> {
    const attempt = async (request: HttpRequest): Promise<T> =>
      read(await this.answerTo(request, content, () => this.timeout(deadline)));
    const onDoubt = (): void => deadline.doubt(content.doubt);
    for (;;) {
      const { waitMs = 0 } = content;
      try {
        return await this.failOver(this.newRequest(signal), {
          times: this.times,
          length: 0,
          waitMs,
          attempt,
          onDoubt,
        });
      } catch (thrown) {
        const hasFinalCode = thrown instanceof RequestError && thrown.code === content.finalCode;
        if (hasFinalCode && thrown.parts.isWhole !== true && outcomeOf(thrown) === 'unknown') throw thrown;
        await deadline.pause(thrown, this.endpoints.retryAfter(), content.doubt).catch((last: unknown) => {
          throw last instanceof RequestError && signal?.aborted !== true
            ? this.endpoints.explain(last)
            : last;
        });
      }
    }
  }

  /**
   * Makes a try of `work` with the request `first`, and further tries at other nodes if the answer is
   * overdue.
   *
   * @throws RequestError or Fault
   */
  failOver<T>(first: HttpRequest, work: Work<T>): Promise<T> {
    return new Failover(this.endpoints, this.search, this.busy, work).run(first);
  }

  /**
   * Sends `probe` to the other endpoints, and prefers the one that responds as the leader. It never rejects.
   */
  findLeader(probe: RequestContent, signal: AbortSignal): Promise<void> {
    return this.leaderSearch.run((node) =>
      this.answerTo(this.newRequest(signal, node), probe, () => CLIENT_LOST_MS),
    );
  }

  newRequest(signal: AbortSignal | undefined, node = this.endpoints.current): HttpRequest {
    return new HttpRequest(this.transport, node, signal);
  }

  /**
   * Sends a request once, reads its whole answer, and closes it.
   *
   * @param timeout the time limit for the next piece of the answer, ms
   * @throws Fault
   */
  async answerTo(
    request: HttpRequest,
    content: RequestContent,
    timeout = (): number => this.idle,
  ): Promise<NodeAnswer> {
    try {
      const head = await this.begin(request, content, timeout());
      return answerOf(request.node, head, await request.readAll(timeout, content.lengthMax));
    } finally {
      request.close();
    }
  }

  /** Sends a request of a call, and resolves with the status and headers of its answer. @throws Fault */
  async begin(request: HttpRequest, content: RequestContent, ms: number): Promise<AnswerHead> {
    const { path, method, waitMs = 0 } = content;
    const sentAt = performance.now();
    const head = await this.send(request, content, ms);
    const state = this.endpoints.stateOf(request.node);
    const now = performance.now();
    // An answer to GET may come from a cache, and its Mokka-Since header is as old as that answer.
    const given = head.header('mokka-since');
    const since = method === 'POST' ? given : null;
    this.endpoints.cluster.met(identityIn(given));
    if (since !== null) Object.assign(state, { since, sinceAt: now });
    if (since !== null && path === '/v1/log') state.keepOpenMs = keepOpenMsOf(head);
    // A proxy may hold keep-alives back until the answer is whole. A refusal never has any.
    if (waitMs > 0 && head.status === 200) state.keepsAlive = request.quietMs > 0 && now - sentAt < waitMs;
    return head;
  }

  /** The time limit for the next piece of an answer, ms. */
  timeout(deadline: Deadline): number {
    return Math.min(this.idle, deadline.left);
  }

  private async send(
    request: HttpRequest,
    { path, method = 'GET', headers, body, staysOpen = false, isShared = false, waitMs = 0 }: RequestContent,
    ms: number,
  ): Promise<AnswerHead> {
    const state = this.endpoints.stateOf(request.node);
    const { reconnects } = state;
    state.reconnects = false;
    const all = Object.assign({}, headers, waitMs > 0 ? KEEP_ALIVE : null, this.authorization);
    const head = await request.open(
      path,
      { method, headers: all, body, staysOpen, reconnects, isShared },
      ms,
    );
    this.endpoints.mayNeedFetch = false;
    state.role = head.header('mokka-role') ?? state.role;
    return head;
  }

  /**
   * Probes whether a node can serve requests. If a proxy refuses the probe's path, the probe passes: only a
   * real try can then find out.
   */
  private async canServe(node: string, signal: AbortSignal): Promise<boolean> {
    if (this.endpoints.retryAfter(node) > 0) return false;
    const request = this.newRequest(signal, node);
    try {
      // A single address may be a balancer's. A probe then tests only the node behind its own connection, so
      // clients do not share it.
      const probe = { path: '/readyz?quorum', isShared: this.endpoints.urls.length > 1 };
      const head = await this.send(request, probe, CLIENT_PROBE_MS);
      // A response with a role is a node's own. A long poll shows later whether a proxy holds the keep-alives
      // back.
      if (head.header('mokka-role') !== null) this.endpoints.stateOf(node).keepsAlive ??= true;
      if (head.status >= 500) return false;
      // Read the body, so that the next try can reuse this connection. Behind a balancer that try then
      // reaches the same node.
      await request.readAll(() => CLIENT_PROBE_MS);
      return head.status !== 429;
    } catch {
      return false;
    } finally {
      request.close();
    }
  }
}
