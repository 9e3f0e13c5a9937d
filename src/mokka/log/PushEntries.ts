import { invariant } from '../../shared/errors';
import { buildEntry, entryHash, entryHasPayload, isErased, type Entry } from '../../entry/Entry';
import { type PushId, isName } from '../../entry/payload';
import type { LogPoint, PushedEntry } from '../../entry/LogPoint';
import type { Receipts } from '../../entry/Receipts';
import type { LogStore } from '../../storage/LogStore';
import type { PushedTransaction } from '../messages/shapes';
import type { RememberedPushes } from './RememberedPushes';

/** Receipts of trimmed entries in one message, 66 bytes each. All remembered receipts are 32 messages. */
const RECEIPTS_SENT_MAX = 4096;

/** A push on its way into the log. */
export interface StagedPush {
  readonly id: PushId;
  readonly payload: Buffer;
  readonly transaction?: Pick<PushedTransaction, 'later'> | undefined;
}

/** The payloads of all logs of a push. */
export function payloadsOf({ payload, transaction }: Omit<StagedPush, 'id'>): Buffer[] {
  return transaction === undefined ? [payload] : [payload, ...transaction.later];
}

/** The lowest index of an entry whose push can be remembered. */
export function firstRemembered({ receipts, floor }: LogStore): number {
  return receipts?.first ?? floor.index + 1;
}

/** The entries of a node's log, staged ones included. */
export interface IndexedEntries {
  readonly floor: LogPoint;
  readonly lastIndex: number;
  readonly commitIndex: number;
  entryAt(index: number): Entry | null;
}

/**
 * Finds the entry that a push has made, or its receipt if that entry is trimmed. So a retry gets the first
 * answer.
 */
export class PushEntries {
  constructor(
    private readonly log: IndexedEntries,
    private readonly store: LogStore,
    private readonly pushes: RememberedPushes,
    private readonly names: { find(session: string): number | undefined },
  ) {}

  /** The index of the last entry or receipt with an id, if that is remembered. */
  indexOf(id: PushId): number | undefined {
    return isName(id) ? this.names.find(id.session) : this.pushes.find(id);
  }

  /**
   * Returns the entry that a push made, if {@link indexOf} found the push's id at this index. Returns null if
   * another push had that id. If the entry is trimmed, returns its receipt. Of a transaction it compares all
   * logs, and returns the first.
   */
  answerTo(push: Omit<StagedPush, 'id'>, index: number): PushedEntry | null {
    const first = this.entryWith(push.payload, index);
    // The first payload contains the transaction's count of logs. So if it matches, the entries of the other
    // logs exist.
    const differs = (payload: Buffer, at: number): boolean =>
      this.entryWith(payload, index + 1 + at) === null;
    return first === null || push.transaction?.later.some(differs) === true ? null : first;
  }

  private entryWith(payload: Buffer, index: number): PushedEntry | null {
    if (index > this.log.floor.index) {
      const entry = this.log.entryAt(index);
      invariant(entry !== null, () => `a remembered push has no entry at ${index}`);
      if (!isErased(entry)) return entryHasPayload(entry, payload) ? entry : null;
      // As with a receipt, only the hash can show that the value was the same.
      const again = buildEntry(entry, payload, this.log.entryAt(index - 1) ?? this.log.floor);
      return entryHash(again).equals(entryHash(entry)) ? entry : null;
    }
    const receipts = this.store.receipts?.read(index, 1);
    return receipts?.hasPayload(index, payload) === true ? receipts.at(index) : null;
  }

  /** The committed entry or the receipt of a push, if {@link indexOf} finds it; else null. */
  rememberedEntry(push: StagedPush): PushedEntry | null {
    const index = this.indexOf(push.id);
    return index === undefined || index > this.log.commitIndex ? null : this.answerTo(push, index);
  }

  /**
   * Returns receipts of trimmed entries from an index on, for a follower whose log will begin at this floor;
   * null if there are none.
   */
  receiptsFrom(index: number): Receipts | null {
    const from = Math.max(index, firstRemembered(this.store));
    if (from > this.log.floor.index) return null;
    return this.store.receipts?.read(from, RECEIPTS_SENT_MAX) ?? null;
  }
}
