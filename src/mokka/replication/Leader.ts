import { invariant, ProtocolError } from '../../errors';
import { FLUSH_BYTES_MAX } from '../../limits/log';
import { APPEND_BYTES_MAX, CATCH_UP_FACTOR, READERS_REPORT_VALID_MS } from '../../limits/replication';
import { encodeExpiry, entryHash, payloadPairWrite, type Entry, type PushId } from '../../entry/Entry';
import type { LogStore } from '../../storage/LogStore';
import type { AppendedMessage } from '../messages/LogMessage';
import type { Outbox, Clock } from '../context';
import { PairExpiry, type ExpiryClocks } from '../expiry/PairExpiry';
import type { LocalLog } from '../log/LocalLog';
import type { FeatureLevels } from '../members/FeatureLevels';
import { counts, quorumValue, type SavedRegisters, type Voters } from '../members/Members';
import type { CommittedPairs } from '../pairs/CommittedPairs';
import { LeaderLevel } from '../pairs/LeaderLevel';
import { LeaderPairs } from '../pairs/LeaderPairs';
import { PairCopies } from '../pairs/PairCopies';
import { Progress } from './Progress';
import { featureOf, type Proposal, type ProposalResult } from './Proposal';
import { PushChecks } from './PushChecks';
import { QuorumRoom } from './QuorumRoom';

export interface LeaderOptions {
  readonly outbox: Outbox;
  /** The clock for createdAt, ms since 1970. */
  readonly wallClock: Clock;
  readonly expiryClocks: ExpiryClocks;
  /** Called when commitIndex has risen. */
  readonly onCommit: () => void;
  readonly savedRegisters: Pick<SavedRegisters, 'mayReadmit'>;
  readonly store: LogStore;
  readonly features: Pick<FeatureLevels, 'obstacleTo' | 'raise'>;
}

/** The members of the cluster, as its leader counts them. */
export interface ReplicationMembers extends Voters {
  /** Public keys of the other members, whether they vote or not. */
  readonly peers: readonly string[];
}

/**
 * The leader's half of Raft's log replication, for one term (Raft, 5.3 and 5.4.2). It is a plain state machine.
 *
 * Proposals are staged. {@link flush} first sends the staged entries to the followers, and then writes them to the
 * leader's disk. So all disks work at the same time. The leader counts itself only for entries that are on its disk.
 *
 * The next quorum. A commit needs a quorum, not every follower. So the leader sends a few entries at once only to as
 * many followers as make a quorum with it: first to those whose users wait for an entry, then to those with the highest
 * matchIndex. The others get these entries with the next tick, many in one append, and further ones every LATE_SEND_MS.
 * Example: five nodes, and a user at B waits. B and the follower with the highest matchIndex get each entry at once, the
 * other two later. If an entry stays uncommitted for a whole tick, all get it. So a follower that does not answer falls
 * behind in its matchIndex, and another follower replaces it.
 *
 * Waiting users. A follower finds the entry of its user's push in its own log, once it knows that the entry is committed.
 * So the leader sends commitIndex at once to a follower whose user waits, in a `commit` message. Other followers learn it
 * with their next append. A follower that reports live readers waits for every entry: it gets entries and commitIndex at once.
 * If its readers have keys or prefixes, `ReaderReports` makes that report for it when a new entry matches.
 *
 * The floor. Trimmed entries are never sent again. A follower that lacks some of them gets the floor and the entries
 * after it. Its log then begins at that floor.
 *
 * Room. Followers report in their answers which entries their disks have room for ({@link QuorumRoom}). If a
 * quorum answers but no quorum has room for logs of users, pushes are refused, and nothing of them is stored. Elections,
 * reads, trims and deletes continue. A follower that reports room `none` gets no entries until it has some room again,
 * or until the leader's floor lets it drop its entries. There are two exceptions:
 * - It gets the leader's floor, so that it can trim as much as the others.
 * - If no quorum has any room, it gets the entries up to the last empty one, trim, copy or delete. Otherwise no
 *   trim could be committed, and no room freed. Nor could the first entry of a term be committed, which reads need. The
 *   message `needed` allows the follower to store these entries.
 *
 * Readmission. A follower that lost its disk is no voter until two things are true. It has the leader's log up to a
 * fence, an empty entry that the leader appended after it learned of the loss. And a majority without that follower has
 * committed the fence. Then every quorum that counted the follower before the loss shares another node with that
 * majority. And no candidate that the follower voted for before can still win, since its log lacks the fence.
 */
