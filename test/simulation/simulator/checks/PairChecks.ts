import { PAIR_HEADER_BYTES, TTL_BYTES } from '../../../../src/entry/copy';
import {
  ENTRY_BYTES_MIN,
  EntryKind,
  entryTrim,
  isPairEntry,
  runOf,
  type Entry,
} from '../../../../src/entry/Entry';
import { LENGTH_BYTES } from '../../../../src/entry/entryFrames';
import { endsRun } from '../../../../src/entry/run';
import { LOG_LIMITS, type LogLimits } from '../../../../src/mokka/context';
import { describePairs } from '../../../support/history/pairs';
import { heldBy, withEntry, type HeldPair, type HeldPairs } from '../pairs/heldPairs';
import type { SimulatedProcess } from '../SimulatedProcess';
import { keyTextOf } from '../../../../src/entry/payload';

const NONE: HeldPairs = new Map();

/**
 * The rules of pairs (docs/consensus.md, Pairs): a copy changes no pair, no trim passes the entry of a pair, the limits hold, and the index of
 * each node is that of the model.
 */
export class PairChecks {
  /** The model: the pairs after each committed entry, by its index. */
  private readonly after: HeldPairs[] = [NONE];
  /** The state in which each process was last compared with the model. */
  private readonly compared = new WeakMap<SimulatedProcess, string>();

  constructor(
    private readonly world: {
      readonly settings: { readonly limits: Partial<LogLimits> };
      violated(message: string): void;
    },
    private readonly erasures: { coversPut(key: string, logNumber: number): boolean },
  ) {}

  get present(): HeldPairs {
    return this.after.at(-1) ?? NONE;
  }

  /** The bytes of a range of entries that no trim frees. */
  heldBytes(from: number, to: number): number {
    return heldBytesOf(
      [...this.present.values()].filter(({ entryIndex }) => entryIndex >= from && entryIndex <= to),
    );
  }

  /** The next entry is committed. */
  committed(entry: Entry): void {
    if (entry.kind === EntryKind.Copy) this.checkCopy(entry);
    if (entry.kind === EntryKind.Trim) this.checkTrim(entryTrim(entry).floor.index);
    this.after.push(withEntry(this.present, entry));
    // Of a transaction only the net effect counts.
    if (runOf(entry) === null ? isPairEntry(entry) : endsRun(entry)) this.checkLimits();
  }

  /** After an event of a process. It may lack only the pairs whose entries are trimmed or erased. */
  check(process: SimulatedProcess): void {
    if (this.present === NONE) return;
    const { pairs, localLog } = process.mokka['replicatedLog'];
    const { index, indexedTo, gaps } = pairs;
    const floor = localLog.floor.index;
    const state = `${indexedTo} ${floor} ${gaps}`;
    if (pairs['loading'] !== null || this.compared.get(process) === state) return;
    this.compared.set(process, state);
    const isErased = (pair: HeldPair): boolean =>
      index.get(keyTextOf(Buffer.from(pair.key))) === undefined &&
      this.erasures.coversPut(pair.key, pair.index);
    const due = [...(this.after[indexedTo] ?? NONE).values()].filter(
      (pair) => pair.entryIndex > floor && !isErased(pair),
    );
    const wanted = describeIndex(
      due.map((pair) => `${pair.key}@${pair.index} in ${pair.entryIndex}${describeTtl(pair)}`),
      bytesOf(due),
      heldBytesOf(due),
    );
    const found = describeIndex(
      [...index.from('')].map(
        ([keyText, at]) =>
          `${Buffer.from(keyText, 'latin1').toString()}@${at.logNumber} in ${at.entryIndex}${describeTtl(index.ttlAt(index.slotOf(keyText) ?? -1) ?? undefined)}`,
      ),
      index.bytes,
      index.heldBytes(0, Infinity),
    );
    if (found !== wanted)
      this.world.violated(
        `node ${process.node} has the pairs ${found} from ${floor} to ${indexedTo}, and not ${wanted}`,
      );
  }

  private checkCopy(entry: Entry): void {
    for (const pair of heldBy(entry)) {
      const present = this.present.get(pair.key);
      const [copied, wanted] = [describePairs([pair]), describePairs(present === undefined ? [] : [present])];
      if (copied !== wanted)
        this.world.violated(`the copy at ${entry.index} has ${copied} in place of ${wanted}`);
    }
  }

  private checkTrim(floor: number): void {
    for (const { key, entryIndex } of this.present.values())
      if (entryIndex <= floor)
        this.world.violated(`a trim up to ${floor} passes ${entryIndex}, which holds the pair ${key}`);
  }

  private checkLimits(): void {
    const { PAIRS_MAX, PAIR_BYTES_MAX } = { ...LOG_LIMITS, ...this.world.settings.limits };
    const ofUsers = [...this.present.values()].filter(({ key }) => !key.startsWith('_mokka/'));
    const [count, bytes] = [ofUsers.length, bytesOf(ofUsers)];
    if (count > PAIRS_MAX || bytes > PAIR_BYTES_MAX)
      this.world.violated(
        `${count} pairs have ${bytes} bytes, and the limits are ${PAIRS_MAX} and ${PAIR_BYTES_MAX}`,
      );
  }
}

function describeIndex(pairs: readonly string[], bytes: number, heldBytes: number): string {
  return `[${pairs.toSorted().join(', ')}] of ${bytes} bytes, held in ${heldBytes}`;
}

function describeTtl(ttl: Pick<HeldPair, 'createdAt' | 'ttlMs'> | undefined): string {
  return ttl?.ttlMs === undefined ? '' : ` for ${ttl.ttlMs} ms from ${ttl.createdAt}`;
}

function bytesOf(pairs: readonly HeldPair[]): number {
  return pairs.reduce((sum, { key, value }) => sum + Buffer.byteLength(key + value), 0);
}

function heldBytesOf(pairs: readonly HeldPair[]): number {
  const entries = new Set(pairs.map(({ entryIndex }) => entryIndex)).size;
  const ttlBytes = pairs.filter(({ ttlMs }) => ttlMs !== undefined).length * TTL_BYTES;
  return (
    bytesOf(pairs) + ttlBytes + pairs.length * PAIR_HEADER_BYTES + entries * (LENGTH_BYTES + ENTRY_BYTES_MIN)
  );
}
