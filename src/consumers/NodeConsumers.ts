import type { ConsumerApi, ConsumerSelection, StoredWork, WorkCall } from '../api';
import { describeFault, noSuchConsumer } from '../shared/consumers/consumerWords';
import { FAILING_KEYS_MAX } from '../shared/consumers/recordLimits';
import { CONSUMERS_PREFIX, isName, recordPrefixOf, type RecordFault } from '../shared/consumers/records';
import type { SavedConsumer } from '../shared/consumers/SavedConsumer';
import type { ConsumerList, ConsumerStatus, FailingEvent } from '../shared/consumers/consumerStatus';
import { logParts } from '../entry/Entry';
import { RequestError } from '../shared/requestErrors';
import { LISTED_CONSUMERS_MAX, RECENT_AGE_MS_MAX, RECENT_WAIT_MS, STUCK_MS } from '../limits/consumers';
import type { ConsumerNode } from '../mokka/requests/ConsumerNode';
import type { Reached } from '../shared/consumers/work';
import { workingCount } from '../shared/consumers/workerPairs';
import { waitAtMost } from '../system/waitAtMost';
import { BackgroundRead } from './BackgroundRead';
import { ConsumerGuard } from './ConsumerGuard';
import { hasAge } from './hasAge';
import type { WorkerLoad } from './leader/ConsumerWork';
import { problemsOf } from './problemsOf';
import { readConsumers } from './records/readConsumers';
import type { WaitingEvents } from './WaitingEvents';
import { WaitingScan } from './WaitingScan';
import { WorkRequests } from './WorkRequests';

/** The lists that a node makes at once. People and pages ask every few seconds, and each takes up to one. */
export const CONSUMER_LISTS_MAX = 32;

/** A list waits this long for the scan, ms. That is short for a person. */
export const COUNT_WAIT_MS = 1000;

/** If that list takes longer, the next one is read only after this pause, ms. Pages ask each second. */
export const RECENT_PAUSE_MS = 10_000;

/** A consumer whose count may still be in progress. */
interface Row {
  readonly status: Omit<ConsumerStatus, 'waiting' | 'hasMoreWaiting' | 'oldest' | 'problems' | 'workers'>;
  readonly workers: SavedConsumer['workers'];
  readonly fault: RecordFault | null;
  readonly events: WaitingEvents | null;
  /** The `createdAt` of an event that became due when its records were read. */
  readonly dueDate: number;
}

interface Rows {
  readonly rows: readonly Row[];
  readonly unlisted: number;
  /** Each worker's load, by the index of its pair; null if the leader has not answered. */
  readonly loads: ReadonlyMap<number, WorkerLoad> | null;
}

const NONE: Rows = { rows: [], unlisted: 0, loads: null };

/** The consumers of a cluster, as a node reports, protects and serves them. */
export class NodeConsumers implements ConsumerApi {
  readonly guard: ConsumerGuard;
  private readonly scan: WaitingScan;
  private readonly requests: WorkRequests;
  private lists = 0;
  private last = { ...NONE, at: -Infinity };
  private refreshAt = 0;
  private readonly refresh = new BackgroundRead(async () => {
    const begunAt = performance.now();
    if (begunAt < this.refreshAt) return;
    this.last = { ...(await this.readRows({})), at: performance.now() };
    if (this.last.at - begunAt > RECENT_WAIT_MS) this.refreshAt = this.last.at + RECENT_PAUSE_MS;
  });

  constructor(private readonly node: ConsumerNode) {
    this.guard = new ConsumerGuard(node);
    this.scan = new WaitingScan(node.reads);
    this.requests = new WorkRequests(node);
  }

  work(call: WorkCall, signal: AbortSignal): Promise<StoredWork> {
    return this.requests.work(call, signal);
  }

  reached(name: string, signal: AbortSignal): Promise<Reached | null> {
    return this.requests.reached(name, signal);
  }

  async list(selection: ConsumerSelection = {}): Promise<ConsumerList> {
    if (this.lists >= CONSUMER_LISTS_MAX)
      throw new RequestError('BUSY', `${CONSUMER_LISTS_MAX} lists of consumers are in flight: try again`);
    this.lists++;
    try {
      const { name, prefixes } = selection;
      const { rows, unlisted, loads } =
        name === undefined || isName(name) ? await this.readRows(selection) : NONE;
      if (name !== undefined && rows.length === 0)
        throw new RequestError('NOT_FOUND', noSuchConsumer(name).message);
      await waitAtMost(COUNT_WAIT_MS, this.scan.run());
      return {
        consumers: rows.map((row) => statusOf(row, loads, this.node.areDisksFull(), prefixes)),
        unlisted,
      };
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
    const { rows, unlisted, loads } =
      performance.now() - this.last.at <= RECENT_AGE_MS_MAX ? this.last : NONE;
    const own = rows.filter(({ status }) => isWithin(status.name, prefixes));
    return {
      consumers: own.map((row) => statusOf(row, loads, this.node.areDisksFull(), prefixes)),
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
    const loads = rows.some(({ workers }) => workers.length > 0) ? await this.readLoads() : null;
    return { rows, unlisted: count - rows.length, loads };
  }

  private async readLoads(): Promise<Rows['loads']> {
    const late = new AbortController();
    const timer = setTimeout(() => late.abort(), COUNT_WAIT_MS);
    try {
      return new Map((await this.requests.loads(late.signal)).map((load) => [load.index, load]));
    } catch (thrown) {
      if (thrown instanceof RequestError) return null;
      throw thrown;
    } finally {
      clearTimeout(timer);
    }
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
    const { workers } = consumer;
    return {
      status,
      workers,
      fault,
      events: this.scan.add(consumer),
      dueDate: Date.now() - consumer.minAgeMs,
    };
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
  { status, workers, fault, events: all, dueDate }: Row,
  loads: Rows['loads'],
  areDisksFull: boolean,
  prefixes?: readonly string[],
): ConsumerStatus {
  const events = all !== null && isWithin(all.keyPrefix, prefixes) ? all : null;
  const oldest = events?.oldest ?? null;
  const working = workingCount(workers);
  const counted = {
    ...status,
    workers: workers.map(({ index, instance }, at) => ({
      instance,
      events: loads && (loads.get(index)?.events ?? 0),
      isStandby: at >= working,
    })),
    waiting: events?.count ?? null,
    hasMoreWaiting: events?.hasMore ?? false,
    oldest: oldest && {
      index: oldest.index,
      key: oldest.key,
      ageMs: Math.max(0, dueDate - oldest.createdAt),
    },
  };
  // The leader has no loads while an instance of 0.8.0 works.
  const known = workers.flatMap(({ index }) => loads?.get(index) ?? []);
  const isUntaken = known.length > 0 && !known.some(({ isTaking }) => isTaking);
  const awaited = workers.find(({ index }) => loads?.get(index)?.isAwaited)?.instance;
  return { ...counted, problems: problemsOf(counted, fault, areDisksFull, { isUntaken, awaited }) };
}

function isWithin(text: string, prefixes: readonly string[] = ['']): boolean {
  return prefixes.some((prefix) => text.startsWith(prefix));
}
