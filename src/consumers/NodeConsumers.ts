import type { ConsumerApi, ConsumerSelection } from '../api';
import { describeFault, noSuchConsumer } from '../shared/consumers/consumerWords';
import { FAILING_KEYS_MAX } from '../shared/consumers/recordLimits';
import { CONSUMERS_PREFIX, isName, recordPrefixOf, type RecordFault } from '../shared/consumers/records';
import type { SavedConsumer } from '../shared/consumers/SavedConsumer';
import type { ConsumerList, ConsumerStatus, FailingEvent } from '../shared/consumers/consumerStatus';
import { logParts } from '../entry/Entry';
import { RequestError } from '../shared/requestErrors';
import { LISTED_CONSUMERS_MAX, RECENT_AGE_MS_MAX, RECENT_WAIT_MS, STUCK_MS } from '../limits/consumers';
import type { GuardedNode } from '../mokka/requests/KeptLogs';
import { waitAtMost } from '../system/waitAtMost';
import { BackgroundRead } from './BackgroundRead';
import { ConsumerGuard } from './ConsumerGuard';
import { hasAge } from './hasAge';
import { problemsOf } from './problemsOf';
import { readConsumers } from './readConsumers';
import type { WaitingEvents } from './WaitingEvents';
import { WaitingScan } from './WaitingScan';

/** The lists that a node makes at once. People and pages ask every few seconds, and each takes up to one. */
export const CONSUMER_LISTS_MAX = 32;

/** A list waits this long for the scan, ms. That is short for a person. */
export const COUNT_WAIT_MS = 1000;

/** If that list takes longer, the next one is read only after this pause, ms. Pages ask each second. */
export const RECENT_PAUSE_MS = 10_000;

/** A consumer whose count may still be in progress. */
interface Row {
  readonly status: Omit<ConsumerStatus, 'waiting' | 'hasMoreWaiting' | 'oldest' | 'problems'>;
  readonly fault: RecordFault | null;
  readonly events: WaitingEvents | null;
  /** The `createdAt` of an event that became due when its records were read. */
  readonly dueDate: number;
}

interface Rows {
  readonly rows: readonly Row[];
  readonly unlisted: number;
}

const NONE: Rows = { rows: [], unlisted: 0 };

/** The consumers of a cluster, as a node reports and protects them. It only reads. */
export class NodeConsumers implements ConsumerApi {
  readonly guard: ConsumerGuard;
  private readonly scan: WaitingScan;
  private lists = 0;
  private last = { ...NONE, at: -Infinity };
  private refreshAt = 0;
  private readonly refresh = new BackgroundRead(async () => {
    const begunAt = performance.now();
    if (begunAt < this.refreshAt) return;
    this.last = { ...(await this.readRows({})), at: performance.now() };
    if (this.last.at - begunAt > RECENT_WAIT_MS) this.refreshAt = this.last.at + RECENT_PAUSE_MS;
  });

  constructor(private readonly node: GuardedNode) {
    this.guard = new ConsumerGuard(node);
    this.scan = new WaitingScan(node.reads);
  }

  async list(selection: ConsumerSelection = {}): Promise<ConsumerList> {
    if (this.lists >= CONSUMER_LISTS_MAX)
      throw new RequestError('BUSY', `${CONSUMER_LISTS_MAX} lists of consumers are in flight: try again`);
    this.lists++;
    try {
      const { name, prefixes } = selection;
      const { rows, unlisted } = name === undefined || isName(name) ? await this.readRows(selection) : NONE;
      if (name !== undefined && rows.length === 0)
        throw new RequestError('NOT_FOUND', noSuchConsumer(name).message);
      await waitAtMost(COUNT_WAIT_MS, this.scan.run());
      return { consumers: rows.map((row) => statusOf(row, this.node.areDisksFull(), prefixes)), unlisted };
    } finally {
      this.lists--;
    }
  }

  async recent({ prefixes }: ConsumerSelection = {}): Promise<ConsumerList> {
    if (this.guard.mayKeepLogs)
      await waitAtMost(
        RECENT_WAIT_MS,
        this.refresh.run().then(() => this.scan.run()),
      );
    else this.last = { ...NONE, at: 0 };
    const { rows, unlisted } = performance.now() - this.last.at <= RECENT_AGE_MS_MAX ? this.last : NONE;
    const own = rows.filter(({ status }) => isWithin(status.name, prefixes));
    return {
      consumers: own.map((row) => statusOf(row, this.node.areDisksFull(), prefixes)),
      unlisted: prefixes === undefined ? unlisted : 0,
    };
  }

