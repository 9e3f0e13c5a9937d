import { sinceIn } from '../answers/answers';
import { Fault } from '../clientErrors';
import { CLIENT_SINCE_MS } from '../clientLimits';
import { AnswerTimes, slowestMs } from '../nodes/AnswerTimes';
import type { NodeRequests } from '../nodes/NodeRequests';
import type { HttpRequest } from '../transports/HttpRequest';
import { ENDED, waitAtMost } from '../waits';
import {
  linesOf,
  maySkipConflicts,
  NO_APPENDS,
  outcomeOfMany,
  outcomeOfOne,
  requestForLines,
  requestForOne,
  stopsRest,
  type NamedWrite,
  type Outcome,
} from './appendRequests';
import { AppendStream } from './AppendStream';
import { BatchLength, lengthOf } from './BatchLength';

/**
 * Sends one batch of appends at a time, in the cheapest way: a single log as JSON, several as NDJSON lines,
 * and batches that follow each other closely in an AppendStream. Meanwhile it looks for the leader among the
 * endpoints.
 */
export class AppendSender {
  readonly batchLength: BatchLength;
  private stream: AppendStream | null = null;
  /** When the last batch was stored whole, monotonic ms; -Infinity: it was not. */
  private storedAt = -Infinity;
  private isPaused = false;
  private isClosed = false;
  /** True until the first `since` is fetched. */
  private isNew = true;
  /** Ends the search for the leader; null: no search has begun since the last call of {@link pause}. */
  private searching: AbortController | null = null;
  private readonly times = new AnswerTimes();

  constructor(
    private readonly requests: NodeRequests,
    private readonly session: () => string | Promise<string>,
  ) {
    this.batchLength = new BatchLength(requests.idle);
  }

  /**
   * Undoes {@link pause}. Returns the `since` for first tries at the current node; null if {@link fetchSince}
   * must get one.
   */
  since(): string | null {
    const { endpoints } = this.requests;
    this.isPaused = false;
    if (!this.hasFreshStream) this.closeStream();
    this.stream?.resume();
    return this.stream?.since ?? endpoints.recentSince;
  }

  /**
   * Fetches a fresh `since`, by a request without appends.
   *
   * A new client at a follower then waits a moment to find the leader. That saves a connection, which counts
   * when many clients start together. Later calls do not wait: the known role may be out of date, and the
   * search would wait for a frozen node.
   *
   * @throws RequestError or Fault
   */
  async fetchSince(signal: AbortSignal): Promise<void> {
    const { requests } = this;
    const attempt = async (request: HttpRequest): Promise<number> => {
      const sentAt = performance.now();
      sinceIn(await requests.answerTo(request, NO_APPENDS));
      requests.endpoints.prefer(request.node);
      return performance.now() - sentAt;
    };
    const ms = await requests.failOver(requests.newRequest(signal), {
      times: requests.times,
      length: 0,
      attempt,
    });
    const waits = this.isNew && this.offersStream(requests.endpoints.current) && requests.leaderSearch.isDue;
    this.isNew = false;
    if (waits) await waitAtMost(2 * ms, this.findLeader(), signal);
  }

  /**
   * Sends logs to the current node, and to other nodes if the response is late. Call {@link since} before.
   *
   * @param onDoubt called if a try other than the one with the result may have stored logs, or may yet
   * @throws RequestError or Fault if none was stored
   */
  async send(logs: readonly NamedWrite[], signal: AbortSignal, onDoubt: () => void): Promise<Outcome> {
    const { requests, times } = this;
    const first = this.firstRequest(logs, signal);
    if (requests.leaderSearch.isDue) void this.findLeader();
    const length = logs.reduce((sum, log) => sum + lengthOf(log), 0);
    // A single long log cannot be split to suit a slow link, so it gets a longer timeout.
    const ms = requests.idle + slowestMs(Math.max(0, length - this.batchLength.max));
    const attempt = (request: HttpRequest): Promise<{ request: HttpRequest; outcome: Outcome }> =>
      this.outcomeOf(request, logs, ms).then((outcome) => ({ request, outcome }));
    let isWhole = false;
    const sentAt = performance.now();
    try {
      const { request, outcome } = await requests.failOver(first, { times, length, attempt, onDoubt });
      if (outcome.failure instanceof Fault) requests.endpoints.failed(request.node, outcome.failure);
      isWhole = request === first && outcome.failure === null;
      return outcome;
    } finally {
      const now = performance.now();
      this.batchLength.took(length, now - sentAt, isWhole);
      this.storedAt = isWhole ? now : -Infinity;
      if (!isWhole) this.closeStream();
    }
  }

