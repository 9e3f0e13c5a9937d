import { ProtocolError } from '../../shared/errors';
import { compareRegisters, type MemberRegister } from '../../storage/MemberRegister';
import type { Members, NextMembers, SavedRegisters } from '../members/Members';
import { PacketType, versionOf, type ElectionPacket, type PacketOf } from '../messages/ElectionPacket';
import type { ElectionNode, ElectionParts } from './ElectionNode';

/**
 * Brings the newest register of members to all nodes, without entries in the Raft log (Schultz, Dardik,
 * Tripakis, "Design and Analysis of a Logless Dynamic Reconfiguration Protocol", 2021). Each packet of the
 * election has the version of its sender's register. A node with a newer register responds with its own
 * register.
 *
 * Only a leader changes the register. A new leader first writes it again in its own term, so that no earlier
 * leader's register is newer.
 */
export class MemberUpdates {
  /**
   * Whether another member has a register, and this node's store cannot save one. The node then goes on as if
   * no register had reached it, which is safe: it follows no leader that has one.
   */
  lacksRegister = false;
  private readonly node: ElectionNode;
  private readonly members: Members;
  private readonly saved: SavedRegisters;

  constructor(private readonly parts: ElectionParts) {
    const { node, members, saved } = parts;
    this.node = node;
    this.members = members;
    this.saved = saved;
  }

  /**
   * Sends this node's register to a packet's sender, if the packet shows that the sender has an older one.
   */
  sendIfOutdated({ publicKey, data }: ElectionPacket): void {
    if (compareRegisters(versionOf(data), this.members.version) < 0) this.sendTo(publicKey);
  }

  /** Compares the version of the register in a member's packet with this node's, and acts on a difference. */
  heard(packet: ElectionPacket): void {
    const { publicKey, term, data } = packet;
    this.sendIfOutdated(packet);
    if (packet.type === PacketType.HEARD && term === this.node.term) {
      const { incarnation, voter } = packet.data;
      this.saved.heard(publicKey, { incarnation, voter, version: versionOf(data) });
    }
    if (compareRegisters(versionOf(data), this.members.version) <= 0) return;
    if (!this.members.canChange) this.lacksRegister = true;
    // An earlier leader began the first change of members, and this leader has not heard of it.
    else if (this.node.role === 'leader' && term <= this.node.term) this.rewriteInTerm();
  }

  /** A member sent a newer register. */
  receive({ term, data: { register } }: PacketOf<typeof PacketType.MEMBERS>): void {
    if (register.term > term) throw new ProtocolError(`members of term ${register.term} in term ${term}`);
    if (!this.members.canChange) return;
    // A node that is many terms behind needs several packets to reach the register's term.
    if (register.term > this.node.term) return;
    if (this.parts.store.membership === 'none' || compareRegisters(register, this.members.version) <= 0)
      return;
    // A leader's register is that of its own term, which nobody else writes.
    if (this.node.role === 'leader') return;
    // This candidacy cannot succeed: another node has won the term, or the voters refuse a candidate with an
    // older register.
    if (this.node.role === 'candidate') this.node.becomeFollower(this.node.term);
    this.adopt(register);
  }

  /** This node leads a new term. */
  lead(): void {
    this.saved.clear();
    if (this.members.register !== null) this.rewriteInTerm();
  }

  /** On a leader: saves a register with these members, and sends it to all peers. */
  change({ members, nextNumber }: NextMembers): void {
    const { register } = this.members;
    if (register === null) return;
    const before = this.members.peers;
    this.adopt({ ...register, members: [...members], nextNumber, version: register.version + 1 });
    // Send it to the former peers too, so that a removed member learns of its removal.
    for (const peer of new Set([...before, ...this.members.peers])) this.sendTo(peer);
  }

  /**
   * Saves the register with this leader's term, and sends it to all peers. Without a register, it makes the
   * first from the founders.
   */
  rewriteInTerm(): void {
    const { register, voters, founders } = this.members;
    const { term } = this.node;
    if (register?.term === term) return;
    this.adopt({ ...(register ?? founders), term, electors: [...voters] });
    for (const peer of this.members.peers) this.sendTo(peer);
  }

  private adopt(register: MemberRegister): void {
    this.members.adopt(register);
    this.node.membersChanged();
  }

  private sendTo(publicKey: string): void {
    const { register } = this.members;
    if (register !== null) this.node.send(publicKey, PacketType.MEMBERS, { register });
  }
}
