import { ProtocolError } from '../../shared/errors';
import { FLUSH_BYTES_MAX } from '../../limits/log';
import { ENTRY_BYTES_MIN, isPlainLog, type Entry } from '../../entry/Entry';
import { encodeExpiry, payloadPairWrite, type PushId } from '../../entry/payload';
import type { LogStore } from '../../storage/LogStore';
import type { AppendedMessage } from '../messages/shapes';
import type { Outbox, Clock } from '../context';
import { PairExpiry, type ExpiryClocks } from '../expiry/PairExpiry';
import type { LocalLog } from '../log/LocalLog';
import type { FeatureLevels } from '../members/FeatureLevels';
import { quorumValue, type SavedRegisters, type Voters } from '../members/Members';
import type { CommittedPairs } from '../pairs/CommittedPairs';
import { LeaderLevel } from '../pairs/LeaderLevel';
import { LeaderPairs } from '../pairs/LeaderPairs';
import { PairCopies } from '../pairs/PairCopies';
import { LeaderSends } from './LeaderSends';
import { Progress } from './Progress';
import { type Proposal, type ProposalResult } from './Proposal';
import { PushChecks } from './PushChecks';
import { QuorumRoom } from './QuorumRoom';
import { ERASURE, HIDDEN_RECORDS } from '../members/ClusterLevel';
import { encodeOrder, type ErasureOrder } from '../../entry/order';

export interface LeaderOptions {
  readonly outbox: Outbox;
  /** The clock for createdAt, ms since 1970. */
  readonly wallClock: Clock;
  readonly expiryClocks: ExpiryClocks;
  /** Called when commitIndex has risen. */
  readonly onCommit: () => void;
  readonly savedRegisters: Pick<SavedRegisters, 'mayReadmit'>;
  readonly store: LogStore;
  readonly features: Pick<FeatureLevels, 'obstacleTo' | 'isOpenToAll' | 'raise'>;
}

/** The members of the cluster, as its leader counts them. */
export interface ReplicationMembers extends Voters {
  /** Public keys of the other members, whether they vote or not. */
  readonly peers: readonly string[];
}

/**
 * The leader's half of Raft's log replication, for one term (Raft, 5.3 and 5.4.2). It is a plain state
 * machine.
 *
 * Proposals are staged. {@link flush} first sends the staged entries to the followers, and then writes them
 * to the leader's disk. So all disks work at the same time. The leader counts itself only for entries that
 * are on its disk. {@link LeaderSends} decides which follower gets what, and when.
 *
 * Readmission. A follower that lost its disk is no voter until two things are true. It has the leader's log
 * up to a fence, an empty entry that the leader appended after it learned of the loss. And a majority without
 * that follower has committed the fence. Then every quorum that counted the follower before the loss shares
 * another node with that majority. And no candidate that the follower voted for before can still win, since
 * its log lacks the fence.
 */
export class Leader {
  readonly pairs: LeaderPairs;
  readonly level: LeaderLevel;
  readonly checks: PushChecks;
  readonly copies: PairCopies;
  readonly expiry: PairExpiry;
  readonly room: QuorumRoom;
  readonly sends: LeaderSends;
  private readonly outbox: Outbox;
  private readonly wallClock: Clock;
  private readonly onCommit: () => void;
  private readonly savedRegisters: LeaderOptions['savedRegisters'];
  private readonly progress = new Map<string, Progress>();
  /**
   * The index of this leader's first entry. Only entries from there on are committed by counting replicas,
   * since they are from this leader's term (Raft, 5.4.2).
   */
  private readonly firstIndex: number;
  /** The date of the logs that are proposed for the next flush. The clocks are read once for all of them. */
  private proposedAt: number | null = null;
  /** Whether a follower has reported in this term that its committed entries differ. */
  private hasMetDivergence = false;

