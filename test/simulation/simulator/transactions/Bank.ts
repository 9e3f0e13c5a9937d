import type { Condition, NodePairs, NodeTransactions, TransactionLog } from '../../../../src/api';
import { toLogEntry, type LogEntry } from '../../../../src/entry/Entry';
import { toError } from '../../../../src/shared/errors';
import { RequestError, TransactionRefusedError, TrimmedError } from '../../../../src/shared/requestErrors';
import type { History, TimedLog } from '../../../support/history/History';
import { nameOfEmpty } from '../../../support/history/pairs';
import { MAY_FAIL_WITH } from '../clients/ListClients';
import type { SimulatedCluster } from '../SimulatedCluster';
import type { SimulatedMokka } from '../SimulatedMokka';
import {
  balanceOf,
  bankFault,
  sumOf,
  type AuditRecord,
  type BankHistory,
  type MoveRecord,
  type Seen,
} from './bankFault';
import { ACCOUNT_PREFIX, ACCOUNTS, type BankStep, type MovePlan } from './bankPlan';

const SESSION = 'b'.repeat(16);

/** Above the nonces of other clients. The history knows a delete by its key and nonce. */
const FIRST_NONCE = 2_000_000;

/** How often the function of a move runs, at most. */
const RUNS_MAX = 4;

interface Served extends NodeTransactions {
  readonly pairs: NodePairs;
  readonly mokka: SimulatedMokka;
}

type Read = (served: Served) => Promise<Seen>;

/** One run of a move's function, while it is sent. */
interface Sent {
  readonly plan: MovePlan;
  readonly record: MoveRecord;
  readonly timed: readonly TimedLog[];
  /** That of its first try. */
  since: string | null;
  readonly onRefused: () => void;
}

/**
 * Clients that move money between accounts, each move with an event. All accounts together never have any.
 */
export class Bank implements BankHistory {
  readonly moves: MoveRecord[] = [];
  readonly audits: AuditRecord[] = [];
  private readonly acknowledged: Sent[] = [];
  private lastMove = 0;

  /** @param mayFailWith the codes that a write may get */
  constructor(
    private readonly cluster: SimulatedCluster,
    private readonly history: History,
    private readonly mayFailWith: readonly string[],
  ) {}

  step(step: BankStep): void {
    if (step.kind === 'move') this.move(step.plan);
    else if (step.kind === 'audit') this.audit(step.nodes, step.pause);
    else if (step.kind === 'watch') this.watch(step.node);
    else {
      const sent = this.acknowledged[step.draw % this.acknowledged.length];
      if (sent !== undefined) this.tryOn(step.node, sent);
    }
  }

  /** Describes the first result of a client that contradicts the committed log; null if none does. */
  fault(): string | null {
    const logs = this.cluster.checks.committedLogs.map(({ entry }) => toLogEntry(entry));
    return bankFault(this, this.history.pairReads, logs);
  }

  /** Returns the test whether it is acknowledged. */
  move(plan: MovePlan): () => boolean {
    const move = ++this.lastMove;
    const reads = [
      readPair(plan.from),
      readPair(plan.to),
      ...(plan.readsEvent ? [readLatest(plan.event)] : []),
    ];
    const run = (left: number): void => {
      if (left > 0)
        this.readAll(plan.nodes, reads, 0, (seen) => this.send(plan, move, seen, () => run(left - 1)));
    };
    run(RUNS_MAX);
    return () => this.acknowledged.some(({ record }) => record.move === move);
  }

  audit(nodes: readonly number[], pause: number): void {
    this.readAll(nodes, ACCOUNTS.map(readPair), pause, (reads) => {
      const from = this.cluster.checks.committedLogs.length;
      const check = (served: Served) => served.check({ conditions: reads.map(conditionOf) });
      this.ask(nodes.at(-1) ?? 0, 'a check', check, ({ index }) => this.audits.push({ reads, from, index }));
    });
  }

  /** Reads the accounts, and follows their changes. At the end of each transaction they must have the sum. */
  private watch(node: number): void {
    const watch = async ({ pairs, mokka }: Served): Promise<void> => {
      const page = await pairs.page({ keyPrefix: ACCOUNT_PREFIX });
      const values = new Map<string, string | null>(page.pairs.map(({ key, value }) => [key, value]));
      let last = page.index;
      for await (const log of mokka.follow({ from: last + 1, keyPrefix: ACCOUNT_PREFIX })) {
        if (log.index > last && sumOf(values.values()) !== 0)
          throw new Error(`the sum is wrong after ${last}`);
        values.set(log.log.key, log.kv === 'delete' ? null : log.log.value.value);
        last = log.transaction?.last ?? log.index;
      }
    };
    this.ask(node, 'a watch', watch, () => undefined);
  }

  private readAll(
    nodes: readonly number[],
    reads: readonly Read[],
    pause: number,
    done: (seen: Seen[]) => void,
  ): void {
    const seen: Seen[] = [];
    const next = (): void => {
      const read = reads[seen.length];
      if (read === undefined) done(seen);
      else
        this.ask(nodes[seen.length % nodes.length] ?? 0, 'a read', read, (result) => {
          seen.push(result);
          this.cluster.at(this.cluster.now + pause, next);
        });
    };
    next();
  }

