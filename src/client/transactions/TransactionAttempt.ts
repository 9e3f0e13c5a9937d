import type { LogContent } from '../appends/appendRequests';
import { keyPathOf } from '../arguments/checkArguments';
import {
  ConditionFailedError,
  RequestError,
  TransactionRefusedError,
  TrimmedError,
} from '../../shared/requestErrors';
import type { LogEntry } from '../../shared/contract';
import { nestedWrite } from '../calls/runningFunction';
import type { HeldLock } from '../locks/HeldLock';
import type { Pair } from '../pairContract';
import type { TimeLimit, WaitingCall } from '../WaitingCalls';
import { NOTHING } from '../waits';
import type { Condition, Conditions, Read } from './Read';
import { checksReadAhead, type ReadPlan } from './ReadPlan';
import { RepeatedReads } from './RepeatedReads';
import type { Latest, LatestOf, TransactionReads } from './TransactionReads';
import { TransactionSize } from './TransactionSize';

/** How a transaction's function has ended: it returned, or it threw. */
export type Ending<Result> = { readonly result: Result } | { readonly thrown: unknown };

/**
 * One attempt of a transaction's function, with its reads and buffered writes. Keys include their prefix, and
 * values are strings.
 */
export class TransactionAttempt implements WaitingCall {
  readonly deadline: number;
  readonly endsAt: number;
  readonly signal: AbortSignal | undefined;
  hasEnded = false;
  /** Whether the attempt ends with an error if its reads are current. Only this class sets it. */
  hasThrown = false;
  /** Whether {@link discardIfOutOfTurn} has kept its commit from being sent. */
  isDiscarded = false;
  /** Whether the function of another transaction has begun this one. It may then only read. */
  isNested = false;
  readonly writes: LogContent[] = [];
  /** Each call of `get` and `latest` passes through this. */
  readonly repeats = new RepeatedReads(this);
  /** Why the function must run again, if that is known without a commit. Only this class sets it. */
  conflict: TransactionRefusedError | null = null;
  readonly size = new TransactionSize();
  private readonly pairs = new Map<string, Promise<Pair | null>>();
  private readonly latestLogs = new Map<string, Promise<Latest>>();
  private readonly latestEvents = new Map<string, Promise<Latest>>();
  /** The reads that have their result. */
  private readonly reads: Read<unknown>[] = [];
  /** The sources of the commit's other conditions: the lock, and those of {@link require}. */
  private readonly required: Pick<Read<unknown>, 'condition'>[] = [];
  /** The number of reads in flight. */
  private openReads = 0;
  private identity: string | undefined;
  private isLate = false;

  /** Ends the transaction without waiting for its function. */
  fail: (reason: unknown) => void = NOTHING;
  /** Called when {@link conflict} is set. */
  onConflict = NOTHING;
  /** Sees each read from a node, and may delay its result. */
  onRead: <Result>(sent: Promise<Result>) => Promise<Result> = unchanged;
  /** Sends the commit in another way than as a transaction of its own. */
  commit: (() => Promise<LogEntry[]>) | null = null;

  constructor(
    readonly source: TransactionReads,
    limit: TimeLimit,
    readonly lock: HeldLock | null,
  ) {
    if (lock !== null) this.require(lock.condition);
    this.identity = lock?.identity;
    this.deadline = limit.deadline;
    this.endsAt = limit.endsAt;
    this.signal = limit.signal;
  }

  /**
   * The conditions of the commit. The lock's condition comes first, because a node reports only the first one
   * that fails.
   */
  get conditions(): Conditions {
    return this.conditionsOf([...this.required, ...this.reads]);
  }

  /** Whether the function has returned with writes, and no conflict is known. */
  get wantsCommit(): boolean {
    return !this.hasThrown && this.writes.length > 0 && this.conflict === null;
  }

  /** The keys of the pairs that were read from a node. */
  get pairKeys(): string[] {
    return [...this.pairs.keys()];
  }

  /** The keys of all reads from a node. */
  get readKeys(): string[] {
    return [...this.pairs.keys(), ...this.latestLogs.keys(), ...this.latestEvents.keys()];
  }

