import { badArgument } from '../../shared/requestErrors';
import type { LogStart } from '../contract';
import type { HeldLock } from '../locks/HeldLock';
import { LogPages } from '../reads/LogPages';
import { firstIndex } from '../reads/readers';
import type { WorkRequest } from '../../shared/consumers/work';
import { theConsumer, wasRemoved } from '../../shared/consumers/consumerWords';
import { READ_DEADLINE_MS, START_DEADLINE_MS } from './consumerLimits';
import { warnOfEarlier } from './ownProcess';
import type { Settings } from './settings';

/** Checks the clients of an instance, and decides where a new consumer begins. */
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

  /** Checks what the tokens may read, before the instance puts its pair. */
  async check(): Promise<void> {
    const { settings } = this;
    const { log, source, keys, keyPrefix } = settings;
    const request = { deadline: START_DEADLINE_MS, signal: this.stopping };
    const identity = await log.clusterIdentity(request);
    if (this.firstCluster === null) warnOfEarlier({ name: settings.name, identity, stopping: this.stopping });
    this.firstCluster ??= identity;
    if ((await log.kv().get(keys.control, request)) !== null) this.seenIn = identity;
    await new LogPages(source.calls, { keyPrefix }, request).read(Number.MAX_SAFE_INTEGER, Infinity, 1);
    if (source === log || (await source.clusterIdentity(request)) === identity) return;
    // A restore may have come between the two answers.
    if ((await log.clusterIdentity(request)) === identity)
      throw badArgument(
        `the source of ${theConsumer(settings)} is a client of another cluster: give both clients the same endpoints`,
      );
  }

  /** Where the consumer begins; undefined if it has records in the cluster of this pair. */
  async find(lock: HeldLock, signal: AbortSignal): Promise<WorkRequest['from']> {
    const { settings } = this;
    const { log, keys, from } = settings;
    const request = { deadline: READ_DEADLINE_MS, signal };
    if ((await log.kv().get(keys.control, request)) !== null) return undefined;
    // Beginning again by itself, the instance could send every old mail once more.
    if (this.seenIn === lock.identity) throw wasRemoved(settings);
    if (from === null) return 'first';
    const indexOf = (start: LogStart): Promise<number> => firstIndex(log.calls, start, request);
    if (lock.identity === this.firstCluster) return (await this.end) ?? indexOf(from);
    // After a restore to before the consumer's first start, `from` could skip the events since that restore.
    return Math.min(await indexOf(from), await indexOf(this.startedAt));
  }
}
