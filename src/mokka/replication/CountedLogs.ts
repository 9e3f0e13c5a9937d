import { EntryKind, isReservedLog } from '../../entry/Entry';
import { encodePayload, payloadKey } from '../../entry/payload';
import { ASKS_FOR_LEVEL, CONSUMERS_PREFIX, RESERVED_PREFIX } from '../../shared/consumers/records';
import type { LocalLog } from '../log/LocalLog';
import type { LeaderPairs } from '../pairs/LeaderPairs';
import type { Proposal } from './Proposal';

/** The key of the border: the pair from whose put on `ifLast` ignores the logs under `_mokka/`. */
export const BORDER_KEY = `${RESERVED_PREFIX}level`;

/** Entries that one step of the search reads. Each may be a read from disk. */
const SEARCH_STEP_ENTRIES = 256;

const BORDER = Buffer.from(BORDER_KEY);
const RECORDS = Buffer.from(CONSUMERS_PREFIX);
const REQUEST = JSON.stringify(ASKS_FOR_LEVEL).slice(1, -1);

/** Whether a push is a record with which a consumer asks for the border. */
export function asksForBorder({ payload }: Proposal): boolean {
  return RECORDS.equals(payloadKey(payload).subarray(0, RECORDS.length)) && payload.includes(REQUEST);
}

/**
 * On a leader, for one term: finds the last log that counts for `ifLast`. A log under `_mokka/` counts only
 * if it is before the border, or trimmed. An earlier leader may have refused a push because of such a log,
 * and that refusal is final. The border and the floor only rise, and depend on the entries alone.
 */
export class CountedLogs {
  /** `logNumber` is that of the last user's log up to the entry at `index`; 0 if none is after the floor. */
  private found = { index: 0, logNumber: 0 };
  /** The search in progress, which has begun at `from` and goes down. */
  private searching: { readonly from: number; at: number } | null = null;

  constructor(
    private readonly log: LocalLog,
    private readonly pairs: Pick<LeaderPairs, 'isKnown' | 'logNumberOf'>,
  ) {}

  /** Does a bounded part of the reading that {@link last} needs. Returns whether it is complete. */
  search(): boolean {
    const { log } = this;
    for (let left = SEARCH_STEP_ENTRIES; this.found.index < log.lastIndex; left--) {
      if (left === 0) return false;
      const search = (this.searching ??= { from: log.lastIndex, at: log.lastIndex });
      const logNumber = this.lastUpTo(search.at--);
      if (logNumber === null) continue;
      this.found = { index: search.from, logNumber };
      this.searching = null;
    }
    return this.found.logNumber === log.lastLogNumber || log.readBack.findOlderTrims();
  }

  /** The number of the last log that counts; null while the leader does not know its pairs. */
  get last(): number | null {
    const { log, pairs, found } = this;
    if (found.logNumber === log.lastLogNumber) return found.logNumber;
    if (!pairs.isKnown) return null;
    const border = pairs.logNumberOf(BORDER);
    return border === 0 ? log.lastLogNumber : Math.max(found.logNumber, border - 1, log.comingFloor);
  }

  /** The put of the border, as the next log; null if there is a border. */
  missingBorder(): Proposal | null {
    if (this.pairs.logNumberOf(BORDER) > 0) return null;
    const id = { session: '0'.repeat(16), nonce: this.log.lastLogNumber + 1 };
    const payload = encodePayload({ id, key: BORDER_KEY, value: String(ASKS_FOR_LEVEL.level), kv: 'put' });
    return { id, since: null, condition: null, payload };
  }

  /** The number of the last user's log up to an index; null if only an earlier entry can tell. */
  private lastUpTo(index: number): number | null {
    if (index <= this.found.index) return this.found.logNumber;
    const entry = this.log.entryAt(index);
    if (entry === null) return 0;
    return entry.kind === EntryKind.Log && !isReservedLog(entry) ? entry.logNumber : null;
  }
}
