import { Fault } from '../clientErrors';
import {
  CLIENT_BUSY_WAIT_MS_MAX,
  CLIENT_LOST_MS,
  CLIENT_OPEN_TRIES_MAX,
  CLIENT_PAUSE_MS_MAX,
} from '../clientLimits';
import type { HttpRequest } from '../transports/HttpRequest';
import { ENDED, NOTHING, onTimeout, wait } from '../waits';
import type { AnswerTimes } from './AnswerTimes';
import type { BusyNodes } from './BusyNodes';
import { pauseAfter } from './Deadline';
import type { Endpoints } from './Endpoints';
import type { NodeSearch } from './NodeSearch';

/** A read, a batch of appends, or the wait for the next piece of a stream. */
export interface Work<T> {
  readonly times: AnswerTimes;
  /** Characters that a second try would transfer again. */
  readonly length: number;
  /** How long a healthy node may be silent on purpose, ms. */
  readonly waitMs?: number;
  /** Makes one try. The request of the try that succeeds is not closed for it. @throws Fault if another try may succeed */
  attempt(request: HttpRequest): Promise<T>;
  /** Called before the result if another try than the last may have taken effect, or may yet. */
  onDoubt?(): void;
}

/**
 * The client's one way to leave a bad node. When an answer is late, it searches for a node that can serve, and tries there too. The
 * earlier try stays open, and the first result wins. A refusal is a result too. So a wrong suspicion costs only a request.
 *
 * If the late node itself can serve, it is slow, or the connection is lost. Then the next try waits longer. If no node can serve,
 * there is no further try.
 */
export class Failover<T> {
  /** The tries without a result, the oldest first. */
  private open: HttpRequest[] = [];
  private count = 0;
  private cancelTimer = NOTHING;
  private searching: AbortController | null = null;
  private resolve: (result: T) => void = NOTHING;
  private reject: (reason: unknown) => void = NOTHING;

  constructor(
    private readonly endpoints: Endpoints,
    private readonly search: NodeSearch,
    private readonly busy: BusyNodes,
    private readonly work: Work<T>,
  ) {}

  /** @throws the first refusal, or the Fault of the last open try */
  run(first: HttpRequest): Promise<T> {
    return new Promise((resolve, reject) => {
      this.resolve = resolve;
      this.reject = reject;
      this.begin(first);
    });
  }

  /** @param extraMs how much longer than usual its first sign of life may take */
  private begin(request: HttpRequest, extraMs = 0): void {
    const { work, open } = this;
    const [number, begunAt, { lateMs }] = [++this.count, performance.now(), work.times];
    open.push(request);
    // The first try has come furthest.
    if (open.length > CLIENT_OPEN_TRIES_MAX) this.giveUp(open.splice(1, 1));
    // V8 puts a function that is directly assigned to a property into the old generation. There it would keep the whole batch
    // alive until a full collection, which costs an append half as much CPU again.
    const watch = (): void => this.watch(request, request.quietMs);
    request.onProgress = watch;
    this.watch(request, request.quietMs + extraMs);
    work.attempt(request).then(
      (result) => {
        if (!this.remove(request)) return;
        const ms = Math.max(0, performance.now() - begunAt - request.quietMs);
        const wasOnlySlow = number < this.count && this.open.length > 0;
        if (!work.waitMs) work.times.took(ms, wasOnlySlow ? Infinity : lateMs, work.length);
        if (!work.waitMs && ms > lateMs) this.busy.answeredLate(request.node);
        this.end();
        this.resolve(result);
      },
      (thrown: unknown) => {
        if (this.remove(request)) this.failed(request, thrown);
      },
    );
  }

  private failed(request: HttpRequest, thrown: unknown): void {
    request.close();
    const other = this.open.at(-1);
    // A caller that gave up before any answer must not return to this node. One that ends a stream says nothing of it.
    const isEndedByCaller = request.signal?.aborted === true && request.head !== null;
    if (thrown instanceof Fault && !isEndedByCaller) this.endpoints.failed(request.node, thrown);
    if (thrown instanceof Fault && other !== undefined) {
      if (thrown.mayBeDone) this.work.onDoubt?.();
      this.watch(other, pauseAfter(this.count));
      return;
    }
    this.end();
    this.reject(thrown);
  }

  /** Begins to wait anew for a sign of life, which is due after `ms`. */
  private watch(request: HttpRequest, ms: number): void {
    this.stopWatching();
    this.cancelTimer = onTimeout(ms + this.work.times.lateMs, () =>
      this.searchUnlessBusy(request, performance.now() + CLIENT_BUSY_WAIT_MS_MAX),
    );
  }

  /** @param latestAt when the search begins in any case, monotonic ms */
  private searchUnlessBusy(late: HttpRequest, latestAt: number): void {
    const ms = Math.min(this.busy.leftMs(late.node), latestAt - performance.now());
    if (ms > 0) {
      this.cancelTimer = onTimeout(ms, () => this.searchUnlessBusy(late, latestAt));
      return;
    }
    this.searching = new AbortController();
    void this.tryElsewhere(late, this.searching.signal);
  }

  private async tryElsewhere(late: HttpRequest, signal: AbortSignal): Promise<void> {
    const from = performance.now();
    const node = await this.nextNode(late, signal);
    if (signal.aborted) return;
    this.endpoints.prefer(node);
    // After a slow search, the whole cluster may be slow. A third node would then only get the same request again.
    this.begin(late.another(node), Math.min(performance.now() - from, CLIENT_LOST_MS));
  }

  /**
   * Another node is taken as soon as it passes a probe. While only the late one passes, the patience runs out first. It also does if two
   * tries are open. The second node has just passed a probe, so the whole cluster is probably slow.
   */
  private async nextNode(late: HttpRequest, signal: AbortSignal): Promise<string> {
    const { times, length, waitMs = 0 } = this.work;
    const { lateMs } = times;
    const patience = (CLIENT_LOST_MS + lateMs) * 2 ** Math.max(0, this.count - 2) + times.extraMs(length);
    // A long poll without keep-alives is silent on purpose. A probe below may show that they are due.
    const silentMs = (): number => (this.endpoints.stateOf(late.node).keepsAlive === true ? 0 : waitMs);
    for (let left = patience; left + silentMs() > 0 && !signal.aborted; left -= CLIENT_PAUSE_MS_MAX) {
      const node = await this.search.find(late.node, lateMs, signal);
      if (this.open.length === 1 && node !== late.node) return node;
      await wait(Math.min(Math.max(0, left + silentMs()), CLIENT_PAUSE_MS_MAX), signal);
    }
    // Behind a balancer, a probe proves only its own connection. So each try needs its own probe.
    const next = this.endpoints.after(late.node);
    return (next === late.node ? this.search.unshared() : this.search).find(next, lateMs, signal);
  }

  /** Returns false if the try was given up before. */
  private remove(request: HttpRequest): boolean {
    if (!this.open.includes(request)) return false;
    this.open = this.open.filter((other) => other !== request);
    request.onProgress = NOTHING;
    return true;
  }

  private end(): void {
    this.stopWatching();
    this.giveUp(this.open.splice(0));
  }

  private giveUp(requests: readonly HttpRequest[]): void {
    if (requests.some(({ isSent }) => isSent)) this.work.onDoubt?.();
    for (const request of requests) request.close();
  }

  private stopWatching(): void {
    this.cancelTimer();
    this.searching?.abort(ENDED);
    this.searching = null;
  }
}
