import { invariant } from '../../shared/errors';
import type { Entry } from '../../entry/Entry';
import type { OnDurable } from '../../storage/LogStore';
import type { ReplicationMessage } from '../messages/LogMessage';
import type { LogLimits } from '../context';
import { type Divergence, Follower, type FollowerOptions } from './Follower';
import { LocalLog } from '../log/LocalLog';
import { CommittedPairs } from '../pairs/CommittedPairs';
import { Leader, type LeaderOptions, type ReplicationMembers } from './Leader';
import type { Proposal, ProposalResult } from './Proposal';
import type { QuorumRoom } from './QuorumRoom';

/**
 * commitIndex is written to disk with the next entries. If there are none for this time, ms, it is written
 * alone, which costs one sync.
 */
const COMMIT_INDEX_SAVE_MS = 1000;

export interface ReplicatedLogOptions extends LeaderOptions, FollowerOptions {
  readonly limits: LogLimits;
  /** Generates the identity of a new cluster at random: 32 hex digits. */
  readonly drawIdentity: () => string;
  /**
   * Called when an asynchronous append to the store has reached the disk, or has failed.
   * {@link ReplicatedLog.saved} must then be called, in a `SafeElection.step` of its own.
   */
  readonly onSaved: OnDurable;
}

/**
 * The replication core: Raft's log (Raft, 5.3, 5.4), for the term and the leader that the election names. It
 * is a plain state machine. Its input is messages, time and changes of leader. Its output is messages, writes
 * to the store and commits.
 *
 * Safety depends on this order: an entry is on a node's disk before the node acknowledges it, and on a
 * quorum's disks before it is committed. Times (`now`) are monotonic, in ms.
 *
 * This class holds the term, and passes each message to one of two halves: {@link Leader} on a leader,
 * {@link Follower} on a follower.
 */
export class ReplicatedLog {
  readonly localLog: LocalLog;
  readonly pairs: CommittedPairs;
  term: number;
  /** Set when this node hands over its leadership. */
  private handsOver = false;
  /** The leader's half; null while this node does not lead. Only this class sets it. */
  leading: Leader | null = null;
  private readonly following: Follower;
  private commitSavedAt = 0;
  /** The highest commitIndex that a leader has reported to this process. Only this class sets it. */
  leaderCommitIndex = 0;

  private readonly options: ReplicatedLogOptions;

  constructor(options: ReplicatedLogOptions) {
    this.localLog = new LocalLog(options.store, options.drawIdentity, options.limits, options.onSaved);
    this.pairs = new CommittedPairs(this.localLog, options.store, (slot) =>
      this.leading?.expiry.changed(slot),
    );
    const onCommit = (): void => {
      this.pairs.step();
      options.onCommit();
    };
    this.options = { ...options, onCommit };
    this.following = new Follower(this.localLog, this.options);
    this.term = options.store.hardState.term;
  }

  /** The leader that this node follows; null while it is not known, and while this node leads. */
  get leader(): string | null {
    return this.following.leader;
  }

  /** The cluster's commitIndex as far as this node knows. */
  get clusterCommitIndex(): number {
    return Math.max(this.leaderCommitIndex, this.localLog.commitIndex);
  }

  /** The leader of this node's term reported its commitIndex. */
  leaderCommitted(commitIndex: number): void {
    this.leaderCommitIndex = Math.max(this.leaderCommitIndex, commitIndex);
  }

  /** Whether {@link flush} has something to do. */
  get needsFlush(): boolean {
    return this.localLog.hasStaged || this.leading?.sends.owesEntries === true;
  }

  /**
   * On a leader that has committed an entry of its term: commitIndex. No commit exceeds it, provided that
   * this node still leads. Otherwise null.
   */
  get readIndex(): number | null {
    return this.leading?.knowsCommitted === true ? this.localLog.commitIndex : null;
  }

  /**
   * Whether full disks keep this leader from taking logs: see {@link QuorumRoom.fullness}. null on a node
   * that does not lead.
   */
  get fullness(): QuorumRoom['fullness'] {
    return this.leading?.room.fullness ?? null;
  }

  /**
   * Returns committed entries from an index on: as many as fit into `maxBytes` and `maxCount`, but at least
   * one if there is one.
   */
  readCommitted(from: number, maxBytes: number, maxCount: number): Entry[] {
    const held = this.localLog.commitIndex - from + 1;
    return held <= 0 ? [] : this.localLog.read(from, maxBytes, Math.min(maxCount, held));
  }