  /** The keys that it has read, and whose writes would refuse another attempt with the same reads. */
  get changedKeys(): string[] {
    return this.reads
      .filter(
        ({ condition }) =>
          this.lastWrite(condition.key, 'ifIndex' in condition ? 'pair' : 'log') !== undefined,
      )
      .map(({ condition }) => condition.key);
  }

  /** The key that an error names: that of the first write, or else of a read. */
  get firstKey(): string | undefined {
    return this.writes[0]?.key ?? this.readKeys[0];
  }

  get readCount(): number {
    return this.reads.length;
  }

  get mayBeMixed(): boolean {
    return !this.hasEnded && this.unprovenReads.length > 0;
  }

  /**
   * The reads that a node must confirm, so that all show one state that existed during the call. Those are
   * the reads that were made before the newest result was written. After an assumed pair, they are all reads.
   */
  private get unprovenReads(): Read<unknown>[] {
    const { reads } = this;
    if (reads.some(({ isAssumed }) => isAssumed)) return reads;
    const newest = Math.max(...reads.map(({ from }) => from));
    return reads.filter(({ asOf }) => asOf.index < newest);
  }

  /** The conditions to check if nothing is written. Reads of one state need none. */
  conditionsToCheck(plan: ReadPlan): Conditions {
    const ahead = checksReadAhead(plan, this.hasThrown) ? this.reads.filter(({ isAhead }) => isAhead) : [];
    return this.conditionsOf([...new Set([...this.required, ...this.unprovenReads, ...ahead])]);
  }

  /**
   * @throws RequestError BAD_COMMAND if the transaction's function has ended. A stopped loop gets its error
   * only from its next read: if it caught this one, it would never wait for a timer.
   */
  checkOpen(): void {
    if (this.hasEnded && !this.repeats.isStoppedLoop)
      throw new RequestError('BAD_COMMAND', {
        cause: 'this tx is used after its function has ended',
        outcome: 'nothing was read or added',
        advice: 'await all its work inside the function',
      });
  }

  /** Checks the reads while the function runs. Any failure but a conflict is left to the attempt's end. */
  async checkEarly(): Promise<void> {
    try {
      await this.source.check(this.conditionsOf(this.reads));
    } catch (thrown) {
      if (!(thrown instanceof TransactionRefusedError) || this.hasEnded) return;
      this.conflict = thrown;
      const message = `the key ${JSON.stringify(thrown.key)} has changed since this transaction read it: let this error end the function, which then runs again`;
      this.repeats.stop(new ConditionFailedError(thrown.lastIndex, message));
      this.onConflict();
    }
  }

  /** Adds a condition whose key need not be read. It counts as a read. */
  require(condition: Condition): void {
    this.checkOpen();
    this.size.addRead(condition.key);
    this.required.push({ condition });
  }

  write(log: LogContent): void {
    this.checkOpen();
    if (this.repeats.isStoppedLoop) return;
    if (this.isNested) throw nestedWrite();
    this.size.addWrite(log);
    this.writes.push(log);
  }

  async get(key: string): Promise<Pair | null> {
    this.checkOpen();
    const own = this.lastWrite(key, 'pair');
    if (own === undefined) return await this.readOnce(this.pairs, key, () => this.source.pair(key));
    return own.kv === 'put'
      ? {
          key,
          value: own.value,
          index: 0,
          ...(own.ttlMs !== undefined && { ttlMs: own.ttlMs, createdAt: 0 }),
        }
      : null;
  }

  async latest(key: string, of: LatestOf): Promise<LogEntry | null> {
    this.checkOpen();
    keyPathOf(key);
    const own = this.lastWrite(key, of);
    if (own !== undefined) return unstoredEntry(own);
    const known = of === 'log' ? this.latestLogs : this.latestEvents;
    const found = await this.readOnce(known, key, () => this.source.latest(key, of));
    if (found instanceof TrimmedError) throw found;
    return found;
  }

  /**
   * Fails the attempt at its deadline. If a read is in flight, that read is left to time out by itself,
   * because its error names the cause.
   */
  late(): void {
    this.isLate = true;
    if (this.openReads === 0) this.fail(this.lateError());
  }

