/**
 * The rules for changes of members: `planChange` records a request, and `nextChange` promotes and removes
 * members.
 */
import { MEMBERS_MAX } from '../../limits/config';
import type { MemberRegister, RegisteredMember } from '../../storage/MemberRegister';
import { keyOf, isLoopback, parseAddress, endpointOf } from '../../config/members/Member';
import type { MemberChange } from '../../api';
import { isDemoKey } from '../../config/members/demoCluster';
import { shareAKey } from '../../config/members/keyPair';
import { votes, quorumOf, type NextMembers } from '../members/Members';
import type { ChangeRefusal } from '../messages/shapes';

/** A learner that lacks at most this many entries becomes a voter. A leader sends them within a few ms. */
const LEARNER_BEHIND_MAX = 1000;

type MemberList = readonly RegisteredMember[];

export interface MembersView {
  readonly self: string;
  /** Whether a member has answered lately. */
  hears(publicKey: string): boolean;
  /**
   * How many entries a member lacks. null: it has answered no append of this term, or it waits for its
   * readmission.
   */
  behind(publicKey: string): number | null;
  /** Whether a member has reported that its disk is new or was lost. */
  lacksDisk(publicKey: string): boolean;
  /** Whether a member that may vote has reported that it has the present register on disk. */
  hasRegister(publicKey: string): boolean;
}

export type NextChange =
  | { readonly do: 'save'; readonly members: MemberList }
  /** The leader itself is to leave, so another member must lead. */
  | { readonly do: 'hand over' };

/**
 * The next step towards the requested changes; null if there is nothing to do yet. Each step adds or removes
 * one voter at most. So a majority before the step and one after it share a member.
 */
export function nextChange({ members }: MemberRegister, view: MembersView): NextChange | null {
  for (const member of members) {
    const step = member.role === 'learner' ? promote(member, members, view) : leave(member, members, view);
    if (step !== null) return step;
  }
  return null;
}

/**
 * Returns null if a majority of the voters among these members answers. Otherwise returns the voters that do
 * not answer.
 */
function missingVoters(members: MemberList, view: MembersView): MemberList | null {
  const voters = members.filter(votes);
  const silent = voters.filter((member) => !answers(member, view));
  return voters.length - silent.length >= quorumOf(voters.length) && voters.length > 0 ? null : silent;
}

/**
 * A learner that has caught up becomes a voter in the register. The member that it replaces then leaves. A
 * learner's disk is new, so `Leader.readmit` must admit it first: until then `behind` is null.
 */
function promote(learner: RegisteredMember, members: MemberList, view: MembersView): NextChange | null {
  const old = members.find(({ number }) => number === learner.replaces);
  const isFull = members.filter(votes).length >= MEMBERS_MAX;
  if (old !== undefined && votes(old) && (isFull || !isRunning(old, view) || view.lacksDisk(keyOf(old))))
    return leave({ ...old, role: 'leaving' }, members, view);
  const behind = view.behind(keyOf(learner));
  if (isFull || behind === null || behind > LEARNER_BEHIND_MAX) return null;
  const { replaces, ...rest } = learner;
  return saveIfReachable(
    members.map((member) => {
      if (member === learner) return { ...rest, role: 'voter' };
      return member.number === replaces ? { ...member, role: 'leaving' } : member;
    }),
    view,
  );
}

function leave(leaving: RegisteredMember, members: MemberList, view: MembersView): NextChange | null {
  if (leaving.role !== 'leaving') return null;
  const others = members.filter(({ number }) => number !== leaving.number);
  if (keyOf(leaving) !== view.self) return saveIfReachable(others, view);
  return others.some(votes) ? { do: 'hand over' } : null;
}

/**
 * A step waits until a majority of the next voters has saved the present register. An answer from before the
 * request is not enough: that member may have lost its disk since, and the next voters could not readmit it.
 */
function saveIfReachable(members: MemberList, view: MembersView): NextChange | null {
  const voters = members.filter(votes);
  const ready = voters.filter(
    (member) => keyOf(member) === view.self || (answers(member, view) && view.hasRegister(keyOf(member))),
  );
  return ready.length >= quorumOf(voters.length) ? { do: 'save', members } : null;
}

function answers(member: RegisteredMember, view: MembersView): boolean {
  const publicKey = keyOf(member);
  // A voter that has lost its disk answers, but does not count towards a majority.
  return publicKey === view.self || (view.hears(publicKey) && view.behind(publicKey) !== null);
}