  /**
   * The leader that this node follows, once its log is known to have all of this node's committed entries;
   * else null.
   */
  get agreedLeader(): string | null {
    return this.following.agreedLeader;
  }

  get leads(): boolean {
    return this.leading !== null;
  }

  /** Whether this node leads, or agrees with the leader that it follows. */
  get agreesWithLeader(): boolean {
    return this.leading !== null || this.agreedLeader !== null;
  }

  /**
   * Set while this node and the members that it needs for a quorum have different committed entries: the last
   * index that they are known to share. Until that is resolved, this node takes no pushes and returns no
   * later entries. Otherwise null.
   */
  get sharedIndex(): number | null {
    if (this.leading === null) return this.divergedFrom?.sharedIndex ?? null;
    if (!this.leading.isBlocked) return null;
    return Math.min(...this.leading.diverged.map(({ index }) => index)) - 1;
  }

  /**
   * Where this follower's committed entries differ from its leader's log; null while no difference is known.
   */
  get divergedFrom(): Divergence | null {
    return this.following.divergedFrom;
  }

  /** The election made this node the leader of a term. */
  lead(term: number, members: ReplicationMembers): void {
    if (this.leading !== null && this.term === term) return;
    invariant(
      term > this.term || this.leading === null,
      () => `leader of ${term} after leading ${this.term}`,
    );
    this.localLog.dropStaged();
    this.following.end();
    this.term = term;
    this.leading = new Leader(term, members, this.localLog, this.pairs, this.options);
  }

  /**
   * On a leader: applies a change of members, and checks for a commit. A smaller quorum may have more entries
   * already.
   */
  membersChanged(): void {
    this.leading?.membersChanged();
    this.leading?.saved();
  }

  /**
   * On a leader: whether it has committed an entry of its term, and a majority of the voters has all that is
   * committed.
   */
  get isCommitShared(): boolean {
    return this.leading?.knowsCommitted === true && this.leading.isCommitShared;
  }

  /** The election made this node a follower. `leader` is null while there is none. */
  follow(term: number, leader: string | null): void {
    if (this.leading === null && this.term === term && this.leader === leader) return;
    this.localLog.dropStaged();
    this.following.follow(term, leader, this.leading === null && this.term === term);
    this.term = term;
    this.leading = null;
  }

  /** Whether this node leads and takes pushes. */
  get takesPushes(): boolean {
    return this.leading !== null && !this.handsOver;
  }

  /** This node hands over its leadership. New pushes wait for the next leader. */
  stopTakingPushes(): void {
    this.handsOver = true;
  }

  /** Undoes {@link stopTakingPushes}, after an attempt to hand over has ended. */
  takePushesAgain(): void {
    this.handsOver = false;
  }

  /**
   * Whether this node leads, and may propose another push now. Pushes wait while:
   * - a limit of {@link LocalLog.hasCapacity} is reached;
   * - the leader hands over, or prepares for the first use of a feature;
   * - nearly full disks allow no more entries in flight;
   * - the disks sync the last flush.
   */
  get hasCapacity(): boolean {
    const { leading, localLog } = this;
    if (leading === null || this.handsOver || !localLog.hasCapacity || leading.level.isPreparing)
      return false;
    return !this.awaitsSync && leading.room.allowsInFlight(localLog.uncommittedBytes, localLog.commitIndex);
  }

  /**
   * Whether this leader's disk still syncs its last entries, and they are not committed. Further entries
   * could only wait in the stores, so they go in one flush afterwards. That saves messages. If followers
   * commit first, their disks are idle, so the next flush need not wait.
   */
  private get awaitsSync(): boolean {
    if (!this.localLog.isSaving) return false;
    const { savedIndex, commitIndex, writtenIndex } = this.localLog;
    return savedIndex < writtenIndex && commitIndex < writtenIndex;
  }

  /** Prepares a node's next push, and returns whether it can be proposed: see `PushChecks.prepare`. */
  prepareProposal(push: Proposal): boolean {
    return this.leading?.checks.prepare(push) ?? true;
  }

  /**
   * Stages a push, finds its existing entry, or refuses it: see {@link Leader.propose}. A node that does not
   * lead returns NO_LEADER.
   */
  propose(push: Proposal, pusher: string | null): ProposalResult {
    return this.leading?.propose(push, pusher) ?? 'NO_LEADER';
  }

  /**
   * Sends and saves staged entries, and sends more to followers that are far behind the leader. Call this
   * soon after entries were staged, once for many of them.
   */
  flush(now: number): void {
    // Stage copies of pairs now, so that they share one disk sync with the staged logs of users.
    if (this.localLog.hasStaged) this.copyPairs(now);
    this.leading?.flush(now);
  }

