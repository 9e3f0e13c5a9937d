import { z } from 'zod';
import { MEMBERS_MAX, MEMBERS_LISTED_MAX } from '../limits/config';

const wholeNumber = z.int().min(0);

/** The schema of a member's address: `tcp://host:port/publicKey`. */
export const memberAddress = z.string().regex(/^tcp:\/\/[^/]{1,264}\/[0-9a-f]{130}$/);

const registeredMember = z.strictObject({
  /** The member's INDEX. A number is never used again, even after its member was removed. */
  number: wholeNumber,
  address: memberAddress,
  /**
   * - `voter`: votes, and counts towards a commit.
   * - `learner`: receives the log, and becomes a voter when it has caught up.
   * - `leaving`: a voter that the leader removes as soon as possible.
   */
  role: z.enum(['voter', 'learner', 'leaving']),
  /** The number of the member that this one replaces. Only a learner has it. */
  replaces: wholeNumber.optional(),
});

/**
 * The members of the cluster since they first changed. Every node saves this register beside its log. Of two
 * registers the one with the higher term is newer, and in one term the one with the higher version.
 */
export const memberRegister = z.strictObject({
  /** The term of the leader that last wrote the register. */
  term: wholeNumber.min(1),
  /** Counts the changes of members. */
  version: wholeNumber,
  members: z.array(registeredMember).min(1).max(MEMBERS_LISTED_MAX),
  /** The number that the next new member will get. */
  nextNumber: wholeNumber,
  /**
   * Public keys of the members whose votes could elect the leader of `term`. The proof of its election is
   * checked against these keys.
   */
  electors: z
    .array(z.string().regex(/^[0-9a-f]{130}$/))
    .min(1)
    .max(MEMBERS_MAX),
});

export type MemberRegister = z.infer<typeof memberRegister>;
export type RegisteredMember = z.infer<typeof registeredMember>;

/** The fields that identify a register of members, and show which of two is newer. */
export type RegisterVersion = Pick<MemberRegister, 'term' | 'version'>;

/** The lowest cluster level at which a store saves a register of members. */
export const REGISTER_LEVEL = 1;

export const NO_REGISTER: RegisterVersion = { term: 0, version: 0 };

/**
 * Compares two versions. Negative: the first one is older; 0: they are the same; positive: the first one is
 * newer.
 */
export function compareRegisters(one: RegisterVersion, other: RegisterVersion): number {
  return one.term - other.term || one.version - other.version;
}
