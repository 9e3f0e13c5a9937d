import { reportedError } from '../../../src/client/answers/answers';
import { isPassed } from '../../../src/shared/isPassed';
import { toLogEntry, type Entry, type LogEntry } from '../../../src/entry/Entry';
import { RequestError } from '../../../src/shared/requestErrors';
import { listFault, missedBy, type ListRecord } from './lists';
import { nameOfLog, pairReadFault, pairWriteFault, type PairReadRecord, type PairWriteRecord } from './pairs';
import { BORDER_KEY } from '../../../src/mokka/replication/CountedLogs';
import { parseRecordKey } from '../../../src/shared/consumers/records';

/** The log up to which a trim removes logs, and the last log before the trim's own entry. */
export interface CommittedTrim {
  readonly floor: number;
  readonly afterLog: number;
}

/** Codes that promise: nothing was or will be committed. */
export const DENIALS: readonly string[] = ['NO_LEADER', 'BUSY', 'NODE_UNREACHABLE', 'STORE_FULL'];

/** How one attempt of a push ended; null: no answer came. */
export type AttemptOutcome = { readonly entry: LogEntry } | { readonly error: Error } | null;

/**
 * A push as its client sees it. All attempts of one carry the same session and nonce, or there is only one.
 */
export interface PushRecord {
  readonly key: string;
  /** It tells the push from all others: see {@link nameOfLog}. */
  readonly value: string;
  /** Only in a put or a delete. */
  readonly pair?: PairWriteRecord;
  /** Behind which log alone it is to be appended; null: any. */
  readonly condition: Condition | null;
  /** Attempts that were answered with CONDITION_FAILED. */
  readonly failedConditions: FailedConditionRecord[];
  readonly invokedAt: number;
  /** When the first attempt succeeded; Infinity before. */
  completedAt: number;
  index: number | null;
  readonly attempts: AttemptOutcome[];
}

/** A log, and when its client waited for it. */
export type TimedLog = Pick<PushRecord, 'value' | 'invokedAt' | 'completedAt'>;

/** Pushes that a client has made in order. */
interface SequenceRecord {
  readonly pushes: readonly PushRecord[];
  readonly skipsConflicts: boolean;
}

/** What a push wants to be the last log. */
export interface Condition {
  /** Its index, 0 for none. */
  readonly wanted: number;
  /** Whether it is the last of the push's key, and not of all. */
  readonly ofKey: boolean;
}

/** An answer that the log does not end where a push wants it to. */
export interface FailedConditionRecord {
  /** What the answer gave for the last index. */
  readonly lastIndex: number;
  readonly invokedAt: number;
  readonly completedAt: number;
}

/** A get that was answered. */
export interface GetRecord {
  readonly index: number;
  readonly node: number;
  readonly invokedAt: number;
  readonly completedAt: number;
  readonly entry: LogEntry | null;
}

/**
 * What clients saw, and whether one append-only log can explain it (linearizability).
 *
 * Since the log itself gives out indexes, no search is needed. A history is explained by points in time a(1)
 * < a(2) < …, at which the log of each index was appended, such that
 * - a push of index i lies around a(i): invoked <= a(i) <= completed;
 * - a get that returned log i ended after it: a(i) <= completed;
 * - a miss of index i began before it: invoked < a(i);
 * - a list that ends with log l, and was to have all that came later, began before the next one that belongs
 *   there;
 * - a push that failed since the log did not end with index c, but with l: a(l) <= completed; where l < c, it
 *   began before there was a log c: invoked < a(c). So each a(i) has a lower bound (its push's invocation,
 *   the invocation of each miss of i) and an upper bound (its push's completion, the completion of each get
 *   of i). Such increasing points exist exactly if no index has a lower bound above the upper bound of an
 *   equal or a higher index: take for a(i) the highest lower bound up to i.
 */
export class History {
  /**
   * @param mayFailWith codes of errors that a push may be answered with.
   * @param repeatsPackets whether links deliver packets twice, which those of src/transport never do: the
   * copy of a forwarded push may be appended after its refusal, once the log has grown as long as the push
   * wants it.
   */
  constructor(
    private readonly mayFailWith: readonly string[] = [...DENIALS, 'UNKNOWN_OUTCOME', 'STALE_NONCE'],
    private readonly repeatsPackets = false,
  ) {}

