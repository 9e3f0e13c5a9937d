import type { NodeInfo, Pair, PairPage } from '../../api';
import type { LogClient } from '../../client';
import { PairPages } from '../../client/pairs/PairPages';
import { RequestError } from '../../shared/requestErrors';
import { type KeyOptions } from '../../shared/contract';
import { CONSUMERS_PREFIX, parseRecordKey, recordKeysOf } from '../../shared/consumers/records';

/** Records in a page of {@link controlPairs}: few, since only the first of each consumer is needed. */
const CONTROL_PAGE_PAIRS = 32;

/**
 * Reads the selected pairs after a key, or the first ones. `identity` is that of the cluster that answered.
 */
export type ReadPairs = (after: string | null) => Promise<PairPage & { readonly identity: string | null }>;

/** A line of an export. That of a trimmed put lacks term, hash and nonce, which the cluster no longer has. */
export interface ExportedLog {
  readonly index: number;
  readonly createdAt: number;
  readonly log: { readonly key: string; readonly value: { readonly value: string } };
  readonly kv?: string;
  readonly ttlMs?: number;
}

/** Reads all pairs, or those of a key or prefix. */
export function pairsOverHttp(client: LogClient, keys: KeyOptions): ReadPairs {
  const pages = new PairPages(client.calls, keys, {});
  return async (after) => ({ ...(await pages.read(after)), identity: pages.logs.cluster });
}

/**
 * Writes the pairs whose puts are at or below a floor. Returns the index up to which the logs after that
 * floor must follow.
 *
 * Each page of pairs is a snapshot at its own index. A pair that does not change is in its page. Every change
 * up to the last page is among these logs, and an import applies it after the pairs. So the import ends with
 * the pairs as of the last log.
 */
export async function exportPairs(
  read: ReadPairs,
  { floor, identity = null }: Pick<NodeInfo, 'floor' | 'identity'>,
  write: (logs: readonly ExportedLog[]) => Promise<void>,
): Promise<number> {
  let page = await read(null);
  for (;;) {
    if (identity !== null && (page.identity ?? identity) !== identity)
      throw new RequestError('POSITION_FOREIGN', 'the cluster was restored or replaced: export again');
    const trimmed = page.pairs.filter(({ index }) => index <= floor);
    if (trimmed.length > 0) await write(trimmed.map(putOf));
    if (page.next === null) return page.index;
    page = await read(page.next);
  }
}

/**
 * The control pairs of the consumers, which an export of all keys has too. After an import they keep each
 * consumer from starting anew (ImportedControls).
 */
export async function controlPairs(client: LogClient, { key, keyPrefix }: KeyOptions): Promise<Pair[]> {
  if ((key ?? keyPrefix) !== undefined) return [];
  const pages = new PairPages(client.calls, { keyPrefix: CONSUMERS_PREFIX }, {});
  const controls: Pair[] = [];
  let after: string | null = null;
  do {
    const { pairs, next }: PairPage = await pages.read(after, CONTROL_PAGE_PAIRS);
    controls.push(...pairs.filter((pair) => parseRecordKey(pair.key)?.kind === 'control'));
    // A consumer's keys begin with control and end with progress, so this skips its records of failures.
    const record = parseRecordKey(next ?? '');
    after = record === null ? next : recordKeysOf(record.name).progress;
  } while (after !== null);
  return controls;
}

/** The line of an export that puts this pair. */
export function putOf({ index, createdAt, key, value, ttlMs }: Pair): ExportedLog {
  return {
    index,
    createdAt,
    log: { key, value: { value } },
    kv: 'put',
    ...(ttlMs !== undefined && { ttlMs }),
  };
}
