import { isDeepStrictEqual } from 'node:util';
import { invariant, ProtocolError } from '../../shared/errors';
import { READERS_REPORT_MS } from '../../limits/replication';
import { entryHash, EntryKind, type Entry } from '../../entry/Entry';
import { framedBytes } from '../../entry/entryFrames';
import type { LogPoint } from '../../entry/LogPoint';
import { Receipts } from '../../entry/Receipts';
import { wholeLength } from '../../entry/run';
import type { LogStore, Room, Space } from '../../storage/LogStore';
import type { LeaderMessage, MessageOf } from '../messages/LogMessage';
import type { AppendMessage } from '../messages/shapes';
import type { Outbox } from '../context';
import type { LocalLog } from '../log/LocalLog';

/**
 * A follower reports a change of its disk's space unprompted only when it has sent the leader no response for
 * this time, ms. If the report of a full disk crosses an append in flight, the leader mistakes it for a
 * refusal, and pauses.
 */
export const SPACE_REPORT_MS = 200;

export interface FollowerOptions {
  readonly store: LogStore;
  /** The random id of this process of the node. */
  readonly incarnation: string;
  readonly outbox: Outbox;
  /** Called when commitIndex has risen. */
  readonly onCommit: () => void;
  /** Called when an empty node has joined the cluster, before it stores its first entries. */
  readonly onJoin?: () => void;
}

/**
 * The follower's half of Raft's log replication (Raft, 5.3). It matches its log with the leader's, stores the
 * entries that the leader sends, and acknowledges them once they are on disk. {@link Leader} is the leader's
 * half.
 */
export class Follower {
  /** The leader of this node's term; null while it is not known, and while this node leads. */
  leader: string | null = null;
  private term = 0;
  /**
   * Index up to which this log is known to equal the leader's. If there is no leader now, the last leader in
   * this term counts.
   */
  private verifiedIndex = 0;
  private verifiedLeader: string | null = null;
  /** The epoch of the last append, for messages to the leader that answer no append. */
  private lastEpoch = 0;
  /** Set while this node knows entries to be committed that its leader does not have. */
  private divergence: Divergence | null = null;
  /** The room on this node's disk that was last reported to the leader. */
  private reportedRoom: Room | null = null;
  private reportedSpace: Space | null = null;
  /**
   * The time of the first tick after the last report of room and space, monotonic ms; null until that tick.
   */
  private reportedAt: number | null = null;
  /** When this node last reported its readers to the present leader, monotonic ms. */
  private reportedReadersAt = -Infinity;
  /** Whether an answer to the leader waits for the disk. {@link saved} then sends it. */
  private owesAnswer = false;
  /** The index of the leader's last `needed` message. */
  private neededIndex = 0;
  /**
   * If this log is to begin at the leader's floor: the receipts that were fetched for that, and the floor.
   */
  private fetched = new FetchedReceipts();
  private wantedFloor: LogPoint | null = null;

  constructor(
    private readonly log: LocalLog,
    private readonly options: FollowerOptions,
  ) {}

  /**
   * The leader, once its log is known to have all entries that this node knows to be committed; else null.
   * Until then this node acknowledges nothing.
   */
  get agreedLeader(): string | null {
    return this.verifiedIndex >= this.log.commitIndex ? this.leader : null;
  }

  /** Where this node's committed entries differ from its leader's log; null while no difference is known. */
  get divergedFrom(): Divergence | null {
    return this.divergence;
  }

  /**
   * The election made this node a follower, of a leader or of nobody yet.
   *
   * @param isSameTerm this node followed in this term before
   */
  follow(term: number, leader: string | null, isSameTerm: boolean): void {
    if (!isSameTerm) this.verifiedLeader = null;
    // A leader's log only grows in its term. So the verified part stays verified if this node loses the
    // leader for a while.
    if (leader !== null && leader !== this.verifiedLeader) {
      this.fetched = new FetchedReceipts();
      this.verifiedLeader = leader;
      this.verifiedIndex = 0;
    }
    this.owesNothing();
    this.reportedReadersAt = -Infinity;
    this.term = term;
    this.leader = leader;
  }

  /** The election made this node the leader. */
  end(): void {
    this.owesNothing();
    this.divergence = null;
    this.leader = null;
  }

  /**
   * Handles a message of the leader.
   *
   * @throws ProtocolError when the message breaks the rules; the log has not changed then.
   */
  receive(from: string, message: LeaderMessage): void {
    switch (message.type) {
      case 'append':
        this.append(from, message);
        break;
      case 'readmit':
        this.readmitted(from, message);
        break;
      case 'receipts':
        this.receiveReceipts(from, message.receipts);
        break;
      case 'needed':
        this.neededIndex = message.index;
        break;
      case 'commit':
        this.learnCommitIndex(message.commitIndex);
    }
  }

