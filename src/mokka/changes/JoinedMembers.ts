import type { NodeApi } from 'mokka/dist/consensus/api/NodeApi';
import type { ChangedCluster, ClusterName } from '../../api';
import { clusterNameOf, type ClusterOfFile } from '../../config/members/clusterFingerprint';
import { StartError } from '../../shared/errors';
import type { MemberRegister, RegisteredMember } from '../../storage/MemberRegister';
import { keyOf, endpointOf } from '../../config/members/Member';
import type { Members } from '../members/Members';
import type { PresentMembers } from '../status/NodeView';

interface JoinedMembersParts {
  readonly nodeApi: Pick<NodeApi, 'join' | 'leave'>;
  /** The peers that have joined, by public key. Their addresses are `tcp://host:port`. */
  readonly nodes: ReadonlyMap<string, { readonly address: string }>;
  readonly self: { readonly address: string; readonly publicKey: string };
  readonly members: Members;
  /** The addresses in `members` of ReplicatedMokkaSettings. */
  readonly listed: readonly string[];
  readonly changed: ChangedCluster | null;
}

/**
 * Keeps Mokka's peers in step with the register: joins its members, and calls Mokka's `leave` for removed
 * ones.
 *
 * A removed member must be able to connect, to learn that it was removed. So it stays joined until the next
 * change, or for as long as the settings list it. But if another member has its address now, the removed
 * member is dropped at once.
 */
export class JoinedMembers implements PresentMembers {
  private readonly listedKeys: readonly string[];
  private readonly join: NodeApi['join'];
  /** The last two versions of the register that {@link follow} has applied, the latest first. */
  private followed: readonly MemberRegister[] = [];
  /** Members whose address in the register has changed since this node started. */
  private readonly readdressed = new Set<string>();
  /** The `tcp://host:port` at which this node last reached each member. */
  private readonly reachedAt = new Map<string, string | undefined>();

  /** @throws StartError BAD_CONFIG, as {@link memberKeys} */
  constructor(private readonly parts: JoinedMembersParts) {
    const { nodeApi, listed, self } = parts;
    this.listedKeys = memberKeys(listed, self.address);
    this.join = nodeApi.join.bind(nodeApi);
    // Mokka itself would accept a peer that the settings do not list, and which therefore has no number.
    nodeApi.join = (address) => {
      if (!listed.includes(address))
        throw new StartError(
          'BAD_CONFIG',
          `${address} cannot join: it is not one of the members in this node's settings`,
        );
      const node = this.join(this.addressOf(address));
      // The tutorial joins its peers after `connect`. Such a call may join a replaced member, whose address
      // now belongs to its replacement. So apply the register again.
      if (this.followed.length > 0) this.follow();
      return node;
    };
  }

  /** Public keys of the members, in the order of their numbers. */
  get keys(): readonly string[] {
    const { register } = this.parts.members;
    if (register === null) return this.listedKeys;
    return [...register.members].sort((a, b) => a.number - b.number).map(keyOf);
  }

  /** The number of a member, or of a former one. */
  numberOf(publicKey: string): number {
    return this.parts.members.find(publicKey)?.number ?? this.listedNumberOf(publicKey);
  }

  /** A member's number by the settings: its position, unless they give numbers; -1 if they lack it. */
  private listedNumberOf(publicKey: string): number {
    const position = this.listedKeys.indexOf(publicKey);
    const numbers = this.parts.changed?.numbers;
    return numbers === undefined ? position : (numbers[position] ?? -1);
  }

  /** The members before their first change. */
  get founders(): Pick<MemberRegister, 'members' | 'nextNumber'> {
    const { nodes, self } = this.parts;
    const members = this.listedKeys.map((publicKey): RegisteredMember => ({
      number: this.listedNumberOf(publicKey),
      address:
        publicKey === self.publicKey ? self.address : `${nodes.get(publicKey)?.address ?? ''}/${publicKey}`,
      role: 'voter',
    }));
    return { members, nextNumber: members.length };
  }

  /** This node's link to a member is up. */
  reached(publicKey: string): void {
    this.reachedAt.set(publicKey, this.parts.nodes.get(publicKey)?.address);
  }

  /**
   * Returns the register with the new addresses from the settings, after an operator has moved the cluster.
   * The next change of members saves them. A typo in one node's file must not become the cluster's address.
   * So a peer's address from the settings is taken only if the peer was reached there, or if this node has
   * moved too.
   */
  withAddresses<Register extends Pick<MemberRegister, 'members'>>(register: Register): Register {
    const members = register.members.map((member) => {
      const address = this.addressOf(member.address);
      const isTaken = this.hasMoved || this.reachedAt.get(keyOf(member)) === endpointOf({ address });
      return isTaken ? { ...member, address } : member;
    });
    return { ...register, members };
  }

