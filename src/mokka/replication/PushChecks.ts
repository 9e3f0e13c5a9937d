import { ENTRY_BYTES_MIN } from '../../entry/Entry';
import { payloadKey, payloadPairWrite, isName } from '../../entry/payload';
import { LENGTH_BYTES } from '../../entry/entryFrames';
import type { PushedEntry } from '../../entry/LogPoint';
import { invariant } from '../../shared/errors';
import type { LocalLog } from '../log/LocalLog';
import { payloadsOf } from '../log/PushEntries';
import type { PairCondition } from '../messages/pushCondition';
import type { LeaderLevel } from '../pairs/LeaderLevel';
import type { LeaderPairs } from '../pairs/LeaderPairs';
import { LastLogs } from './LastLogs';
import { LeaderConditions } from './LeaderConditions';
import { featureOf, type FailedCondition, type Proposal, type ProposalResult } from './Proposal';
import { spareOf, type QuorumRoom } from './QuorumRoom';
import { asksForBorder, CountedLogs } from './CountedLogs';
import { HIDDEN_RECORDS, type StoredFeature } from '../members/ClusterLevel';

/**
 * On a leader, for one term: decides whether a push may become the next entry (docs/consensus.md,
 * Conditions).
 */
export class PushChecks {
  readonly lastLogs: LastLogs;
  private readonly conditions: LeaderConditions;
  private readonly counted: CountedLogs;

  constructor(
    private readonly log: LocalLog,
    private readonly pairs: LeaderPairs,
    private readonly level: LeaderLevel,
    private readonly room: QuorumRoom,
  ) {
    this.lastLogs = new LastLogs(log);
    this.conditions = new LeaderConditions(log, pairs, this.lastLogs);
    this.counted = new CountedLogs(log, pairs);
  }

  /** The feature that a push uses. A consumer's record uses HIDDEN_RECORDS only once all members can. */
  featureOf(push: Proposal): StoredFeature | null {
    const feature = featureOf(push);
    const asks = feature !== null && asksForBorder(push) && this.level.isOpenToAll(HIDDEN_RECORDS);
    return asks ? HIDDEN_RECORDS : feature;
  }

  /** The put of the border, if it is to be appended before this push of HIDDEN_RECORDS. */
  borderBefore(push: Proposal): Proposal | null {
    const border = this.counted.missingBorder();
    return border !== null && this.pairs.fits([border.payload, ...payloadsOf(push)]) ? border : null;
  }

  /**
   * Starts or continues to get what the leader needs to check a push. Returns whether it has all of that.
   * A condition on a key needs the key's last log, which `LastLogs` searches for. It also needs all trims
   * in the log, and each call searches further for them.
   */
  prepare(push: Proposal): boolean {
    const { log, level } = this;
    const { condition } = push;
    if (condition?.kind === 'ifLast' && condition.logNumber < log.lastLogNumber && !this.counted.search())
      return false;
    const feature = this.featureOf(push);
    if (feature === null)
      return (
        condition?.kind !== 'ifKeyLast' || (this.lastLogs.of(push) !== null && log.readBack.findOlderTrims())
      );
    if (push.transaction !== undefined && !this.conditions.search(push.transaction)) return false;
    if (level.allows(feature)) return true;
    // The level rises for good, so it is not raised for a push that will store nothing.
    const isFirst = this.pairs.isKnown && log.level < feature.level;
    if (isFirst && (log.pushEntries.indexOf(push.id) !== undefined || this.refusalOf(push) !== null))
      return true;
    level.prepare(feature);
    return !level.isPreparing;
  }

  /** Returns why a push that is not in the log must not become an entry; null if it may. */
  refusalOf(push: Proposal): Exclude<ProposalResult, PushedEntry> | null {
    const { log, pairs } = this;
    const { id, since, payload, transaction } = push;
    if (isName(id) && !log.names.isComplete) {
      log.names.hurry();
      return 'NO_LEADER';
    }
    if (!log.pushes.wouldKnow(id, since) && !this.followsItsName(push)) {
      if (log.readBack.remembersAll) return 'STALE_NONCE';
      // Older pushes are still read back from the store. The pusher tries again, until they are known.
      log.readBack.hurry();
      return 'NO_LEADER';
    }
    if (featureOf(push) === null) return this.checkConditions(push) ?? this.refusalByRoom(null);
    if (!pairs.isKnown) return 'NO_LEADER';
    const failed = this.checkConditions(push);
    if (failed !== null) return failed;
    const write = (transaction?.later.length ?? 0) === 0 ? payloadPairWrite(payload) : null;
    const mayPut = write === 'put' || (write === null && transaction !== undefined);
    if (mayPut && !pairs.fits(payloadsOf(push))) return 'PAIRS_FULL';
    return this.refusalByRoom(write === 'delete' ? payload : null);
  }