  /** More of this node's entries are on disk. Sends the leader the answer that waited for them. */
  saved(): void {
    if (this.leader === null) return;
    if (this.owesAnswer) this.answer(this.leader, true, this.heldIndex);
    this.owesAnswer = this.owesAnswer && this.heldIndex < this.verifiedIndex;
  }

  /**
   * Reports to the leader if the disk's room has changed, or if its free space is low and has changed.
   * Answers to appends report that too, but there may be none to send.
   */
  reportRoom(now: number): void {
    const { agreedLeader, reportedRoom, reportedSpace } = this;
    if (agreedLeader === null || reportedRoom === null) return;
    const { room, space } = this.log;
    const isQuiet = now - (this.reportedAt ??= now) >= SPACE_REPORT_MS;
    if (room !== reportedRoom || (isQuiet && !isDeepStrictEqual(space, reportedSpace)))
      this.answer(agreedLeader, true, this.heldIndex);
  }

  /** Reports to the leader, now and then, that readers follow the log of this node. */
  reportReaders(now: number): void {
    if (this.leader === null || now - this.reportedReadersAt < READERS_REPORT_MS) return;
    this.reportedReadersAt = now;
    this.options.outbox.send(this.leader, { type: 'readers', term: this.term });
  }

  private append(from: string, message: AppendMessage): void {
    if (wholeLength(message.entries) < message.entries.length)
      throw new ProtocolError('an append ends inside a transaction');
    this.lastEpoch = message.epoch;
    const matchIndex = message.previousIndex + message.entries.length;
    const differsAt = this.committedDifference(message);
    const isSearch = this.divergence?.leader === from && matchIndex < this.log.commitIndex;
    if (differsAt !== null || isSearch) {
      this.compareHistories(from, message, differsAt);
      return;
    }
    const isSame = this.log.isSameAt(message.previousIndex, message.previousHash);
    const floor = isSame ? null : this.floorAbove(message);
    if (!isSame && floor === null) {
      this.answer(from, false, this.log.commitIndex);
      return;
    }
    if (floor !== null && this.lacksReceipts(from, floor)) return;
    // If the disk has no room for the entries, acknowledge only those before them.
    const acceptedTo = floor === null && !this.mayStore(message.entries) ? message.previousIndex : matchIndex;
    if (floor !== null) this.beginAt(floor, message.entries);
    else if (acceptedTo === matchIndex) this.replaceEnd(message);
    this.verifiedIndex = Math.max(this.verifiedIndex, acceptedTo);
    if (this.agreedLeader !== null) this.divergence = null;
    this.learnCommitIndex(message.commitIndex);
    if (floor === null) this.trimAsLeader(message);
    // A fast disk has synced the entries by now. Otherwise `saved` answers after the sync.
    if (acceptedTo <= this.log.savedIndex) this.answer(from, true, acceptedTo);
    else this.owesAnswer = true;
  }

  /**
   * Whether this node may store these entries. A disk without room takes logs, copies and orders only if the
   * cluster needs them there, and only if they fit.
   */
  private mayStore(entries: readonly Entry[]): boolean {
    const { log } = this;
    if (log.room !== 'none') return true;
    const last =
      entries.findLast(({ kind }) => kind !== EntryKind.Empty && kind !== EntryKind.Trim)?.index ?? 0;
    return last === 0 || (last <= this.neededIndex && framedBytes(entries) <= (log.space?.freeBytes ?? 0));
  }

  /**
   * Trims this log as the leader did, if there is no room. In that case the trim itself may be among the
   * entries that were not stored.
   */
  private trimAsLeader({ previousIndex, floorLogNumber }: AppendMessage): void {
    if (floorLogNumber !== null && this.log.room === 'none') this.log.scheduleTrimTo(previousIndex);
  }

  /** Index up to which this log is known to equal the leader's and is on disk. */
  private get heldIndex(): number {
    return Math.min(this.verifiedIndex, this.log.savedIndex);
  }

  /** Drops the pending answer and the last `needed` index, because the leader or the term has changed. */
  private owesNothing(): void {
    this.owesAnswer = false;
    this.neededIndex = 0;
  }

  /**
   * Returns the leader's floor if this append begins right after it, and this node's committed entries do not
   * reach it; else null.
   */
  private floorAbove(message: AppendMessage): LogPoint | null {
    const { previousIndex: index, previousTerm: term, previousHash: bytes, floorLogNumber } = message;
    if (floorLogNumber === null || index <= this.log.commitIndex || message.entries.length === 0) return null;
    if (index <= this.verifiedIndex)
      throw new ProtocolError(`would drop its own entry ${this.verifiedIndex}`);
    return { index, term, logNumber: floorLogNumber, bytes };
  }

