import { ProtocolError } from '../../shared/errors';
import { FORM_LISTEN_HEARTBEATS, FORM_LISTEN_MS, TERMS_AHEAD_MAX } from '../../limits/election';
import type { LogStore } from '../../storage/LogStore';
import { PacketType, type PacketOf } from '../messages/ElectionPacket';
import type { Clock } from '../context';
import type { Ballot } from './Ballot';
import type { ElectionNode, ElectionParts } from './ElectionNode';
import type { ElectionTimer } from './ElectionTimer';

/**
 * How long, in ms, a node remembers that an unknown node with the same founding members has connected. A
 * member retries three times a second, and may restart in between.
 */
export const STRANGER_CALL_MS = 10_000;

/**
 * How a node without data joins its cluster: it sends a hello to all members, and their answers decide
 * whether the cluster forms or the node rejoins it ({@link Forming} has the rule).
 *
 * The log may also be on members that this node's cluster.json does not list. They connect to this node, and
 * are recorded in {@link Strangers}. So this node waits for such connections before it forms a cluster.
 */
export class Joining {
  private readonly forming = new Forming();
  private readonly node: ElectionNode;
  private readonly store: LogStore;
  private saidHelloAt = 0;
  /** Whether the cluster has formed already, and this node is to rejoin it. */
  private isFormed: boolean;
  /**
   * The number of heartbeats for which this node still listens for an existing cluster. It is a count and not
   * a deadline, because a stalled process hears nobody.
   */
  private listensFor: number;

  constructor(
    private readonly parts: ElectionParts,
    private readonly ballot: Ballot,
    private readonly timer: ElectionTimer,
    private readonly strangers: Strangers,
  ) {
    this.node = parts.node;
    this.store = parts.store;
    this.isFormed = parts.members.awaitsRegister;
    this.listensFor = parts.store.clusterFile
      ? Math.ceil(FORM_LISTEN_MS / parts.timing.heartbeat) + FORM_LISTEN_HEARTBEATS
      : 0;
  }

  get hasJoined(): boolean {
    return this.store.membership !== 'none';
  }

  /** Whether this node still listens for an existing cluster, before it may form one. */
  get isListening(): boolean {
    return !this.hasJoined && !this.isFormed && this.listensFor > 0;
  }

  /** Members that a forming cluster still waits for; empty once this node has joined. */
  get missingMembers(): string[] {
    const forms = !this.hasJoined && !this.isFormed;
    return forms ? this.forming.missing(this.node.peers) : [];
  }

  /** Called every few ms until this node has joined. */
  tick(now: number): void {
    if (now - this.saidHelloAt < this.parts.timing.heartbeat) return;
    this.saidHelloAt = now;
    this.sendRound();
    this.listensFor--;
  }

  /** A node with other members than the founders was heard, so the cluster has formed before. */
  meetCluster(): void {
    this.isFormed = true;
  }

  /**
   * Sends hellos to learn who leads. A member that waits for readmission does this instead of a pre-vote. No
   * decision depends on the responses.
   */
  findLeader(): void {
    this.sendHellos({ round: 0, termAtLeast: 0 });
  }

  /** Responds to another member's hello, unless the response could let it form a cluster wrongly. */
  answer({ publicKey, data }: PacketOf<typeof PacketType.HELLO>): void {
    const { incarnation, round } = data;
    // The present members may hold the log, and the sender may not know them. So an empty log here proves
    // nothing.
    if (round > 0 && this.parts.members.haveChanged && this.store.last === null) return;
    // Withhold the response, so that the other founders form no cluster either. An existing cluster may be
    // connecting only to this node.
    if (round > 1 && this.holdsBack) return;
    this.node.send(publicKey, PacketType.HELLO_ANSWER, { incarnation, round, leader: this.node.leader });
  }

  /** Counts a member's response to a hello. Responses to an earlier process of this node are ignored. */
  count(packet: PacketOf<typeof PacketType.HELLO_ANSWER>): void {
    const { publicKey, term, data } = packet;
    if (this.hasJoined || data.incarnation !== this.parts.incarnation) return;
    if (data.lastPosition === 0 && term >= TERMS_AHEAD_MAX)
      throw new ProtocolError(`it claims the term ${term} but has no log`);
    this.forming.count(publicKey, data.round, { term, lastPosition: data.lastPosition });
    this.decide();
  }

  /** Whether a cluster may exist that no answer to a hello shows. */
  private get holdsBack(): boolean {
    return this.isListening || (!this.hasJoined && this.strangers.areCalling);
  }

  private sendRound(): void {
    this.sendHellos(this.forming.hello);
    this.decide();
  }

  private sendHellos(hello: Forming['hello']): void {
    for (const peer of this.node.peers)
      this.node.send(peer, PacketType.HELLO, { incarnation: this.parts.incarnation, ...hello });
  }

  private decide(): void {
    const decision = this.forming.decide(this.node.peers);
    if (decision.join !== 'rejoin' && this.isFormed) return;
    if (decision.join === 'next round') this.sendRound();
    else if (decision.join === 'rejoin') {
      this.parts.logger.info({ event: 'rejoining' }, 'the cluster has a log: rejoining it');
      this.store.setMembership('rejoining');
    } else if (decision.join === 'form' && !this.holdsBack) this.form(decision.termFloor);
  }