  /**
   * The refusal of the next entry because disks are full; null if it may be stored.
   *
   * @param loneDelete the payload of that entry, if it is a delete without further logs
   */
  refusalByRoom(loneDelete: Buffer | null): 'NO_LEADER' | 'STORE_FULL' | null {
    const { fullness } = this.room;
    if (fullness === null) return null;
    if (fullness === 'leader') return 'NO_LEADER';
    return loneDelete !== null && this.takesDelete(loneDelete) ? null : 'STORE_FULL';
  }

  /** Whether a push without `since` is of a session whose nonce 0 is in the window, and so all later ones. */
  private followsItsName({ id, since }: Proposal): boolean {
    const { names, pushes } = this.log;
    return since === null && (names.find(id.session) ?? 0) >= pushes.firstIndex;
  }

  private checkConditions(push: Proposal): FailedCondition | 'NO_LEADER' | null {
    const { condition, payload, transaction } = push;
    if (transaction !== undefined) return this.conditions.failedBy(transaction);
    if (condition === null) return null;
    switch (condition.kind) {
      case 'ifLast':
        return this.failedByLast(condition.logNumber);
      case 'ifKeyLast':
        return this.failedByKey(condition.logNumber, push);
      case 'ifIndex':
      case 'ifPresent':
        return this.failedByPair(condition, payload);
    }
  }

  /**
   * Whether a cluster with full disks takes a delete. No trim frees the space of a present pair, so deletes
   * may use the disks' reserve.
   *
   * Once the reserve is gone, a delete must leave enough space for the next trim. So it is taken if it saves
   * that trim at least as many bytes of copies as its own entry needs. It is also taken while the log is
   * almost empty, because a trim would not help then.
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

  /** Checks the condition that a log exists, and that no later one counts. */
  private failedByLast(wanted: number): FailedCondition | 'NO_LEADER' | null {
    const { lastLogNumber } = this.log;
    if (wanted === lastLogNumber) return null;
    if (wanted > lastLogNumber) return this.failedCondition(wanted, lastLogNumber);
    const { last } = this.counted;
    if (last === null) return 'NO_LEADER';
    return last <= wanted ? null : this.failedCondition(wanted, last);
  }

  /**
   * Checks the condition of a put or a delete. If it only requires that a pair exists, or that none does, a
   * quorum must confirm this leader before the refusal is sent. The next leader may have put or deleted the
   * pair.
   */
  private failedByPair(condition: PairCondition, payload: Buffer): FailedCondition | null {
    const present = this.pairs.logNumberOf(payloadKey(payload));
    if (condition.kind === 'ifPresent') return present > 0 ? null : this.failedForNow(present);
    const wanted = condition.logNumber;
    if (present === wanted) return null;
    return wanted === 0 ? this.failedForNow(present) : this.failedCondition(wanted, present);
  }

  /**
   * Checks the condition that a log is the last one of the push's key. Returns null if it is. For a key
   * without a log after the floor, the push must name the floor.
   *
   * A trim counts from its entry on, even if this node has not carried it out. Otherwise a later leader with
   * an older floor would store a push that this one has refused.
   */
  private failedByKey(wanted: number, push: Proposal): FailedCondition | null {
    const { log } = this;
    const last = this.lastLogs.of(push);
    invariant(last !== null, () => 'a push is judged by a key whose last log is not known');
    const floor = log.comingFloor;
    if (floor > 0 && last <= floor) return wanted === floor ? null : this.trimmedCondition(floor);
    return last === wanted ? null : this.failedCondition(wanted, last);
  }

  /**
   * The failure of a condition that requires the log number `wanted`. If the last log is later than that, the
   * failure is final. If it is earlier, the next leader may have appended the required log, so a quorum must
   * confirm that this node still leads. No entry is appended to find out, because refusals would then fill
   * the disks.
   */
  private failedCondition(wanted: number, lastLogNumber: number): FailedCondition {
    if (lastLogNumber < wanted) return this.failedForNow(lastLogNumber);
    return { lastLogNumber, checkedAtIndex: this.log.lastIndex };
  }

  /** A condition fails here, but may hold in the log of the next leader. */
  private failedForNow(lastLogNumber: number): FailedCondition {
    return { lastLogNumber, checkedAtIndex: this.log.lastIndex, needsQuorum: true };
  }

  /** The key has no log after the floor. But the next leader may have appended one. */
  private trimmedCondition(lastLogNumber: number): FailedCondition {
    return { ...this.failedForNow(lastLogNumber), isTrimmed: true };
  }
}
