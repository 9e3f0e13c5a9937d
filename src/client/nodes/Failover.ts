import { Fault } from '../clientErrors';
import { CLIENT_LOST_MS, CLIENT_PAUSE_MS_MAX } from '../clientLimits';
import type { HttpRequest } from '../transports/HttpRequest';
import { ENDED, NOTHING, onTimeout, wait } from '../waits';
import type { AnswerTimes } from './AnswerTimes';
import type { BusyNodes } from './BusyNodes';
import { pauseAfter } from './Deadline';
import type { Endpoints } from './Endpoints';
import type { NodeSearch } from './NodeSearch';

/**
 * A late request waits at most this many ms for a busy node, because its connection may be lost. A thousand
 * clients start in this time.
 */
export const CLIENT_BUSY_WAIT_MS_MAX = 3_000;

/** Tries of one request that are open at once: the first, one that may only be slow too, and the newest. */
const CLIENT_OPEN_TRIES_MAX = 3;

/** A read, a batch of appends, or the wait for the next piece of a stream. */
export interface Work<T> {
  readonly times: AnswerTimes;
  /** Characters that a second try would transfer again. */
  readonly length: number;
  /** How long a healthy node may be silent on purpose, ms. */
  readonly waitMs?: number;
  /**
   * Makes one try. Failover leaves the request of the successful try open.
   *
   * @throws Fault if another try may succeed
   */
  attempt(request: HttpRequest): Promise<T>;
  /** Called before the result is returned, if another try may have taken effect too, or still may. */
  onDoubt?(): void;
}

/**
 * The client's one way to switch away from a bad node. When an answer is overdue, the client searches for a
 * node that can serve, and tries there too. The earlier try stays open, and the first result wins. A refusal
 * is a result too. So a wrong suspicion costs only a request.
 *
 * If the suspected node itself passes a probe, it is only slow, or the request's connection is lost. Then the
 * next try waits longer. If no node can serve, there is no further try.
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

  /**
   * Does the work, beginning with this request.
   *
   * @throws the first refusal, or the Fault of the last open try
   */
  run(first: HttpRequest): Promise<T> {
    return new Promise((resolve, reject) => {
      this.resolve = resolve;
      this.reject = reject;
      this.begin(first);
    });
  }

  /** Begins a try. @param extraMs how much longer than usual its first sign of life may take */
  private begin(request: HttpRequest, extraMs = 0): void {
    const { work, open } = this;
    const { lateMs } = work.times;
    const number = ++this.count;
    const begunAt = performance.now();
    open.push(request);
    // Drop the second try and keep the first, which has come furthest.
    if (open.length > CLIENT_OPEN_TRIES_MAX) this.giveUp(open.splice(1, 1));
    // V8 puts a function that is directly assigned to a property into the old generation. There it would keep
    // the whole batch alive until a full collection, which costs an append 50 % more CPU. So the
    // function is assigned to a constant first.
    const watch = (): void => this.watch(request, request.quietMs);
    request.onProgress = watch;
    this.watch(request, request.quietMs + extraMs);
    work.attempt(request).then(
      (result) => {
        if (!this.remove(request)) return;
        const ms = Math.max(0, performance.now() - begunAt - request.quietMs);
        const wasOnlySlow = number < this.count && this.open.length > 0 && this.search.outageAt < begunAt;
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
    // If the caller aborted before any response, the node counts as failed, so that the next call avoids it.
    // Aborting a running stream says nothing about the node.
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

  /**
   * Searches for another node, once the node of the overdue request no longer counts as busy.
   *
   * @param latestAt when the search begins in any case, monotonic ms
   */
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
    // After a slow search, the whole cluster may be slow, so this try gets more time. Otherwise it would be
    // overdue too, and cause a useless third try.
    this.begin(late.another(node), Math.min(performance.now() - from, CLIENT_LOST_MS));
  }

  /**
   * Chooses the node for the next try. Another node is taken as soon as it passes a probe.
   *
   * In two cases the open tries first get more time. One is that only the node of the overdue request passes.
   * The other is that two tries are open: the second node has just passed a probe, so the whole cluster is
   * probably slow.
   */
  private async nextNode(late: HttpRequest, signal: AbortSignal): Promise<string> {
    const { times, length, waitMs = 0 } = this.work;
    const { lateMs } = times;
    const patience = (CLIENT_LOST_MS + lateMs) * 2 ** Math.max(0, this.count - 2) + times.extraMs(length);
    // A node that does not support keep-alives is silent during a long poll, so it gets `waitMs` more. A
    // probe below may reveal that the node does support them. It then loses that extra time.
    const silentMs = (): number => (this.endpoints.stateOf(late.node).keepsAlive === true ? 0 : waitMs);
    for (let left = patience; left + silentMs() > 0 && !signal.aborted; left -= CLIENT_PAUSE_MS_MAX) {
      const node = await this.search.find(late.node, lateMs, signal);
      if (this.open.length === 1 && node !== late.node) return node;
      await wait(Math.min(Math.max(0, left + silentMs()), CLIENT_PAUSE_MS_MAX), signal);
    }
    if (!signal.aborted) this.endpoints.reconnect();
    // Behind a balancer, a probe tests only the node behind its own connection. So each try needs its own
    // probe.
    const next = this.endpoints.after(late.node);
    return (next === late.node ? this.search.unshared() : this.search).find(next, lateMs, signal);
  }

  /** Removes a try from the open ones. Returns false if it was given up before. */
  private remove(request: HttpRequest): boolean {
    if (!this.open.includes(request)) return false;
    this.open = this.open.filter((other) => other !== request);
    request.onProgress = NOTHING;
    return true;
  }

  private end(): void {
    this.stopWatching();
    if (this.open.length > 0) this.giveUp(this.open.splice(0));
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