  private form(termFloor: number): void {
    this.store.setMembership('voter');
    this.ballot.abstainUpTo(termFloor);
    this.parts.logger.info({ event: 'formed', termFloor }, 'all members have met: the cluster is formed');
    this.node.becomeFollower(this.ballot.term);
    // Delay the first election, because the others are forming the cluster too. A late hello of theirs would
    // end a term that began meanwhile.
    this.timer.waitHeartbeats(1, this.parts.clock.now());
  }
}

/** Another member's answer to a hello. */
export interface HelloAnswer {
  readonly term: number;
  readonly lastPosition: number;
}

/** The next action of a member that has not joined its cluster. */
export type Decision =
  | { readonly join: 'wait' }
  /** Send all members a second hello, with the new {@link Forming.hello}. */
  | { readonly join: 'next round' }
  | { readonly join: 'rejoin' }
  /** Form the cluster. This node must not vote in a term up to `termFloor`. */
  | { readonly join: 'form'; readonly termFloor: number };

/**
 * Decides how a member with an empty store joins (docs/consensus.md, Forming). It may be new, or may have
 * lost its disk, and cannot know which. Only answers to its own hellos count, so all that it learns is newer
 * than any loss of its disk.
 *
 * - If any member holds entries, a cluster exists, so rejoin it.
 * - If all have answered twice and none held an entry, form the cluster: no entry that this member held
 *   counts towards a commit. It may have voted before, in a term up to the highest that it hears of. It must
 *   not vote in those terms again.
 *
 * One round of answers is not enough, since they are given at different moments. Example, of five members: A
 * leads and sends an entry. C has it, answers A, and loses its disk; C is this member now. B, D and E hold no
 * entry and say so. Then D gets the entry, and A commits it: it counts A, C and D. Then A loses its disk too,
 * and says that it holds no entry. C would form a cluster, and elect with B and E a leader without the
 * committed entry.
 *
 * So a second round follows when the first is complete, and its hellos name a term. A member without entries
 * leaves all earlier terms before it answers. Two rounds are enough if fewer members than a majority lose
 * their disks. Say this member, before its loss, was counted for an entry of term t:
 *
 * - The leader of t had the entry on disk, and its voters had all voted, before this process began. One of
 *   the voters kept its disk, so the first round names t or a later term.
 * - The leader lost its disk before it answered in the first round, or its answer would have shown the entry.
 *   So it had counted all its replicas before the second round began.
 * - One of the counted members kept its disk, so its answer in the second round shows the entry. Or that
 *   member was yet to be counted, by a message of the leader that came late. Then it was a voter, and its
 *   answer in the second round took it out of term t before it had the entry.
 */
export class Forming {
  private first: ReadonlyMap<string, HelloAnswer> | null = null;
  private answers = new Map<string, HelloAnswer>();

  /**
   * The content of the next hello: the round, which the answer repeats, and the lowest term that the answer
   * may have (0: any). That term does not bind a member that holds entries, or that has not joined the
   * cluster either.
   */
  get hello(): { readonly round: number; readonly termAtLeast: number } {
    if (this.first === null) return { round: 1, termAtLeast: 0 };
    const term = highestTerm(this.first);
    // In term 0 nobody leads.
    return { round: 2, termAtLeast: term === 0 ? 0 : term + 1 };
  }

  count(publicKey: string, round: number, member: HelloAnswer): void {
    if (member.lastPosition > 0 || round === this.hello.round) this.answers.set(publicKey, member);
  }

  /** Members that have not answered this round yet. */
  missing(peers: Iterable<string>): string[] {
    return [...peers].filter((peer) => !this.answers.has(peer));
  }

  decide(peers: Iterable<string>): Decision {
    if (this.answers.values().some((member) => member.lastPosition > 0)) return { join: 'rejoin' };
    if (this.missing(peers).length > 0) return { join: 'wait' };
    if (this.first === null) {
      this.first = this.answers;
      this.answers = new Map();
      return { join: 'next round' };
    }
    return { join: 'form', termFloor: Math.max(highestTerm(this.first), highestTerm(this.answers)) };
  }
}

function highestTerm(members: ReadonlyMap<string, HelloAnswer>): number {
  return Math.max(0, ...members.values().map(({ term }) => term));
}

/**
 * Tracks connections from nodes with unknown keys, which name this node's founders and a cluster identity.
 * They may be members that were added since this node's cluster.json was written.
 *
 * Anybody who reaches the port can pose as such a node. So such a connection only keeps an empty node from
 * forming a cluster, and `info` reports it.
 */
export class Strangers {
  private calledAt = -Infinity;
  private foreignAt = -Infinity;

  constructor(private readonly clock: Clock) {}

  /** @param isForeign whether this node has an identity, and the caller named another one */
  called(isForeign: boolean): void {
    if (isForeign) this.foreignAt = this.clock.now();
    else this.calledAt = this.clock.now();
  }

  /** Whether an unknown node that may belong to this node's cluster has connected lately. */
  get areCalling(): boolean {
    return this.clock.now() - this.calledAt < STRANGER_CALL_MS;
  }

  /** Whether an unknown node of another cluster with the same founders has connected lately. */
  get areForeign(): boolean {
    return this.clock.now() - this.foreignAt < STRANGER_CALL_MS;
  }
}
