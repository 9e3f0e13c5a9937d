import { StartError, toError } from '../../shared/errors';
import { RequestError, TrimmedError } from '../../shared/requestErrors';
import { PAGE_LOGS_MAX } from '../../shared/limits';
import { CANDIDATES_MAX, FOLLOW_TURN_BYTES_MAX } from '../../limits/reads';
import { BACKUP_EXTENT_BYTES } from '../../limits/backups';
import { EntryKind, toLogEntry, type Entry, type LogEntry } from '../../entry/Entry';
import type { LogPoint } from '../../entry/LogPoint';
import type {
  CommittedLog,
  CommittedRange,
  Db,
  LogPage,
  NodeTransactions,
  PageOptions,
  StoredLogs,
  StoredPage,
  WithReserved,
} from '../../api';
import type { Candidates } from '../../storage/LogStore';
import { checkIndex, checkLimit, checkObject, noNumber } from './checkRead';
import { ConditionReads } from './ConditionReads';
import { Subscriptions } from './Subscriptions';
import { KeyReads, type SearchedLogs } from './KeyReads';
import { isHiding, keyFilterOf, searchForwards, type Selected } from './keyFilter';
import { PairReads, type ConfirmedLogs } from './PairReads';
import type { ConfirmedReads } from './ConfirmedReads';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import type { AnsweredLogs } from '../pushes/AnsweredLogs';
import { ERASURE, TRANSACTIONS } from '../members/ClusterLevel';
import type { FlushRequests } from '../context';
import type { RequestGate } from './RequestGate';
import type { LagRequests, KnownLags } from '../status/LagRequests';
import type { NodeView, NodeStatus } from '../status/NodeView';
import { KiB } from '../../limits/bytes';

/**
 * Bytes of entries in one page for a backup. A page is made between two heartbeats, so that a backup disturbs
 * nobody.
 */
const BACKUP_PAGE_BYTES_MAX = 256 * KiB;

/** Entries in one page for a backup: few enough to read between two heartbeats. */
const BACKUP_PAGE_ENTRIES_MAX = 4096;

export interface NodeReadsParts {
  readonly gate: RequestGate;
  readonly log: ReplicatedLog;
  readonly reads: ConfirmedReads;
  readonly answered: AnsweredLogs;
  readonly view: NodeView;
  readonly lagRequests: LagRequests;
  readonly flushes: FlushRequests;
  /** The store could not be read: the node must not go on with it. */
  readonly onDamage: (error: Error) => void;
}

/** The `problem` that `info` reports once the node has stopped. */
const STOPPED =
  'This node has stopped, and this is its last known state: use another node, or restart this one.';

/** All reads of a node: `getDb()` of the tutorial, its logs in order, and the log as it is stored. */
export class NodeReads implements SearchedLogs, ConfirmedLogs {
  readonly pairs: PairReads;
  readonly ofTransactions: Pick<NodeTransactions, 'check' | 'latest'>;
  readonly subscriptions = new Subscriptions(this);
  private readonly byKey = new KeyReads(this);
  private lastWasLong = false;
  /** The node's state when it stopped. */
  private lastStatus: NodeStatus | null = null;
  /**
   * The `getDb()` for HTTP and the commands. Its calls reject once the node has stopped, so that users do not
   * get an old state.
   */
  readonly servedDb: Db = {
    getEntry: () => ({
      get: async (index) => {
        const entry = await this.storedLog(index);
        return entry === null ? null : toLogEntry(entry);
      },
      latest: async (key) => {
        const entry = await this.byKey.latest(key);
        return entry === null ? null : toLogEntry(entry);
      },
      history: async (key, options) => {
        const { entries, ...rest } = await this.byKey.history(key, options);
        return { logs: entries.map(toLogEntry), ...rest };
      },
    }),
    getState: () => ({
      getInfo: () => this.info(),
      getStatus: async () => {
        const lags = await this.leaderLags();
        return this.whenUpToDate(() => this.parts.view.status(lags));
      },
    }),
  };
  private readonly programsEntries = {
    ...this.servedDb.getEntry(),
    get: async (index: number): Promise<LogEntry | null> => {
      const entry = await (this.parts.gate.isNotYetOpen ? this.earlyLog(index) : this.storedLog(index));
      return entry === null ? null : toLogEntry(entry);
    },
  };
  /**
   * The `getDb()` for the node's own program, which may call it before `connect`, and after the node has
   * stopped.
   */
  readonly db: Db = {
    getEntry: () => this.programsEntries,
    getState: () => {
      const state = this.servedDb.getState();
      return {
        getInfo: () => this.orLast(state.getInfo(), ({ info }) => info),
        getStatus: () => this.orLast(state.getStatus(), ({ members }) => members),
      };
    },
  };

