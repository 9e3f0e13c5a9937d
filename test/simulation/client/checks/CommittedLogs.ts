import type { KeyOptions } from '../../../../src/shared/contract';
import { entryPairWrite, entryTransaction, logParts } from '../../../../src/entry/Entry';
import type { PairWrite } from '../../../../src/entry/payload';
import type { SimulatedCluster } from '../../simulator/SimulatedCluster';
import { MS } from '../ClientProcess';

/** Each value begins with a tag that no other has, such as `<17>`. Those of locks and deletes have none. */
export const TAGS = /<\d+>/g;

export interface CommittedLog {
  readonly index: number;
  readonly key: string;
  readonly tag: string;
  readonly kv: PairWrite | null;
  /** The last log of its transaction; its own index if it is of none. */
  readonly runEnd: number;
  /** When it was committed, ms. */
  readonly at: number;
}

/** The true log of the cluster, with its trimmed part. */
export class CommittedLogs {
  private readonly logs: CommittedLog[] = [];
  private readonly indexes = new Map<string, number>();

  constructor(private readonly cluster: SimulatedCluster) {}

  /** Index of the last log. */
  get last(): number {
    return this.all.length;
  }

  get floor(): number {
    return this.cluster.checks.trimmedTo;
  }

  get all(): readonly CommittedLog[] {
    this.update();
    return this.logs;
  }

  indexOf(tag: string): number | undefined {
    this.update();
    return this.indexes.get(tag);
  }

  valueAt(index: number): string {
    const log = this.cluster.checks.committedLogs[index - 1];
    return log === undefined ? '' : logParts(log.entry).value.toString();
  }

  /** Index of the last log of a key, up to an index; 0: it has none. */
  lastOf(key: string, upTo = Infinity): number {
    return this.all.findLast((log) => log.key === key && log.index <= upTo)?.index ?? 0;
  }

  /**
   * Whether the log has had a state that passes a test, after the log with this index or a later one, and
   * outside a transaction.
   */
  hasHad(from: number, holds: (index: number) => boolean): boolean {
    for (let index = from; index <= this.last; index++)
      if ((this.logs[index - 1]?.runEnd ?? 0) === index && holds(index)) return true;
    return false;
  }

  /** The index of each pair, after the log with this index. */
  pairsAt(last: number): Map<string, number> {
    const pairs = new Map<string, number>();
    for (const { key, kv, index } of this.all.slice(0, last))
      if (kv === 'put') pairs.set(key, index);
      else if (kv === 'delete') pairs.delete(key);
    return pairs;
  }

  /** The first selected log from an index on. */
  first(from: number, { key, keyPrefix = '' }: KeyOptions): CommittedLog | undefined {
    return this.all
      .slice(from - 1)
      .find((log) => log.key === (key ?? log.key) && log.key.startsWith(keyPrefix));
  }

  update(): void {
    const { cluster, logs, indexes } = this;
    for (const { entry, logNumber: index } of cluster.checks.committedLogs.slice(logs.length)) {
      const { key, value } = logParts(entry);
      const tag = value.toString('utf8', 0, value.indexOf('>') + 1);
      const kv = entryPairWrite(entry);
      if (tag !== '' && indexes.has(tag)) cluster.violated(`Once: ${tag} is stored again, as log ${index}`);
      indexes.set(tag, index);
      logs.push({
        index,
        key,
        tag,
        kv,
        runEnd: entryTransaction(entry)?.last ?? index,
        at: cluster.now / MS,
      });
    }
  }
}