  readonly pushes: PushRecord[] = [];
  /** Only their order in time is checked here. */
  readonly transactionLogs: TimedLog[] = [];
  readonly sequences: SequenceRecord[] = [];
  private trims: readonly CommittedTrim[] = [];
  readonly gets: GetRecord[] = [];
  readonly lists: ListRecord[] = [];
  readonly pairReads: PairReadRecord[] = [];

  /** The highest index that a client knows of, of a key, or of all (null). */
  highestIndex(ofKey: string | null = null): number {
    let highest = 0;
    for (const { index, key } of this.pushes)
      if (ofKey === null || key === ofKey) highest = Math.max(highest, index ?? 0);
    return highest;
  }

  /** The index of a pair, by the last put or delete that a client knows of; 0: there is none. */
  pairIndex(ofKey: string): number {
    const writes = this.acknowledged.filter(({ key, pair }) => key === ofKey && pair !== undefined);
    const [last] = writes.sort((a, b) => (b.index ?? 0) - (a.index ?? 0));
    return last?.pair?.kv === 'put' ? (last.index ?? 0) : 0;
  }

  /** Pushes that were acknowledged. */
  get acknowledged(): PushRecord[] {
    return this.pushes.filter(({ index }) => index !== null);
  }

  /**
   * What is wrong with the history, given the committed logs (by index - 1), and the committed trims;
   * null when nothing is.
   */
  fault(logs: readonly { readonly entry: Entry }[], trims: readonly CommittedTrim[] = []): string | null {
    this.trims = trims;
    return this.faultIn(logs.map(({ entry }) => toLogEntry(entry)));
  }

  /** What is wrong with the history, given the committed logs as a node shows them. */
  faultIn(logs: readonly LogEntry[]): string | null {
    return this.contentFault(logs) ?? pairReadFault(this.pairReads, logs) ?? this.orderFault(logs);
  }

  private contentFault(logs: readonly LogEntry[]): string | null {
    const indexes = new Map<string, number>();
    for (const log of logs) {
      const name = nameOfLog(log);
      const twin = indexes.get(name);
      if (twin !== undefined) return `${name} stands at the indexes ${twin} and ${log.index}`;
      indexes.set(name, log.index);
    }
    for (const push of this.pushes) {
      const at = indexes.get(push.value);
      const fault =
        this.errorFault(push) ??
        pushFault(push, at, logs) ??
        this.refusalFault(push, at) ??
        pairWriteFault(push, at, logs) ??
        this.conditionFault(push, at, logs);
      if (fault !== null) return fault;
    }
    for (const sequence of this.sequences) {
      const fault = sequenceFault(sequence, indexes, logs);
      if (fault !== null) return fault;
    }
    for (const { index, entry, node } of this.gets)
      if (entry !== null && !sameEntry(entry, logs[index - 1]))
        return `a get of index ${index} on node ${node} gave ${brief(entry)}, committed is ${brief(logs[index - 1])}`;
    for (const list of this.lists) {
      const fault = listFault(list, logs);
      if (fault !== null) return fault;
    }
    return null;
  }

  private errorFault({ value, condition, pair, attempts }: PushRecord): string | null {
    const hasCondition = condition !== null || pair?.ifIndex !== undefined;
    for (const attempt of attempts) {
      if (attempt === null || 'entry' in attempt) continue;
      const { error } = attempt;
      if (error instanceof RequestError && error.code === 'CONDITION_FAILED' && hasCondition) continue;
      if (!(error instanceof RequestError && this.mayFailWith.includes(error.code)))
        return `${value} failed with ${String(error)}`;
    }
    return null;
  }