type AddressedChange = Extract<MemberChange, { address: string }>;

type Plan = NextMembers | ChangeRefusal | null;

/**
 * Records a requested change in the members. {@link nextChange} then carries it out step by step, also
 * under a later leader. Returns null if it is done or recorded already, so each request can be repeated.
 */
export function planChange(register: MemberRegister, change: MemberChange, view: MembersView): Plan {
  if (change.type === 'remove') return removal(register, change.node, view);
  const { members, nextNumber } = register;
  const key = keyOf(change);
  const known = members.find((member) => keyOf(member) === key);
  const kept = known === undefined ? null : keptBeside(register, known, change);
  if (kept !== null)
    return refused(
      `node ${known?.number} is a member already, and does not replace node ${kept}: remove node ${kept} if it should leave`,
    );
  if (known !== undefined)
    return known.address === change.address ? null : move(register, known, change, view);
  const fault = keyFault(register, change) ?? addressFault(register, change) ?? learnerFault(register);
  if (fault !== null) return refused(fault);
  const learner: RegisteredMember = { number: nextNumber, address: change.address, role: 'learner' };
  if (change.type === 'add') {
    if (finalVoterCount(register) >= MEMBERS_MAX)
      return refused(`there are ${MEMBERS_MAX} voters, which is the maximum: replace or remove one`);
    return { members: [...members, learner], nextNumber: nextNumber + 1 };
  }
  const old = members.find(({ number }) => number === change.node);
  if (old === undefined) return noSuchMember(register, change.node);
  const other = members.find(({ replaces }) => replaces === change.node);
  if (other !== undefined)
    return refused(
      `node ${other.number} is about to replace node ${change.node}: to cancel that, remove node ${other.number}`,
    );
  if (old.role === 'leaving' && finalVoterCount(register) >= MEMBERS_MAX)
    return refused(
      `node ${old.number} is leaving, and there will be ${MEMBERS_MAX} voters without it, which is the maximum: replace another one`,
    );
  if (endpointOf(old) === endpointOf(change) && old.role !== 'learner')
    return swap(register, old, learner, view);
  // A member that does not vote yet is replaced at once.
  if (old.role === 'learner')
    return {
      members: [...members.filter((each) => each !== old), { ...old, ...learner }],
      nextNumber: nextNumber + 1,
    };
  return { members: [...members, { ...learner, replaces: change.node }], nextNumber: nextNumber + 1 };
}

/**
 * Checks a request to replace a node by `known`, which is a member already. Returns the number of the node to
 * be replaced, if both would remain members; else null. Without this check the request would pass as a retry,
 * and report a replacement that never happened.
 */
function keptBeside(
  { members }: MemberRegister,
  known: RegisteredMember,
  change: AddressedChange,
): number | null {
  if (change.type !== 'replace' || known.replaces === change.node) return null;
  const old = members.find(({ number }) => number === change.node);
  return old === undefined || old === known || old.role === 'leaving' ? null : old.number;
}

/** How many voters there are once all requested changes are done. */
function finalVoterCount({ members }: MemberRegister): number {
  const stays = (wanted: number | undefined): boolean =>
    members.some(({ number, role }) => number === wanted && role === 'voter');
  return members.filter(({ role, replaces }) => role === 'voter' || (role === 'learner' && !stays(replaces)))
    .length;
}

function removal(register: MemberRegister, number: number, view: MembersView): Plan {
  const { members, nextNumber } = register;
  const member = members.find((each) => each.number === number);
  if (member === undefined) return number < nextNumber ? null : noSuchMember(register, number);
  const others = members.filter((each) => each !== member);
  if (member.role === 'learner') return { members: others, nextNumber };
  if (member.role === 'leaving') return null;
  if (!others.some(({ role }) => role === 'voter'))
    return refused(`node ${number} is the only remaining voter: add another member first`);
  const silent = missingVoters(others, view);
  if (silent !== null) return refused(`without node ${number} ${noMajority(silent)}`);
  return {
    members: members.map((each) => (each === member ? { ...each, role: 'leaving' } : each)),
    nextNumber,
  };
}

/**
 * Plans the replacement of a member by a new key at the same address, for instance after a key was lost or
 * stolen. Both cannot listen there, so the old member leaves before the new one has caught up. This is one
 * change of the register, because the new member does not vote yet.
 */
