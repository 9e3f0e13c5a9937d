import { toError } from '../../../../src/shared/errors';
import { ConditionFailedError, TrimmedError } from '../../../../src/shared/requestErrors';
import type { PushApi, PushOptions } from '../../../../src/api';
import type { LogEntry } from '../../../../src/entry/Entry';
import type { PairWrite } from '../../../../src/entry/payload';
import { History, type AttemptOutcome, type PushRecord } from '../../../support/history/History';
import { nameOfEmpty } from '../../../support/history/pairs';
import type { SimulatedCluster } from '../SimulatedCluster';
import type { SimulatedProcess } from '../SimulatedProcess';

/** A push as it is to be made. Times in µs. */
export interface PushPlan {
  /** 'key' where it is left out. */
  readonly key?: string;
  readonly value: string;
  /** The caller's own session and nonce; null: the node's. Only a push with both is tried again elsewhere. */
  readonly named: { readonly session: string; readonly nonce?: number } | null;
  /** Whether a named push brings what `logApi.since` was on its first node. */
  readonly bringsSince?: boolean;
  /**
   * It is to be appended only behind the last log that clients know, or one that is so many further on; null,
   * or left out: anywhere.
   */
  readonly behind?: number | null;
  /** Whether that is the last log of its key, and not of all. */
  readonly behindKey?: boolean;
  /** A put or a delete. With an empty value it must have a nonce of its own. */
  readonly kv?: PairWrite;
  readonly ttlMs?: number;
  /** 'known': the index of the pair as far as clients know. */
  readonly ifIndex?: number | 'known' | undefined;
  /** On which node each attempt is made. */
  readonly nodes: readonly number[];
  /** How long the node tries, ms, and how long the client waits for it, µs. */
  readonly deadline: number;
  readonly patience: number;
}

/** Pushes that a client makes in order. On each next node it tries those again that it has no index of. */
export interface SequencePlan extends Pick<PushPlan, 'nodes' | 'deadline' | 'patience'> {
  readonly session: string;
  readonly pushes: readonly Pick<PushPlan, 'key' | 'value' | 'behind' | 'behindKey' | 'kv' | 'ifIndex'>[];
  readonly skipsConflicts?: boolean;
  /** Whether each push has a session of its own and the nonce 0, as with an idempotency key. */
  readonly hasNames?: boolean;
}

/**
 * A push in flight, with what its first node gave for its `since`, and since when each process has tried it:
 * a second try at the same one joins the first, and gets its answer.
 */
type BegunPush = PushPlan & { since: string | null; readonly triedSince: Map<SimulatedProcess, Invoked> };

/** When a try began, and how many logs were committed then. */
interface Invoked {
  readonly invokedAt: number;
  readonly from: number;
}

/** Clients of the nodes, and what they saw. */
export class Clients {
  /** Pushes with a name that were acknowledged. */
  private readonly named: { readonly plan: BegunPush; readonly record: PushRecord }[] = [];

  constructor(
    private readonly cluster: SimulatedCluster,
    readonly history = new History(),
  ) {}

  /** Pushes; `done` is called once it is acknowledged. */
  push(plan: PushPlan, done: (index: number) => void = () => undefined): PushRecord {
    const record = this.recordOf(plan);
    const begun = { ...plan, since: null, triedSince: new Map() };
    this.attempt(begun, record, 0, (index) => {
      if (plan.named !== null) this.named.push({ plan: begun, record });
      done(index);
    });
    return record;
  }

  pushInOrder({ session, pushes, skipsConflicts = false, hasNames, ...tries }: SequencePlan): PushRecord[] {
    const { cluster } = this;
    const all = pushes.map((push, at) => {
      const named =
        hasNames === true ? { session: `a${at}${session.slice(2)}`, nonce: 0 } : { session, nonce: at + 1 };
      const plan: BegunPush = {
        ...push,
        ...tries,
        named,
        bringsSince: true,
        since: null,
        triedSince: new Map(),
      };
      return { plan, record: this.recordOf(plan) };
    });
    this.history.sequences.push({ pushes: all.map(({ record }) => record), skipsConflicts });
    const attempt = (node: number): void => {
      const first = all.findIndex(({ record }) => record.index === null);
      const sequence = cluster.processAt(node)?.mokka.logApi.sequence(skipsConflicts);
      if (first >= 0)
        for (const { plan, record } of all.slice(first))
          this.tryOn(node, plan, record, () => undefined, sequence);
    };
    for (const [number, node] of tries.nodes.entries())
      if (number === 0) attempt(node);
      else cluster.at(cluster.now + number * tries.patience, () => attempt(node));
    return all.map(({ record }) => record);
  }

