import { keyOf } from '../../../../src/config/members/Member';
import { MEMBERS_MAX } from '../../../../src/limits/config';
import { votes, quorumOf } from '../../../../src/mokka/members/Members';
import {
  compareRegisters,
  NO_REGISTER,
  type MemberRegister,
  type RegisteredMember,
  type RegisterVersion,
} from '../../../../src/storage/MemberRegister';
import type { StoreSnapshot } from '../../../../src/storage/MemoryLogStore';

/** The voters by one register, as nodes. */
export interface Electorate {
  readonly version: RegisterVersion;
  /** null: the members have never changed. */
  readonly register: MemberRegister | null;
  readonly voters: readonly number[];
  readonly quorum: number;
}

type OnDisk = Pick<StoreSnapshot, 'membership' | 'memberRegister'>;

/** The disks of the world, as electorates need them. */
export interface MemberDisks {
  readonly founders: number;
  readonly machines: readonly {
    readonly disk: { readonly kept: OnDisk };
    readonly lostDisks: readonly OnDisk[];
  }[];
  nodeOf(publicKey: string): number | null;
}

/** Every register of members that was on a disk, and which of them could elect a leader now. */
export class Electorates {
  private readonly known = new Map<string, Electorate>();
  readonly founders: Electorate;
  private readonly nodeOf = (member: RegisteredMember): number => this.disks.nodeOf(keyOf(member)) ?? -1;

  constructor(private readonly disks: MemberDisks) {
    const voters = Array.from({ length: disks.founders }, (_, node) => node);
    this.founders = { version: NO_REGISTER, register: null, voters, quorum: quorumOf(voters.length) };
    this.known.set(nameOf(NO_REGISTER), this.founders);
  }

  /** The voters by a register that a disk has; null: it has none. */
  by(register: MemberRegister | null | undefined): Electorate {
    if (!register) return this.founders;
    const name = nameOf(register);
    const known = this.known.get(name);
    if (known !== undefined) return known;
    const voters = register.members.filter(votes).map(this.nodeOf);
    const electorate = { version: register, register, voters, quorum: quorumOf(voters.length) };
    this.known.set(name, electorate);
    return electorate;
  }

  /** The registers that a leader of this term has written. */
  ofTerm(term: number): Electorate[] {
    return [...this.known.values()].filter(({ version }) => version.term === term);
  }

  /** By the newest register on a disk. */
  get newest(): Electorate {
    return this.newestOn([...this.disks.machines.keys()]);
  }

  /** By the newest register that these nodes have. Cut off from the others, they count by it. */
  newestOn(nodes: readonly number[]): Electorate {
    const all = nodes.map((node) => this.by(this.disks.machines[node]?.disk.kept.memberRegister));
    return all.reduce(
      (one, other) => (compareRegisters(one.version, other.version) < 0 ? other : one),
      this.founders,
    );
  }

  /**
   * The voters to whom a leader may go over before it learns that this node's disk is lost: without the
   * members that are leaving, or with this node if it is a learner. Of seven voters, one that is replaced
   * leaves at once. null: no disk is lost.
   */
  nextWith(node: number | null): Electorate[] {
    const { newest, disks } = this;
    const members = newest.register?.members ?? [];
    const leaving = members.filter(({ role }) => role === 'leaving').map(this.nodeOf);
    const mayVote = node !== null && disks.machines[node]?.disk.kept.membership === 'voter';
    const isLearner = members.some((member) => !votes(member) && this.nodeOf(member) === node);
    const staying = newest.voters.filter((voter) => !leaving.includes(voter));
    const replaced = members
      .filter(({ number }) => members.some(({ replaces }) => replaces === number))
      .map(this.nodeOf);
    const next = [staying];
    if (mayVote && isLearner) next.push([...newest.voters, node]);
    if (newest.voters.length >= MEMBERS_MAX) next.push(staying.filter((voter) => !replaced.includes(voter)));
    return next.map((voters) => ({
      ...newest,
      voters,
      quorum: quorumOf(voters.length),
    }));
  }

  /**
   * The registers by which a leader could be elected, now or after their owners have sent them to others: a
   * disk has the register, and a majority of its voters may vote and has no newer one.
   */
  get active(): Electorate[] {
    const held = new Set(this.disks.machines.map(({ disk }) => this.by(disk.kept.memberRegister)));
    return [...held].filter((electorate) => this.canElect(electorate, null));
  }

  /**
   * Registers of voters that have saved a removal, which a later leader never saw. They do not listen to the
   * removed member, so they may need a majority of their own register to learn the newest one
   * (docs/consensus.md, Members).
   */
  get overtaken(): Electorate[] {
    const { newest, disks } = this;
    const held = newest.voters.map((node) => this.by(disks.machines[node]?.disk.kept.memberRegister));
    return held.filter(({ register, version }) => {
      const listed = register?.members.map(this.nodeOf) ?? newest.voters;
      return (
        version.version >= newest.version.version && newest.voters.some((node) => !listed.includes(node))
      );
    });
  }

  /**
   * Whether these nodes are a majority by each register that they may find the newest, or that a leader may
   * write next.
   */
  areEnough(nodes: readonly number[]): boolean {
    return [
      this.newest,
      this.newestOn(nodes),
      ...this.nextWith(null),
      ...this.active,
      ...this.overtaken,
    ].every(({ voters, quorum }) => voters.filter((node) => nodes.includes(node)).length >= quorum);
  }

  /** Whether a register could elect a leader, without a node too. */
  canElect({ voters, quorum, version }: Electorate, without: number | null): boolean {
    const able = voters.filter((node) => {
      const disk = this.disks.machines[node]?.disk.kept;
      if (disk?.membership !== 'voter' || node === without) return false;
      return compareRegisters(disk.memberRegister ?? NO_REGISTER, version) <= 0;
    });
    return able.length >= quorum;
  }

  /** How many of some nodes have this register or a newer one, or had it on a disk that they lost. */
  countOf(nodes: readonly number[], version: RegisterVersion): number {
    const hasIt = ({ memberRegister }: OnDisk): boolean =>
      compareRegisters(memberRegister ?? NO_REGISTER, version) >= 0;
    return nodes.filter((node) => {
      const machine = this.disks.machines[node];
      return machine !== undefined && [machine.disk.kept, ...machine.lostDisks].some(hasIt);
    }).length;
  }
}

/** Whether each majority of the one and each of the other share a member. */
export function quorumsOverlap(one: Electorate, other: Electorate): boolean {
  const all = new Set([...one.voters, ...other.voters]);
  return one.quorum + other.quorum > all.size;
}

export function nameOf({ term, version }: RegisterVersion): string {
  return `${term}.${version}`;
}
