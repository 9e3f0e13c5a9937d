import { ProtocolError } from '../../errors';
import {
  FORM_LISTEN_HEARTBEATS,
  FORM_LISTEN_MS,
  TERMS_AHEAD_MAX,
  STRANGER_CALL_MS,
} from '../../limits/election';
import type { LogStore } from '../../storage/LogStore';
import { PacketType, type PacketOf } from '../messages/ElectionPacket';
import type { Clock } from '../context';
import type { Ballot } from './Ballot';
import type { ElectionNode, ElectionParts } from './ElectionNode';
import type { ElectionTimer } from './ElectionTimer';

/**
 * How a node without data joins its cluster: it sends a hello to all members, and their answers decide
 * whether the cluster forms or the node rejoins it ({@link Forming} has the rule).
 *
 * The log may also be on members that this node's cluster.json does not list. They call this node, as {@link Strangers}. So it
 * listens for them first.
 */
export class Joining {
  private readonly forming = new Forming();
  private readonly node: ElectionNode;
  private readonly store: LogStore;
  private saidHelloAt = 0;
  /** Whether the cluster has formed already, and this node is to rejoin it. */
  private isFormed: boolean;
  /** Heartbeats for which it still listens. They are counted, because a node that does not get to run hears nobody. */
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

  /** Asks who leads. A member that waits for readmission can do no more. No decision depends on the answers. */
  findLeader(): void {
    this.sendHellos({ round: 0, termAtLeast: 0 });
  }

  /** Another says hello. */
  answer({ publicKey, data }: PacketOf<typeof PacketType.HELLO>): void {
    const { incarnation, round } = data;
    // The members of today may hold the log, and the one that asks may not know them. So an empty log here proves nothing.
    if (round > 0 && this.parts.members.haveChanged && this.store.last === null) return;
    // Without this answer the other founders cannot form a cluster either. Nobody may be calling them.
    if (round > 1 && this.holdsBack) return;
    this.node.send(publicKey, PacketType.HELLO_ANSWER, { incarnation, round, leader: this.node.leader });
  }

  /** Another member has answered. Answers to an earlier process of this node do not count. */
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
    // The others form the cluster at the same time. A member that still asked would end a term that began meanwhile.
    this.timer.waitHeartbeats(1, this.parts.clock.now());
  }
}

/** Another member's answer to a hello. */
export interface HelloAnswer {
  readonly term: number;
  readonly lastPosition: number;
}

/** The next action of a member without a marker. */
export type Decision =
  | { readonly join: 'wait' }
  /** All get one more hello, with another {@link Forming.hello}. */
  | { readonly join: 'next round' }
  | { readonly join: 'rejoin' }
  /** It must not vote in a term up to `termFloor`. */
  | { readonly join: 'form'; readonly termFloor: number };

/**
 * Decides how a member without a marker joins (docs/consensus.md, Forming). It may be new, or may have lost its disk, and
 * cannot know which. Only answers to its own hellos count, so all that it learns is younger than its loss.
 *
 * - One member holds entries: a cluster exists, so rejoin it.
 * - All have answered twice and none held an entry: no entry that this member held counts towards a commit, so form the
 *   cluster. It may have voted before, in a term up to the highest that it hears of: it must not vote in those again.
 *
 * One round of answers is not enough, since they are of different moments. Example, of five members: A leads and sends
 * an entry. C has it, answers A, and loses its disk; C is this member now. B, D and E hold no entry and say so. Then D
 * gets the entry, and A commits it: it counts A, C and D. Then A loses its disk too, and says that it holds no entry. C
 * would form a cluster, and elect with B and E a leader without the committed entry.
 *
 * So a second round is asked when the first is complete, and its hellos name a term: who holds no entry leaves all earlier
 * terms before it answers. Two rounds are enough where fewer members than a majority lose their disks. Say this member,
 * before its loss, was counted for an entry of term t:
 *
 * - The leader of t had the entry on disk, and its voters had all voted, before this process began. One of the voters
 *   kept its disk, so the first round names t or a later term.
 * - The leader lost its disk before it answered in the first round: else its answer had shown the entry. So all that it
 *   ever counted, it had counted before the second round began.
 * - One that it counted kept its disk, so its answer in the second round shows the entry. Or it was yet to be counted, by
 *   a message of the leader that came late: then it was a voter, and its answer in the second round took it out of term t
 *   before it had the entry.
 */
export class Forming {
  private first: ReadonlyMap<string, HelloAnswer> | null = null;
  private answers = new Map<string, HelloAnswer>();

  /**
   * The content of the next hello: the round, which the answer repeats, and the lowest term that the answer may have (0: any). That
   * term does not bind a member that holds entries, or that has not joined itself.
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
    if ([...this.answers.values()].some((member) => member.lastPosition > 0)) return { join: 'rejoin' };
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
  return Math.max(0, ...[...members.values()].map(({ term }) => term));
}

/**
 * Callers whose keys this node does not know, and that name its founders and an identity. They may be members that were added
 * since this node's cluster.json was written.
 *
 * Anybody who reaches the port can make that claim. So it only keeps an empty node from forming a cluster, and `info` reports it.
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

  /** Whether one has called lately that may be of this node's cluster. */
  get areCalling(): boolean {
    return this.clock.now() - this.calledAt < STRANGER_CALL_MS;
  }

  /** Whether one has called lately that is of another cluster with the same founders. */
  get areForeign(): boolean {
    return this.clock.now() - this.foreignAt < STRANGER_CALL_MS;
  }
}