  /** A reader follows the log of a node from now on, so the leader sends it every commit at once. */
  addReader(node: number): void {
    this.cluster.processAt(node)?.mokka.storedLogs.takePlace();
  }

  private recordOf(plan: PushPlan): PushRecord {
    const { key = 'key', behindKey: ofKey = false, behind = null, kv, ttlMs } = plan;
    const ifIndex = plan.ifIndex === 'known' ? this.history.pairIndex(key) : plan.ifIndex;
    const known = this.history.highestIndex(ofKey ? key : null);
    const record: PushRecord = {
      key,
      value: plan.value || nameOfEmpty(key, plan.named?.nonce ?? 0),
      ...(kv !== undefined && { pair: { kv, ifIndex, ttlMs, refusals: [] } }),
      condition: behind === null ? null : { wanted: Math.max(0, known + behind), ofKey },
      failedConditions: [],
      invokedAt: this.cluster.now,
      completedAt: Infinity,
      index: null,
      attempts: [],
    };
    this.history.pushes.push(record);
    return record;
  }

  /**
   * A client that does not know any more that one of its pushes was acknowledged makes it again, however long
   * after that.
   */
  repeat(node: number, draw: number): void {
    const repeated = this.named[draw % this.named.length];
    if (repeated === undefined) return;
    const { plan, record } = repeated;
    this.tryOn(node, plan, record, () => undefined);
  }

  /** Trims; what it is answered is checked. */
  trim(node: number, index: number): void {
    const { cluster } = this;
    const process = cluster.processAt(node);
    if (process === null) return;
    const trace = (at: number, words: string): void =>
      cluster.trace.add(at, 'trim', node, index, () => `a trim to ${index} on node ${node}: ${words}`);
    trace(cluster.now, 'asked');
    process.handle(() => {
      void process.mokka.trim(index).then(
        ({ floor }) =>
          process.answer((at) => {
            trace(at, `done, floor ${floor}`);
            this.checkFloor(node, index, floor);
          }),
        (thrown: unknown) => process.answer((at) => trace(at, toError(thrown).message)),
      );
    });
  }

  /** Gets a log; `done` is called with the answer, unless it is another error or none comes. */
  get(
    node: number,
    index: number,
    done: (entry: LogEntry | 'trimmed' | null) => void = () => undefined,
  ): void {
    const { cluster } = this;
    const process = cluster.processAt(node);
    if (process === null) return;
    const invokedAt = cluster.now;
    cluster.trace.add(invokedAt, 'get', node, index, () => `a client asks node ${node} for index ${index}`);
    process.handle(() => {
      const knownTo = process.mokka.commitIndex;
      void process.mokka
        .getDb()
        .getEntry()
        .get(index)
        .then(
          (found) =>
            process.answer((completedAt) => {
              const entry = found && cluster.checks.erasures.restored(found, knownTo);
              const what = (): string =>
                `node ${node} answers: index ${index} is ${entry?.log.value.value ?? 'not there'}`;
              cluster.trace.add(completedAt, 'got', node, entry === null ? 0 : index, what);
              this.history.gets.push({ index, node, invokedAt, completedAt, entry });
              done(entry);
            }),
          (thrown: unknown) => {
            const words = (): string =>
              `node ${node} fails to get index ${index}: ${toError(thrown).message}`;
            process.answer((at) => {
              cluster.trace.add(at, 'got', node, -1, words);
              if (!(thrown instanceof TrimmedError)) return;
              this.checkFloor(node, index, thrown.floor);
              done('trimmed');
            });
          },
        );
    });
  }

  /** What a node says is forgotten, a committed trim forgets. */
  private checkFloor(node: number, index: number, floor: number): void {
    if (index > floor || floor > this.cluster.checks.trimmedTo)
      this.cluster.violated(`node ${node} says that ${index} is forgotten, as all up to ${floor}`);
  }

