import { ENTRY_BYTES_MIN } from '../../entry/Entry';
import { payloadKey, payloadPairWrite } from '../../entry/payload';
import { LENGTH_BYTES } from '../../entry/entryFrames';
import type { PushedEntry } from '../../entry/LogPoint';
import { invariant } from '../../errors';
import type { LocalLog } from '../log/LocalLog';
import { payloadsOf } from '../log/PushEntries';
import type { LeaderLevel } from '../pairs/LeaderLevel';
import type { LeaderPairs } from '../pairs/LeaderPairs';
import { LeaderConditions } from './LeaderConditions';
import { ANY_PAIR, featureOf, type FailedCondition, type Proposal, type ProposalResult } from './Proposal';
import { spareOf, type QuorumRoom } from './QuorumRoom';

/** On a leader, for one term: decides whether a push may become the next entry (docs/consensus.md, Conditions). */
export class PushChecks {
  private readonly conditions: LeaderConditions;

  constructor(
    private readonly log: LocalLog,
    private readonly pairs: LeaderPairs,
    private readonly level: LeaderLevel,
    private readonly room: QuorumRoom,
  ) {
    this.conditions = new LeaderConditions(log, pairs);
  }

  /**
   * Whether all is known that the checks of a push need. If not, the leader prepares for it. A condition on a key needs the key's
   * last log, which `WatchedKeys` searches. It also needs all trims, and each call searches further for them.
   */
  isReadyFor(push: Proposal): boolean {
    const { log, level } = this;
    const feature = featureOf(push);
    if (feature === null)
      return push.ifKeyLast === null || (log.watchKey(push.payload, true) && log.readBack.findOlderTrims());
    if (push.transaction !== undefined && !this.conditions.search(push.transaction)) return false;
    if (level.allows(feature)) return true;
    // The level rises for good, so it is not raised for a push that will store nothing.
    const isFirst = this.pairs.isKnown && log.level < feature.level;
    if (isFirst && (log.pushes.find(push.id) !== undefined || this.refusalOf(push) !== null)) return true;
    level.prepare(feature);
    return !level.isPreparing;
  }

  /** Returns why a push that is not in the log must not become an entry; null if it may. */
  refusalOf(push: Proposal): Exclude<ProposalResult, PushedEntry> | null {
    const { log, pairs } = this;
    const { id, since, ifLast, payload, transaction } = push;
    // While older pushes are still read back from the store, the answer is NO_LEADER: the pusher tries again, and by
    // then they may be known.
    if (!log.pushes.wouldKnow(id, since)) return log.readBack.remembersAll ? 'STALE_NONCE' : 'NO_LEADER';
    if (ifLast !== null && ifLast !== log.lastLogNumber)
      return this.failedCondition(ifLast, log.lastLogNumber);
    if (featureOf(push) !== null && !pairs.isKnown) return 'NO_LEADER';
    const failed = this.failedByKeys(push);
    if (failed !== null) return failed;
    const write = (transaction?.later.length ?? 0) === 0 ? payloadPairWrite(payload) : null;
    if (write === 'put' && !pairs.fits(payload)) return 'PAIRS_FULL';
    if (write === null && transaction !== undefined && !pairs.allFit(payloadsOf(push))) return 'PAIRS_FULL';
    return this.refusalByRoom(write === 'delete' ? payload : null);
  }

  /** @param loneDelete the payload of the next entry, if that is a delete without further logs */
  refusalByRoom(loneDelete: Buffer | null): 'NO_LEADER' | 'STORE_FULL' | null {
    const { fullness } = this.room;
    if (fullness === null) return null;
    if (fullness === 'leader') return 'NO_LEADER';
    return loneDelete !== null && this.takesDelete(loneDelete) ? null : 'STORE_FULL';
  }

  private failedByKeys({ ifKeyLast, payload, transaction }: Proposal): FailedCondition | null {
    if (transaction !== undefined) return this.conditions.failedBy(transaction);
    if (ifKeyLast === null) return null;
    return payloadPairWrite(payload) === null
      ? this.failedByKey(ifKeyLast, payload)
      : this.failedByPair(ifKeyLast, payload);
  }

  /**
   * Whether a full cluster takes a delete. No trim frees the space of a present pair, so deletes may use the reserve. When that is
   * gone, a delete must leave the space for the next trim. It is taken if it spares that trim as many bytes as it needs itself. It
   * is also taken while the log is almost empty, because a trim would not help then.
   */
  private takesDelete(payload: Buffer): boolean {
    const { log, room } = this;
    if (log.room !== 'none' && room.hasQuorumWithRoom) return true;
    const bytes = LENGTH_BYTES + ENTRY_BYTES_MIN + payload.length;
    const pending = log.uncommittedBytes + bytes;
    if (this.pairs.keptBytesOf(payload) >= bytes)
      return room.hasSpace(({ freeBytes }) => pending <= freeBytes);
    const isAlmostEmpty = log.lastLogNumber - log.floor.logNumber < log.limits.DELETES_AFTER_TRIM;
    return (
      isAlmostEmpty &&
      room.hasSpace((space) => pending <= (space.isFreeing ? space.freeBytes : spareOf(space)))
    );
  }

  /** Checks `ifIndex`. If the push requires that there is no pair, the next leader may have deleted it. */
  private failedByPair(wanted: number, payload: Buffer): FailedCondition | null {
    const present = this.pairs.logNumberOf(payloadKey(payload));
    if (present === wanted || (wanted === ANY_PAIR && present > 0)) return null;
    const failed = this.failedCondition(wanted, present);
    return wanted === 0 ? { ...failed, needsQuorum: true } : failed;
  }

  /**
   * Checks the condition that a log is the last one of the push's key. Returns null if it is. For a key without a log after the
   * floor, the push must name the floor.
   *
   * A trim counts from its entry on, even if this node has not carried it out. Otherwise a later leader with an older floor would
   * store a push that this one has refused.
   */
  private failedByKey(wanted: number, payload: Buffer): FailedCondition | null {
    const { log } = this;
    const last = log.watchedKeys.lastOf(payload);
    invariant(last !== null, () => 'a push is judged by a key whose last log is not known');
    const floor = log.comingFloor;
    if (last === 'trimmed' || (floor > 0 && last <= floor))
      return wanted === floor ? null : this.trimmedCondition(floor);
    return last === wanted ? null : this.failedCondition(wanted, last);
  }

  /**
   * If the last log is later than the required one, that stays true. If it is earlier, the next leader may have
   * appended the required log, so a quorum must confirm that this node still leads. No entry is appended to find out,
   * because refusals would then fill the disks.
   */
  private failedCondition(wanted: number, lastLogNumber: number): FailedCondition {
    const checkedAtIndex = this.log.lastIndex;
    return lastLogNumber < wanted
      ? { lastLogNumber, checkedAtIndex, needsQuorum: true }
      : { lastLogNumber, checkedAtIndex };
  }

  /** The key has no log after the floor. But the next leader may have appended one. */
  private trimmedCondition(lastLogNumber: number): FailedCondition {
    return { lastLogNumber, isTrimmed: true, checkedAtIndex: this.log.lastIndex, needsQuorum: true };
  }
}
