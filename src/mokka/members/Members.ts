import type { ChangedCluster } from '../../api';
import { keyOf } from '../../config/members/Member';
import { invariant } from '../../shared/errors';
import type { LogStore } from '../../storage/LogStore';
import {
  NO_REGISTER,
  type MemberRegister,
  type RegisteredMember,
  type RegisterVersion,
  compareRegisters,
} from '../../storage/MemberRegister';

export type NextMembers = Readonly<Pick<MemberRegister, 'nextNumber'>> & {
  readonly members: readonly RegisteredMember[];
};

export interface MembersParts {
  readonly store: LogStore;
  readonly self: string;
  /** The peers that have joined, by public key. */
  readonly nodes: ReadonlyMap<string, unknown>;
  /**
   * Set if this node's cluster.json was written after a change of members: see `changed` in ElectionSettings.
   */
  readonly changed: ChangedCluster | null;
  /** The members of a cluster whose members have never changed. */
  readonly founders: () => Pick<MemberRegister, 'members' | 'nextNumber'>;
}

/**
 * The members of the cluster, by the register that this node has saved. Everything that needs a quorum counts
 * by it. Until the members first change there is no register, and all nodes that have joined are voters.
 */
export class Members implements Voters {
  /** The saved register; null if the members have never changed, as far as known. Only this class sets it. */
  register: MemberRegister | null = null;
  private voterKeys: ReadonlySet<string> = new Set();
  private allKeys: ReadonlySet<string> = new Set();

  constructor(private readonly parts: MembersParts) {
    this.read();
  }

  get version(): RegisterVersion {
    return this.register ?? NO_REGISTER;
  }

  /**
   * Whether this node waits for its first register. Its cluster.json was written after a change, so that file
   * does not say which members vote.
   */
  get awaitsRegister(): boolean {
    return this.register === null && this.parts.changed !== null;
  }

  get quorum(): number {
    return quorumOf(this.register === null ? this.parts.nodes.size + 1 : this.voterKeys.size);
  }

  /** Public keys of the voters. */
  get voters(): readonly string[] {
    return this.register === null ? this.joined : [...this.voterKeys];
  }

  /** Public keys of the members by whose votes the present leader was elected. */
  get electors(): readonly string[] {
    return this.register?.electors ?? this.joined;
  }

  /** Returns a member as the register has it; undefined if the node is no member. */
  find(publicKey: string): RegisteredMember | undefined {
    return this.register?.members.find((member) => keyOf(member) === publicKey);
  }

  /** The register that the first change begins with. */
  get founders(): Pick<MemberRegister, 'version' | 'members' | 'nextNumber'> {
    return { version: 0, ...this.parts.founders() };
  }

  /** Public keys of the other members. */
  get peers(): readonly string[] {
    const { nodes } = this.parts;
    return [...nodes.keys()].filter((publicKey) => this.has(publicKey));
  }

  isVoter(publicKey: string): boolean {
    if (this.register !== null) return this.voterKeys.has(publicKey);
    return !this.awaitsRegister && this.hasJoined(publicKey);
  }

  /** Whether a node is a member, with or without a vote. */
  has(publicKey: string): boolean {
    return this.register === null ? this.hasJoined(publicKey) : this.allKeys.has(publicKey);
  }

  /**
   * Whether this node listens to another. It must not listen to a removed member, whose key may be stolen.
   * But a node that was away while its cluster changed may know the new members only by its cluster.json.
   */
  listensTo(publicKey: string): boolean {
    return this.has(publicKey) || (this.isFileNewer && this.hasJoined(publicKey));
  }

  /** Whether the store can save a register. A program's own store need not. */
  get canChange(): boolean {
    return this.parts.store.setMemberRegister !== undefined;
  }

  /** Saves a newer register, and computes quorums from it from then on. */
  adopt(register: MemberRegister): void {
    const { store } = this.parts;
    // Without a saved register, this node would count the earlier members again after a restart.
    invariant(this.canChange, () => `${store.place} cannot save a register`);
    store.setMemberRegister?.(register);
    this.read();
  }

  /**
   * Whether this node knows that the cluster has had other members than now: by its register, or by its
   * cluster.json.
   */
  get haveChanged(): boolean {
    return this.register !== null || this.parts.changed !== null;
  }

  get isRemoved(): boolean {
    return this.register !== null && !this.has(this.parts.self);
  }

  /** Whether this node's cluster.json was written after the last change that this node has heard of. */
  private get isFileNewer(): boolean {
    const { changed } = this.parts;
    return changed !== null && changed.version > this.version.version;
  }

  private get joined(): string[] {
    const { self, nodes } = this.parts;
    return [self, ...nodes.keys()];
  }

