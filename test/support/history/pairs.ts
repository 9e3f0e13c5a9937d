import type { Pair, PairPageOptions } from '../../../src/api';
import { passableIndex } from '../../../src/shared/isPassed';
import type { LogEntry } from '../../../src/entry/Entry';
import type { PairWrite } from '../../../src/entry/payload';

/**
 * The last committed logs when a call began and when it ended. Its answer must hold after one of the logs
 * from one to the other.
 */
interface Span {
  readonly from: number;
  readonly to: number;
}

/** The fields that only a put or a delete has. */
export interface PairWriteRecord {
  readonly kv: PairWrite;
  readonly ifIndex: number | undefined;
  readonly ttlMs?: number | undefined;
  /** Attempts that were answered with CONDITION_FAILED. */
  readonly refusals: (Span & { readonly lastIndex: number })[];
}

/** A get, a page or a backup that was answered. */
export interface PairReadRecord extends Span {
  /** In words. */
  readonly what: string;
  readonly selection: PairPageOptions & { readonly key?: string };
  readonly pairs: readonly Pair[];
  /** The log after which the pairs were so, if the answer names it. */
  readonly index?: number;
  /** Whether the answer says that more pairs follow. */
  readonly hasMore?: boolean;
}

/** The name by which a history knows a log: its value, which no other push has. */
export function nameOfLog({ log: { key, value }, kv, expired, index }: LogEntry): string {
  if (expired === true) return `the expiry ${index}`;
  return kv !== undefined && value.value === '' ? nameOfEmpty(key, value.nonce) : value.value;
}

/** The name of a delete, or of a put of the empty text. */
export function nameOfEmpty(key: string, nonce: number): string {
  return `${key}#${nonce}`;
}

export function sortedPairs(pairs: Iterable<Pair>): Pair[] {
  return [...pairs].sort((a, b) => compareKeys(a.key, b.key));
}

export function describePairs(pairs: readonly Pair[]): string {
  return (
    pairs
      .map(
        ({ key, value, index, createdAt, ttlMs }) =>
          `${key}=${value}@${index}/${createdAt}${ttlMs === undefined ? '' : `+${ttlMs}`}`,
      )
      .join(' ') || 'nothing'
  );
}

/** Checks a push against the pairs at its index. Returns the fault, or null. */
export function pairWriteFault(
  push: {
    readonly key: string;
    readonly value: string;
    readonly pair?: PairWriteRecord;
    readonly attempts: readonly unknown[];
  },
  at: number | undefined,
  logs: readonly LogEntry[],
): string | null {
  const { key, value, pair, attempts } = push;
  if (at !== undefined && !isSameKind(logs[at - 1], pair))
    return `${value} is not stored as a ${pair?.kv ?? 'plain append'}`;
  if (pair?.ifIndex === undefined) return null;
  const { ifIndex, refusals } = pair;
  const indexAfter = (last: number): number => pairsAfter(logs, last).get(key)?.index ?? 0;
  if (at !== undefined && indexAfter(at - 1) !== ifIndex)
    return `${value} stands at index ${at}, where ${key} has the index ${indexAfter(at - 1)} and not ${ifIndex}`;
  for (const { lastIndex, ...span } of refusals) {
    const isFinal = lastIndex > (passableIndex({ ifIndex }) ?? Infinity);
    if (at !== undefined && (isFinal || attempts.length === 1))
      return `${value} was refused for certain, but is at index ${at}`;
    // A final refusal holds for ever, so a former leader may give it too.
    const moments = isFinal ? [lastIndex] : logsOf(span);
    if (lastIndex === ifIndex || !moments.some((last) => indexAfter(last) === lastIndex))
      return `${value} wants ${key} at index ${ifIndex}, and was wrongly refused with ${lastIndex} after the logs ${span.from} to ${span.to}`;
  }
  return null;
}

function isSameKind(log: LogEntry | undefined, pair: PairWriteRecord | undefined): boolean {
  return log?.kv === pair?.kv && log?.ttlMs === pair?.ttlMs;
}

/** The first read that shows the pairs as they never were during its call; null if there is none. */
export function pairReadFault(reads: readonly PairReadRecord[], logs: readonly LogEntry[]): string | null {
  // In a cluster that never heals, only a dead process may have known of the last commits.
  for (const read of reads.filter(({ to }) => to <= logs.length)) {
    const { what, selection, pairs, index, hasMore = false, from, to } = read;
    const given = describePairs(pairs);
    const holdsAfter = (last: number): boolean => {
      const all = selected(pairsAfter(logs, last), selection);
      // A page may end before its limit.
      const first = all.slice(0, selection.limit).slice(0, pairs.length);
      return describePairs(first) === given && hasMore === all.length > pairs.length;
    };
    if (logsOf(read).some((last) => last === (index ?? last) && holdsAfter(last))) continue;
    const wanted = describePairs(selected(pairsAfter(logs, index ?? from), selection));
    return `${what} gave ${given}${hasMore ? ' and more' : ''} during the logs ${from} to ${to}; after log ${index ?? from} there is ${wanted}`;
  }
  return null;
}

/** The model: the pairs after the logs up to an index. It knows nothing of trims and copies. */
function pairsAfter(logs: readonly LogEntry[], last: number): Map<string, Pair> {
  const pairs = new Map<string, Pair>();
  for (const { kv, log, index, createdAt, ttlMs } of logs.slice(0, last))
    if (kv === 'put')
      pairs.set(log.key, {
        key: log.key,
        value: log.value.value,
        index,
        createdAt,
        ...(ttlMs !== undefined && { ttlMs }),
      });
    else if (kv === 'delete') pairs.delete(log.key);
  return pairs;
}

function selected(pairs: ReadonlyMap<string, Pair>, selection: PairReadRecord['selection']): Pair[] {
  const { key: only, keyPrefix = '', after = '' } = selection;
  return sortedPairs(pairs.values()).filter(
    ({ key }) => key === (only ?? key) && key.startsWith(keyPrefix) && compareKeys(key, after) > 0,
  );
}

function compareKeys(one: string, other: string): number {
  return Buffer.compare(Buffer.from(one), Buffer.from(other));
}

function logsOf({ from, to }: Span): number[] {
  return Array.from({ length: to - from + 1 }, (_, at) => from + at);
}