  private attempt(plan: BegunPush, record: PushRecord, number: number, done: (index: number) => void): void {
    const node = plan.nodes[number];
    if (node === undefined || record.index !== null) return;
    const { cluster } = this;
    let over = false;
    const next = (): void => {
      if (over) return;
      over = true;
      this.attempt(plan, record, number + 1, done);
    };
    cluster.at(cluster.now + plan.patience, next);
    this.tryOn(node, plan, record, () => {
      if (record.index !== null) done(record.index);
      else next();
    });
  }

  /** Makes a push on a node; `settled` is called when it is answered. */
  private tryOn(
    node: number,
    plan: BegunPush,
    record: PushRecord,
    settled: () => void,
    sequence?: PushApi,
  ): void {
    const { cluster } = this;
    const process = cluster.processAt(node);
    if (process === null) return;
    if (record.pair !== undefined && !process.knowsPairs) return;
    if (record.pair?.ttlMs !== undefined && !process.knowsTransactions) return;
    const { length } = record.attempts;
    cluster.trace.add(
      cluster.now,
      'push',
      node,
      length,
      () => `a client pushes ${describe(record)} on node ${node}`,
    );
    const slot = record.attempts.push(null) - 1;
    process.handle(() => {
      const { named, value, deadline } = plan;
      if (named !== null && plan.bringsSince === true) plan.since ??= process.mokka.logApi.since;
      // Before its cluster has formed there is nothing to bring, and it is not pushed.
      if (named !== null && plan.bringsSince === true && plan.since === null) return;
      const options = {
        deadline,
        ...(named === null ? {} : { session: named.session }),
        ...(plan.since === null ? {} : { since: plan.since }),
        ...optionsOf(record),
      };
      const invoked = plan.triedSince.get(process) ?? {
        invokedAt: cluster.now,
        from: cluster.checks.committedLogs.length,
      };
      plan.triedSince.set(process, invoked);
      const answer = (outcome: AttemptOutcome) =>
        process.answer((at) => {
          plan.triedSince.delete(process);
          this.answered(record, slot, outcome, { ...invoked, completedAt: at }, node);
          settled();
        });
      void (sequence ?? process.mokka.logApi)
        .push(record.key, { value, ...(named?.nonce === undefined ? {} : { nonce: named.nonce }) }, options)
        .then(
          (entry) => answer({ entry }),
          (thrown: unknown) => answer({ error: toError(thrown) }),
        );
    });
  }

  private answered(
    record: PushRecord,
    slot: number,
    outcome: AttemptOutcome,
    { invokedAt, from, completedAt: at }: Invoked & { readonly completedAt: number },
    node: number,
  ): void {
    record.attempts[slot] = outcome;
    const words = (): string => {
      if (outcome === null) return '';
      return 'entry' in outcome
        ? `node ${node} answers: ${record.value} is index ${outcome.entry.index}`
        : `node ${node} fails to push ${record.value}: ${outcome.error.message}`;
    };
    const entry = outcome !== null && 'entry' in outcome ? outcome.entry : null;
    this.cluster.trace.add(at, 'pushed', node, entry?.index ?? -1, words);
    if (outcome !== null && 'error' in outcome && outcome.error instanceof ConditionFailedError) {
      const { lastIndex } = outcome.error;
      record.failedConditions.push({ lastIndex, invokedAt, completedAt: at });
      record.pair?.refusals.push({ lastIndex, from, to: this.cluster.lastCommittedLog });
    }
    if (entry === null) return;
    record.index = entry.index;
    record.completedAt = Math.min(record.completedAt, at);
  }
}

function describe({ key, value, pair }: PushRecord): string {
  return pair === undefined ? value : `${value} (${pair.kv} ${key}, ifIndex ${pair.ifIndex ?? 'any'})`;
}

function optionsOf({ condition, pair }: PushRecord): PushOptions {
  if (pair !== undefined)
    return {
      kv: pair.kv,
      ...(pair.ifIndex !== undefined && { ifIndex: pair.ifIndex }),
      ...(pair.ttlMs !== undefined && { ttlMs: pair.ttlMs }),
    };
  if (condition === null) return {};
  return condition.ofKey ? { ifKeyLast: condition.wanted } : { ifLast: condition.wanted };
}
