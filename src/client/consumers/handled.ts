import { msOf, wholeNumber } from '../arguments/checkArguments';
import { RequestError, TrimmedError } from '../clientErrors';
import type { RequestOptions } from '../contract';
import { CALLS } from '../LogClient';
import { onTimeout, wait } from '../waits';
import { explainForbidden, mayPass, theConsumer } from './consumerErrors';
import { HANDLED_POLL_MS_MAX, KEY_PAGE_LOGS_MIN } from './consumerLimits';
import { progressIn } from './ConsumerStore';
import type { Instance } from './Instance';
import { isEvent, type Progress } from './records';

/** Implements {@link Consumer.handled}. */
export async function handled(
  instance: Instance,
  index: number,
  options: RequestOptions = {},
): Promise<void> {
  const { settings } = instance;
  const calls = settings.log[CALLS];
  calls.check('handled', options);
  const ms = msOf(options.deadline ?? calls.deadline);
  const stop = new AbortController();
  const search = new UnfinishedSearch(instance, wholeNumber('the index for handled', index), stop.signal);
  const late = (): void => {
    const message = `the events of ${theConsumer(settings)} up to ${index} are not known to be done after ${ms} ms: ${search.obstacle}`;
    stop.abort(new RequestError('BUSY', message));
  };
  const cancels = [calls.link(stop, options.signal), onTimeout(Math.max(0, ms), late)];
  try {
    for (let pauseMs = 1; ; pauseMs = Math.min(HANDLED_POLL_MS_MAX, 1.25 * pauseMs)) {
      stop.signal.throwIfAborted();
      instance.throwIfFailed();
      if (await search.findsNone()) return;
      await wait(pauseMs, stop.signal);
    }
  } finally {
    for (const cancel of cancels) cancel();
  }
}

/**
 * Searches for an unfinished event up to an index. The progress alone would not do, because a consumer
 * without events seldom saves.
 */
class UnfinishedSearch {
  /** Why the last search has not succeeded. */
  obstacle = 'no node has answered';
  /** The last index that was found to be an event, or to be trimmed. The main reader must pass it. */
  private awaited = 0;
  private readonly request: RequestOptions;

  constructor(
    private readonly instance: Instance,
    private readonly to: number,
    signal: AbortSignal,
  ) {
    this.request = { deadline: Infinity, signal };
  }

  async findsNone(): Promise<boolean> {
    const { instance } = this;
    try {
      const progress = instance.backlog ?? (await this.readProgress());
      if (progress === null) return this.waitsFor('no instance has begun to work');
      const { needed, next } = progress;
      if (needed > this.to) return true;
      if (needed < next) return this.waitsFor(`event ${needed} still runs, keeps failing, or was trimmed`);
      return next > this.awaited && (await this.hasNoEventFrom(next));
    } catch (thrown) {
      if (mayPass(thrown)) return false;
      if (!(thrown instanceof TrimmedError)) throw explainForbidden(instance.settings, thrown);
      this.awaited = Math.min(thrown.floor, this.to);
      return this.waitsFor('a trim has passed its saved progress');
    }
  }

  private async readProgress(): Promise<Progress | null> {
    const { settings } = this.instance;
    const { log, keys } = settings;
    const { result } = await log.transaction(
      (tx) => Promise.all([tx.kv().get(keys.control), tx.kv().get(keys.progress)]),
      this.request,
    );
    const [control, saved] = result;
    return control && progressIn(settings, control, saved);
  }

  private async hasNoEventFrom(first: number): Promise<boolean> {
    const { to, request } = this;
    const { source, keyPrefix } = this.instance.settings;
    for (let from = first; from <= to;) {
      const page = await source.entries({ ...request, keyPrefix, from, to, limit: KEY_PAGE_LOGS_MIN });
      const event = page.logs.findLast(isEvent);
      if (event !== undefined) {
        this.awaited = event.index;
        return this.waitsFor(`it has not reached event ${event.index}; check that an instance runs`);
      }
      if (page.upToDate && page.next <= to) return this.waitsFor(`there is no log ${to} yet`);
      from = page.next;
    }
    return true;
  }

  private waitsFor(obstacle: string): false {
    this.obstacle = obstacle;
    return false;
  }
}