  constructor(
    readonly term: number,
    private readonly members: ReplicationMembers,
    private readonly log: LocalLog,
    private readonly committed: CommittedPairs,
    { outbox, wallClock, expiryClocks, onCommit, savedRegisters, store, features }: LeaderOptions,
  ) {
    this.outbox = outbox;
    this.wallClock = wallClock;
    this.onCommit = onCommit;
    this.savedRegisters = savedRegisters;
    this.room = new QuorumRoom(members, this.progress, log);
    this.membersChanged();
    this.sends = new LeaderSends(term, members, this.progress, log, this.room, outbox);
    this.firstIndex = this.stageEmpty();
    this.pairs = new LeaderPairs(committed, this.firstIndex, log.limits);
    this.level = new LeaderLevel(features, this.pairs, committed);
    this.checks = new PushChecks(log, this.pairs, this.level, this.room);
    this.copies = new PairCopies({
      log,
      store,
      committed,
      pairs: this.pairs,
      leastSpace: (valueOf) => this.room.least(valueOf),
      stageCopy: (pairs) => (this.sends.neededIndex = log.stageCopy(term, wallClock.now(), pairs).index),
      stageTrim: (floorIndex) => this.stageTrim(floorIndex),
    });
    this.expiry = new PairExpiry({
      ...expiryClocks,
      limits: log.limits,
      wallClock,
      committed,
      pairs: this.pairs,
      stageExpiry: (key) => this.stageExpiry(key),
    });
  }

  /**
   * Adds and removes followers after a change of members. From now on the new members count towards commits.
   */
  membersChanged(): void {
    const { members, log, progress } = this;
    const { peers } = members;
    for (const peer of progress.keys()) if (!peers.includes(peer)) progress.delete(peer);
    for (const peer of peers)
      if (!progress.has(peer)) progress.set(peer, new Progress(peer, log.lastIndex, log.limits));
  }

  /** Whether a majority of the present voters has everything that is committed. */
  get isCommitShared(): boolean {
    return this.quorumIndex() >= this.log.commitIndex;
  }

  /** How many entries a follower lacks. null: it has not answered yet, or waits for its readmission. */
  behindOf(peer: string): number | null {
    const progress = this.progress.get(peer);
    return progress?.voter === true ? this.log.lastIndex - progress.matchIndex : null;
  }

  /**
   * Whether the leader has committed an entry of its term. Only then does it know all committed entries
   * (Raft, 8).
   */
  get knowsCommitted(): boolean {
    return this.log.commitIndex >= this.firstIndex;
  }

  /** Index up to which a follower's log is known to match. */
  matchIndexOf(peer: string): number | null {
    return this.progress.get(peer)?.matchIndex ?? null;
  }

  /** Whether a follower lacks the entry at an index, and its disk has no room for it. */
  lacksRoomFor(peer: string, index: number): boolean {
    const progress = this.progress.get(peer);
    return progress?.room === 'none' && progress.matchIndex < index;
  }

  /** The followers whose committed entries differ from this log, and the first such index. */
  get diverged(): { peer: string; index: number }[] {
    return [...this.progress].flatMap(([peer, { divergedAt }]) =>
      divergedAt === null ? [] : [{ peer, index: divergedAt }],
    );
  }

  /** Whether too few voters agree with the committed entries of this leader to ever be a quorum. */
  get isBlocked(): boolean {
    if (!this.hasMetDivergence) return false;
    let agreeing = 1;
    for (const { divergedAt, peer } of this.progress.values())
      if (divergedAt === null && this.members.isVoter(peer)) agreeing++;
    return agreeing < this.members.quorum;
  }

  /**
   * The voters that answer and have the whole log. Of those, only the ones whose disks have the most room.
   */
  get upToDateVoters(): string[] {
    const voters = [...this.progress.values()].filter(
      (progress) => this.sends.isActiveVoter(progress) && progress.matchIndex === this.log.lastIndex,
    );
    return this.room.fittest(voters).map(({ peer }) => peer);
  }

  /** The followers whose disks have no room for more logs. */
  get fullFollowers(): string[] {
    return [...this.progress].filter(([, { room }]) => room !== 'some').map(([peer]) => peer);
  }

