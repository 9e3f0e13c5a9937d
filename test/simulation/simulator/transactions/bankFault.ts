/** Checks the results that the bank's clients got against the committed log. */
import { isDeepStrictEqual } from 'node:util';
import type { Transaction } from '../../../../src/api';
import type { LogEntry } from '../../../../src/entry/Entry';
import type { PairReadRecord } from '../../../support/history/pairs';
import { ACCOUNT_PREFIX } from './bankPlan';

/** The result of one read: the index of a pair, or of a key's last log. 0: there is none, or none after `floor`. */
export interface Seen {
  readonly key: string;
  readonly ofPair: boolean;
  readonly index: number;
  readonly value: string | null;
  readonly floor: number;
  /** The index as of which it was read. */
  readonly asOf: number;
}

/** One run of a move's function, with all its tries. */
export interface MoveRecord {
  readonly move: number;
  readonly nonce: number;
  readonly reads: readonly Seen[];
  readonly transaction: Transaction;
  readonly answers: LogEntry[][];
  isRefusedForGood: boolean;
}

/** A transaction without writes that has passed its check as of an index. `from`: the last committed log when the check began. */
export interface AuditRecord {
  readonly reads: readonly Seen[];
  readonly from: number;
  readonly index: number;
}

export interface BankHistory {
  readonly moves: readonly MoveRecord[];
  readonly audits: readonly AuditRecord[];
}

/** The value of an account begins with its balance. An account without money has no pair. */
export function balanceOf(value: string | null): number {
  return value === null ? 0 : Number.parseInt(value);
}

export function sumOf(values: Iterable<string | null>): number {
  return [...values].reduce((sum, value) => sum + balanceOf(value), 0);
}

export function bankFault(
  { moves, audits }: BankHistory,
  pairReads: readonly PairReadRecord[],
  logs: readonly LogEntry[],
): string | null {
  const faults = [
    ...moves.map((record) => moveFault(record, logs)),
    repeatFault(moves, logs),
    ...audits.map((audit) => auditFault(audit, logs)),
    ...pairReads.map((read) => pageFault(read, logs)),
  ];
  return faults.find((fault) => fault !== null) ?? null;
}

function storedLogs({ nonce }: MoveRecord, logs: readonly LogEntry[]): LogEntry[] {
  return logs.filter(({ transaction, log }) => transaction !== undefined && log.value.nonce === nonce);
}

function moveFault(record: MoveRecord, logs: readonly LogEntry[]): string | null {
  const what = `the transaction ${record.nonce}`;
  const stored = storedLogs(record, logs);
  const first = stored[0]?.index;
  // In a cluster that never heals, only a dead process may have known of the last commits.
  const answer = record.answers.find((each) => !isDeepStrictEqual(each, stored));
  if (answer !== undefined && (answer[0]?.index ?? 0) <= logs.length)
    return `${what} was answered with ${JSON.stringify(answer)}, and stored as ${JSON.stringify(stored)}`;
  if (first === undefined) return null;
  if (record.isRefusedForGood) return `${what} got a final refusal, and is stored at ${first}`;
  const transaction = { first, last: first + record.transaction.logs.length - 1 };
  const wanted = record.transaction.logs.map(({ key, value, kv }, at) => [
    first + at,
    key,
    value,
    kv,
    transaction,
  ]);
  const found = stored.map(({ index, log, kv, transaction }) => [
    index,
    log.key,
    log.value.value,
    kv,
    transaction,
  ]);
  if (!isDeepStrictEqual(found, wanted)) return `${what} is stored as ${JSON.stringify(found)}`;
  return readFault(what, record.reads, first - 1, logs);
}

function repeatFault(moves: readonly MoveRecord[], logs: readonly LogEntry[]): string | null {
  const stored = moves.filter((record) => storedLogs(record, logs).length > 0).map(({ move }) => move);
  const twice = stored.find((move, at) => stored.indexOf(move) !== at);
  return twice === undefined ? null : `the move ${twice} is stored twice`;
}

function auditFault({ reads, from, index }: AuditRecord, logs: readonly LogEntry[]): string | null {
  const sum = sumOf(reads.map(({ value }) => value));
  if (sum !== 0) return `an audit passes with the sum ${sum}`;
  if (index < from) return `an audit passes as of ${index}, and began after the log ${from}`;
  return index > logs.length ? null : readFault('an audit', reads, index, logs);
}

/** Each read must give the same result after the log with this index. */
function readFault(
  what: string,
  reads: readonly Seen[],
  at: number,
  logs: readonly LogEntry[],
): string | null {
  for (const { key, ofPair, index, floor } of reads) {
    const last = logs
      .slice(floor, at)
      .findLast(({ log, kv }) => log.key === key && (!ofPair || kv !== undefined));
    const present = last === undefined || (ofPair && last.kv === 'delete') ? 0 : last.index;
    if (present !== index)
      return `${what} has read ${key}@${index}, and holds after ${at} with ${key}@${present}`;
  }
  return null;
}

/** A page of pairs, or a backup, is as of an index outside all runs. So all accounts together have no money. */
function pageFault(read: PairReadRecord, logs: readonly LogEntry[]): string | null {
  const { what, index = 0, selection, pairs, hasMore } = read;
  if ((logs[index - 1]?.transaction?.last ?? index) !== index)
    return `${what} is as of ${index}, inside a transaction`;
  const hasAll =
    Object.entries(selection).every(([name, value]) => name === 'limit' || !value) && hasMore !== true;
  const sum = sumOf(pairs.filter(({ key }) => key.startsWith(ACCOUNT_PREFIX)).map(({ value }) => value));
  return hasAll && sum !== 0 ? `${what} has the sum ${sum}` : null;
}
