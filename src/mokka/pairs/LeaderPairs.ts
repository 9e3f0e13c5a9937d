import type { Entry } from '../../entry/Entry';
import { keyTextOf, payloadKey, payloadPairBytes, payloadPairWrite } from '../../entry/payload';
import type { LogLimits } from '../context';
import type { CommittedPairs } from './CommittedPairs';
import type { PairLocation } from './PairIndex';

/** A put or delete of this leader. A delete has the log number 0, and no bytes. */
type Write = PairLocation;

const NO_PAIR: Write = { entryIndex: 0, logNumber: 0, bytes: 0 };

/**
 * On a leader, for one term: the pairs at the end of its log. These are the committed pairs, and its own
 * later puts and deletes.
 */
export class LeaderPairs {
  /** The last write of each key. `older` is dropped when all its writes are indexed. */
  private newer = new Map<string, Write>();
  private older = new Map<string, Write>();
  private lastOlder = 0;
  private size: { count: number; bytes: number } | null = null;

  /** @param firstIndex the index of the leader's first entry in its term */
  constructor(
    private readonly committed: CommittedPairs,
    private readonly firstIndex: number,
    private readonly limits: LogLimits,
  ) {}

  /** Whether all entries of earlier leaders are indexed. */
  get isKnown(): boolean {
    return this.committed.indexedTo >= this.firstIndex;
  }

  /** The log number of a key's pair, which users call its index; 0 if there is no pair. */
  logNumberOf(key: Buffer): number {
    return this.pairOf(keyTextOf(key)).logNumber;
  }

  /** The index of the last put, delete or committed copy of a key. */
  entryIndexOf(key: Buffer): number {
    return this.pairOf(keyTextOf(key)).entryIndex;
  }

  /** The bytes of the pair that a push names, if the next trim must copy it; else 0. */
  keptBytesOf(payload: Buffer): number {
    const { entryIndex, bytes } = this.pairOf(keyTextOf(payloadKey(payload)));
    return entryIndex <= this.committed.index.firstFileEnd ? bytes : 0;
  }

  /** Whether the pairs stay within their limits after a put, or after all logs of a transaction. */
  fits(payloads: readonly Buffer[]): boolean {
    let { count, bytes } = this.presentSize;
    // If the payloads fit even as new pairs, no key has to be looked up.
    let addedBytes = 0;
    for (const payload of payloads) addedBytes += payloadPairBytes(payload);
    if (this.isWithinLimits(count + payloads.length, bytes + addedBytes)) return true;

    const lastWrites = new Map<string, Buffer>();
    for (const payload of payloads)
      if (payloadPairWrite(payload) !== null) lastWrites.set(keyTextOf(payloadKey(payload)), payload);
    for (const [keyText, payload] of lastWrites) {
      const before = this.pairOf(keyText);
      const isPut = payloadPairWrite(payload) === 'put';
      count += Number(isPut) - Math.sign(before.logNumber);
      bytes += (isPut ? payloadPairBytes(payload) : 0) - before.bytes;
    }
    return this.isWithinLimits(count, bytes);
  }

  /** The leader has made the entry of a payload. */
  staged({ index: entryIndex, logNumber }: Entry, payload: Buffer): void {
    const kind = payloadPairWrite(payload);
    if (kind === null) return;
    const keyText = keyTextOf(payloadKey(payload));
    const write =
      kind === 'put'
        ? { entryIndex, logNumber, bytes: payloadPairBytes(payload) }
        : { ...NO_PAIR, entryIndex };
    const size = this.presentSize;
    const before = this.pairOf(keyText);
    size.count += Math.sign(write.logNumber) - Math.sign(before.logNumber);
    size.bytes += write.bytes - before.bytes;
    this.newer.set(keyText, write);
    if (this.lastOlder > this.committed.indexedTo) return;
    this.older = this.newer;
    this.newer = new Map();
    this.lastOlder = entryIndex;
  }

  private isWithinLimits(count: number, bytes: number): boolean {
    return count <= this.limits.PAIRS_MAX && bytes <= this.limits.PAIR_BYTES_MAX;
  }

  private get presentSize(): { count: number; bytes: number } {
    const { index } = this.committed;
    return (this.size ??= { count: index.count, bytes: index.bytes });
  }

  private pairOf(keyText: string): Write {
    const { index, indexedTo } = this.committed;
    const write = this.newer.get(keyText) ?? this.older.get(keyText);
    return write !== undefined && write.entryIndex > indexedTo ? write : (index.get(keyText) ?? NO_PAIR);
  }
}
