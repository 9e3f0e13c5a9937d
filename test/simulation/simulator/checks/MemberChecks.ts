import { PacketType, versionOf, type ElectionPacket } from '../../../../src/mokka/messages/ElectionPacket';
import { compareRegisters, type MemberRegister } from '../../../../src/storage/MemberRegister';
import { nameOf, quorumsOverlap, type Electorate, type Electorates } from '../members/Electorates';
import type { SimulatedProcess } from '../SimulatedProcess';
import { messageOf } from './describePacket';

/** A readmission is a message of fewer bytes. */
const READMISSION_BYTES_MAX = 200;

/** The world, and what else is known of it, as these checks need it. */
export interface CheckedMembers {
  readonly electorates: Electorates;
  /** Whether an entry of this term is committed. */
  hasCommittedIn(term: number): boolean;
  /** How many of these nodes hold the committed entry at an index. */
  replicasOf(index: number, nodes: readonly number[]): number;
  /** A node has another register: for people. */
  trace(node: number, words: () => string): void;
  violated(message: string): void;
}

/**
 * The rules by which members change (docs/consensus.md, Members), checked after every event: a leader changes them only when
 * the present register and the log are safe and a majority is in its term, by one voter at a time; any two registers that could elect a leader have a
 * member in common in all their majorities; nobody votes by an older register, or reports one that is not on its disk.
 */
export class MemberChecks {
  private readonly contents = new Map<string, string>();
  /** The register of each node after its last event. */
  private readonly last = new Map<number, Electorate>();
  /** For each register: the nodes that have had it while they were in its term, and could vote by their disks. */
  private readonly inTerm = new Map<Electorate, Set<number>>();

  constructor(private readonly world: CheckedMembers) {}

  /** After an event of a process. `commitBefore` is what it knew to be committed before that. */
  check(process: SimulatedProcess, commitBefore: number): void {
    let isOther = false;
    for (const write of process.disk.saved) {
      if (write.kind === 'members') this.saved(process, write.register, commitBefore);
      isOther ||= write.kind === 'members' || write.kind === 'membership';
    }
    if (isOther) this.checkActive();
  }

  /** The registers by which a process may have counted a commit. The first that is seen to know of it may be a follower. */
  countedBy({ node, mokka, disk }: SimulatedProcess): readonly [Electorate, ...Electorate[]] {
    const { electorates } = this.world;
    const own = electorates.by(disk.memberRegister);
    if (mokka.leads) return [own, this.last.get(node) ?? electorates.founders];
    const written = electorates.ofTerm(mokka.term);
    // The leader may have begun the first change in this term, after the commit.
    const hadNone = written.length === 0 || written.some(isFirst);
    return hadNone ? [electorates.founders, ...written] : [own, ...written];
  }

  /** A node has this register, or none, after it died or lost its disk. */
  found(node: number, register: MemberRegister | null | undefined): void {
    this.last.set(node, this.world.electorates.by(register));
    this.checkActive();
  }

  /** A packet leaves a node. */
  sent({ node, disk }: SimulatedProcess, packet: Buffer, to: number): void {
    const { electorates } = this.world;
    const own = electorates.by(disk.memberRegister);
    if (disk.membership === 'voter' && disk.hardState.term === own.version.term)
      this.inTerm.set(own, (this.inTerm.get(own) ?? new Set<number>()).add(node));
    if (packet[0] !== 0x7b) {
      if (own.register !== null && packet.length <= READMISSION_BYTES_MAX)
        this.sentLogMessage(own, packet, to);
      return;
    }
    if (packet.indexOf('"members":[') < 0) return;
    const { type, term, data } = JSON.parse(packet.toString()) as ElectionPacket;
    if (compareRegisters(versionOf(data), own.version) > 0)
      this.fail(
        `node ${node} reports the register ${nameOf(versionOf(data))}, and has ${nameOf(own.version)} on disk`,
      );
    if (type === PacketType.VOTED && data.signature !== null && electorates.countOf([to], own.version) === 0)
      this.fail(
        `node ${node} votes in term ${term} for node ${to}, whose register is older than ${nameOf(own.version)}`,
      );
  }