  /**
   * Reads that return entries without decoding them. After a log with a large value, the next `get` waits for
   * its own turn of the event loop, as pages do, so that heartbeats leave in time.
   */
  readonly storedLogs: StoredLogs = {
    get: async (index) => {
      if (this.lastWasLong) await this.subscriptions.turn();
      const entry = await this.storedLog(index);
      this.lastWasLong = entry !== null && entry.bytes.length > FOLLOW_TURN_BYTES_MAX;
      return entry;
    },
    page: (options) => this.storedPage(options),
    history: (key, options) => this.byKey.history(key, options),
    follow: (options) => this.subscriptions.followPages(options),
    takePlace: () => this.subscriptions.reserve(),
  };

  readonly committedLog: CommittedLog = {
    ...this.logUpTo('commitIndex'),
    whole: this.logUpTo('writtenIndex'),
  };

  constructor(private readonly parts: NodeReadsParts) {
    this.pairs = new PairReads(this, parts.log, this.byKey);
    const conditions = new ConditionReads(this, parts.log, this.pairs, this.byKey);
    this.ofTransactions = {
      check: (given) => conditions.check(given),
      latest: (key) => this.byKey.latestAsOf(key),
    };
  }

  /** Drops all cached values, because an order to erase is committed. */
  forget(): void {
    this.pairs.forget();
    this.subscriptions.forget();
  }

  private logUpTo(end: 'commitIndex' | 'writtenIndex'): CommittedLog {
    const head = (): CommittedRange | null => {
      const { localLog, pairs } = this.parts.log;
      const { floor, identity } = localLog;
      const last = localLog.entryAt(localLog[end]);
      if (last === null) return null;
      const hasTransactions = localLog.level >= TRANSACTIONS.level;
      return {
        floor,
        last,
        identity,
        ...(pairs.isUsed && { hasPairs: true }),
        ...(hasTransactions && { hasTransactions }),
        ...(localLog.level >= ERASURE.level && { hasErasures: true }),
        ...(localLog.orders.isHiding && { isErasing: true }),
      };
    };
    return {
      head: (confirmed) => (confirmed ? this.pairs.whenComplete(head) : this.reading(head)),
      read: (from) =>
        this.reading(() => {
          const { localLog } = this.parts.log;
          if (from <= this.floor.index) throw new TrimmedError(this.floor.logNumber);
          const count = Math.min(BACKUP_PAGE_ENTRIES_MAX, localLog[end] - from + 1);
          return count <= 0 ? [] : localLog.read(from, BACKUP_PAGE_BYTES_MAX, count);
        }),
      locate: (from) => this.reading(() => this.parts.log.localLog.locate(from, BACKUP_EXTENT_BYTES)),
      receipts: (from) => this.reading(() => this.parts.log.localLog.pushEntries.receiptsFrom(from)),
    };
  }

  readFrom(logNumber: number, maxBytes: number, maxCount: number): Entry[] {
    return this.readNow(() => {
      const { gate, log } = this.parts;
      this.checkReadable(logNumber);
      return log
        .readCommitted(log.localLog.indexOfCommitted(logNumber), maxBytes, maxCount)
        .filter((entry) => entry.kind === EntryKind.Log && gate.historiesDiffer(entry.logNumber) === null);
    });
  }