export class Leader {
  readonly pairs: LeaderPairs;
  readonly level: LeaderLevel;
  readonly checks: PushChecks;
  readonly copies: PairCopies;
  readonly expiry: PairExpiry;
  readonly room: QuorumRoom;
  private readonly outbox: Outbox;
  private readonly wallClock: Clock;
  private readonly onCommit: () => void;
  private readonly savedRegisters: LeaderOptions['savedRegisters'];
  private readonly progress = new Map<string, Progress>();
  /**
   * Only entries from this index on are committed by counting copies, since they are from this leader's term (Raft,
   * 5.4.2).
   */
  private readonly firstIndex: number;
  /**
   * Index up to which entries may be sent. Only {@link flush} raises it, and gives these entries to the store in the
   * same step. So followers never have entries that the leader's store was not given.
   */
  private sendableTo: number;
  /**
   * The last entry that must be committed even if there is no room: an empty one, a trim, a copy, or a delete that a full
   * cluster has taken.
   */
  private neededIndex: number;
  /** The log's last index at the last tick, and the number of entries that were made between the last two ticks. */
  private lastTickIndex: number;
  private madeInLastTick = 0;
  /** The date of the logs that are proposed for the next flush. The clocks are read once for all of them. */
  private proposedAt: number | null = null;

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
    this.sendableTo = this.lastTickIndex = log.lastIndex;
    this.firstIndex = this.neededIndex = this.log.stage(term, wallClock.now(), null).index;
    this.pairs = new LeaderPairs(committed, this.firstIndex, log.limits);
    this.level = new LeaderLevel(features, this.pairs, committed);
    this.checks = new PushChecks(log, this.pairs, this.level, this.room);
    this.copies = new PairCopies({
      log,
      store,
      committed,
      pairs: this.pairs,
      leastSpace: (valueOf) => this.room.least(valueOf),
      stageCopy: (pairs) => (this.neededIndex = log.stageCopy(term, wallClock.now(), pairs).index),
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

  /** The cluster has other members. From now on commits are counted by them. */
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

  /** How many entries a follower lacks. null: its disk is new or was lost, and it is not readmitted yet. */
  behindOf(peer: string): number | null {
    const progress = this.progress.get(peer);
    return progress?.voter === true ? this.log.lastIndex - progress.matchIndex : null;
  }

  /** Whether the leader has committed an entry of its term. Only then does it know all committed entries (Raft, 8). */
  get knowsCommitted(): boolean {
    return this.log.commitIndex >= this.firstIndex;
  }

  /** Index up to which a follower's log is known to match. */
  matchIndexOf(peer: string): number | null {
    return this.progress.get(peer)?.matchIndex ?? null;
  }

  /** Whether an entry was sent to a voter. If so, messages that are sent to the voter now arrive after that entry. */
  wasSent(peer: string, index: number): boolean {
    const progress = this.progress.get(peer);
    return progress !== undefined && this.isActiveVoter(progress) && progress.nextIndex > index;
  }

  /** Whether a follower must be sent more entries now. Entries from disk are sent one append in a step. */
  get owesEntries(): boolean {
    for (const progress of this.progress.values())
      if (this.owesTo(progress) && !this.canWait(progress)) return true;
    return false;
  }

  /** The followers whose committed entries differ from this log, and the first such index. */
  get diverged(): { peer: string; index: number }[] {
    return [...this.progress].flatMap(([peer, { divergedAt }]) =>
      divergedAt === null ? [] : [{ peer, index: divergedAt }],
    );
  }

  /** Whether too few voters agree with the committed entries of this leader to ever be a quorum. */
  get isBlocked(): boolean {
    let agreeing = 1;
    // This runs for each push, so it makes no list.
    for (const { divergedAt, peer } of this.progress.values())
      if (divergedAt === null && this.members.isVoter(peer)) agreeing++;
    return agreeing < this.members.quorum;
  }

  /** The voters that answer and have the whole log. Of those, only the ones whose disks have the most room. */
  get upToDateVoters(): string[] {
    const voters = [...this.progress.values()].filter(
      (progress) => this.isActiveVoter(progress) && progress.matchIndex === this.log.lastIndex,
    );
    return this.room.fittest(voters).map(({ peer }) => peer);
  }

  /** The followers whose disks have no room for more logs. */
  get fullFollowers(): string[] {
    return [...this.progress].filter(([, { room }]) => room !== 'some').map(([peer]) => peer);
  }

  /**
   * Takes a push: makes an entry of it, finds the entry that it already has, or refuses it. If the push already has an
   * entry, its condition is not checked again, so the retry of a success succeeds too. Call
   * {@link PushChecks.isReadyFor} first, in the same step.
   *
   * @param pusher the follower whose user made the push; null: a user of the leader.
   */
  propose(push: Proposal, pusher: string | null): ProposalResult {
    const { log } = this;
    if (push.ifKeyLast !== null) log.watchedKeys.checked(push.payload);
    const found = log.pushes.find(push.id);
    const refused = found === undefined ? this.checks.refusalOf(push) : null;
    if (refused !== null) return refused;
    const feature = found === undefined ? featureOf(push) : null;
    if (feature !== null && !this.level.allows(feature)) return 'NO_LEADER';
    const entry = found === undefined ? this.stagePush(push) : log.answerTo(push, found);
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
    const hasRoom = this.checks.refusalByRoom(payload) === null;
    if (hasRoom) this.stageLog(null, payload);
    return hasRoom;
  }

  private stageLog(id: PushId | null, payload: Buffer): Entry {
    const entry = this.log.stage(this.term, (this.proposedAt ??= this.wallClock.now()), { id, payload });
    this.pairs.staged(entry, payload);
    this.copies.pushed(entry.bytes.length);
    if (payloadPairWrite(payload) === 'delete' && this.room.fullness !== null) this.neededIndex = entry.index;
    return entry;
  }

  /**
   * Proposes to trim the log up to a committed index. Returns null if no trim is made now, see {@link LocalLog.stageTrim}.
   * In a log with pairs, {@link copies} makes it later.
   */
  proposeTrim(floorIndex: number): Entry | null {
    if (!this.committed.isUsed) return this.stageTrim(floorIndex);
    this.copies.trimTo(floorIndex);
    return null;
  }

  private stageTrim(floorIndex: number): Entry | null {
    const trim = this.log.stageTrim(this.term, this.wallClock.now(), floorIndex);
    this.neededIndex = trim?.index ?? this.neededIndex;
    return trim;
  }

  /**
   * Sends staged entries, at most FLUSH_BYTES_MAX together, and then writes them to this node's disk. A follower that
   * the next quorum does not need may get them only with the next {@link tick}.
   */
  flush(now: number): void {
    this.proposedAt = null;
    this.sendableTo = this.log.stagedWithin(FLUSH_BYTES_MAX);
    for (const [peer, progress] of this.progress)
      if (!this.canWait(progress)) this.sendEntries(peer, progress, now);
    this.log.save(this.sendableTo);
    this.saved();
  }

  /** More of this node's own entries are on disk, so the leader itself may complete a quorum. */
  saved(): void {
    this.advanceCommit();
    this.sendCommits();
  }

  /** A follower answered a heartbeat of this term. */
  heard(peer: string, incarnation: string, now: number): void {
    const progress = this.progress.get(peer);
    if (progress === undefined) return;
    progress.metIncarnation(incarnation, now);
    if (progress.state !== 'waiting' || now < progress.probeAt) return;
    progress.beginProbe();
    this.probe(peer, progress, now);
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
    this.sendCommits();
  }

  /** Sends a follower receipts of trimmed entries, from an index on. */
  sendReceipts(peer: string, from: number): void {
    this.outbox.send(peer, { type: 'receipts', term: this.term, receipts: this.log.receiptsFrom(from) });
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
      progress.diverged(message.divergedAt, now);
      return;
    }
    if (!message.success) {
      progress.becomeProbing(message.matchIndex);
      this.probe(peer, progress, now);
      return;
    }
    progress.matched(message.matchIndex, message.commitIndex, now);
    this.advanceCommit();
    if (!progress.voter) this.readmit(peer, progress);
    if (!this.canWait(progress)) this.sendEntries(peer, progress, now);
    this.sendCommits();
  }

  /** Whether entries are being made, or a follower that answers lacks some, or lacks commitIndex. */
  get needsTicks(): boolean {
    for (const progress of this.progress.values())
      if (progress.state !== 'waiting' && progress.sentCommitIndex < this.log.lastIndex) return true;
    return (
      this.madeInLastTick > 0 || this.copies.isTrimming || this.level.isPreparing || this.expiry.needsTicks
    );
  }

  /**
   * Called every few ms: sends entries that waited, sends commitIndex if no append has brought it, gives up on lost
   * appends, and repeats readmissions.
   */
  tick(now: number): void {
    const { APPEND_RESEND_MS } = this.log.limits;
    this.level.tick();
    const isCommitOverdue = this.log.commitIndex < this.lastTickIndex;
    this.madeInLastTick = this.log.lastIndex - this.lastTickIndex;
    this.lastTickIndex = this.log.lastIndex;
    for (const [peer, progress] of this.progress) {
      if (progress.busy && now - progress.answeredAt > APPEND_RESEND_MS) progress.becomeWaiting();
      progress.endPause(now);
      if (now - (progress.readersAt ?? now) > READERS_REPORT_VALID_MS) progress.readersAt = null;
      if (!isCommitOverdue && this.canSkipTick(progress, now)) continue;
      if (progress.sentCommitIndex < this.log.commitIndex) progress.lateSentAt = now;
      const caughtUpTo = progress.nextIndex + CATCH_UP_FACTOR * this.madeInLastTick;
      do this.sendEntries(peer, progress, now);
      while (progress.nextIndex < caughtUpTo && this.owesTo(progress));
      const mayKnow = Math.min(this.log.commitIndex, progress.matchIndex);
      const lacksCommitIndex = progress.sentCommitIndex < mayKnow;
      // The follower's answer shows whether it has room again. It also makes the leader repeat a readmission that was
      // lost, or came too early.
      const isLacking = !progress.voter || progress.room !== 'some';
      const isPollDue = isLacking && now - progress.answeredAt > APPEND_RESEND_MS;
      if (progress.state !== 'replicating' || progress.busy || !(lacksCommitIndex || isPollDue)) continue;
      const { floor } = this.log;
      if (progress.room === 'none' && floor.index > 0) progress.goBackTo(floor.index);
      this.sendAppend(peer, progress, [], now);
    }
    this.sendCommits();
  }

  private stageEmpty(): number {
    this.neededIndex = this.log.stage(this.term, this.wallClock.now(), null).index;
    return this.neededIndex;
  }

  private owesTo(progress: Progress): boolean {
    return progress.canSend && progress.nextIndex <= this.sendableToFollower(progress);
  }

  /** Returns the index up to which entries may be sent to a follower now. */
  private sendableToFollower(progress: Progress): number {
    // A follower that does not reach the floor gets the entries after it even without room: they allow it to trim its
    // log.
    if (progress.room !== 'none' || progress.matchIndex < this.log.floor.index) return this.sendableTo;
    // The follower may refuse the entries, so only one append is sent at a time.
    return progress.busy || progress.isPaused ? 0 : Math.min(this.sendableTo, this.neededTo(progress));
  }

  /** Returns the index up to which a follower must store entries although its disk has no room; 0 if there are none. */
  private neededTo({ matchIndex }: Progress): number {
    const { floor, commitIndex } = this.log;
    if (commitIndex < this.neededIndex && !this.room.hasQuorumWithRoom) return this.neededIndex;
    // A log cannot trim its last entry, so the follower needs one more, with its run.
    return floor.index > 0 && matchIndex === floor.index ? this.log.runEndAt(floor.index + 1) : 0;
  }

  /**
   * Whether a follower's next entries can wait for the next tick: the next quorum does not need this follower, and they are
   * few, or the leader would have to read them from disk while it is busy.
   */
  private canWait(progress: Progress): boolean {
    const { nextIndex } = progress;
    if (this.isInNextQuorum(progress)) return false;
    if (!this.log.isRecent(nextIndex)) return this.isBusy;
    if (progress.readersAt !== null) return false;
    if (this.sendableTo - nextIndex >= this.log.limits.LATE_ENTRIES_MAX) return false;
    return this.log.areRecent(nextIndex, this.sendableTo, this.log.limits.LATE_BYTES_MAX);
  }

  /** Whether a tick has served this follower a moment ago, and it lacks only a few logs of users, which nobody waits for there. */
  private canSkipTick(progress: Progress, now: number): boolean {
    const { lateSentAt, room, readersAt, sentCommitIndex, waitedForIndex, nextIndex } = progress;
    if (now - lateSentAt >= this.log.limits.LATE_SEND_MS || room !== 'some' || readersAt !== null)
      return false;
    if (!this.isActiveVoter(progress) || sentCommitIndex < Math.max(this.neededIndex, waitedForIndex))
      return false;
    return nextIndex > this.sendableTo || (this.log.isRecent(nextIndex) && this.canWait(progress));
  }

  /** This runs after each step, so it counts the voters that go before this one, and sorts no list. */
  private isInNextQuorum(progress: Progress): boolean {
    const isVoter = this.isActiveVoter(progress);
    let before = 0;
    // Of two equal followers, the one that is listed first goes before.
    let tie = -1;
    for (const other of this.progress.values())
      if (other === progress) tie = 1;
      else if (this.isActiveVoter(other) && (!isVoter || (byNextQuorum(other, progress) || tie) < 0))
        before++;
    return before < this.members.quorum - 1;
  }

  /** Whether a follower counts, and takes entries now. */
  private isActiveVoter(progress: Progress): boolean {
    return isReplicating(progress) && counts(this.members, progress.peer, progress);
  }

  /** Whether many entries are made, in this tick or the last one. */
  private get isBusy(): boolean {
    const made = Math.max(this.madeInLastTick, this.log.lastIndex - this.lastTickIndex);
    return made >= this.log.limits.BUSY_TICK_ENTRIES;
  }

  /** Sends an append to find out where the logs match. It has the next entries, if any may be sent. */
  private probe(peer: string, progress: Progress, now: number): void {
    this.sendEntries(peer, progress, now);
    if (!progress.busy) this.sendAppend(peer, progress, [], now);
  }

  private sendEntries(peer: string, progress: Progress, now: number): void {
    progress.sendAbove(this.log.floor.index);
    while (this.owesTo(progress)) {
      const last = this.sendableToFollower(progress);
      const count = Math.min(this.log.limits.APPEND_ENTRIES_MAX, last - progress.nextIndex + 1);
      const index = progress.room === 'none' ? this.neededTo(progress) : 0;
      if (index >= progress.nextIndex) this.outbox.send(peer, { type: 'needed', term: this.term, index });
      const fromDisk = !this.log.isRecent(progress.nextIndex);
      const entries = this.log.readRuns(progress.nextIndex, APPEND_BYTES_MAX, count);
      this.sendAppend(peer, progress, entries, now);
      // The next append is sent in another step, because a long read would delay heartbeats and commits.
      if (fromDisk) return;
    }
  }

  private sendAppend(peer: string, progress: Progress, entries: readonly Entry[], now: number): void {
    const { floor } = this.log;
    progress.sendAbove(floor.index);
    const previousIndex = progress.nextIndex - 1;
    const previous = this.log.pointAt(previousIndex);
    invariant(previous !== null, () => `no entry at ${previousIndex}`);
    let bytes = 0;
    for (const entry of entries) bytes += entry.bytes.length;
    progress.sent(previousIndex + entries.length, bytes, this.log.commitIndex, now);
    this.outbox.send(peer, {
      type: 'append',
      term: this.term,
      epoch: progress.epoch,
      previousIndex,
      previousTerm: previous.term,
      previousHash: entryHash(previous),
      floorLogNumber: previous === floor && previousIndex > 0 ? floor.logNumber : null,
      commitIndex: this.log.commitIndex,
      entries,
    });
  }

  /** Sends commitIndex to the followers whose users wait for a committed entry, if no append has brought it. */
  private sendCommits(): void {
    for (const [peer, progress] of this.progress) {
      const wanted = progress.readersAt === null ? progress.waitedForIndex : Infinity;
      const commitIndex = Math.min(this.log.commitIndex, wanted);
      const sent = Math.max(progress.sentCommitIndex, progress.noticedCommitIndex);
      if (commitIndex <= sent || !this.wasSent(peer, commitIndex)) continue;
      progress.noticedCommitIndex = commitIndex;
      this.outbox.send(peer, { type: 'commit', term: this.term, commitIndex });
    }
  }

  /** Index up to which a majority of the voters has the log on disk. */
  private quorumIndex(): number {
    return quorumValue(this.members, this.progress, ({ matchIndex }) => matchIndex, this.log.savedIndex);
  }

  /** Commits the entries that a quorum has on disk, if the last of them is of this leader's term (Raft, 5.4.2). */
  private advanceCommit(): void {
    const reached = this.quorumIndex();
    if (reached >= this.firstIndex && this.log.commitTo(reached)) this.onCommit();
  }

  /** See Readmission above. A learner takes this way too, before `changeRules` can promote it. */
  private readmit(peer: string, progress: Progress): void {
    const { incarnation, matchIndex } = progress;
    const index = progress.fenceAt(() => this.stageEmpty());
    if (incarnation === null || this.log.commitIndex < index || matchIndex < index) return;
    if (!this.savedRegisters.mayReadmit(peer, incarnation)) return;
    const { identity } = this.log;
    // If only a trim has the identity, it is known once the older entries are read back.
    if (identity === null) return;
    this.outbox.send(peer, { type: 'readmit', term: this.term, incarnation, index, identity });
  }
}

/** Followers whose users wait come first, because they find the entries in their own logs. Those with readers get them anyway. */
function byNextQuorum(a: Progress, b: Progress): number {
  return (
    Number(b.isWaitedFor) - Number(a.isWaitedFor) ||
    b.matchIndex - a.matchIndex ||
    Number(b.readersAt !== null) - Number(a.readersAt !== null)
  );
}

function isReplicating({ state }: Progress): boolean {
  return state === 'replicating';
}
