import { sinceIn } from '../answers/answers';
import { Fault } from '../clientErrors';
import {
  CLIENT_OFFERED_STREAM_AFTER_BATCHES,
  CLIENT_PROBE_MS,
  CLIENT_SINCE_MS,
  CLIENT_STREAM_AFTER_BATCHES,
  CLIENT_STREAM_PROBE_PAUSE_MS,
} from '../clientLimits';
import { AnswerTimes, slowestMs } from '../nodes/AnswerTimes';
import type { NodeRequests } from '../nodes/NodeRequests';
import type { HttpRequest } from '../transports/HttpRequest';
import { ENDED, inBackground, NOTHING } from '../waits';
import {
  linesOf,
  maySkipConflicts,
  NO_APPENDS,
  outcomeOfMany,
  outcomeOfOne,
  requestForLines,
  requestForOne,
  type NamedLog,
  type Outcome,
} from './appendRequests';
import { answersOpenRequests, AppendStream } from './AppendStream';
import { BatchLength, lengthOf } from './BatchLength';

/**
 * Sends one batch of appends at a time, in the cheapest way: a single log as JSON, several as lines, and batches that follow
 * each other closely in an AppendStream. Meanwhile it looks for the leader among the endpoints.
 */
export class AppendSender {
  readonly batchLength: BatchLength;
  private stream: AppendStream | null = null;
  /** Batches that were stored whole since the last failure, or pause that ends a stream. */
  private batchesInRow = 0;
  /** When the present pause began, monotonic ms; null: there is none. */
  private pausedAt: number | null = null;
  private cancelClose = NOTHING;
  private isClosed = false;
  /** Whether no node has offered it a stream yet. */
  private isNew = true;
  /** For each node: whether it can take a stream, and when it may be probed again, monotonic ms. */
  private readonly probes = new Map<string, { takesStream: boolean; nextAt: number; pauseMs: number }>();
  /** Ends the requests that no append waits for; null: there were none since the last pause. */
  private background: AbortController | null = null;
  private readonly times = new AnswerTimes();

  constructor(
    private readonly requests: NodeRequests,
    private readonly session: () => string | Promise<string>,
  ) {
    this.batchLength = new BatchLength(requests.idle);
  }

  /**
   * Call it before each batch. At a node that offers streams, a new client looks for the leader, and later probes for a stream. A
   * batch that waits for that saves requests and a connection, which count when many clients start together.
   *
   * @returns the end of such a probe; null: there is nothing to wait for
   */
  prepare(): Promise<void> | null {
    const { endpoints } = this.requests;
    if (this.pausedAt !== null && performance.now() - this.pausedAt >= CLIENT_SINCE_MS) this.reset();
    this.pausedAt = null;
    const node = endpoints.current;
    if (this.stream !== null || !this.offersStream(node)) return null;
    // Later, a change of the leader may have outdated the role, and the search would wait for a frozen node.
    const { isNew } = this;
    this.isNew = false;
    if (isNew && endpoints.stateOf(node).role === 'follower') return this.findLeader();
    return this.wantsStream(node) && !this.probes.has(node) ? this.probe(node, CLIENT_PROBE_MS) : null;
  }

  /** The `since` for first tries at the current node; null if {@link fetchSince} must get one. */
  since(): string | null {
    const { endpoints } = this.requests;
    if (this.stream?.request.node !== endpoints.current || !this.stream.isFresh) this.closeStream();
    return this.stream?.since ?? endpoints.recentSince;
  }

  /** @throws RequestError or Fault */
  async fetchSince(signal: AbortSignal): Promise<void> {
    const { requests } = this;
    const attempt = async (request: HttpRequest): Promise<void> => {
      sinceIn(await requests.answerTo(request, NO_APPENDS));
      requests.endpoints.prefer(request.node);
    };
    await requests.failOver(requests.newRequest(signal), { times: requests.times, length: 0, attempt });
  }

  /**
   * Sends logs to the current node, and to others if that is late. Call {@link since} before.
   *
   * @param onDoubt see {@link Work.onDoubt}
   * @throws RequestError or Fault if none was stored
   */
  async send(logs: readonly NamedLog[], signal: AbortSignal, onDoubt: () => void): Promise<Outcome> {
    const { requests, times } = this;
    const first = this.firstRequest(signal);
    if (requests.leaderSearch.isDue) void this.findLeader();
    const length = logs.reduce((sum, log) => sum + lengthOf(log), 0);
    // A single log cannot be fitted to the link, so it gets more time.
    const ms = requests.idle + slowestMs(Math.max(0, length - this.batchLength.max));
    const attempt = (request: HttpRequest): Promise<[HttpRequest, Outcome]> =>
      this.outcomeOf(request, logs, ms).then((outcome) => [request, outcome]);
    let isWhole = false;
    const sentAt = performance.now();
    try {
      const [request, outcome] = await requests.failOver(first, { times, length, attempt, onDoubt });
      if (outcome.failure instanceof Fault) requests.endpoints.failed(request.node, outcome.failure);
      isWhole = request === first && outcome.failure === null;
      return outcome;
    } catch (thrown) {
      // The way to the node may have changed.
      if (this.stream !== null) this.probes.delete(first.node);
      throw thrown;
    } finally {
      this.batchLength.took(length, performance.now() - sentAt, isWhole);
      if (isWhole) this.batchesInRow++;
      else this.reset();
    }
  }