  private hasJoined(publicKey: string): boolean {
    return this.parts.nodes.has(publicKey) || publicKey === this.parts.self;
  }

  private read(): void {
    this.register = this.parts.store.memberRegister ?? null;
    const members = this.register?.members ?? [];
    this.allKeys = new Set(members.map(keyOf));
    this.voterKeys = new Set(members.filter(votes).map(keyOf));
  }
}

/** Whether a member votes and counts towards a quorum. */
export function votes({ role }: Pick<RegisteredMember, 'role'>): boolean {
  return role !== 'learner';
}

// Quorums. Votes, commits, heartbeats, registers and levels are all counted by this one definition.

export interface Voters {
  isVoter(publicKey: string): boolean;
  /** How many voters are a majority. */
  readonly quorum: number;
}

/** A report of one process of a member. */
export interface Report {
  /**
   * Whether the member's disk has all that the member ever acknowledged. False from the loss of a disk until
   * the readmission.
   */
  readonly voter: boolean;
}

/** How many of `size` members are a majority (Raft, 5.1). */
export function quorumOf(size: number): number {
  return Math.floor(size / 2) + 1;
}

/**
 * Whether a member's report counts towards a quorum: the member must be a voter by the register, and by the
 * membership in its own store. A member that lost its disk has lost its term too. So it may follow a leader
 * that it has helped to replace.
 */
export function counts(voters: Voters, member: string, { voter }: Report): boolean {
  return voter && voters.isVoter(member);
}

/**
 * Whether a condition holds for a majority of the voters.
 *
 * @param reports of a leader's followers, by public key
 */
export function hasQuorum<R extends Report>(
  voters: Voters,
  reports: ReadonlyMap<string, R>,
  holds: (report: R, member: string) => boolean,
  holdsForLeader = true,
): boolean {
  let count = holdsForLeader ? 1 : 0;
  for (const [member, report] of reports)
    if (holds(report, member) && counts(voters, member, report)) count++;
  return count >= voters.quorum;
}

/**
 * Returns the highest value that a majority of the voters has reached; 0 if too few count.
 *
 * @param reports of a leader's followers, by public key
 */
export function quorumValue<R extends Report>(
  voters: Voters,
  reports: ReadonlyMap<string, R>,
  valueOf: (report: R) => number,
  leaderValue: number,
): number {
  const values = [leaderValue];
  // Each value is inserted in falling order. For so few, `sort` takes longer to prepare itself.
  reports.forEach((report, member) => {
    if (!counts(voters, member, report)) return;
    const value = valueOf(report);
    let at = values.length;
    for (; at > 0 && (values[at - 1] ?? 0) < value; at--) values[at] = values[at - 1] ?? 0;
    values[at] = value;
  });
  return values[voters.quorum - 1] ?? 0;
}

interface RegisterReport extends Report {
  readonly incarnation: string;
  readonly version: RegisterVersion;
}

/**
 * On a leader: which register each member has on its disk, as it reported in this term. A report holds for
 * one process of the member, because the next one may have lost its disk.
 */
export class SavedRegisters {
  private readonly reports = new Map<string, RegisterReport>();

  constructor(private readonly members: Members) {}

  /** A process of a member answered a heartbeat of this term. */
  heard(member: string, report: RegisterReport): void {
    this.reports.set(member, report);
  }

  /** Drops all reports at the start of a term, because those of earlier terms do not count. */
  clear(): void {
    this.reports.clear();
  }

  /** Whether a majority of the voters has the present register on disk, and is in this term. */
  get isSaved(): boolean {
    return this.isSavedWithout(null);
  }

  /**
   * Whether a member that lost its disk may count again: it has the present register on disk, and so has a
   * majority, not counting this member. Otherwise its vote could help an earlier register to a majority.
   */
  mayReadmit(member: string, incarnation: string): boolean {
    if (this.members.register === null) return true;
    const report = this.reports.get(member);
    return report?.incarnation === incarnation && this.isPresent(report) && this.isSavedWithout(member);
  }

  lacksDisk(member: string): boolean {
    return this.reports.get(member)?.voter === false;
  }

  /** Whether a member that may vote has reported that it has the present register on disk. */
  hasRegister(member: string): boolean {
    const report = this.reports.get(member);
    return report?.voter === true && this.isPresent(report);
  }

  private isSavedWithout(left: string | null): boolean {
    return hasQuorum(
      this.members,
      this.reports,
      (report, member) => member !== left && this.isPresent(report),
    );
  }

  private isPresent({ version }: RegisterReport): boolean {
    return compareRegisters(version, this.members.version) === 0;
  }
}
