import { ProtocolError } from '../../shared/errors';
import { ENTRY_NUMBER_MAX } from '../../entry/Entry';
import { SLEEP_MS_MAX } from '../../limits/election';
import { compareRegisters } from '../../storage/MemberRegister';
import { counts } from '../members/Members';
import { PacketType, versionOf, type ElectionPacket, type PacketOf } from '../messages/ElectionPacket';
import type { MessageOf } from '../messages/LogMessage';
import { Ballot } from './Ballot';
import type { ElectionNode, ElectionParts } from './ElectionNode';
import { ElectionTimer } from './ElectionTimer';
import { Joining, Strangers } from './Joining';
import { Leadership } from './Leadership';
import { MemberUpdates } from './MemberUpdates';
import { PreVote } from './PreVote';

/** The election timeouts by which a less fit node stands later. Another's timer runs for two at most. */
const LESS_FIT_TIMEOUTS = 2;

/**
 * A follower that requests a confirmation from its leader, and its {@link Election.votesInTerm} when it sent
 * the request.
 */
export interface Asker {
  readonly peer: string;
  readonly votesInTerm: number | undefined;
}

/**
 * Raft's rules of election (docs/consensus.md, Election): ticks and packets in; packets, writes and changes
 * of the node's role out. It has no socket, timer or clock of its own. Each rule is in a part of it:
 * {@link Ballot}, {@link PreVote}, {@link ElectionTimer}, {@link Leadership}, {@link Joining}.
 *
 * npm's Mokka still counts the votes and checks the proof of a leader: {@link ElectionNode} is the rules'
 * interface to it.
 */
export class Election {
  readonly ballot: Ballot;
  readonly strangers: Strangers;
  private readonly node: ElectionNode;
  private readonly timer: ElectionTimer;
  private readonly preVote: PreVote;
  private readonly joining: Joining;
  /** Brings the newest register of members to all nodes. */
  readonly memberUpdates: MemberUpdates;
  /** The leader's heartbeats and contact with its followers; null while this node does not lead. */
  private leadership: Leadership | null = null;

  constructor(private readonly parts: ElectionParts) {
    const { node, store, timing, writeTimes, random } = parts;
    this.node = node;
    this.ballot = new Ballot(store, node.publicKey);
    this.timer = new ElectionTimer(timing, writeTimes, random);
    this.preVote = new PreVote(parts, this.ballot, this.timer);
    this.strangers = new Strangers(parts.clock);
    this.joining = new Joining(parts, this.ballot, this.timer, this.strangers);
    this.memberUpdates = new MemberUpdates(parts);
  }

  /** Called every few ms. */
  tick(now: number): void {
    const stalledMs = this.timer.tick(now);
    if (this.leadership !== null) {
      this.leadership.contact.stalled(stalledMs, now);
      this.leadership.tick(now);
    } else if (!this.joining.hasJoined) this.joining.tick(now);
    else if (this.node.role === 'follower' && this.mayStand(now)) this.beginPreVote();
  }

  /** A leader that loads its pairs renews no lock. So such a node lets the others' timers expire first. */
  private mayStand(now: number): boolean {
    const { isLessFit, timing } = this.parts;
    const hasExpired = (at: number): boolean => this.timer.hasExpired(this.node.leader, at);
    return hasExpired(now) && (!isLessFit() || hasExpired(now - LESS_FIT_TIMEOUTS * timing.electionTimeout));
  }

  /**
   * Returns for how many ms the election needs no tick. Call it after a tick. Any packet but a heartbeat or
   * its answer ends the node's sleep early.
   */
  sleep(now: number): number {
    const dueAt = this.leadership?.tickDueAt ?? (this.node.leader === null ? now : this.timer.watchFrom);
    const ms = Math.max(0, Math.min(dueAt - now, SLEEP_MS_MAX));
    this.timer.sleeps(ms);
    return ms;
  }

