import { invariant } from '../../shared/errors';
import { APPEND_BYTES_MAX, READERS_REPORT_VALID_MS } from '../../limits/replication';
import { entryHash, type Entry } from '../../entry/Entry';
import type { Outbox } from '../context';
import type { LocalLog } from '../log/LocalLog';
import { counts, type Voters } from '../members/Members';
import type { Progress } from './Progress';
import type { QuorumRoom } from './QuorumRoom';

/**
 * At each tick, a busy leader sends a lagging follower this many times the entries that it made since the
 * last tick, and at least one append. So the follower catches up, however many entries are added.
 */
const CATCH_UP_FACTOR = 1.5;

/**
 * Sends a leader's entries and its commitIndex to the followers. It decides who gets them at once, and who
 * with a later tick.
 *
 * The next quorum. A commit needs a quorum, not every follower. So the leader sends a few entries at once
 * only to as many followers as make a quorum with it: first to those whose users wait for an entry, then to
 * those with the highest matchIndex. The others get these entries with the next tick, many in one append, and
 * further ones every LATE_SEND_MS. Example: five nodes, and a user at B waits. B and the follower with the
 * highest matchIndex get each entry at once, the other two later. If an entry stays uncommitted for a whole
 * tick, all get it. So a follower that does not answer falls behind in its matchIndex, and another follower
 * replaces it.
 *
 * Waiting users. A follower finds the entry of its user's push in its own log, once it knows that the entry
 * is committed. So the leader sends commitIndex at once to a follower whose user waits, in a `commit`
 * message. Other followers learn it with their next append. A follower that reports live readers waits for
 * every entry: it gets entries and commitIndex at once. If its readers have keys or prefixes, `ReaderReports`
 * makes that report for it when a new entry matches.
 *
 * The floor. Trimmed entries are never sent again. A follower that lacks some of them gets the floor and the
 * entries after it. Its log then begins at that floor.
 *
 * Room. Followers report in their answers which entries their disks have room for ({@link QuorumRoom}). If a
 * quorum answers but no quorum has room for logs of users, pushes are refused, and nothing of them is stored.
 * Elections, reads, trims and deletes continue. A follower that reports room `none` gets no entries until it
 * has some room again, or until the leader's floor lets it drop its entries. There are two exceptions:
 * - It gets the leader's floor, so that it can trim as much as the others.
 * - If no quorum has any room, it gets the entries up to the last empty one, trim, copy or delete. Otherwise
 *   no trim could be committed, and no room freed. Nor could the first entry of a term be committed, which
 *   reads need. The message `needed` allows the follower to store these entries.
 */
export class LeaderSends {
  /**
   * Index up to which entries may be sent. Only the leader's flush raises it, and gives these entries to the
   * store in the same call. So followers never have entries that the leader's store was not given.
   */
  private sendableTo: number;
  /**
   * The last entry that must be committed even if there is no room: an empty one, a trim, a copy, or a delete
   * that a cluster with full disks has taken. The leader sets it.
   */
  neededIndex = 0;
  /**
   * The log's last index at the last tick, and the number of entries that were made between the last two
   * ticks.
   */
  private lastTickIndex: number;
  private madeInLastTick = 0;

  constructor(
    private readonly term: number,
    private readonly members: Voters,
    private readonly progress: ReadonlyMap<string, Progress>,
    private readonly log: LocalLog,
    private readonly room: QuorumRoom,
    private readonly outbox: Outbox,
  ) {
    this.sendableTo = this.lastTickIndex = log.lastIndex;
  }

  /**
   * Whether an entry was sent to a voter. If so, messages that are sent to the voter now arrive after that
   * entry.
   */
  wasSent(peer: string, index: number): boolean {
    const progress = this.progress.get(peer);
    return progress !== undefined && this.isActiveVoter(progress) && progress.nextIndex > index;
  }

  /** Whether a follower must be sent more entries now. Entries from disk are sent one append at a time. */
  get owesEntries(): boolean {
    for (const progress of this.progress.values())
      if (this.owesTo(progress) && !this.canWait(progress)) return true;
    return false;
  }

  /** The entries up to this index may be sent now. The followers that cannot wait get them. */
  sendTo(index: number, now: number): void {
    this.sendableTo = index;
    for (const progress of this.progress.values()) this.sendUrgent(progress, now);
  }