  /**
   * Call it when no batch follows at once. A stream stays open for a moment, but nothing keeps the process
   * alive.
   */
  pause(): void {
    this.isPaused = true;
    this.searching?.abort(ENDED);
    this.searching = null;
    if (this.isClosed || !this.hasFreshStream) this.closeStream();
    this.stream?.pause();
  }

  /** Call it when the client is closed. The stream then ends after the last batch. */
  close(): void {
    this.isClosed = true;
    if (this.isPaused) this.closeStream();
  }

  /**
   * The request for a batch's first try: the open stream, or a new request. A stream begins at a node that
   * lets requests stay open, when a batch follows a stored one closely.
   *
   * Conflicts are usual for transactions, so their stream continues after a conflict. A conditional log of
   * `appendMany` needs a stream that stops at a conflict.
   */
  private firstRequest(logs: readonly NamedWrite[], signal: AbortSignal): HttpRequest {
    const skipsConflicts = logs.some((write) => write.logs !== undefined) && maySkipConflicts(logs);
    if (this.stream?.skipsConflicts === true ? logs.some(stopsRest) : skipsConflicts) this.closeStream();
    if (this.stream !== null) return this.stream.request;
    const { requests } = this;
    const request = requests.newRequest(signal);
    // Later appends treat the stream's `since` as fresh, so it must not be one that a caller gave.
    const { recentSince } = requests.endpoints;
    if (
      this.offersStream(request.node) &&
      recentSince !== null &&
      performance.now() - this.storedAt < CLIENT_SINCE_MS
    )
      this.stream = new AppendStream(requests, request, recentSince, skipsConflicts);
    return request;
  }

  private async outcomeOf(request: HttpRequest, logs: readonly NamedWrite[], ms: number): Promise<Outcome> {
    const { requests, stream } = this;
    const session = await this.session();
    if (stream?.request === request) return await stream.append(logs, session, ms);
    const [first] = logs;
    // A node that has not answered yet gets only the first log. A longer batch reaches it only by a failover.
    if (first !== undefined && (logs.length === 1 || !this.hasAnswered(request.node))) {
      const content = await requestForOne(first, session);
      return outcomeOfOne(first, await requests.answerTo(request, content, () => ms));
    }
    const since = first?.since ?? '';
    const skipsConflicts = maySkipConflicts(logs);
    const content = requestForLines(linesOf(logs, since), session, since, { skipsConflicts });
    return outcomeOfMany(logs, await requests.answerTo(request, content, () => ms), skipsConflicts);
  }

  private hasAnswered(node: string): boolean {
    return this.requests.endpoints.stateOf(node).role !== null;
  }

  private offersStream(node: string): boolean {
    return this.hasAnswered(node) && this.requests.endpoints.stateOf(node).keepOpenMs > 0;
  }

  private get hasFreshStream(): boolean {
    const { endpoints } = this.requests;
    return this.stream?.isFresh(endpoints.stateOf(endpoints.current).keepOpenMs) === true;
  }

  private closeStream(): void {
    this.stream?.close();
    this.stream = null;
  }

  private findLeader(): Promise<void> {
    return this.requests.findLeader(NO_APPENDS, (this.searching ??= new AbortController()).signal);
  }
}
