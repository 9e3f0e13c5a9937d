import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import {
  buildEntry,
  entryHashHex,
  EntryKind,
  isOfErasure,
  isPairEntry,
  isRunOrTtl,
  type Entry,
} from '../../../src/entry/Entry';
import { GENESIS, GENESIS_HASH } from '../../../src/entry/LogPoint';
import { encodeOrder, type ErasureOrder } from '../../../src/entry/order';
import { OrderSet } from '../../../src/entry/OrderSet';
import { Receipts } from '../../../src/entry/Receipts';
import { restoredEnd, restoredIdentity } from '../../../src/entry/RestoredEnd';
import { encodeTrim } from '../../../src/entry/trim';
import { TrimmedError } from '../../../src/shared/requestErrors';
import type { BackupHead } from '../../../src/backup/BackupHead';
import type { BackupSource } from '../../../src/backup/BackupSource';
import { extendSeries, type ExtendedSeries } from '../../../src/backup/extendSeries';
import { temporaryFolder } from '../temporaryFolder';
import { CLUSTER_ID, headOf, IDENTITY, pointOf } from './backupFixture';
import { buildLog, empty, type EntrySpec } from './logFixture';

/** The time of the entry at an index, as `buildLog` dates it. */
export const timeAt = (index: number): string => new Date(1_700_000_000_000 + index).toISOString();

/**
 * A cluster's log that a test extends and trims, and its folder of backups. It begins with an empty entry.
 */
export class GrowingLog implements BackupSource {
  readonly entries = buildLog([empty(1)]);
  floor = GENESIS;
  identity: string | null = IDENTITY;
  clusterId = CLUSTER_ID;
  /** Runs before each read. */
  onRead: (from: number) => unknown = () => undefined;

  constructor(readonly folder = join(temporaryFolder(), 'backups')) {}

  add(specs: readonly EntrySpec[]): this {
    this.entries.push(...buildLog(specs, this.entries.at(-1)));
    return this;
  }

  /** Appends a trim up to Raft's index, and carries it out. */
  trim(index: number): this {
    this.floor = pointOf(this.entries, index);
    return this.addOfKind(EntryKind.Trim, encodeTrim({ floor: this.floor, identity: IDENTITY }));
  }

  /** Appends an order for all logs of a key, and carries it out. */
  erase(key: string, fields: Partial<ErasureOrder> = {}): this {
    const { entries } = this;
    const range = { after: 0, to: pointOf(entries, entries.length).logNumber };
    const order = {
      key,
      isPrefix: false,
      ...range,
      keepsPuts: false,
      keptLogs: [],
      keptPrefixes: [],
      ...fields,
    };
    const orders = new OrderSet([order]);
    for (const [at, entry] of entries.entries())
      if (orders.covers(entry.bytes)) entries[at] = orders.erase(entry, entries[at - 1] ?? null);
    return this.addOfKind(EntryKind.Order, encodeOrder(order));
  }

  /** Appends an entry that is no log. */
  addOfKind(kind: EntryKind, content: Buffer): this {
    const last = pointOf(this.entries, this.entries.length);
    const header = { ...last, index: last.index + 1, createdAt: Date.parse(timeAt(last.index + 1)) };
    this.entries.push(buildEntry(header, content, last, undefined, kind));
    return this;
  }

  /** Becomes the cluster that is restored up to Raft's index, and has elected its first leader. */
  restore(index: number): this {
    const end = pointOf(this.entries, index);
    this.entries.length = index;
    const [first] = this.add([empty(end.term + 1)]).entries.slice(index);
    if (first !== undefined) this.identity = restoredIdentity(restoredEnd(index, entryHashHex(end)), first);
    return this;
  }

  backUp(full = false): Promise<ExtendedSeries> {
    return extendSeries({ source: this, folder: this.folder, full });
  }

  /** The path of a file of the first series, by its order. */
  file(at: number): string {
    const series = join(this.folder, '000001');
    return join(series, readdirSync(series).sort().at(at) ?? 'missing');
  }

  head(withReceipts: boolean): Promise<BackupHead> {
    const { entries, floor, identity, clusterId } = this;
    const trimmed = withReceipts ? entries.slice(0, floor.index) : [];
    return Promise.resolve({
      ...headOf(entries, floor),
      identity,
      clusterId,
      ...(trimmed.length > 0 && { receipts: Receipts.of(trimmed, GENESIS_HASH) }),
      ...(entries.some(isPairEntry) && { hasPairs: true }),
      ...(entries.some(isRunOrTtl) && { hasPairs: true, hasTransactions: true }),
      ...(entries.some(isOfErasure) && { hasPairs: true, hasTransactions: true, hasErasures: true }),
    });
  }

  async read(from: number): Promise<readonly Entry[]> {
    await this.onRead(from);
    if (from <= this.floor.index) throw new TrimmedError(this.floor.logNumber);
    return this.entries.slice(from - 1, from + 2);
  }
}