  /** Sends a follower the entries that it lacks, unless they can wait for the next tick. */
  sendUrgent(progress: Progress, now: number): void {
    if (progress.nextIndex <= this.sendableTo && !this.canWait(progress)) this.sendEntries(progress, now);
  }

  /** Sends an append to find out where the logs match. It has the next entries, if any may be sent. */
  probe(progress: Progress, now: number): void {
    this.sendEntries(progress, now);
    if (!progress.busy) this.sendAppend(progress, [], now);
  }

  /**
   * Sends commitIndex to the followers whose users wait for a committed entry, if no append has brought it.
   */
  sendCommits(): void {
    for (const progress of this.progress.values()) {
      const { peer } = progress;
      const wanted = progress.readersAt === null ? progress.waitedForIndex : Infinity;
      const commitIndex = Math.min(this.log.commitIndex, wanted);
      const sent = Math.max(progress.sentCommitIndex, progress.noticedCommitIndex);
      if (commitIndex <= sent || !this.wasSent(peer, commitIndex)) continue;
      progress.noticedCommitIndex = commitIndex;
      this.outbox.send(peer, { type: 'commit', term: this.term, commitIndex });
    }
  }

  /** Whether a follower counts towards a quorum, and takes entries now. */
  isActiveVoter(progress: Progress): boolean {
    return progress.state === 'replicating' && counts(this.members, progress.peer, progress);
  }

  /** Whether entries are being made, or a follower that answers lacks some, or lacks commitIndex. */
  get needsTicks(): boolean {
    for (const progress of this.progress.values())
      if (progress.state !== 'waiting' && progress.sentCommitIndex < this.log.lastIndex) return true;
    return this.madeInLastTick > 0;
  }

  /**
   * Called every few ms: sends entries that waited, sends commitIndex if no append has brought it, gives up
   * on lost appends, and repeats readmissions.
   */
  tick(now: number): void {
    const { APPEND_RESEND_MS } = this.log.limits;
    const isCommitOverdue = this.log.commitIndex < this.lastTickIndex;
    this.madeInLastTick = this.log.lastIndex - this.lastTickIndex;
    this.lastTickIndex = this.log.lastIndex;
    for (const progress of this.progress.values()) {
      if (progress.busy && now - progress.answeredAt > APPEND_RESEND_MS) progress.becomeWaiting();
      progress.endPause(now);
      if (now - (progress.readersAt ?? now) > READERS_REPORT_VALID_MS) progress.readersAt = null;
      if (!isCommitOverdue && this.canSkipTick(progress, now)) continue;
      if (progress.sentCommitIndex < this.log.commitIndex) progress.lateSentAt = now;
      const caughtUpTo = progress.nextIndex + CATCH_UP_FACTOR * this.madeInLastTick;
      do this.sendEntries(progress, now);
      while (progress.nextIndex < caughtUpTo && this.owesTo(progress));
      const mayKnow = Math.min(this.log.commitIndex, progress.matchIndex);
      const lacksCommitIndex = progress.sentCommitIndex < mayKnow;
      // The follower's answer shows whether it has room again. It also makes the leader repeat a readmission
      // that was lost, or came too early.
      const isLacking = !progress.voter || progress.room !== 'some';
      const isPollDue = isLacking && now - progress.answeredAt > APPEND_RESEND_MS;
      if (progress.state !== 'replicating' || progress.busy || !(lacksCommitIndex || isPollDue)) continue;
      const { floor } = this.log;
      if (progress.room === 'none' && floor.index > 0) progress.goBackTo(floor.index);
      this.sendAppend(progress, [], now);
    }
    this.sendCommits();
  }

  private owesTo(progress: Progress): boolean {
    const { nextIndex } = progress;
    return nextIndex <= this.sendableTo && progress.canSend && nextIndex <= this.sendableToFollower(progress);
  }

  /** Returns the index up to which entries may be sent to a follower now. */
  private sendableToFollower(progress: Progress): number {
    // A follower whose matchIndex is below the leader's floor gets the entries after that floor even without
    // room: they allow it to trim its log.
    if (progress.room !== 'none' || progress.matchIndex < this.log.floor.index) return this.sendableTo;
    // The follower may refuse the entries, so only one append is sent at a time.
    return progress.busy || progress.isPaused ? 0 : Math.min(this.sendableTo, this.neededTo(progress));
  }