  /** `at`: where the push stands. */
  private conditionFault(push: PushRecord, at: number | undefined, logs: readonly LogEntry[]): string | null {
    const { value, key, condition, failedConditions } = push;
    if (condition === null) return null;
    const { wanted, ofKey } = condition;
    const isCounted = ({ log }: LogEntry): boolean => !ofKey || log.key === key;
    if (at !== undefined) {
      const earlier = logs.slice(0, at - 1);
      const last =
        (ofKey ? earlier.findLast(isCounted) : earlier.findLast(countsForLast(earlier)))?.index ?? 0;
      // If no later log counts, the floor of the trims before the push counts as the last log.
      const floors = this.trims.filter(({ afterLog }) => afterLog < at).map(({ floor }) => floor);
      const before = Math.max(last, ...floors);
      if (ofKey ? before !== wanted : before > wanted || wanted >= at)
        return `${value} stands at index ${at} behind ${before}, not behind ${wanted}`;
    }
    for (const { lastIndex } of failedConditions) {
      if (lastIndex === wanted) return `${value} was refused, though the last log was ${wanted} as it wants`;
      const last = logs[lastIndex - 1];
      if (last !== undefined && !isCounted(last))
        return `${value} was told of log ${lastIndex}, of another key`;
      const isHidden = last !== undefined && !countsForLast(logs)(last);
      if (!ofKey && isHidden && lastIndex > wanted && !this.trims.some(({ floor }) => floor >= lastIndex))
        return `${value} was refused because of the hidden log ${lastIndex}`;
    }
    return null;
  }

  /**
   * A push that the client reports as certainly refused is never stored, also not by an attempt at another
   * node.
   */
  private refusalFault({ value, condition, attempts }: PushRecord, at: number | undefined): string | null {
    if (at === undefined || condition === null) return null;
    const isOnlyAttempt = attempts.length === 1 && !this.repeatsPackets;
    for (const attempt of attempts) {
      if (attempt === null || 'entry' in attempt) continue;
      const refusal = reportedError(attempt.error, 'message');
      if (refusal?.code !== 'CONDITION_FAILED' && refusal?.code !== 'TRIMMED') continue;
      if (isOnlyAttempt || isPassed(refusal, condition.wanted))
        return `${value} was refused for certain with ${refusal.code}, but is at index ${at}`;
    }
    return null;
  }

  private orderFault(logs: readonly LogEntry[]): string | null {
    const failed = this.pushes.flatMap(({ key, condition, failedConditions }) =>
      failedConditions.map((record) => ({
        ...record,
        wanted: wantedOfAll(key, condition, logs),
      })),
    );
    const length = Math.max(
      logs.length,
      ...this.gets.map(({ index }) => index),
      ...failed.map(({ wanted, lastIndex }) => Math.max(wanted, lastIndex)),
    );
    const lower = new Array<number>(length + 1).fill(0);
    const upper = new Array<number>(length + 1).fill(Infinity);
    // A retry that a client makes as a push of its own has the same value.
    const pushesOf = new Map<string, TimedLog[]>();
    for (const push of [...this.pushes, ...this.transactionLogs])
      pushesOf.set(push.value, [...(pushesOf.get(push.value) ?? []), push]);
    for (const log of logs.filter((each) => !isOfLeader(each))) {
      const { index } = log;
      const pushes = pushesOf.get(nameOfLog(log));
      if (pushes === undefined) return `index ${index} holds ${nameOfLog(log)}, which nobody pushed`;
      lower[index] = Math.min(...pushes.map(({ invokedAt }) => invokedAt));
      upper[index] = Math.min(...pushes.map(({ completedAt }) => completedAt));
    }
    for (const { index, entry, invokedAt, completedAt } of this.gets)
      if (entry === null) lower[index] = Math.max(lower[index] ?? 0, invokedAt);
      else upper[index] = Math.min(upper[index] ?? Infinity, completedAt);
    for (const list of this.lists) {
      const last = list.logs.at(-1)?.index;
      if (last !== undefined) upper[last] = Math.min(upper[last] ?? Infinity, list.completedAt);
      const missed = missedBy(list, logs);
      if (missed !== null) lower[missed] = Math.max(lower[missed] ?? 0, list.invokedAt);
    }
    for (const { wanted, lastIndex, invokedAt, completedAt } of failed) {
      if (lastIndex > logs.length) return `a push was told of a last index ${lastIndex} that is not there`;
      upper[lastIndex] = Math.min(upper[lastIndex] ?? Infinity, completedAt);
      if (lastIndex < wanted) lower[wanted] = Math.max(lower[wanted] ?? 0, invokedAt);
    }
    return firstDisorder(lower, upper);
  }
}

/** Tells whether one of these logs counts for `ifLast`, if it is not trimmed. */
function countsForLast(logs: readonly LogEntry[]): (entry: LogEntry) => boolean {
  const border = logs.findLast(({ log }) => log.key === BORDER_KEY)?.index ?? Infinity;
  return ({ index, log }) => index < border || !log.key.startsWith('_mokka/');
}