  /** No batch follows at once. If the node offers it, a stream stays open for a moment. Nothing keeps the process alive. */
  pause(): void {
    if (this.isClosed || !this.offersStream(this.requests.endpoints.current)) this.reset();
    else this.endBackground();
    this.pausedAt = performance.now();
    if (this.stream === null) return;
    this.stream.request.unref();
    this.cancelClose();
    this.cancelClose = inBackground(CLIENT_SINCE_MS, () => {
      if (this.pausedAt !== null) this.closeStream();
    });
  }

  /** The client is closed. Its stream ends after the last batch. */
  close(): void {
    this.isClosed = true;
    if (this.pausedAt !== null) this.reset();
  }

  private reset(): void {
    this.batchesInRow = 0;
    this.closeStream();
    this.endBackground();
  }

  private endBackground(): void {
    this.background?.abort(ENDED);
    this.background = null;
  }

  private firstRequest(signal: AbortSignal): HttpRequest {
    if (this.stream !== null) return this.stream.request;
    const { requests } = this;
    const request = requests.newRequest(signal);
    // Later appends take the stream's `since` for a fresh one, so it must not be a caller's.
    const { recentSince } = requests.endpoints;
    if (this.knowsPrefer(request.node) && recentSince !== null && this.takesStream(request.node))
      this.stream = new AppendStream(requests, request, recentSince);
    return request;
  }

  private async outcomeOf(request: HttpRequest, logs: readonly NamedLog[], ms: number): Promise<Outcome> {
    const { requests, stream } = this;
    const knowsPrefer = this.knowsPrefer(request.node);
    const session = await this.session();
    if (stream?.request === request) return await stream.send(logs, session, ms);
    const [first] = logs;
    // Only a second try brings a batch to a node that may keep no order.
    if (first !== undefined && (logs.length === 1 || !knowsPrefer)) {
      const content = await requestForOne(first, session, knowsPrefer);
      return outcomeOfOne(first, await requests.answerTo(request, content, () => ms));
    }
    const since = first?.since ?? '';
    // A stream cannot ask for this, because its later logs are not known. Its first conflict ends it.
    const skipsConflicts = maySkipConflicts(logs);
    const content = requestForLines(linesOf(logs, since), session, since, { skipsConflicts });
    return outcomeOfMany(logs, await requests.answerTo(request, content, () => ms), skipsConflicts);
  }

  private knowsPrefer(node: string): boolean {
    return this.requests.endpoints.stateOf(node).role !== null;
  }

  private offersStream(node: string): boolean {
    return this.requests.endpoints.stateOf(node).keepOpenMs > 0;
  }

  private backgroundRequest(node: string): HttpRequest {
    return this.requests.newRequest((this.background ??= new AbortController()).signal, node);
  }

  private wantsStream(node: string): boolean {
    const isOffered = this.offersStream(node);
    return (
      this.batchesInRow >= (isOffered ? CLIENT_OFFERED_STREAM_AFTER_BATCHES : CLIENT_STREAM_AFTER_BATCHES)
    );
  }

  private takesStream(node: string): boolean {
    if (!this.wantsStream(node)) return false;
    const known = this.probes.get(node);
    if (known === undefined) void this.probe(node, CLIENT_PROBE_MS);
    else if (!known.takesStream && performance.now() >= known.nextAt)
      void this.probe(node, Math.min(2 * known.pauseMs, CLIENT_STREAM_PROBE_PAUSE_MS));
    return known?.takesStream === true;
  }

  private async probe(node: string, pauseMs: number): Promise<void> {
    const probe = { takesStream: false, nextAt: performance.now() + CLIENT_STREAM_PROBE_PAUSE_MS, pauseMs };
    this.probes.set(node, probe);
    const request = this.backgroundRequest(node);
    probe.takesStream = await answersOpenRequests(this.requests, request);
    // A pause has ended it before its result. Behind some proxies there never is one, so it is repeated less and less often.
    if (request.signal?.aborted === true) probe.nextAt = performance.now() + pauseMs;
  }

  private closeStream(): void {
    this.cancelClose();
    this.stream?.close(this.times.lingerMs);
    this.stream = null;
  }

  private findLeader(): Promise<void> {
    return this.requests.leaderSearch.run(NO_APPENDS, (this.background ??= new AbortController()).signal);
  }
}