  /** Whether the settings list other members, or other addresses, than the cluster has. */
  get isFileOlder(): boolean {
    const { listed, members } = this.parts;
    if (members.register === null) return false;
    const registered = this.withAddresses(members.register).members.map(({ address }) => address);
    return registered.length !== listed.length || registered.some((address) => !listed.includes(address));
  }

  /**
   * The name of the cluster, which is derived from its founding members. It stays the same when those members
   * are removed.
   */
  get clusterName(): ClusterName {
    return this.parts.changed?.founders ?? clusterNameOf(this.listedKeys);
  }

  /** Makes Mokka's peers those of the register. */
  follow(): void {
    const { members, nodes, self, nodeApi } = this.parts;
    const { register } = members;
    for (const earlier of this.followed[0]?.members ?? [])
      if (members.find(keyOf(earlier))?.address !== earlier.address) this.readdressed.add(keyOf(earlier));
    if (register !== null)
      this.followed = [
        register,
        ...this.followed.filter(({ version }) => version !== register.version),
      ].slice(0, 2);
    // Members that only a newer cluster.json lists. They may have taken over the addresses of members of the
    // register.
    const successors = [...nodes].flatMap(([key, { address }]) =>
      members.listensTo(key) && !members.has(key) ? address : [],
    );
    const peers = new Map<string, string>();
    for (const member of register?.members ?? []) {
      const publicKey = keyOf(member);
      const address = this.addressOf(member.address);
      if (publicKey !== self.publicKey && !successors.includes(endpointOf({ address })))
        peers.set(publicKey, address);
    }
    const taken = [...peers.values()].map((address) => endpointOf({ address }));
    for (const [publicKey, { address }] of [...nodes]) {
      const member = peers.get(publicKey);
      const stays =
        member === undefined
          ? this.isKnown(publicKey) && !taken.includes(address)
          : endpointOf({ address: member }) === address;
      if (register !== null && !stays) nodeApi.leave(publicKey);
    }
    for (const [publicKey, address] of peers) if (!nodes.has(publicKey)) this.join(address);
  }

  /** Whether this node runs at another address than the register has for it. */
  private get hasMoved(): boolean {
    const { members, self } = this.parts;
    return (members.find(self.publicKey)?.address ?? self.address) !== self.address;
  }

  /** Whether the settings list a node, or the last change removed it. */
  private isKnown(publicKey: string): boolean {
    const former = this.followed.flatMap((each) => each.members);
    const listed = this.parts.listed.map((address) => ({ address }));
    return [...former, ...listed].some((member) => keyOf(member) === publicKey);
  }

  /**
   * The address at which a member is reached. People move a whole cluster by editing its cluster.json, and
   * the register does not know that. So the address in the settings counts in two cases:
   * - The settings are as new as the register.
   * - They have moved this node itself, and the cluster has not given the member another address since this
   *   node started.
   */
  private addressOf(address: string): string {
    const { changed, listed, members } = this.parts;
    const publicKey = keyOf({ address });
    const isFileCurrent = members.register === null || (changed?.version ?? 0) >= members.version.version;
    const inFile = listed.find((each) => keyOf({ address: each }) === publicKey);
    if (inFile !== undefined && (isFileCurrent || (this.hasMoved && !this.readdressed.has(publicKey))))
      return inFile;
    return members.find(publicKey)?.address ?? address;
  }
}

/**
 * The public keys of the members' addresses (`tcp://host:port/publicKey`), in their order.
 *
 * @throws StartError BAD_CONFIG when `self` is none of them, or a key is there twice.
 */
export function memberKeys(members: readonly string[], self: string): string[] {
  if (!members.includes(self))
    throw new StartError('BAD_CONFIG', `members must list all members, including this node, ${self}`);
  const keys = members.map((address) => keyOf({ address }));
  const twice = keys.find((key, at) => keys.indexOf(key) < at);
  if (twice !== undefined)
    throw new StartError('BAD_CONFIG', `members must list each member once: ${twice} appears twice`);
  return keys;
}

/**
 * Derives the setting `changed` from the store's cluster.json, for a program that does not pass it.
 *
 * @param listed the program's members. If one of them is not in the file, the file is ignored.
 */
export function changedOf(
  file: ClusterOfFile | null | undefined,
  listed: readonly string[],
): ChangedCluster | null {
  if (!file?.changed) return null;
  const { members, changed } = file;
  const keys = members.map(({ publicKey }) => publicKey);
  const numbers = listed.flatMap((address) => changed.numbers[keys.indexOf(keyOf({ address }))] ?? []);
  return numbers.length === listed.length ? { ...changed, numbers } : null;
}
