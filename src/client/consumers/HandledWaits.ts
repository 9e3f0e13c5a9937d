import { msOf, wholeNumber } from '../arguments/checkArguments';
import { RequestError, TrimmedError } from '../../shared/requestErrors';
import type { RequestOptions } from '../contract';
import { LogPages } from '../reads/LogPages';
import { WaitingCalls, type WaitingCall } from '../WaitingCalls';
import { ENDED, NOTHING, waitAtMost } from '../waits';
import { explainForbidden, isOfOldNodes, isRetryable } from './consumerErrors';
import { theConsumer } from '../../shared/consumers/consumerWords';
import {
  HANDLED_PAGE_LOGS,
  HANDLED_POLL_GROWTH,
  HANDLED_POLL_MS_MAX,
  HANDLED_WAITS_MAX,
} from './consumerLimits';
import type { Instance } from './Instance';
import { isEvent } from '../../shared/consumers/records';
import { readReached } from './workRequests';

interface Wait extends WaitingCall {
  readonly index: number;
  readonly resolve: () => void;
  readonly reject: (reason: unknown) => void;
}

/** The first index that is not known to be done, and why. */
type Obstacle = readonly [index: number, reason: string];

const NO_ANSWER: Obstacle = [0, 'no node has answered'];

/** The calls of `handled` at one instance. They share one poll, since one bad event makes them all wait. */
export class HandledWaits {
  private readonly waits = new WaitingCalls<Wait>({
    late: (wait) => this.fail(wait, this.lateError(wait)),
    aborted: (wait) => this.fail(wait, wait.signal?.reason),
  });
  /** Ends the poll; null while no call waits. */
  private polling: AbortController | null = null;
  private obstacle = NO_ANSWER;
  private pauseMs = 0;
  private wake = NOTHING;

  constructor(private readonly instance: Instance) {}

  /** Implements {@link Consumer.handled}. */
  add(given: number, options: RequestOptions = {}): Promise<void> {
    return new Promise((resolve, reject) => {
      const calls = this.instance.settings.log.calls;
      calls.check('handled', options);
      const index = wholeNumber('the index for handled', given);
      const deadline = msOf(options.deadline ?? calls.deadline);
      const signal = options.signal ?? undefined;
      signal?.throwIfAborted();
      if (this.waits.count >= HANDLED_WAITS_MAX)
        throw new RequestError(
          'BUSY',
          `${HANDLED_WAITS_MAX} calls of handled wait already: ${this.obstacle[1]}`,
        );
      const endsAt = performance.now() + deadline;
      this.waits.add({ index, deadline, endsAt, signal, hasEnded: false, resolve, reject });
      this.pauseMs = 1;
      this.wake();
      if (this.polling === null) void this.poll((this.polling = new AbortController()));
    });
  }

  private async poll(polling: AbortController): Promise<void> {
    const { instance, waits } = this;
    const { signal } = polling;
    const unlink = instance.settings.log.calls.link(polling, undefined);
    this.obstacle = NO_ANSWER;
    try {
      for (;;) {
        signal.throwIfAborted();
        instance.throwIfFailed();
        // A later call needs a later read.
        const earlier = [...waits.list()];
        this.obstacle = await this.findObstacle({ deadline: Infinity, signal });
        for (const wait of earlier) if (wait.index < this.obstacle[0] && this.end(wait)) wait.resolve();
        signal.throwIfAborted();
        this.pauseMs = Math.min(HANDLED_POLL_MS_MAX, HANDLED_POLL_GROWTH * this.pauseMs);
        await waitAtMost(Math.floor(this.pauseMs), new Promise((wake) => (this.wake = wake)), signal);
      }
    } catch (thrown) {
      const error = explainForbidden(instance.settings, thrown);
      if (this.polling === polling) for (const wait of waits.list()) this.fail(wait, error);
    }
    unlink();
  }

  private async findObstacle(request: RequestOptions): Promise<Obstacle> {
    try {
      const progress = await readReached(this.instance.settings, request);
      if (progress === null) return [0, 'no instance has begun to work'];
      const { needed, next } = progress;
      if (needed < next)
        return [
          needed,
          `event ${needed} still runs, keeps failing, pauses, or was trimmed; or the consumer is paused`,
        ];
      return await this.findEvent(next, request);
    } catch (thrown) {
      if (isRetryable(thrown)) return NO_ANSWER;
      if (isOfOldNodes(thrown)) return [0, 'a running node is older than release 0.9.0'];
      throw thrown;
    }
  }

  /** Searches the logs that the progress has not passed, because a consumer without events seldom saves. */
  private async findEvent(first: number, request: RequestOptions): Promise<Obstacle> {
    const { source, keyPrefix, minAgeMs } = this.instance.settings;
    const to = this.waits.list().reduce((highest, { index }) => Math.max(highest, index), 0);
    try {
      for (let from = first; from <= to;) {
        const page = await new LogPages(source.calls, { keyPrefix }, request).read(
          from,
          to,
          HANDLED_PAGE_LOGS,
        );
        const { index, createdAt = 0 } = page.logs.find(isEvent) ?? {};
        if (index !== undefined && minAgeMs > 0 && Date.now() - createdAt < minAgeMs)
          return [index, `event ${index} is younger than minAgeMs`];
        if (index !== undefined)
          return [index, `no instance has finished event ${index}; check that one runs`];
        from = page.next;
        if (page.upToDate && from <= to) return [from, `the log ends at ${from - 1}`];
      }
    } catch (thrown) {
      if (thrown instanceof TrimmedError) return [first, 'a trim has passed its progress'];
      throw thrown;
    }
    return [Math.max(first, to + 1), NO_ANSWER[1]];
  }

  private end(wait: Wait): boolean {
    if (!this.waits.end(wait)) return false;
    if (this.waits.count > 0) return true;
    this.polling?.abort(ENDED);
    this.polling = null;
    return true;
  }

  private fail(wait: Wait, reason: unknown): void {
    if (this.end(wait)) wait.reject(reason);
  }

  private lateError({ index, deadline }: Wait): RequestError {
    return new RequestError(
      'BUSY',
      `the events of ${theConsumer(this.instance.settings)} up to ${index} are not known to be done after ${deadline} ms: ${this.obstacle[1]}`,
    );
  }
}