  readOfKey(key: Buffer, logNumber: number): Selected {
    return this.readNow(() => {
      const { localLog, sharedIndex } = this.parts.log;
      this.checkReadable(logNumber);
      if (logNumber > localLog.committedLogNumber) return { entries: [], next: logNumber };
      const to = Math.min(localLog.commitIndex, sharedIndex ?? Infinity);
      return searchForwards(localLog, key, localLog.indexOfCommitted(logNumber), to);
    });
  }

  candidates(prefix: Buffer, logNumber: number): Candidates {
    return this.readNow(() => {
      const { localLog, sharedIndex } = this.parts.log;
      this.checkReadable(logNumber);
      // A scan stops at the first log about which the members disagree.
      const isScanned = sharedIndex !== null || prefix.length === 0;
      return isScanned ? { first: logNumber, count: CANDIDATES_MAX } : localLog.candidates(prefix, logNumber);
    });
  }

  /** @throws RequestError HISTORIES_DIFFER, TRIMMED */
  private checkReadable(logNumber: number): void {
    const refusal = this.parts.gate.historiesDiffer(logNumber);
    if (refusal !== null) throw refusal;
    if (logNumber <= this.floor.logNumber) throw new TrimmedError(this.floor.logNumber);
  }

  async confirmed(): Promise<void> {
    // Read a number that no log has, because every miss waits for the leader's confirmation.
    await this.storedLog(Number.MAX_SAFE_INTEGER);
  }

  turn(): Promise<void> {
    return this.subscriptions.turn();
  }

  get floor(): LogPoint {
    return this.parts.log.localLog.floor;
  }

  get committedLogNumber(): number {
    return this.parts.log.localLog.committedLogNumber;
  }

  /**
   * Raft's index up to which logs were matched against the filters of live readers. A trim up to there
   * overtakes no waiting reader.
   */
  get lookedUpTo(): number {
    const { pendingFrom } = this.subscriptions;
    return pendingFrom === null ? Infinity : this.parts.log.localLog.indexOfCommitted(pendingFrom) - 1;
  }

  entryIndexOf(logNumber: number): number {
    return this.readNow(() => this.parts.log.localLog.indexOfCommitted(logNumber));
  }

  lastOfKey(key: Buffer, below: number): Entry | number {
    return this.readNow(() => {
      const { gate, log } = this.parts;
      const found = log.localLog.lastOfKey(key, below);
      const refusal = typeof found === 'number' ? null : gate.historiesDiffer(found.logNumber);
      if (refusal !== null) throw refusal;
      return found;
    });
  }

  /** Reads one page of committed logs: see {@link LogReader.entries}. */
  async page(options: PageOptions = {}): Promise<LogPage> {
    const { entries, next, upToDate } = await this.storedPage(options);
    return { logs: entries.map(toLogEntry), next, upToDate };
  }

  private async storedPage(options: PageOptions & WithReserved = {}): Promise<StoredPage> {
    checkObject(options);
    const { from = 1, limit = PAGE_LOGS_MAX } = options;
    checkIndex('from', from);
    checkLimit(limit);
    const filter = keyFilterOf(options);
    const request = { from, limit, hides: isHiding(options) };
    if (filter !== null) return this.byKey.page(filter, request);
    const page = await this.byKey.knownPage(request);
    if (!page.upToDate) return page;
    // If the page ends with the last log that this node knows, there may be more. The leader confirms that
    // there are none.
    await this.confirmed();
    return this.byKey.knownPage(request);
  }

  /** The node's present state, without a request to another. @throws RequestError NODE_UNREACHABLE */
  status(): NodeStatus {
    const { gate } = this.parts;
    return gate.isNotYetOpen ? this.readStatus() : this.readNow(() => this.readStatus());
  }