  /**
   * Handles a packet of a member. Returns whether Mokka is to handle it too: it counts votes, and follows a
   * leader whose proof holds ({@link leaderProved} comes after that).
   *
   * @throws ProtocolError
   */
  receive(packet: ElectionPacket): boolean {
    this.memberUpdates.heard(packet);
    if (packet.type === PacketType.HEARTBEAT) return this.mayFollow(packet);
    // A request for a vote raises the term in `answerVote`, where one write saves both the term and the vote.
    if (packet.term > this.ballot.term && packet.type !== PacketType.VOTE) this.enterTerm(packet.term);
    switch (packet.type) {
      case PacketType.VOTED:
        return packet.data.signature !== null && this.isOfThisCandidacy(packet) && this.isVoter(packet);
      case PacketType.VOTE:
        this.answerVote(packet);
        break;
      case PacketType.PRE_VOTE:
        this.preVote.answer(packet, this.now);
        break;
      case PacketType.PRE_VOTED:
        this.preVote.count(packet);
        this.beginElectionIfAgreed();
        break;
      case PacketType.HEARD:
        if (packet.term === this.node.term) this.leadership?.heard(packet, this.now);
        break;
      case PacketType.HELLO:
        this.answerHello(packet);
        break;
      case PacketType.HELLO_ANSWER:
        this.joining.count(packet);
        break;
      case PacketType.HANDOVER:
        this.takeOver(packet);
        break;
      case PacketType.MEMBERS:
        this.joining.meetCluster();
        this.memberUpdates.receive(packet);
        break;
    }
    return false;
  }

  /** Mokka has handled a heartbeat: if its proof holds, this node follows its sender. */
  leaderProved(packet: PacketOf<typeof PacketType.HEARTBEAT>): void {
    if (this.node.leader !== packet.publicKey || this.node.term !== packet.term) return;
    this.timer.leaderPauses(packet.data.pauseMs ?? 0, this.now);
    this.heardLeader();
    this.answerHeartbeat(packet);
  }

  /** Call this when the node's role, term or leader has changed. */
  stateChanged(): void {
    this.end();
    if (this.node.role !== 'leader') {
      this.resetElectionTimer();
      return;
    }
    this.memberUpdates.lead();
    this.leadership = new Leadership(this.parts, this.now);
    this.leadership.sendHeartbeats(this.now);
  }

  /** Restarts the election timer at one to two election timeouts, and ends a running pre-vote. */
  resetElectionTimer(): void {
    this.timer.reset(this.now);
    this.preVote.end();
  }

  /** Postpones the timeouts by the time for which a disk write has blocked this node. */
  wrote(ms: number): void {
    this.timer.wrote(ms);
    this.preVote.wrote(ms);
  }

  /** Ends this node's leadership. Waiting calls of {@link confirmLeadership} get false. */
  end(): void {
    this.leadership?.contact.end();
    this.leadership = null;
  }

  // For the replicated log.

  /**
   * Resets the election timer after any message of this term's leader. Heartbeats may be queued behind other
   * messages.
   */
  heardLeader(): void {
    this.timer.heardLeader(this.now);
    this.preVote.end();
  }

  /** On a leader: notes that a follower has responded in this term to a message other than a heartbeat. */
  heardFollower(publicKey: string, answer: { readonly incarnation: string; readonly voter: boolean }): void {
    this.leadership?.contact.heardOtherwise(publicKey, answer, this.now);
  }

  /** On a leader: when it last heard of a follower, monotonic ms. */
  followerHeardAt(publicKey: string): number {
    return this.leadership?.contact.heardAt(publicKey) ?? -Infinity;
  }

  /** Shortens the election timeout, because the leader's process is known to be gone. */
  leaderGone(): void {
    this.timer.leaderGone(this.now);
  }

