import { badArgument } from '../../shared/requestErrors';
import type { LogStart } from '../contract';
import type { HeldLock } from '../locks/HeldLock';
import { LogPages } from '../reads/LogPages';
import { firstIndex } from '../reads/readers';
import { removed, trimmedStart } from './consumerErrors';
import { theConsumer } from '../../shared/consumers/consumerWords';
import { READ_DEADLINE_MS, START_DEADLINE_MS } from './consumerLimits';
import { controlIn } from './ConsumerStore';
import { warnWhileWaiting } from './ownProcess';
import type { Settings } from './settings';

/** Decides whether an instance may work, and where a new consumer begins. */
export class ConsumerStart {
  /** The identity of the cluster in which this instance has seen the consumer's records. */
  seenIn: string | null = null;
  /** The identity of the cluster at the first check. */
  private firstCluster: string | null = null;
  private readonly startedAt = new Date();
  /** The index for `from: 'end'`; null if it is not known. */
  private readonly end: Promise<number | null> | null;

  /** The search for the end begins at once, so that all later appends of the client come after that end. */
  constructor(
    private readonly settings: Settings,
    private readonly stopping: AbortSignal,
  ) {
    const request = { deadline: Infinity, signal: stopping };
    this.end =
      settings.from === 'end' ? firstIndex(settings.log.calls, 'end', request).catch(() => null) : null;
  }

  /**
   * Checks the options, and what the tokens may read, before the instance waits for the lock. So such a
   * mistake shows while the old instance still works.
   */
  async check(): Promise<void> {
    const { settings } = this;
    const { log, source, keys, keyPrefix } = settings;
    const request = { deadline: START_DEADLINE_MS, signal: this.stopping };
    const identity = await log.clusterIdentity(request);
    if (this.firstCluster === null)
      warnWhileWaiting({ name: settings.name, identity, stopping: this.stopping });
    this.firstCluster ??= identity;
    const control = await log.kv().get(keys.control, request);
    if (control !== null) {
      controlIn(settings, control);
      this.seenIn = identity;
    }
    await new LogPages(source.calls, { keyPrefix }, request).read(Number.MAX_SAFE_INTEGER, Infinity, 1);
    if (source === log || (await source.clusterIdentity(request)) === identity) return;
    // A restore may have come between the two answers.
    if ((await log.clusterIdentity(request)) === identity)
      throw badArgument(
        `the source of ${theConsumer(settings)} is a client of another cluster: give both clients the same endpoints`,
      );
  }

  /** The first index of a consumer that has no records in the cluster of this lock. */
  async find(lock: HeldLock, signal: AbortSignal): Promise<number> {
    const { settings } = this;
    const { log, from } = settings;
    // Beginning again by itself, the instance could send every old mail once more.
    if (this.seenIn === lock.identity) throw removed(settings);
    const request = { deadline: READ_DEADLINE_MS, signal };
    const indexOf = (start: LogStart): Promise<number> => firstIndex(log.calls, start, request);
    const { floor } = await log.info(request);
    if (from === null) return floor + 1;
    // After a restore to before the consumer's first start, `from` could skip the events since that restore.
    const index =
      lock.identity === this.firstCluster
        ? ((await this.end) ?? (await indexOf(from)))
        : Math.min(await indexOf(from), await indexOf(this.startedAt));
    if (index <= floor) throw trimmedStart(settings, index, floor);
    if (index === from && index > lock.index + 1)
      throw badArgument(
        `${theConsumer(settings)} cannot begin at log ${index}, because the log ends at ${lock.index}: give an earlier from, 'end', or a Date for a time`,
      );
    return index;
  }
}
