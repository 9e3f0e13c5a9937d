/** The reads of a transaction, and the conditions that they become. */
import type { LogEntry, NodePair } from '../../shared/contract';
import type { AsOf } from '../pairs/pairRequests';

/** A condition that holds while the result of a read is current. Once it is false, it stays false. */
export type Condition =
  | { readonly key: string; readonly ifIndex: number }
  | { readonly key: string; readonly ifNoLogAfter: number };

/** The conditions of a commit or a check, with the cluster whose indexes they name. */
export interface Conditions {
  readonly conditions: readonly Condition[];
  readonly identity: string | undefined;
}

/** A read of a transaction. */
export interface Read<Found> {
  readonly found: Found;
  readonly condition: Condition;
  readonly asOf: AsOf;
  /** The result is known to be the same from this index up to that of `asOf`. */
  readonly from: number;
  /** Set if no node was asked. The result may then be older than the transaction's call. */
  readonly isAssumed?: true;
  /** Set if it was read before the function asked. It then misses the writes that came in between. */
  readonly isAhead?: true;
}

export type PairRead = Read<NodePair | null>;

/**
 * The read that has found this pair, or none. A missing pair gets `ifNoLogAfter`, because `ifIndex: 0` would
 * hold again after a put and a delete. A refusal could then never be final.
 */
export function pairRead(key: string, found: NodePair | null, asOf: AsOf): PairRead {
  return {
    found,
    condition: found === null ? { key, ifNoLogAfter: asOf.index } : { key, ifIndex: found.index },
    asOf,
    from: (found ?? asOf).index,
  };
}

/** The pair of a key right after the logs of a commit; null if they neither put nor delete the key. */
export function pairAfter(
  key: string,
  logs: readonly LogEntry[],
  identity: string | null = null,
): PairRead | null {
  const last = logs.filter(({ log, kv }) => log.key === key && kv !== undefined).at(-1);
  if (last === undefined) return null;
  const { kv, log, index, createdAt, ttlMs } = last;
  const pair = { key, value: log.value.value, index, createdAt, ...(ttlMs !== undefined && { ttlMs }) };
  const asOf = { index: logs.at(-1)?.index ?? index, identity };
  return pairRead(key, kv === 'put' ? pair : null, asOf);
}