  /**
   * Calls `done(true)` once a quorum has confirmed, after this call, that this node leads; `done(false)` when
   * it does not lead or ceases to before that.
   */
  confirmLeadership(done: (leads: boolean) => void, asker?: Asker): void {
    if (this.leadership === null) done(false);
    else this.leadership.confirm(done, asker?.votesInTerm === this.node.term ? asker.peer : null, this.now);
  }

  /** When this leader last heard a quorum, monotonic ms; -Infinity while this node does not lead. */
  get quorumHeardAt(): number {
    return this.leadership?.contact.quorumHeardAt() ?? -Infinity;
  }

  /**
   * This node's term; undefined while it may not vote, as after a lost disk. A defined value proves that the
   * node has not helped to elect the leader of a later term.
   */
  get votesInTerm(): number | undefined {
    return this.ballot.mayVote ? this.ballot.term : undefined;
  }

  /**
   * Responds to a leader that confirms its leadership for reads. A replaced leader gets no response. It
   * learns the new term from the responses to its heartbeats.
   */
  answerRound(from: string, { term, round }: MessageOf<'askTerm'>): void {
    if (from !== this.node.leader || term !== this.ballot.term) return;
    const { outbox, incarnation } = this.parts;
    outbox.send(from, { type: 'inTerm', term, round, incarnation, voter: this.ballot.mayVote });
    this.heardLeader();
  }

  /** Handles a follower's response to `askTerm`, with which this leader confirms its leadership for reads. */
  roundAnswered(from: string, answer: MessageOf<'inTerm'>): void {
    if (answer.term === this.node.term) this.leadership?.answered(from, answer, this.now);
  }

  /** Asks a follower whose log is complete to take over at once (Raft dissertation, 3.10). */
  handOver(publicKey: string): void {
    this.node.send(publicKey, PacketType.HANDOVER, {});
  }

  /** Members that a forming cluster still waits for; empty once this node has joined. */
  get missingMembers(): string[] {
    return this.joining.missingMembers;
  }

  /** Whether this node has not joined, and still listens for an existing cluster. */
  get isListening(): boolean {
    return this.joining.isListening;
  }

  private get now(): number {
    return this.parts.clock.now();
  }

  /**
   * A higher term ends this node's role in its own term (Raft, 5.1). A node that has not joined has no term
   * to keep.
   */
  private enterTerm(term: number): void {
    if (this.joining.hasJoined) this.node.becomeFollower(Math.min(term, this.ballot.reachableTerm));
  }

  // Following.

  /**
   * Whether this node may follow the sender of a heartbeat, once Mokka has checked its proof. A heartbeat of
   * an earlier term only gets a response.
   */
  private mayFollow(packet: PacketOf<typeof PacketType.HEARTBEAT>): boolean {
    // A node that has not joined learns of the leader's log from the answers to its hellos.
    if (!this.joining.hasJoined) return false;
    const { publicKey: from, term, proof } = packet;
    // Mokka checks the leader's proof of election against the electors in the leader's register. So this node
    // must have that register first.
    const hasElectors = versionOf(packet.data).term === this.parts.members.version.term;
    if (term < this.ballot.term || !hasElectors) {
      this.answerHeartbeat(packet);
      return false;
    }
    const { leader } = this.node;
    // Mokka skips the check of a proof that it knows already, so a replayed proof must be caught here.
    const isReplayed = proof === this.node.proof && (from !== leader || term !== this.node.term);
    const isSecondLeader = term === this.node.term && leader !== null && leader !== from;
    if (isReplayed || isSecondLeader)
      throw new ProtocolError(`it claims the term ${term}, which has another leader`);
    return true;
  }

  private answerHeartbeat({ publicKey, term, data }: PacketOf<typeof PacketType.HEARTBEAT>): void {
    const { incarnation } = this.parts;
    // Each term numbers its rounds from 1, and the sender of an old heartbeat may lead this term too. It
    // would take the old round number for a round of this term, so answer with 0.
    const round = term < this.node.term ? 0 : data.round;
    const voter = this.ballot.mayVote;
    this.node.send(publicKey, PacketType.HEARD, { round, incarnation, voter, knowsPauses: true });
  }