  /**
   * Returns the index up to which a follower must store entries although its disk has no room; 0 if there are
   * none.
   */
  private neededTo({ matchIndex }: Progress): number {
    const { floor, commitIndex } = this.log;
    if (commitIndex < this.neededIndex && !this.room.hasQuorumWithRoom) return this.neededIndex;
    // A node cannot trim the last entry of its Raft log. So the follower needs the entry after the floor, and
    // the rest of that entry's run.
    return floor.index > 0 && matchIndex === floor.index ? this.log.runEndAt(floor.index + 1) : 0;
  }

  /**
   * Whether a follower's next entries can wait for the next tick: the next quorum does not need this
   * follower, and the entries are few, or the leader would have to read them from disk while it is busy.
   */
  private canWait(progress: Progress): boolean {
    const { nextIndex } = progress;
    if (this.isInNextQuorum(progress)) return false;
    if (!this.log.isRecent(nextIndex)) return this.isBusy;
    if (progress.readersAt !== null) return false;
    if (this.sendableTo - nextIndex >= this.log.limits.LATE_ENTRIES_MAX) return false;
    return this.log.areRecent(nextIndex, this.sendableTo, this.log.limits.LATE_BYTES_MAX);
  }

  /**
   * Whether this tick may send a follower nothing. That holds if a tick has served it within LATE_SEND_MS,
   * and it lacks only a few logs of users, which nobody waits for there.
   */
  private canSkipTick(progress: Progress, now: number): boolean {
    const { lateSentAt, room, readersAt, sentCommitIndex, waitedForIndex, nextIndex } = progress;
    if (now - lateSentAt >= this.log.limits.LATE_SEND_MS || room !== 'some' || readersAt !== null)
      return false;
    if (!this.isActiveVoter(progress) || sentCommitIndex < Math.max(this.neededIndex, waitedForIndex))
      return false;
    return nextIndex > this.sendableTo || (this.log.isRecent(nextIndex) && this.canWait(progress));
  }

  /**
   * Whether a follower is among those that get entries at once, to make the next quorum. This runs after each
   * packet and tick, so it counts the voters that rank before this one, and sorts no list.
   */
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

  /** Whether many entries are made, in this tick or the last one. */
  private get isBusy(): boolean {
    const made = Math.max(this.madeInLastTick, this.log.lastIndex - this.lastTickIndex);
    return made >= this.log.limits.BUSY_TICK_ENTRIES;
  }

  private sendEntries(progress: Progress, now: number): void {
    progress.sendAbove(this.log.floor.index);
    while (this.owesTo(progress)) {
      const last = this.sendableToFollower(progress);
      const count = Math.min(this.log.limits.APPEND_ENTRIES_MAX, last - progress.nextIndex + 1);
      const index = progress.room === 'none' ? this.neededTo(progress) : 0;
      if (index >= progress.nextIndex)
        this.outbox.send(progress.peer, { type: 'needed', term: this.term, index });
      const fromDisk = !this.log.isRecent(progress.nextIndex);
      const entries = this.log.readRuns(progress.nextIndex, APPEND_BYTES_MAX, count);
      this.sendAppend(progress, entries, now);
      // The next append is sent by a later call, because a long read would delay heartbeats and commits.
      if (fromDisk) return;
    }
  }

  private sendAppend(progress: Progress, entries: readonly Entry[], now: number): void {
    const { floor } = this.log;
    progress.sendAbove(floor.index);
    const previousIndex = progress.nextIndex - 1;
    const previous = this.log.pointAt(previousIndex);
    invariant(previous !== null, () => `no entry at ${previousIndex}`);
    let bytes = 0;
    for (const entry of entries) bytes += entry.bytes.length;
    progress.sent(previousIndex + entries.length, bytes, this.log.commitIndex, now);
    this.outbox.send(progress.peer, {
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
}

/**
 * Orders followers for the next quorum. Those whose users wait come first, because they find the entries in
 * their own logs. Then the highest matchIndex decides. A tie goes to a follower with live readers, which gets
 * the entries at once anyway.
 */
function byNextQuorum(a: Progress, b: Progress): number {
  return (
    Number(b.isWaitedFor) - Number(a.isWaitedFor) ||
    b.matchIndex - a.matchIndex ||
    Number(b.readersAt !== null) - Number(a.readersAt !== null)
  );
}