  /** The node is about to stop. Its present state is kept for its program. */
  saveLastStatus(): void {
    if (this.lastStatus !== null) return;
    try {
      const { info, members } = this.readStatus();
      this.lastStatus = { info: { ...info, problem: STOPPED }, members };
    } catch {
      // The node stops because its store cannot be read, so there is no state to keep.
    }
  }

  /**
   * Returns `result`. If that rejects because the node has stopped, returns a part of the node's last state
   * instead.
   */
  private async orLast<T>(result: Promise<T>, last: (status: NodeStatus) => T): Promise<T> {
    try {
      return await result;
    } catch (thrown) {
      const hasStopped = thrown instanceof RequestError && thrown.code === 'NODE_UNREACHABLE';
      if (!hasStopped || this.lastStatus === null) throw thrown;
      return last(this.lastStatus);
    }
  }

  private readStatus(): NodeStatus {
    const { view } = this.parts;
    return { info: view.info(), members: view.status(null) };
  }

  /** Before `connect`: returns logs that the node's own log holds. Other reads wait for `connect`. */
  private async earlyLog(logNumber: number): Promise<Entry | null> {
    const { gate, reads, flushes } = this.parts;
    if (typeof logNumber !== 'number') throw noNumber(logNumber);
    // Before `connect`, a flush starts the ticks that enforce the read's deadline.
    flushes.schedule();
    try {
      return await this.guarded(() => reads.get(logNumber));
    } catch (thrown) {
      const isLate = thrown instanceof RequestError && thrown.code === 'NO_LEADER';
      throw isLate && gate.isNotYetOpen ? gate.notRunning() : thrown;
    }
  }

  private storedLog(logNumber: number): Promise<Entry | null> {
    if (typeof logNumber !== 'number') return Promise.reject(noNumber(logNumber));
    return this.reading(() => {
      const refusal = this.parts.gate.historiesDiffer(logNumber);
      return refusal === null ? this.parts.reads.get(logNumber) : Promise.reject(refusal);
    });
  }

  /**
   * Runs a read once this node's log has the logs that it has acknowledged, or that wait has timed out.
   * Before `connect`, runs it at once.
   */
  private whenUpToDate<T>(read: () => T): Promise<T> {
    const { gate, answered } = this.parts;
    if (gate.isNotYetOpen) return Promise.resolve(read());
    return this.reading(() => answered.held()).then(() => this.reading(read));
  }

  private async info(): Promise<NodeStatus['info']> {
    const { view } = this.parts;
    const first = await this.whenUpToDate(() => ({ info: view.info(), pending: view.pendingAdvice }));
    if (first.pending === null) return first.info;
    await first.pending;
    return this.whenUpToDate(() => view.info());
  }

  private reading<T>(read: () => T | Promise<T>): Promise<T> {
    try {
      return Promise.resolve(this.readNow(read));
    } catch (thrown) {
      return Promise.reject(toError(thrown));
    }
  }

  readNow<T>(read: () => T): T {
    const { gate } = this.parts;
    if (!gate.isOpen) throw gate.notRunning();
    return this.guarded(read);
  }

  private guarded<T>(read: () => T): T {
    const { gate, onDamage } = this.parts;
    try {
      return read();
    } catch (thrown) {
      if (thrown instanceof RequestError) throw thrown;
      // The store is damaged, or a write to it has failed. The node stops.
      onDamage(toError(thrown));
      // After a failed write the data may be intact, so another node or the next start can answer.
      if (thrown instanceof StartError && thrown.code === 'STORE_FAILED') throw gate.notRunning();
      throw new RequestError('INTERNAL', 'the log could not be read: see the node’s log');
    }
  }

  /**
   * The leader's report of how many entries each member lacks; null on the leader, and on a node that follows
   * none.
   */
  private leaderLags(): Promise<KnownLags | null> {
    const { gate, log, lagRequests } = this.parts;
    return log.leader === null || !gate.isOpen
      ? Promise.resolve(null)
      : lagRequests.send(log.leader, log.clusterCommitIndex);
  }
}