/** The log behind which a push was to stand, where its key is the one that is meant; else 0. */
function wantedOfAll(key: string, condition: Condition | null, logs: readonly LogEntry[]): number {
  if (condition === null) return 0;
  const { wanted, ofKey } = condition;
  return !ofKey || logs[wanted - 1]?.log.key === key ? wanted : 0;
}

/**
 * A push of a sequence is in the log only after all earlier ones. If the sequence skips conflicts, an earlier
 * one may be missing: a log before the later push must then have passed its condition.
 */
function sequenceFault(
  { pushes, skipsConflicts }: SequenceRecord,
  indexes: ReadonlyMap<string, number>,
  logs: readonly LogEntry[],
): string | null {
  const ends = pushes.map(
    (push) => indexes.get(push.value) ?? (skipsConflicts ? passedAt(push, logs) : Infinity),
  );
  for (const [position, { value }] of pushes.entries()) {
    const at = indexes.get(value);
    if (at === undefined) continue;
    const before = pushes[ends.slice(0, position).findIndex((end) => end >= at)];
    if (before !== undefined)
      return `${value} stands at index ${at}, and ${before.value} of its sequence does not stand before it`;
  }
  return null;
}

/** The index of the first log that is past the condition of a push. */
function passedAt({ key, condition }: PushRecord, logs: readonly LogEntry[]): number {
  if (condition === null) return Infinity;
  return (
    logs.slice(condition.wanted).find(({ log }) => !condition.ofKey || log.key === key)?.index ?? Infinity
  );
}

function firstDisorder(lower: readonly number[], upper: readonly number[]): string | null {
  let begun = 0;
  let begunBy = 0;
  const ends = [...upper];
  for (let index = ends.length - 2; index >= 0; index--)
    ends[index] = Math.min(ends[index] ?? Infinity, ends[index + 1] ?? Infinity);
  for (let index = 1; index < lower.length; index++) {
    if ((lower[index] ?? 0) > begun) {
      begun = lower[index] ?? 0;
      begunBy = index;
    }
    const ended = ends[index] ?? Infinity;
    if (begun > ended)
      return `index ${begunBy} was not there at ${ms(begun)} (its push began or a get missed it then), but index ${index} or a higher one was seen by ${ms(ended)}`;
  }
  return null;
}

function pushFault(push: PushRecord, at: number | undefined, logs: readonly LogEntry[]): string | null {
  for (const attempt of push.attempts) {
    if (attempt !== null && 'entry' in attempt && !sameEntry(attempt.entry, logs[attempt.entry.index - 1]))
      return `${push.value} was acknowledged as ${brief(attempt.entry)}, committed is ${brief(logs[attempt.entry.index - 1])}`;
  }
  const denied = push.attempts.every((attempt) => attempt !== null && isDenial(attempt));
  if (denied && at !== undefined)
    return `${push.value} was answered that nothing was committed, but stands at index ${at}`;
  return null;
}

/** STALE_NONCE leaves open what other attempts have stored, and denies that this one has stored anything. */
function isDenial(attempt: AttemptOutcome): boolean {
  const code = codeOf(attempt);
  return code !== null && [...DENIALS, 'CHANGE_REFUSED', 'STALE_NONCE'].includes(code);
}

/** The code of the error that an attempt ended with. */
export function codeOf(attempt: AttemptOutcome): string | null {
  if (attempt === null || 'entry' in attempt) return null;
  return attempt.error instanceof RequestError ? attempt.error.code : null;
}

function sameEntry(one: LogEntry, other: LogEntry | undefined): boolean {
  return other !== undefined && one.hash === other.hash && JSON.stringify(one) === JSON.stringify(other);
}

function brief(entry: LogEntry | undefined): string {
  return entry === undefined
    ? 'nothing'
    : `index ${entry.index} term ${entry.term} ${entry.log.value.value} hash ${entry.hash.slice(0, 8)}`;
}

function ms(at: number): string {
  return `${(at / 1000).toFixed(3)} ms`;
}

/** A leader pushes expiries and the border itself, and deletes the progress of a removed consumer. */
function isOfLeader({ expired, kv, log }: LogEntry): boolean {
  const isSwept = kv === 'delete' && parseRecordKey(log.key)?.kind === 'progress';
  return expired === true || log.key === BORDER_KEY || isSwept;
}