function swap(
  { members, nextNumber }: MemberRegister,
  old: RegisteredMember,
  learner: RegisteredMember,
  view: MembersView,
): Plan {
  const others = members.filter((member) => member !== old);
  if (isRunning(old, view))
    return refused(
      `node ${old.number} still runs at ${endpointOf(old)}: stop it first, or give the new one another port`,
    );
  const silent = missingVoters(others, view);
  if (silent !== null) return refused(`without node ${old.number} ${noMajority(silent)}`);
  return { members: [...others, learner], nextNumber: nextNumber + 1 };
}

function isRunning(member: RegisteredMember, view: MembersView): boolean {
  return keyOf(member) === view.self || view.hears(keyOf(member));
}

/**
 * Plans a new address for an existing member. That is refused while the member answers at its old address,
 * because nobody would reach it at the new one. Only a cluster's single voter may move while it runs, because
 * nobody else can make the change.
 */
function move(
  register: MemberRegister,
  known: RegisteredMember,
  change: AddressedChange,
  view: MembersView,
): Plan {
  const { members, nextNumber } = register;
  const voters = members.filter(votes);
  const isSingle = voters.length === 1 && votes(known);
  if (isRunning(known, view) && !(isSingle && change.type === 'replace'))
    return refused(
      `this is the key of node ${known.number}, which runs at ${endpointOf(known)}: to move it, ${wayToMove(known, voters.length)}; a new member needs a key of its own`,
    );
  const fault = addressFault(
    { members: members.filter((each) => each !== known) },
    { type: 'add', address: change.address },
  );
  if (fault !== null) return refused(fault);
  return {
    members: members.map((each) => (each === known ? { ...each, address: change.address } : each)),
    nextNumber,
  };
}

/**
 * The advice on how to move a running member. One of two voters cannot simply be stopped, because no leader
 * would remain to make the change.
 */
function wayToMove(member: RegisteredMember, voters: number): string {
  if (!votes(member) || voters > 2) return 'stop it first';
  return voters === 2 ? 'remove it, then add it again' : `replace node ${member.number} by this address`;
}

/**
 * The reason for a refusal if another member has the requested address; else null. A member that is being
 * replaced may have it: see {@link swap}.
 */
function addressFault({ members }: Pick<MemberRegister, 'members'>, change: AddressedChange): string | null {
  const replaced = change.type === 'replace' ? change.node : null;
  const other = members.find(
    (member) => endpointOf(member) === endpointOf(change) && member.number !== replaced,
  );
  if (other === undefined) return null;
  const { number } = other;
  return `node ${number} has this address, ${endpointOf(change)}, with another key: remove node ${number} first, or choose another address`;
}

/**
 * The reason to refuse a new member because of keys; null if there is none. No two members may share a part
 * of their keys, and other machines must not reach a cluster with a demo key.
 */
function keyFault({ members }: MemberRegister, change: { readonly address: string }): string | null {
  const similar = members.find((member) => shareAKey(keyOf(member), keyOf(change)));
  if (similar !== undefined)
    return `node ${similar.number} has another key, which shares a part with this one, so one of the two is mistyped. If it is that of node ${similar.number}, remove node ${similar.number}, then add this one; otherwise copy this key again`;
  const isLocal = isLoopback(parseAddress(endpointOf(change))?.host ?? '');
  if (isLocal || !members.some((member) => isDemoKey(keyOf(member)))) return null;
  return 'the cluster has a demo key, whose secret is public, so all its members must be on this machine';
}

function learnerFault({ members }: MemberRegister): string | null {
  const learners = members.filter(({ role }) => role === 'learner');
  if (learners.length < MEMBERS_MAX) return null;
  return `${learners.length} new members are catching up: wait for them, or remove one`;
}

function noSuchMember({ members }: MemberRegister, number: number): ChangeRefusal {
  const numbers = members.map((member) => member.number).join(', ');
  return { code: 'NOT_FOUND', message: `there is no node ${number}: the members are ${numbers}` };
}

function noMajority(silent: MemberList): string {
  const names = silent.map(({ number }) => `node ${number}`).join(' and ');
  const [are, them] = silent.length === 1 ? ['is', 'it'] : ['are', 'them'];
  return `no majority would answer: ${names} ${are} silent, or cannot vote yet. Start ${them}, or replace ${them} first`;
}

export function refused(message: string): ChangeRefusal {
  return { code: 'CHANGE_REFUSED', message };
}