  /**
   * Takes a push: makes an entry of it, finds the entry that it already has, or refuses it. If the push
   * already has an entry, its condition is not checked again, so the retry of a success succeeds too. Call
   * {@link PushChecks.prepare} first, with nothing in between.
   *
   * @param pusher the follower whose user made the push; null: a user of the leader.
   */
  propose(push: Proposal, pusher: string | null): ProposalResult {
    const { log } = this;
    const found = log.pushEntries.indexOf(push.id);
    const refused = found === undefined ? this.checks.refusalOf(push) : null;
    if (refused !== null) return refused;
    const feature = found === undefined ? this.checks.featureOf(push) : null;
    if (feature !== null && !this.level.allows(feature)) return 'NO_LEADER';
    const border = feature === HIDDEN_RECORDS ? this.checks.borderBefore(push) : null;
    if (border !== null) this.stagePush(border);
    const entry = found === undefined ? this.stagePush(push) : log.pushEntries.answerTo(push, found);
    if (entry === null) return 'NONCE_REUSED';
    if (pusher !== null && entry.index > log.commitIndex)
      this.progress.get(pusher)?.usersWaitFor(entry.index);
    return entry;
  }

  /** Returns the entry of the push's first log. */
  private stagePush({ id, payload, transaction }: Proposal): Entry {
    const entry = this.stageLog(id, payload);
    if (transaction !== undefined) for (const later of transaction.later) this.stageLog(id, later);
    return entry;
  }

  private stageExpiry(key: Buffer): boolean {
    const payload = encodeExpiry(key);
    if (this.checks.refusalByRoom(payload) !== null) return false;
    this.stageLog(null, payload);
    this.log.counts.expiries++;
    return true;
  }

  private stageLog(id: PushId | null, payload: Buffer): Entry {
    const entry = this.log.stage(this.term, (this.proposedAt ??= this.wallClock.now()), { id, payload });
    this.copies.pushed(entry.bytes.length);
    if (isPlainLog(entry)) return entry;
    this.pairs.staged(entry, payload);
    if (payloadPairWrite(payload) === 'delete' && this.room.fullness !== null)
      this.sends.neededIndex = entry.index;
    return entry;
  }

  /**
   * Proposes to trim the log up to a committed index. Returns null if no trim is made now, see
   * {@link LocalLog.stageTrim}. If the cluster has used pairs, {@link copies} makes the trim later.
   */
  proposeTrim(floorIndex: number): Entry | null {
    if (!this.committed.isUsed) return this.stageTrim(floorIndex);
    this.copies.trimTo(floorIndex);
    return null;
  }

  /**
   * Stages an order to erase. Returns false if it must be proposed again later: a quorum must first have the
   * level of erasures, and room for the entry.
   */
  proposeOrder(order: ErasureOrder): boolean {
    const { level, log } = this;
    if (!level.allows(ERASURE)) level.prepare(ERASURE);
    const content = encodeOrder(order);
    const bytes = log.uncommittedBytes + ENTRY_BYTES_MIN + content.length;
    if (!level.allows(ERASURE) || this.room.least(({ freeBytes }) => freeBytes) < bytes) return false;
    this.sends.neededIndex = log.stageOrder(this.term, this.wallClock.now(), content).index;
    return true;
  }

  private stageTrim(floorIndex: number): Entry | null {
    const trim = this.log.stageTrim(this.term, this.wallClock.now(), floorIndex);
    this.sends.neededIndex = trim?.index ?? this.sends.neededIndex;
    return trim;
  }

  /**
   * Sends staged entries, at most FLUSH_BYTES_MAX together, and then writes them to this node's disk. A
   * follower that the next quorum does not need may get them only with the next {@link tick}.
   */
  flush(now: number): void {
    this.proposedAt = null;
    const to = this.log.stagedWithin(FLUSH_BYTES_MAX);
    this.sends.sendTo(to, now);
    this.log.save(to);
    this.saved();
  }

  /** More of this node's own entries are on disk, so the leader itself may complete a quorum. */
  saved(): void {
    this.advanceCommit();
    this.sends.sendCommits();
  }

  /** A follower answered a heartbeat of this term. */
  heard(peer: string, incarnation: string, now: number): void {
    const progress = this.progress.get(peer);
    if (progress === undefined) return;
    progress.metIncarnation(incarnation, now);
    if (progress.state !== 'waiting' || now < progress.probeAt) return;
    progress.beginProbe();
    this.sends.probe(progress, now);
  }