  private send(plan: MovePlan, move: number, reads: readonly Seen[], runAgain: () => void): void {
    const { cluster } = this;
    const nonce = FIRST_NONCE + this.moves.length;
    const conditions = reads.map(conditionOf);
    if (plan.ahead > 0)
      conditions.push({ key: 'unused', ifNoLogAfter: (reads.at(-1)?.asOf ?? 0) + plan.ahead });
    const transaction = { logs: logsOf(plan, reads, `t${nonce}`), conditions };
    const record: MoveRecord = { move, nonce, reads, transaction, answers: [], isRefusedForGood: false };
    this.moves.push(record);
    const timed = transaction.logs.map(({ key, value }) => ({
      value: value || nameOfEmpty(key, nonce),
      invokedAt: cluster.now,
      completedAt: Infinity,
    }));
    this.history.transactionLogs.push(...timed);
    const sent: Sent = { plan, record, timed, since: null, onRefused: runAgain };
    for (const [number, node] of plan.nodes.entries())
      cluster.at(cluster.now + number * plan.patience, () => {
        if (record.answers.length === 0 && !record.isRefusedForGood) this.tryOn(node, sent);
      });
  }

  private tryOn(node: number, sent: Sent): void {
    const { record, plan } = sent;
    const transact = async (served: Served): Promise<LogEntry[] | 'refused' | null> => {
      const since = (sent.since ??= served.mokka.logApi.since);
      if (since === null) return null;
      const options = { session: SESSION, nonce: record.nonce, since, deadline: plan.deadline };
      try {
        return await served.transact(record.transaction, options);
      } catch (thrown) {
        if (thrown instanceof TransactionRefusedError && thrown.final) return 'refused';
        if (thrown instanceof RequestError && this.mayFailWith.includes(thrown.code)) return null;
        // Conditions of its own reads are reached by each leader that may answer.
        if (thrown instanceof TransactionRefusedError && plan.ahead === 0)
          throw new Error(thrown.message, { cause: thrown });
        throw thrown;
      }
    };
    this.ask(node, `the transaction ${record.nonce}`, transact, (result, at) => {
      if (result === 'refused' && !record.isRefusedForGood) {
        record.isRefusedForGood = true;
        sent.onRefused();
      } else if (Array.isArray(result) && record.answers.push(result) === 1) {
        this.acknowledged.push(sent);
        for (const log of sent.timed) log.completedAt = at;
      }
    });
  }

  /** `done` is not called after an error, or if the node dies. */
  private ask<Result>(
    node: number,
    what: string,
    call: (served: Served) => Promise<Result>,
    done: (result: Result, at: number) => unknown,
  ): void {
    const { cluster } = this;
    const process = cluster.processAt(node);
    if (process?.knowsTransactions !== true) return;
    const { mokka } = process;
    const { pairs, transactions } = mokka.served;
    const trace = (words: () => string): void =>
      cluster.trace.add(cluster.now, 'list', node, 0, () => `${what} on node ${node} ${words()}`);
    const answered = (result: Result): void =>
      process.answer((at) => {
        trace(() => `gives ${JSON.stringify(result)}`);
        done(result, at);
      });
    const failed = (thrown: unknown): void => {
      const { message } = toError(thrown);
      const codes = [...MAY_FAIL_WITH, 'CONDITION_FAILED', 'TRIMMED'];
      if (thrown instanceof RequestError && codes.includes(thrown.code)) trace(() => `fails: ${message}`);
      else cluster.violated(`${what} on node ${node} fails: ${message}`);
    };
    trace(() => 'begins');
    process.handle(() => void call({ ...transactions, pairs, mokka }).then(answered, failed));
  }
}

function readPair(key: string): Read {
  return async ({ pairs }) => {
    const { results, index: asOf } = await pairs.getMany([key]);
    const [pair] = results;
    if (pair instanceof Error) throw pair;
    return { key, ofPair: true, index: pair?.index ?? 0, value: pair?.value ?? null, floor: 0, asOf };
  };
}

function readLatest(key: string): Read {
  return async (served) => {
    const { found, index: asOf } = await served.latest(key);
    const none = { key, ofPair: false, index: 0, value: null, floor: 0, asOf };
    if (found === null) return none;
    return found instanceof TrimmedError
      ? { ...none, floor: found.floor }
      : { ...none, index: toLogEntry(found).index };
  };
}

function conditionOf({ key, ofPair, index, asOf }: Seen): Condition {
  return ofPair && index > 0 ? { key, ifIndex: index } : { key, ifNoLogAfter: asOf };
}

/** Each value has a name of its own, as the history needs. */
function logsOf(plan: MovePlan, [from, to]: readonly Seen[], name: string): TransactionLog[] {
  const account = (key: string, balance: number, side: string): TransactionLog =>
    balance === 0
      ? { key, value: '', kv: 'delete' }
      : { key, value: `${balance} ${name}.${side}`, kv: 'put' };
  return [
    account(plan.from, balanceOf(from?.value ?? null) - plan.amount, 'from'),
    { key: plan.event, value: `${name} moves ${plan.amount}` },
    ...Array.from({ length: plan.notes }, (_, at) => ({ key: 'notes', value: `${name}.${at}` })),
    account(plan.to, balanceOf(to?.value ?? null) + plan.amount, 'to'),
  ];
}
