import { ProtocolError } from '../../errors';
import { FORM_LISTEN_HEARTBEATS, FORM_LISTEN_MS, TERMS_AHEAD_MAX } from '../../limits';
import type { LogStore } from '../../storage/LogStore';
import { PacketType, type PacketOf } from '../messages/ElectionPacket';
import type { Ballot } from './Ballot';
import type { ElectionNode, ElectionParts } from './ElectionNode';
import type { ElectionTimer } from './ElectionTimer';
import { Forming } from './Forming';
import type { Strangers } from './Strangers';

/**
 * How a node without a place in the cluster finds one: it says hello to all members, and what they answer decides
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
  /** Whether the cluster has formed already, and this node is to find its place in it. */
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

  get hasPlace(): boolean {
    return this.store.membership !== 'none';
  }

  /** Whether this node still listens for an existing cluster, before it may form one. */
  get isListening(): boolean {
    return !this.hasPlace && !this.isFormed && this.listensFor > 0;
  }

  /** Members that a forming cluster still waits for; empty when this node has its place. */
  get missingMembers(): string[] {
    const forms = !this.hasPlace && !this.isFormed;
    return forms ? this.forming.missing(this.node.peers) : [];
  }

  /** Called every few ms while this node has no place. */
  tick(now: number): void {
    if (now - this.saidHelloAt < this.parts.timing.heartbeat) return;
    this.saidHelloAt = now;
    this.askAll();
    this.listensFor--;
  }

  /** A node with other members than the founders was heard, so the cluster has formed before. */
  meetCluster(): void {
    this.isFormed = true;
  }

  /** Asks who leads. A member that waits for readmission can do no more. No decision depends on the answers. */
  askForLeader(): void {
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
    if (this.hasPlace || data.incarnation !== this.parts.incarnation) return;
    if (data.lastPosition === 0 && term >= TERMS_AHEAD_MAX)
      throw new ProtocolError(`it claims the term ${term} and to have no log`);
    this.forming.meet(publicKey, data.round, { term, lastPosition: data.lastPosition });
    this.decide();
  }

  /** Whether a cluster may exist that no answer to a hello shows. */
  private get holdsBack(): boolean {
    return this.isListening || (!this.hasPlace && this.strangers.areCalling);
  }

  private askAll(): void {
    this.sendHellos(this.forming.question);
    this.decide();
  }

  private sendHellos(question: Forming['question']): void {
    for (const peer of this.node.peers)
      this.node.send(peer, PacketType.HELLO, { incarnation: this.parts.incarnation, ...question });
  }

  private decide(): void {
    const decision = this.forming.decide(this.node.peers);
    if (decision.join !== 'rejoin' && this.isFormed) return;
    if (decision.join === 'ask') this.askAll();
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