  private sentLogMessage(own: Electorate, packet: Buffer, to: number): void {
    const { electorates } = this.world;
    if (messageOf(packet).type !== 'readmit') return;
    const others = own.voters.filter((voter) => voter !== to);
    const count = this.countInTerm(others, own);
    if (count < own.quorum || electorates.countOf([to], own.version) === 0)
      this.fail(
        `node ${to} is readmitted under the register ${nameOf(own.version)}, which ${count} others have`,
      );
  }

  private countInTerm(nodes: readonly number[], electorate: Electorate): number {
    return nodes.filter((node) => this.inTerm.get(electorate)?.has(node)).length;
  }

  private saved(process: SimulatedProcess, register: MemberRegister, commitBefore: number): void {
    const { node } = process;
    const { electorates } = this.world;
    const before = this.last.get(node) ?? electorates.founders;
    const after = electorates.by(register);
    this.last.set(node, after);
    const name = nameOf(register);
    this.world.trace(node, () => `node ${node} has the register ${name}: ${membersOf(register)}`);
    const content = JSON.stringify(register.members);
    if ((this.contents.get(name) ?? content) !== content) this.fail(`there are two registers ${name}`);
    this.contents.set(name, content);
    if (compareRegisters(after.version, before.version) < 0)
      this.fail(`node ${node} goes from the register ${nameOf(before.version)} back to ${name}`);
    const isChange = before.version.term === register.term && before.version.version < register.version;
    if (isChange && process.mokka.leads) this.changed(node, before, after, commitBefore);
  }

  /** A leader has changed the members. */
  private changed(node: number, before: Electorate, after: Electorate, commitBefore: number): void {
    const { electorates } = this.world;
    const { voters, quorum, version } = before;
    const what = `node ${node} changes the register ${nameOf(version)}`;
    const changes = [
      ...voters.filter((voter) => !after.voters.includes(voter)),
      ...after.voters.filter((voter) => !voters.includes(voter)),
    ];
    if (changes.length > 1) this.fail(`${what} by ${changes.length} voters at once`);
    if (!after.voters.includes(node)) this.fail(`${what} and is no member any more`);
    const saved = electorates.countOf(voters, version);
    if (saved < quorum) this.fail(`${what}, which is on ${saved} disks of ${voters.length}`);
    const followers = voters.filter((voter) => voter !== node);
    const inTerm = 1 + this.countInTerm(followers, before);
    if (inTerm < quorum) this.fail(`${what}, with ${inTerm} of ${voters.length} voters in its term`);
    if (!this.world.hasCommittedIn(version.term))
      this.fail(`${what} before an entry of its term is committed`);
    const replicas = this.world.replicasOf(commitBefore, voters);
    if (replicas < quorum)
      this.fail(
        `${what}, and the committed entry ${commitBefore} is on ${replicas} disks of ${voters.length}`,
      );
  }

  /** The deactivation lemma: an older register cannot elect any more once a newer one has left it behind. */
  private checkActive(): void {
    const { active } = this.world.electorates;
    for (const [number, one] of active.entries())
      for (const other of active.slice(number + 1))
        if (!quorumsOverlap(one, other))
          this.fail(
            `two leaders could be elected, by the registers ${describe(one)} and ${describe(other)}: their majorities share no member`,
          );
  }

  private fail(message: string): void {
    this.world.violated(message);
  }
}

function membersOf({ members }: MemberRegister): string {
  return members
    .map(({ number, address, role, replaces }) => {
      const machine = /10\.0\.0\.(\d)/.exec(address)?.[1] ?? '?';
      return `${number} on ${machine} ${role}${replaces === undefined ? '' : ` for ${replaces}`}`;
    })
    .join(', ');
}

/** The register of the founders, with which the first change begins. */
function isFirst({ version }: Electorate): boolean {
  return version.version === 0;
}

function describe({ version, voters }: Electorate): string {
  return `${nameOf(version)} of nodes ${voters.join(' ')}`;
}