  /**
   * On a leader: stages the expiries that are due. Call this before the proposals of a flush, so that
   * expiries share their sync, and are not crowded out by them.
   */
  expirePairs(now: number): void {
    this.leading?.expiry.step(now, this.takesEntry);
  }

  private readonly takesEntry = (): boolean => this.hasCapacity;

  /**
   * On a leader: continues the copies of a trim. They pause during a handover, which needs a follower that
   * has the whole log.
   */
  private copyPairs(now: number): void {
    if (!this.handsOver) this.leading?.copies.step(now);
  }

  /** Whether {@link trim} has something to do. */
  hasTrim(searchedTo: number): boolean {
    return this.localLog.hasTrim(Math.min(searchedTo, this.pairs.indexedTo));
  }

  /**
   * Carries out the committed trims up to `searchedTo`: see {@link LocalLog.trim}. A trim waits until the
   * copies before it are indexed.
   */
  trim(searchedTo: number): void {
    this.localLog.trim(Math.min(searchedTo, this.pairs.indexedTo));
    this.pairs.step();
  }

  /**
   * More of this node's entries are on disk. Sends the answers and makes the commits that waited for that.
   * Call this only after `onSaved`. If the store completes an append synchronously, the answers and commits
   * follow without this call.
   */
  saved(): void {
    this.leading?.saved();
    this.following.saved();
  }

  /** Whether {@link rebuild} has something to do. */
  get isRebuilding(): boolean {
    const { readBack, names } = this.localLog;
    return (
      this.pairs.isBehind || readBack.isUrgent || names.isUrgent || this.leading?.expiry.isStarting === true
    );
  }

  /**
   * One step of building the state in memory that callers wait for after a start or an election: the index
   * of pairs, the remembered pushes and names, and a leader's timers. Call it in each turn of the event loop.
   */
  rebuild(): void {
    const { pairs, localLog, leading } = this;
    if (pairs.isBehind) pairs.step();
    if (localLog.readBack.isUrgent) localLog.readBack.rememberOlder();
    if (localLog.names.isUrgent) localLog.names.step();
    if (leading?.expiry.isStarting === true) leading.expiry.startEarlierPairs();
  }

  /** Whether the next {@link tick} is needed within a few ms. */
  get needsTicks(): boolean {
    const { readBack, names } = this.localLog;
    return !readBack.remembersAll || names.isLoading || this.leading?.needsTicks === true;
  }

  /** Called every few ms. */
  tick(now: number): void {
    this.leading?.tick(now);
    this.pairs.tick();
    // Each node watches for jumps of the cluster's time, because it may be the next leader.
    if (this.pairs.index.usesDates) this.options.expiryClocks.trustedTime();
    if (this.leading?.expiry.tick(now) === true) this.expirePairs(now);
    this.copyPairs(now);
    this.following.reportRoom(now);
    this.localLog.readBack.rememberOlder();
    this.localLog.names.step();
    this.options.store.names?.save();
  }

  /** Called every few ms while readers follow the log of this node. */
  reportReaders(now: number): void {
    this.following.reportReaders(now);
  }

  /** Whether it is time to call {@link saveCommitIndex}. */
  isCommitIndexDue(now: number): boolean {
    return now - this.commitSavedAt >= COMMIT_INDEX_SAVE_MS;
  }

  /** Saves commitIndex if the store has a lower one: see {@link LocalLog.saveCommitIndex}. */
  saveCommitIndex(now: number): void {
    this.commitSavedAt = now;
    this.localLog.saveCommitIndex();
  }

  /** Writes the staged entries and commitIndex, and waits until they are on disk. */
  saveAll(): void {
    this.localLog.saveAll();
  }

  /**
   * Handles a replication message.
   *
   * @throws ProtocolError when the message breaks the rules; the log has not changed then.
   */
  receive(from: string, message: ReplicationMessage, now: number): void {
    if (message.term !== this.term) return;
    if (message.type === 'appended') {
      this.leading?.appended(from, message, now);
      if (this.leading?.copies.isQuiet(now) === true) this.copyPairs(now);
    } else if (message.type === 'askReceipts') this.leading?.sendReceipts(from, message.from);
    else if (message.type === 'readers') this.leading?.hasReaders(from, now);
    else if (from === this.leader) {
      this.following.receive(from, message);
      if (message.type === 'append') this.leaderCommitted(message.commitIndex);
    }
  }
}
