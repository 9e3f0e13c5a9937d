import { keepOpenMsOf, type AnswerHead, type NodeAnswer } from '../answers/answers';
import { CLIENT_SINCE_MS } from '../clientLimits';
import { LineStream } from '../nodes/LineStream';
import type { NodeRequests } from '../nodes/NodeRequests';
import type { HttpRequest } from '../transports/HttpRequest';
import { ENDED } from '../waits';
import { NO_RESULTS, requestForKeys, resultsIn, type KeyResults } from './pairRequests';
import { ROLE_PROBE } from '../nodes/LeaderSearch';

/** The support for batches of gets that a node has announced in the headers of its latest answer. */
interface Offer {
  readonly head: AnswerHead;
  /** The most keys in one request; 0: the node does not support batches of gets. */
  readonly keysMax: number;
  readonly keepOpenMs: number;
}

/** How one batch travels to a node: in the open stream, or in a request of its own. */
export interface Lane {
  /** Aborts the batch's request. */
  readonly ending: AbortController;
  /** The stream that carries the batch; null: the batch gets a request of its own. */
  readonly stream: LineStream | null;
}

/** The lane of a batch with a request of its own. */
export function ownLane(): Lane {
  return { ending: new AbortController(), stream: null };
}

/**
 * Sends batches of gets in the cheapest way that a node supports. Batches that follow each other closely
 * share a LineStream, as long as they do not overlap. Meanwhile the sender looks for the leader among the
 * endpoints.
 */
export class GetSender {
  private readonly offers = new Map<string, Offer>();
  /** When the last answer came, monotonic ms. */
  private answeredAt = -Infinity;
  /** The lane with the open stream; null: there is none. */
  private open: Lane | null = null;
  /** Whether a batch is using the open stream. */
  private isOpenTaken = false;
  /** A lane that must take no further batch. */
  private retired: Lane | null = null;
  private isClosed = false;
  /** Ends the search for the leader; null: no search has begun since the last call of {@link pause}. */
  private searching: AbortController | null = null;

  constructor(private readonly requests: NodeRequests) {}

  /** The keys that one request to the current node may have; 0: gets must be sent alone. */
  get keysMax(): number {
    return this.offerAt(this.requests.endpoints.current)?.keysMax ?? 0;
  }

  /** Records from the headers of an answer to a get whether the node supports batches, and open requests. */
  answered({ url, status, head }: NodeAnswer): void {
    if (status !== 200 || head === undefined) return;
    this.answeredAt = performance.now();
    if (this.offers.get(url)?.head === head) return;
    const keysMax = Number(head.header('mokka-read-keys'));
    this.offers.set(url, { head, keysMax: keysMax > 0 ? keysMax : 0, keepOpenMs: keepOpenMsOf(head) });
  }

  /**
   * Chooses how a batch of this many gets is sent. The result is reserved until {@link release}; null if a
   * single get is cheaper alone.
   */
  laneFor(count: number): Lane | null {
    this.searchLeader();
    return this.takeStream() ?? (count > 1 ? ownLane() : null);
  }

  release(lane: Lane): void {
    if (lane === this.open) this.isOpenTaken = false;
  }

  /**
   * Sends keys to the current node, and to other nodes if the response is late. Returns the results of the
   * first keys. There are no results if the failover has led to a node that has not announced support for
   * batches.
   *
   * @throws RequestError or Fault
   */
  send(keys: readonly string[], { ending, stream }: Lane): Promise<KeyResults> {
    const { requests } = this;
    const body = `${JSON.stringify({ keys })}\n`;
    const attempt = async (request: HttpRequest): Promise<KeyResults> => {
      if (!this.offerAt(request.node)?.keysMax) {
        request.close();
        return NO_RESULTS;
      }
      const answer = await (request === stream?.request
        ? stream.send(body, () => requestForKeys(body, true), 1, requests.idle)
        : requests.answerTo(request, requestForKeys(body, false)));
      this.answered(answer);
      return resultsIn(answer, keys);
    };
    const first = stream?.request ?? requests.newRequest(ending.signal);
    return requests.failOver(first, { times: requests.times, length: body.length, attempt });
  }

  /** Call it when no get is in flight, and none follows at once. Then nothing keeps the process alive. */
  pause(): void {
    this.searching?.abort(ENDED);
    this.searching = null;
    this.closeStaleStream();
    this.open?.stream?.pause();
  }

  /** Makes later batches use a new stream. All answers of a stream have the `since` of its first one. */
  renewSince(): void {
    this.retired = this.open;
  }

  /** Call it when the client is closed. The stream then ends after the last batch. */
  close(): void {
    this.isClosed = true;
    if (!this.isOpenTaken) this.closeStaleStream();
  }

  /**
   * Begins a search for the leader, if one is due. Gets are slower at a follower, which must wait for the
   * leader's confirmation and then for the confirmed entries.
   */
  private searchLeader(): void {
    const { requests } = this;
    if (requests.leaderSearch.isDue)
      void requests.findLeader(ROLE_PROBE, (this.searching ??= new AbortController()).signal);
  }

  /**
   * Reserves the stream, and opens one if gets follow each other closely. Returns null if another batch is
   * using it, or there is none.
   */
  private takeStream(): Lane | null {
    if (this.isOpenTaken) return null;
    const { requests } = this;
    this.closeStaleStream();
    if (this.open === null && this.keepOpenMs > 0 && performance.now() - this.answeredAt < CLIENT_SINCE_MS) {
      const ending = new AbortController();
      const stream = new LineStream(requests, requests.newRequest(ending.signal));
      this.open = { ending, stream };
    }
    this.open?.stream?.resume();
    this.isOpenTaken = this.open !== null;
    return this.open;
  }

  /**
   * The support for batches that a node has announced; undefined if it is unknown. A failure of the node
   * clears its recorded role, and what it announced before then no longer counts.
   */
  private offerAt(node: string): Offer | undefined {
    return this.requests.endpoints.stateOf(node).role === null ? undefined : this.offers.get(node);
  }

  private get keepOpenMs(): number {
    return this.isClosed ? 0 : (this.offerAt(this.requests.endpoints.current)?.keepOpenMs ?? 0);
  }

  private closeStaleStream(): void {
    const stream = this.open?.stream;
    if (stream == null || (this.open !== this.retired && stream.isFresh(this.keepOpenMs))) return;
    stream.close();
    this.open = this.retired = null;
  }
}