  private answerHello(packet: PacketOf<typeof PacketType.HELLO>): void {
    const { termAtLeast } = packet.data;
    if (this.parts.store.last === null && termAtLeast > this.ballot.term) this.enterTerm(termAtLeast);
    this.joining.answer(packet);
  }

  // Voting.

  /**
   * RequestVote (Raft, figure 2). {@link Ballot.grant} decides, and saves the vote. An answer without a
   * signature refuses it.
   */
  private answerVote({ publicKey: candidate, term, data }: PacketOf<typeof PacketType.VOTE>): void {
    if (!this.mayVote) return;
    const { nonce } = data;
    if (term > this.ballot.reachableTerm) {
      this.enterTerm(term);
      this.node.send(candidate, PacketType.VOTED, { nonce, signature: null });
      return;
    }
    // A candidate with an older register may count a majority of outdated members. A candidate with a newer
    // register must send it first.
    const isSameRegister = compareRegisters(versionOf(data), this.parts.members.version) === 0;
    const isGranted = isSameRegister && this.ballot.grant(candidate, term, data);
    if (term > this.node.term) this.node.becomeFollower(term);
    if (isGranted) this.resetElectionTimer();
    const signature = isGranted ? this.node.signVote(candidate, term, nonce) : null;
    this.node.send(candidate, PacketType.VOTED, { nonce, signature });
  }

  /** Whether this node may vote: the register lists it as a voter, and its store's membership is `voter`. */
  private get mayVote(): boolean {
    return counts(this.parts.members, this.node.publicKey, { voter: this.ballot.mayVote });
  }

  /** Whether a packet's sender is a voter. Mokka throws on the vote of any other member. */
  private isVoter({ publicKey, data }: ElectionPacket): boolean {
    return counts(this.parts.members, publicKey, { voter: data.votes });
  }

  private isOfThisCandidacy({ term, data }: PacketOf<typeof PacketType.VOTED>): boolean {
    const { node } = this;
    return node.role === 'candidate' && term === node.term && data.nonce === node.candidacyNonce;
  }

  // Becoming a candidate.

  private beginPreVote(): void {
    // The leader was silent for an election timeout. Clear it, so that pushes and reads do not wait for it,
    // and `info` does not name it.
    if (this.node.leader !== null) this.node.becomeFollower(this.node.term);
    this.resetElectionTimer();
    if (!this.mayVote) {
      this.joining.findLeader();
      return;
    }
    this.preVote.begin(this.now);
    this.beginElectionIfAgreed();
  }

  private beginElectionIfAgreed(): void {
    if (!this.preVote.isWon) return;
    this.preVote.end();
    this.becomeCandidate();
  }

  private becomeCandidate(): void {
    if (this.node.role !== 'follower' || !this.mayVote) return;
    const { timing, writeTimes, logger } = this.parts;
    if (this.ballot.term === ENTRY_NUMBER_MAX) {
      logger.error({ event: 'last_term' }, 'no election: this is the last term that an entry can hold');
      return;
    }
    // Allow for two writes: a voter may be writing when the request arrives, and must then write its vote.
    this.node.becomeCandidate(timing.electionTimeout + 2 * (writeTimes.slowest?.ms ?? 0));
  }

  /**
   * Begins an election at once, because this node's current leader hands over to it. There is no pre-vote,
   * since the others still hear the leader. A node whose log is behind ignores the request: it would end the
   * term, and not win the next.
   */
  private takeOver({ publicKey, term, data }: PacketOf<typeof PacketType.HANDOVER>): void {
    const { leader, role } = this.node;
    if (publicKey !== leader || term !== this.node.term || role === 'leader') return;
    if (this.ballot.compareLog(data) <= 0) this.becomeCandidate();
  }
}
