import { PacketType, versionOf, type PacketOf } from '../messages/ElectionPacket';
import { compareRegisters } from '../../storage/MemberRegister';
import { type Members, counts } from '../members/Members';
import type { Ballot, LogEnd } from './Ballot';
import type { ElectionNode, ElectionParts } from './ElectionNode';
import type { ElectionTimer } from './ElectionTimer';

/**
 * Before each candidacy a node asks whether a quorum would vote for it (Raft dissertation, 9.6). A member
 * says yes only if it has not heard a leader lately and the candidate's Raft log is up to date. So a node
 * that was cut off raises no term, and does not topple the leader on reconnecting.
 */
export class PreVote {
  private readonly node: ElectionNode;
  private readonly members: Members;
  private readonly heartbeat: number;
  private round: number;
  private current: { begunAt: number; readonly agreed: Set<string> } | null = null;

  constructor(
    { node, members, timing, firstPreVoteRound }: ElectionParts,
    private readonly ballot: Ballot,
    private readonly timer: ElectionTimer,
  ) {
    this.node = node;
    this.members = members;
    this.heartbeat = timing.heartbeat;
    this.round = firstPreVoteRound;
  }

  /** Begins a round: sends a pre-vote request to all peers. */
  begin(now: number): void {
    const { node } = this;
    this.current = { begunAt: now, agreed: new Set([node.publicKey]) };
    const round = ++this.round;
    for (const peer of node.peers) node.send(peer, PacketType.PRE_VOTE, { round });
  }

  /** Answers to the last round no longer count. */
  end(): void {
    this.current = null;
  }

  /** Excludes the duration of a disk write from the age of the current round. */
  wrote(ms: number): void {
    if (this.current !== null) this.current.begunAt += ms;
  }

  /** Responds to another member's pre-vote request. */
  answer(packet: PacketOf<typeof PacketType.PRE_VOTE>, now: number): void {
    const { publicKey: from, term, data } = packet;
    const { leader, role } = this.node;
    const isOpen =
      counts(this.members, this.node.publicKey, { voter: this.ballot.mayVote }) &&
      compareRegisters(versionOf(data), this.members.version) >= 0 &&
      role !== 'leader' &&
      this.timer.isLeaderSilent(leader, now) &&
      term >= this.ballot.term;
    const isUpToDate = this.ballot.isUpToDate(data);
    const agrees = isOpen && isUpToDate && !this.goesBefore(from, data, now);
    if (agrees) {
      this.current = null;
      this.timer.deferTo(from, now);
    } else if (isOpen && !isUpToDate && this.current === null) {
      // The sender's log is behind this node's, so this node should be the candidate.
      this.timer.expire(now);
    }
    this.node.send(from, PacketType.PRE_VOTED, { round: data.round, agrees, leader });
  }

  /** Counts a member's response to this node's pre-vote request. */
  count({ publicKey, data }: PacketOf<typeof PacketType.PRE_VOTED>): void {
    if (!counts(this.members, publicKey, { voter: data.votes })) return;
    if (data.agrees && data.round === this.round) this.current?.agreed.add(publicKey);
  }

  /** Whether a quorum, this node included, agrees. */
  get isWon(): boolean {
    return this.current !== null && this.current.agreed.size >= this.members.quorum;
  }

  /**
   * Whether this node wins the tie against a member whose pre-vote runs at the same time. With equal logs,
   * the lower public key goes first. Otherwise both would become candidates, and split the votes.
   */
  private goesBefore(other: string, otherLog: LogEnd, now: number): boolean {
    if (this.current === null || now - this.current.begunAt > this.heartbeat) return false;
    return this.ballot.compareLog(otherLog) === 0 && this.node.publicKey < other;
  }
}