  /** The link to a follower is lost, and with it all messages in flight. */
  lost(peer: string): void {
    this.progress.get(peer)?.lost();
  }

  /** A follower reported that readers follow its log. */
  hasReaders(peer: string, now: number): void {
    const progress = this.progress.get(peer);
    if (progress !== undefined) progress.readersAt = now;
  }

  /** Reads at a follower wait for the present commitIndex, as a push waits for its entry. */
  readsWait(peer: string): void {
    this.progress.get(peer)?.usersWaitFor(this.log.commitIndex);
    this.sends.sendCommits();
  }

  /** Sends a follower receipts of trimmed entries, from an index on. */
  sendReceipts(peer: string, from: number): void {
    this.outbox.send(peer, {
      type: 'receipts',
      term: this.term,
      receipts: this.log.pushEntries.receiptsFrom(from),
    });
  }

  /**
   * A follower answered an append. The answer is void if it is from another process than the last known one.
   *
   * @throws ProtocolError when the follower claims something impossible.
   */
  appended(peer: string, message: AppendedMessage, now: number): void {
    const progress = this.progress.get(peer);
    if (progress === undefined || progress.state === 'waiting') return;
    if (message.epoch !== progress.epoch || message.incarnation !== progress.incarnation) return;
    if (message.matchIndex > this.log.writtenIndex) {
      progress.becomeWaiting();
      throw new ProtocolError(`a match at ${message.matchIndex}, beyond ${this.log.writtenIndex}`);
    }
    progress.claimed(message.voter);
    progress.roomReported(message.room, message.space ?? null, now);
    if (message.divergedAt !== null) {
      if (message.divergedAt === 0 || message.divergedAt > this.log.writtenIndex)
        throw new ProtocolError(`a difference at ${message.divergedAt}, of ${this.log.writtenIndex} entries`);
      this.hasMetDivergence = true;
      progress.diverged(message.divergedAt, now);
      return;
    }
    if (!message.success) {
      progress.becomeProbing(message.matchIndex);
      this.sends.probe(progress, now);
      return;
    }
    progress.matched(message.matchIndex, message.commitIndex, now);
    this.advanceCommit();
    if (!progress.voter) this.readmit(peer, progress);
    this.sends.sendUrgent(progress, now);
    this.sends.sendCommits();
  }

  get needsTicks(): boolean {
    return (
      this.sends.needsTicks || this.copies.isTrimming || this.level.isPreparing || this.expiry.needsTicks
    );
  }

  /** Called every few ms. */
  tick(now: number): void {
    this.level.tick();
    this.sends.tick(now);
  }

  private stageEmpty(): number {
    this.sends.neededIndex = this.log.stage(this.term, this.wallClock.now(), null).index;
    return this.sends.neededIndex;
  }

  /** Index up to which a majority of the voters has the log on disk. */
  private quorumIndex(): number {
    return quorumValue(this.members, this.progress, ({ matchIndex }) => matchIndex, this.log.savedIndex);
  }

  /**
   * Commits the entries that a quorum has on disk, if the last of them is of this leader's term (Raft,
   * 5.4.2).
   */
  private advanceCommit(): void {
    const reached = this.quorumIndex();
    if (reached >= this.firstIndex && this.log.commitTo(reached)) this.onCommit();
  }

  /**
   * Makes a follower that lost its disk a voter again, once it has the committed fence: see Readmission in
   * {@link Leader}. A learner is admitted in the same way, before `changeRules` can promote it.
   */
  private readmit(peer: string, progress: Progress): void {
    const { incarnation, matchIndex } = progress;
    const index = progress.fenceAt(() => this.stageEmpty());
    if (incarnation === null || this.log.commitIndex < index || matchIndex < index) return;
    if (!this.savedRegisters.mayReadmit(peer, incarnation)) return;
    const { identity } = this.log;
    // If the cluster's first entry is trimmed, only a trim's entry has the identity. This node then learns it
    // when ReadBack reaches that trim.
    if (identity === null) this.log.readBack.hurry();
    else this.outbox.send(peer, { type: 'readmit', term: this.term, incarnation, index, identity });
  }
}
