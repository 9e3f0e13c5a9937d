import type { ConsumerApi, ConsumerSelection, StoredWork, WorkCall } from '../api';
import { describeFault, noSuchConsumer } from '../shared/consumers/consumerWords';
import { CONSUMERS_PREFIX, isName, recordPrefixOf } from '../shared/consumers/records';
import type { SavedConsumer } from '../shared/consumers/SavedConsumer';
import type { ConsumerList, ConsumerStatus } from '../shared/consumers/consumerStatus';
import { RequestError } from '../shared/requestErrors';
import { LISTED_CONSUMERS_MAX, RECENT_AGE_MS_MAX, RECENT_WAIT_MS, STUCK_MS } from '../limits/consumers';
import type { ConsumerNode } from '../mokka/requests/ConsumerNode';
import type { Reached } from '../shared/consumers/work';
import { workingCount } from '../shared/consumers/workerPairs';
import { waitAtMost } from '../system/waitAtMost';
import { BackgroundRead, nullIfRefused } from './records/BackgroundRead';
import { ConsumerGuard } from './ConsumerGuard';
import { firstNeededOf } from './firstNeededOf';
import { hasAge } from './status/hasAge';
import type { WorkerLoad } from './leader/ConsumerWork';
import { problemsOf, type SavedTrouble } from './status/problemsOf';
import { readConsumers } from './records/readConsumers';
import type { WaitingEvents } from './status/WaitingEvents';
import { WaitingScan } from './status/WaitingScan';
import { WorkRequests } from './WorkRequests';
import { EventCounts } from './status/EventCounts';
import { isWithin, listEvents } from './status/listEvents';
import { ConsumerChanges } from './changes/ConsumerChanges';
import { isPause, type WaitingRecord } from '../shared/consumers/eventRecords';
import { CLOCK_APART_MS } from '../limits/trims';
import { untilRecordsAreDeleted } from './records/erasedRecords';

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
  readonly trouble: SavedTrouble;
  readonly events: WaitingEvents | null;
  /** When its records were read, ms since 1970. */
  readonly readAt: number;
  readonly minAgeMs: number;
  /** The first event that is due, if that has had a pause. */
  readonly resumed: WaitingRecord | null;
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
  private readonly counts: EventCounts;
  private readonly requests: WorkRequests;
  private readonly changes: ConsumerChanges;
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
    node.onErased((order) => this.scan.erased(order));
    node.beforeErasingRecords(() => untilRecordsAreDeleted(node));
    this.counts = new EventCounts(node.reads);
    this.requests = new WorkRequests(node);
    this.changes = new ConsumerChanges(node, () => this.requests.sweep());
  }

  readonly change: ConsumerApi['change'] = (...request) => this.changes.change(...request);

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

  private async readRows(selection: ConsumerSelection): Promise<Rows> {
    const { name, prefixes } = selection;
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
      if (++count <= LISTED_CONSUMERS_MAX) rows.push(await this.rowOf(consumer, due, selection));
      else if ((consumer.needed ?? Infinity) <= (furthest?.needed ?? reached)) furthest = consumer;
    }
    if (furthest !== null) rows.push(await this.rowOf(furthest, due, selection));
    const loads = rows.some(({ workers }) => workers.length > 0) ? await this.readLoads() : null;
    return { rows, unlisted: count - rows.length, loads };
  }

  private async readLoads(): Promise<Rows['loads']> {
    const late = new AbortController();
    const timer = setTimeout(() => late.abort(), COUNT_WAIT_MS);
    const loads = await this.requests.loads(late.signal).catch(nullIfRefused);
    clearTimeout(timer);
    return loads && new Map(loads.map((load) => [load.index, load]));
  }

  private async rowOf(consumer: SavedConsumer, due: number, selection: ConsumerSelection): Promise<Row> {
    const { reads } = this.node;
    const { name, control, progress, instance, isAtLimit, needed, unfinishedFrom, fault, workers } = consumer;
    const count = await this.counts.of(consumer, selection.after);
    const holdsRule = await this.holdsRule(consumer);
    const status = {
      name,
      keyPrefix: control?.keyPrefix ?? null,
      instance,
      failingKeys: consumer.failures.size || count.failing.count,
      pausedKeys: count.paused.count,
      allKeysUntil: count.allKeysUntil,
      deadEvents: count.dead.count,
      pausedAt: control?.pausedAt ?? null,
      isAtLimit,
      needed,
      isPassedByTrim: unfinishedFrom !== null && unfinishedFrom <= reads.floor.logNumber,
      holdsRetention: holdsRule || (needed !== null && needed <= due && this.isLate(needed, consumer)),
      fault: fault && describeFault(fault),
      ...(selection.name !== undefined && (await listEvents(reads, consumer, count, selection))),
    };
    const dueKeys = count.due.list;
    const [firstDue] = dueKeys;
    const holder =
      needed === consumer.firstDead ? 'dead' : needed === count.paused.list[0]?.index ? 'paused' : null;
    consumer.addWaiting(dueKeys);
    return {
      status,
      workers,
      trouble: { fault, holder, holdsRule, ...progress?.waits },
      events: this.scan.add(consumer),
      readAt: Date.now(),
      minAgeMs: consumer.minAgeMs,
      resumed: firstDue !== undefined && isPause(firstDue) ? firstDue : null,
    };
  }

  private async holdsRule(consumer: SavedConsumer): Promise<boolean> {
    for (const order of this.node.dueOrders()) {
      const first = await firstNeededOf(this.node.reads, consumer, order);
      if (first < Infinity && this.isLate(first, consumer)) return true;
    }
    return false;
  }

  /** A consumer whose `minAgeMs` is longer than the retention always keeps logs. That alone is no trouble. */
  private isLate(needed: number, { minAgeMs }: SavedConsumer): boolean {
    if (minAgeMs === 0) return true;
    const { reads } = this.node;
    const [entry] = reads.readFrom(Math.max(needed, reads.floor.logNumber + 1), 1, 1);
    return entry === undefined || hasAge(entry, minAgeMs + STUCK_MS);
  }
}

/** A token gets no count of events beyond its prefixes. By trying prefixes, it could spell out their keys. */
function statusOf(
  { status, workers, trouble, events: all, readAt, minAgeMs, resumed }: Row,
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
      ageMs: Math.max(
        0,
        readAt - (oldest.index === resumed?.index ? resumed.dueAt : oldest.createdAt + minAgeMs),
      ),
    },
  };
  // The leader has no loads while an instance of 0.8.0 works.
  const known = workers.flatMap(({ index }) => loads?.get(index) ?? []);
  const isUntaken = known.length > 0 && !known.some(({ isTaking }) => isTaking);
  const awaited = workers.find(({ index }) => loads?.get(index)?.isAwaited)?.instance;
  const hasFutureDate = minAgeMs > 0 && (oldest?.createdAt ?? 0) > readAt + CLOCK_APART_MS;
  return {
    ...counted,
    problems: problemsOf(counted, { ...trouble, areDisksFull, isUntaken, awaited, hasFutureDate }),
  };
}
