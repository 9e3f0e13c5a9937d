import { wrongType } from '../arguments/checkArguments';
import { badArgument, RequestError } from '../../shared/requestErrors';
import type { Fault } from '../clientErrors';
import { CLIENT_SINCE_MS } from '../clientLimits';
import { FirstCluster } from './FirstCluster';

/**
 * How long, in ms, a node's NO_LEADER is named in later errors. A node waits 10 s for a leader before each
 * such answer, and tries at stopped nodes come between them.
 */
export const CLIENT_NO_LEADER_MS = 30_000;

/** The state of one address, as the client last saw it. */
interface NodeState {
  /** `leader` or `follower`; null before the node's first response, and after a failure. */
  role: string | null;
  /**
   * The header Mokka-Since of the node's last response to a POST. New pushes send its value as their `since`.
   */
  since: string | null;
  /** When `since` arrived, monotonic ms. */
  sinceAt: number;
  /**
   * For how many ms the node lets a request for appends stay open (the header Mokka-Keep-Open); 0: not at all
   * for this client.
   */
  keepOpenMs: number;
  /** Whether the node's long polls have keep-alives that arrive in time; null: not known yet. */
  keepsAlive: boolean | null;
  /** Whether the next request closes the idle connections to this address first. */
  reconnects: boolean;
  /** When the last Retry-After from this address ends, monotonic ms. */
  retryAt: number;
}

/** The nodes' addresses, what is known of each, and which of them gets the next request. */
export class Endpoints {
  readonly urls: readonly string[];
  /** Whether requests pass by the global `fetch`, and none has had a response yet. */
  mayNeedFetch = false;
  readonly cluster = new FirstCluster();
  private at: number;
  /** When a node last answered NO_LEADER, monotonic ms. */
  private noLeaderAt = -Infinity;
  private readonly states = new Map<string, NodeState>();

  /**
   * @param addressOf checks an endpoint, and returns the text that the transport gets before each path
   * @throws RequestError BAD_ARGUMENT
   */
  constructor(endpoints: readonly string[] | string, addressOf = baseOf) {
    const all: unknown =
      typeof endpoints === 'string' ? endpoints.split(',').filter((each) => each.trim() !== '') : endpoints;
    if (!Array.isArray(all))
      throw wrongType('endpoints must be a URL like http://127.0.0.1:2100, or an array of URLs', all);
    if (all.length === 0) throw badArgument('endpoints is empty: give at least one URL');
    this.urls = [...new Set(all.map(addressOf))];
    // A random first node: many programs that start at once must not all use the same one.
    this.at = Math.floor(Math.random() * this.urls.length);
  }

  /** The node that gets the next request. */
  get current(): string {
    return this.urls[this.at] ?? '';
  }

  /**
   * The since that the current node sent a moment ago, for the next push; null when it is too old. The since
   * of another node is not used, because that node may have been cut off for long.
   */
  get recentSince(): string | null {
    const { since, sinceAt } = this.stateOf(this.current);
    return performance.now() - sinceAt < CLIENT_SINCE_MS ? since : null;
  }

  stateOf(url: string): NodeState {
    let state = this.states.get(url);
    if (state === undefined) {
      state = {
        role: null,
        since: null,
        sinceAt: -Infinity,
        keepOpenMs: 0,
        keepsAlive: null,
        reconnects: false,
        retryAt: 0,
      };
      this.states.set(url, state);
    }
    return state;
  }

  /** The address that comes this many positions after `url`. The list wraps around. */
  after(url: string, places = 1): string {
    return this.urls.at((this.urls.indexOf(url) + places) % this.urls.length) ?? url;
  }

  /** A node has failed. The next node is used, unless another request has already moved on. */
  failed(url: string, { error, retryAfterMs }: Fault): void {
    const state = this.stateOf(url);
    if (error.code === 'NO_LEADER') this.noLeaderAt = performance.now();
    state.role = null;
    // New connections would only add to the load of a busy node.
    state.reconnects ||= error.code !== 'BUSY';
    if (retryAfterMs > 0) state.retryAt = performance.now() + retryAfterMs;
    if (url !== this.current) return;
    const inTurn = this.urls.map((_, at) => this.after(url, at + 1));
    this.prefer(inTurn.reduce((best, next) => (this.retryAfter(next) < this.retryAfter(best) ? next : best)));
  }

  /**
   * Makes the next request to each address use a new connection. Call it before the retry of a request that
   * counts as lost. A NAT may have dropped all idle connections, and each retry would take another dead one.
   */
  reconnect(): void {
    for (const url of this.urls) this.stateOf(url).reconnects = true;
  }

  /** The remaining time of an address's Retry-After, ms. */
  retryAfter(url = this.current): number {
    return Math.max(0, this.stateOf(url).retryAt - performance.now());
  }

  /**
   * The error for a call that has reached its deadline. Without a quorum, the last try often meets a stopped
   * node, or is still waiting at a healthy one. Its error alone would blame that node.
   */
  explain(error: RequestError): RequestError {
    const { code, cause } = error;
    const blamesNode = cause instanceof RequestError && cause.code === 'NODE_UNREACHABLE';
    const agoMs = performance.now() - this.noLeaderAt;
    if (!blamesNode || (agoMs > CLIENT_NO_LEADER_MS && !this.mayNeedFetch)) return error;
    const problem = this.mayNeedFetch
      ? 'No endpoint has ever answered: check that a node runs there. With a proxy, check HTTP_PROXY, HTTPS_PROXY and NO_PROXY, or pass fetch to connect'
      : `A node reached no leader ${Math.ceil(agoMs / 1000)} s ago: check that a majority of the members runs`;
    return new RequestError(code, { ...error.parts, problem }, { cause });
  }

  /** This node is used from now on. */
  prefer(url: string): void {
    this.at = this.urls.indexOf(url);
  }
}

function baseOf(endpoint: string): string {
  const url = URL.parse(endpoint);
  if (url === null)
    throw badArgument(
      `endpoint ${JSON.stringify(endpoint)} is not a valid URL: write it like http://127.0.0.1:2100`,
    );
  if (!['http:', 'https:'].includes(url.protocol) || url.search !== '' || url.hash !== '')
    throw badArgument(
      `endpoint ${JSON.stringify(endpoint)} must begin with http:// or https://, and have no ? or #: write it like http://127.0.0.1:2100`,
    );
  return url.href.replace(/\/+$/, '');
}