  /**
   * Call it when the transaction's function has ended. Returns how the transaction ends if the reads are
   * current.
   *
   * @throws RequestError BAD_COMMAND if the function has not awaited a read; BUSY after the deadline
   */
  judge<Result>(ending: Ending<Result>): Ending<Result> {
    if (performance.now() >= this.endsAt) throw this.lateError();
    this.hasThrown = 'thrown' in ending || this.size.exceeded !== null;
    if ('thrown' in ending) return ending;
    const { turn } = this.source;
    // Reads that would have shared an answer end apart in a turn. So only a run without a turn is refused.
    if (this.repeats.openCalls > 0 && turn !== null)
      this.conflict = unsentConflict(turn.key, 'a read was open');
    else if (this.repeats.openCalls > 0)
      throw new RequestError('BAD_COMMAND', {
        cause: 'the function of the transaction has ended while a read was open',
        outcome: 'nothing was stored',
        advice: 'await each get and latest',
      });
    return this.size.exceeded === null ? ending : { thrown: this.size.exceeded };
  }

  /**
   * Discards an attempt that writes after it has read a busy key out of turn, and returns its conflict. A
   * node would refuse its commit, or else that of the turn's holder. Returns null for other attempts.
   */
  discardIfOutOfTurn(): TransactionRefusedError | null {
    const { source } = this;
    if (source.keyOutOfTurn === null || !this.wantsCommit || !source.mayDiscard) return null;
    this.isDiscarded = true;
    return unsentConflict(source.keyOutOfTurn, 'the key was read out of turn');
  }

  private conditionsOf(sources: readonly Pick<Read<unknown>, 'condition'>[]): Conditions {
    return { conditions: sources.map(({ condition }) => condition), identity: this.identity };
  }

  private lastWrite(key: string, of: LatestOf | 'pair'): LogContent | undefined {
    const counts = ({ kv }: LogContent): boolean =>
      of === 'log' || of === (kv === undefined ? 'event' : 'pair');
    return this.writes.filter((log) => log.key === key && counts(log)).at(-1);
  }

  private readOnce<Found>(
    known: Map<string, Promise<Found>>,
    key: string,
    send: () => Promise<Read<Found>>,
  ): Promise<Found> {
    let found = known.get(key);
    if (found === undefined) {
      this.size.addRead(key);
      known.set(key, (found = this.read(this.onRead(send()))));
    }
    return found;
  }

  /**
   * Awaits a read, and records its condition. A failed read has no condition, so it ends the transaction even
   * if the function catches its error.
   */
  private async read<Found>(sent: Promise<Read<Found>>): Promise<Found> {
    this.openReads++;
    try {
      const read = await sent;
      this.checkIdentity(read.asOf.identity);
      this.reads.push(read);
      return read.found;
    } catch (thrown) {
      this.fail(thrown);
      throw thrown;
    } finally {
      this.openReads--;
      if (this.isLate) this.late();
    }
  }

  private checkIdentity(identity: string | null): void {
    if (identity === null || identity === (this.identity ??= identity)) return;
    throw new RequestError('POSITION_FOREIGN', {
      cause: `the earlier reads of the transaction came from the cluster ${this.identity}, and this one from ${identity}: its data were restored from a backup, or removed`,
      outcome: 'nothing was stored',
    });
  }

  private lateError(): RequestError {
    const cause = `the function of the transaction did not end within ${this.deadline} ms`;
    return new RequestError('BUSY', { cause, outcome: 'nothing was stored' });
  }
}

/** The conflict of an attempt that the client discards without a request. */
function unsentConflict(key: string, cause: string): TransactionRefusedError {
  return new TransactionRefusedError({ condition: 0, key, final: true }, 0, cause);
}

function unchanged<Value>(value: Value): Value {
  return value;
}

function unstoredEntry({ key, value, kv, ttlMs }: LogContent): LogEntry {
  const log = { key, value: { value, nonce: 0 } };
  return {
    index: 0,
    term: 0,
    hash: '',
    createdAt: 0,
    log,
    ...(kv !== undefined && { kv }),
    ...(ttlMs !== undefined && { ttlMs }),
  };
}