  private async readRows({ name, prefixes }: ConsumerSelection): Promise<Rows> {
    const { reads, dueLogNumber } = this.node;
    const rows: Row[] = [];
    const due = dueLogNumber();
    let count = 0;
    // Beyond the limit, the consumer that is furthest back is still listed, if trims have reached it.
    const reached = Math.max(due, reads.floor.logNumber);
    let furthest: SavedConsumer | null = null;
    const keyPrefix = name === undefined ? CONSUMERS_PREFIX : recordPrefixOf(name);
    for await (const consumer of readConsumers(reads, keyPrefix)) {
      if (!isWithin(consumer.name, prefixes)) continue;
      const failing = name === undefined ? {} : { failing: await this.failingOf(consumer, prefixes) };
      if (++count <= LISTED_CONSUMERS_MAX) rows.push(this.rowOf(consumer, due, failing));
      else if ((consumer.needed ?? Infinity) <= (furthest?.needed ?? reached)) furthest = consumer;
    }
    if (furthest !== null) rows.push(this.rowOf(furthest, due));
    return { rows, unlisted: count - rows.length };
  }

  private rowOf(consumer: SavedConsumer, due: number, failing?: Pick<ConsumerStatus, 'failing'>): Row {
    const { name, control, instance, failures, isAtLimit, needed, fault } = consumer;
    const status = {
      name,
      keyPrefix: control?.keyPrefix ?? null,
      instance,
      failingKeys: failures.size,
      isAtLimit,
      needed,
      isPassedByTrim: needed !== null && needed <= this.node.reads.floor.logNumber,
      holdsRetention: needed !== null && needed <= due && this.isLate(needed, consumer),
      fault: fault && describeFault(fault),
      ...failing,
    };
    return { status, fault, events: this.scan.add(consumer), dueDate: Date.now() - consumer.minAgeMs };
  }

  /** A consumer whose `minAgeMs` is longer than the retention always keeps logs. That alone is no trouble. */
  private isLate(needed: number, { minAgeMs }: SavedConsumer): boolean {
    if (minAgeMs === 0) return true;
    const { reads } = this.node;
    const [entry] = reads.readFrom(Math.max(needed, reads.floor.logNumber + 1), 1, 1);
    return entry === undefined || hasAge(entry, minAgeMs + STUCK_MS);
  }

  private async failingOf(
    { failures }: SavedConsumer,
    prefixes?: readonly string[],
  ): Promise<FailingEvent[]> {
    const { reads } = this.node;
    const failing: FailingEvent[] = [];
    for (const [index, { attempts, error }] of [...failures].slice(0, FAILING_KEYS_MAX)) {
      await reads.turn();
      const [entry] = index > reads.floor.logNumber ? reads.readFrom(index, 1, 1) : [];
      const key = entry === undefined ? null : logParts(entry).key;
      failing.push({ index, key: key !== null && isWithin(key, prefixes) ? key : null, attempts, error });
    }
    return failing;
  }
}

/** A token gets no count of events beyond its prefixes. By trying prefixes, it could spell out their keys. */
function statusOf(
  { status, fault, events: all, dueDate }: Row,
  areDisksFull: boolean,
  prefixes?: readonly string[],
): ConsumerStatus {
  const events = all !== null && isWithin(all.keyPrefix, prefixes) ? all : null;
  const oldest = events?.oldest ?? null;
  const counted = {
    ...status,
    waiting: events?.count ?? null,
    hasMoreWaiting: events?.hasMore ?? false,
    oldest: oldest && {
      index: oldest.index,
      key: oldest.key,
      ageMs: Math.max(0, dueDate - oldest.createdAt),
    },
  };
  return { ...counted, problems: problemsOf(counted, fault, areDisksFull) };
}

function isWithin(text: string, prefixes: readonly string[] = ['']): boolean {
  return prefixes.some((prefix) => text.startsWith(prefix));
}