  private replaceEnd({ previousIndex, previousTerm, entries, commitIndex }: AppendMessage): void {
    if (this.log.pointAt(previousIndex)?.term !== previousTerm)
      throw new ProtocolError(`the entry ${previousIndex} is not of term ${previousTerm}`);
    const missing = this.missingFrom(entries);
    if (missing.length > 0) this.markRejoining();
    if (!this.log.replaceFrom(missing, commitIndex))
      throw new ProtocolError(`the hashes of entries from ${String(missing[0]?.index)} on do not follow`);
  }

  private beginAt(floor: LogPoint, entries: readonly Entry[]): void {
    this.markRejoining();
    if (!this.log.beginAt(floor, entries, this.fetched.upTo(floor)))
      throw new ProtocolError(`the hashes of entries from ${floor.index + 1} on do not follow`);
    this.fetched = new FetchedReceipts();
    this.options.onCommit();
  }

  /**
   * Whether receipts must come from the leader before this log can begin at the leader's floor. If so, this
   * requests them. The append stays unanswered, and the leader sends it again.
   */
  private lacksReceipts(leader: string, floor: LogPoint): boolean {
    const { outbox } = this.options;
    const from = this.fetched.wantedFrom(floor, this.log.limits.REMEMBERED_PUSHES_MAX);
    if (from === null) return false;
    this.wantedFloor = floor;
    outbox.send(leader, { type: 'askReceipts', term: this.term, from });
    return true;
  }

  private receiveReceipts(leader: string, receipts: Receipts | null): void {
    const { wantedFloor } = this;
    if (wantedFloor === null) return;
    this.fetched.add(receipts, wantedFloor);
    if (this.lacksReceipts(leader, wantedFloor)) return;
    this.wantedFloor = null;
    // This answer makes the leader send its append again at once.
    this.answer(leader, false, this.log.commitIndex);
  }

  /** A node that stores a leader's entries has joined the cluster. */
  private markRejoining(): void {
    const { store, onJoin } = this.options;
    if (store.membership !== 'none') return;
    store.setMembership('rejoining');
    onJoin?.();
  }

  /**
   * Returns the first index in an append at which this node has a different committed entry; null if there is
   * none.
   */
  private committedDifference({ previousIndex, previousHash, entries }: AppendMessage): number | null {
    const { commitIndex, floor } = this.log;
    if (previousIndex > commitIndex) return null;
    if (previousIndex >= floor.index && !this.log.isSameAt(previousIndex, previousHash)) {
      if (previousIndex === 0) throw new ProtocolError('its log begins before the first entry');
      return previousIndex;
    }
    const differs = (entry: Entry): boolean =>
      entry.index >= floor.index &&
      entry.index <= commitIndex &&
      !this.log.isSameAt(entry.index, entryHash(entry));
    return entries.find(differs)?.index ?? null;
  }

  /**
   * Continues the search for the index where this node's Raft log and the leader's diverge. The answer
   * requests the next entry to compare, or reports the result.
   */
  private compareHistories(from: string, message: AppendMessage, differsAt: number | null): void {
    let { divergence } = this;
    if (differsAt !== null && divergence?.leader !== from)
      divergence = new Divergence(from, differsAt, this.log.floor.index);
    invariant(divergence !== null, () => 'a search for a difference that was not met');
    this.divergence = divergence;
    const end = message.previousIndex + message.entries.length;
    if (differsAt === null) divergence.equal(end);
    else {
      divergence.differ(differsAt);
      // If the logs differ at the leader's floor, the search ends there, because the leader cannot send older
      // entries.
      if (differsAt > message.previousIndex || message.floorLogNumber !== null)
        divergence.equal(differsAt - 1);
    }
    const { isFound, sharedIndex, nextProbe } = divergence;
    this.answer(from, false, isFound ? sharedIndex : nextProbe, isFound ? sharedIndex + 1 : null);
  }

  /**
   * Returns the entries that this log lacks, from the first conflict on (Raft, figure 2, AppendEntries 3 and
   * 4).
   */
  private missingFrom(entries: readonly Entry[]): readonly Entry[] {
    if ((entries[0]?.index ?? Infinity) > this.log.lastIndex) return entries;
    const known = entries.findIndex((entry) => !this.log.isSameAt(entry.index, entryHash(entry)));
    const missing = known < 0 ? [] : entries.slice(known);
    const first = missing[0];
    // A leader's log only grows in its term (Raft, 5.3).
    if (first !== undefined && first.index <= this.verifiedIndex)
      throw new ProtocolError(`would replace its own entry ${first.index}`);
    return missing;
  }

