import { KEY_STEPS_A_TURN } from '../../limits/reads';
import type { KeyCondition, Unmet } from '../messages/shapes';
import type { LocalLog } from './LocalLog';

/** The state that conditions are checked against. */
export interface CheckedState {
  readonly lastLogNumber: number;
  /** The log number of the floor. */
  readonly floor: number;
  /** The log number of a key's pair; 0 if there is none. */
  pairOf(key: Buffer): number;
  /** The number of a key's last log after the searched entries; 0 if there is none. */
  unsearchedLogOf(key: Buffer): number;
}

/**
 * A condition that does not hold. `lastLogNumber` is the log number that contradicts it: that of the key's
 * pair, of a later log of the key, of the floor, or of the last log.
 */
export interface UnmetAt extends Unmet {
  readonly lastLogNumber: number;
}

/** The search for a log of a key after a condition's log number. */
interface KeySearch {
  /** The index at which the search continues. No earlier entry matches. */
  from: number;
  /** The number of a log of the key after the condition's log number; 0 while none is found. */
  found: number;
}

/**
 * Checks the conditions of one transaction (docs/consensus.md, Transactions). Later logs of a key are
 * searched forwards from its condition's number. So no older entry is read, and a search can follow the Raft
 * log as it grows.
 */
export class ConditionSearch {
  private readonly searches = new Map<KeyCondition, KeySearch>();

  constructor(
    private readonly conditions: readonly KeyCondition[],
    private readonly log: Pick<LocalLog, 'floor' | 'firstOfKey' | 'indexOfCommitted'>,
  ) {
    for (const condition of conditions)
      if (!condition.ofPair)
        this.searches.set(condition, { from: log.indexOfCommitted(condition.logNumber + 1), found: 0 });
  }

  /**
   * Continues the search up to `to`, an index in the store. Returns whether the search has reached it. No
   * entry up to there may be replaced later.
   */
  step(to: number): boolean {
    const { log } = this;
    let left = KEY_STEPS_A_TURN;
    for (const [{ key, logNumber }, search] of this.searches)
      while (search.found === 0 && search.from <= to && log.floor.logNumber <= logNumber) {
        const from = Math.max(search.from, log.floor.index + 1);
        const next = log.firstOfKey(key, from);
        if (typeof next !== 'number' && next.index <= to && next.logNumber > logNumber)
          search.found = next.logNumber;
        search.from = Math.min(typeof next === 'number' ? next : next.index + 1, to + 1);
        // A look-up that reaches `to` does not count towards KEY_STEPS_A_TURN. Otherwise, with many
        // conditions, their searches could never all reach `to` in one call.
        if (search.from <= to && --left === 0) return false;
      }
    return true;
  }

  /**
   * The first condition that does not hold; null if all do. Call this when {@link step} has returned true.
   */
  unmetIn(state: CheckedState): UnmetAt | null {
    const { conditions } = this;
    const { lastLogNumber, floor } = state;
    const unreached = conditions.findIndex(({ logNumber }) => logNumber > lastLogNumber);
    if (unreached >= 0) return { position: unreached, reason: 'unreached', lastLogNumber };
    for (const [position, condition] of conditions.entries()) {
      const { key, ofPair, logNumber } = condition;
      if (ofPair) {
        const present = state.pairOf(key);
        if (present !== logNumber) return { position, reason: 'changed', lastLogNumber: present };
        continue;
      }
      if (floor > logNumber) return { position, reason: 'trimmed', lastLogNumber: floor };
      const later = Math.max(this.searches.get(condition)?.found ?? 0, state.unsearchedLogOf(key));
      if (later > logNumber) return { position, reason: 'changed', lastLogNumber: later };
    }
    return null;
  }
}