  private learnCommitIndex(commitIndex: number): void {
    if (this.log.commitTo(Math.min(commitIndex, this.verifiedIndex))) this.options.onCommit();
  }

  private readmitted(from: string, message: MessageOf<'readmit'>): void {
    const { store, incarnation } = this.options;
    if (message.incarnation !== incarnation) return;
    if (store.membership === 'voter' || this.heldIndex < message.index) return;
    if (store.identity !== null && store.identity !== message.identity)
      throw new ProtocolError('it would readmit this node to another cluster');
    // This node may have voted in this term before it lost its disk. So that it cannot vote again, it saves a
    // vote for the leader.
    store.saveHardState({ term: this.term, votedFor: from });
    store.setIdentity(message.identity);
    store.setMembership('voter');
    this.answer(from, true, this.heldIndex);
  }

  private answer(
    leader: string,
    success: boolean,
    matchIndex: number,
    divergedAt: number | null = null,
  ): void {
    const { room, space } = this.log;
    this.options.outbox.send(leader, {
      type: 'appended',
      term: this.term,
      incarnation: this.options.incarnation,
      epoch: this.lastEpoch,
      success,
      matchIndex,
      divergedAt,
      commitIndex: this.log.commitIndex,
      voter: this.options.store.membership === 'voter',
      room,
      space: space ?? undefined,
    });
    this.reportedRoom = room;
    this.reportedSpace = space;
    this.reportedAt = null;
  }
}

/**
 * Finds where two Raft logs of a cluster diverge: this node knows entries to be committed that its leader
 * does not have. Raft rules that out, so a disk went back in time. For example, somebody restored an old copy
 * of a data directory.
 *
 * The last common entry is found by binary search. Hashes are chained, so logs with equal entries at an index
 * are equal up to it.
 */
export class Divergence {
  private equalTo: number;

  /**
   * @param differsAt an index at which the leader's log differs
   * @param floorIndex the index of this node's floor; trimmed entries cannot be compared
   */
  constructor(
    readonly leader: string,
    private differsAt: number,
    floorIndex = 0,
  ) {
    invariant(differsAt > 0, () => `logs that differ at ${differsAt}`);
    this.equalTo = Math.min(floorIndex, differsAt - 1);
  }

  /** Index up to which the logs are known to be equal. */
  get sharedIndex(): number {
    return this.equalTo;
  }

  /** Whether the search has ended: the two Raft logs diverge after {@link sharedIndex}. */
  get isFound(): boolean {
    return this.equalTo + 1 === this.differsAt;
  }

  /** The index to compare next, until the search has ended. */
  get nextProbe(): number {
    return Math.floor((this.equalTo + this.differsAt) / 2);
  }

  /** The logs are equal up to an index. */
  equal(index: number): void {
    if (index > this.equalTo && index < this.differsAt) this.equalTo = index;
  }

  /** The logs differ at an index. */
  differ(index: number): void {
    if (index > this.equalTo && index < this.differsAt) this.differsAt = index;
  }
}

/**
 * The receipts that a follower gets from its leader before its log begins at the leader's floor. Without them
 * this node would not recognise the retry of a push whose entry is trimmed. Once it leads, it would store
 * that push twice.
 */
class FetchedReceipts {
  /** Ranges of receipts, without a gap between them. */
  private runs: Receipts[] = [];
  /** The index of the floor for which the leader has no more receipts. It may have some for a later floor. */
  private endedAt = 0;

  /**
   * Returns the index from which on receipts must be requested next, so that the last `window` entries up to
   * a floor are known. Returns null if none are missing, or the leader has no more.
   */
  wantedFrom(floor: LogPoint, window: number): number | null {
    const last = this.runs.at(-1)?.last ?? 0;
    if (this.endedAt === floor.index || last >= floor.index) return null;
    return Math.max(last, floor.index - window) + 1;
  }

  /** Adds the leader's answer. null: the leader has no receipts from the requested index on. */
  add(receipts: Receipts | null, floor: LogPoint): void {
    const held = this.runs.at(-1);
    if (receipts === null) this.endedAt = floor.index;
    else if (held === undefined || receipts.first > held.last + 1) this.runs = [receipts];
    else if (receipts.first === held.last + 1 && receipts.previousHash.equals(held.lastHash))
      this.runs.push(receipts);
  }

  /**
   * Returns the receipts of the entries up to a floor; null if they do not reach it or are from a different
   * Raft log.
   */
  upTo(floor: LogPoint): Receipts | null {
    const [first, ...rest] = this.runs;
    if (first === undefined) return null;
    const all = Receipts.join([first, ...rest]);
    const atFloor = all.at(floor.index);
    return atFloor?.bytes.equals(entryHash(floor)) === true ? all.slice(all.first, floor.index) : null;
  }
}
