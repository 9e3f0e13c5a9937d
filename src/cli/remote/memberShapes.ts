/** Validators for the HTTP responses that only command-line programs request: status and members. */
import type { ClusterMember, ClusterMembers, MemberStatus } from '../../api';
import { flag, listOf, nullable, number, objectOf, optional, text, whole, word } from '../../shared/shapes';
import type { ClusterStatus } from '../../prompt/commands/Command';

const MEMBER = {
  node: whole,
  address: text,
  reachable: flag,
  behind: nullable(whole),
  loadsPairs: optional(flag),
  version: optional(nullable(text)),
};

export const isStatus = objectOf<ClusterStatus>({
  members: listOf(
    objectOf<MemberStatus>({
      ...MEMBER,
      role: word(),
      reason: optional(text),
      erasing: optional(word()),
      clockOffset: nullable(number),
    }),
  ),
  level: optional(whole),
  consumerProblem: optional(text),
});

export const isMembers = objectOf<ClusterMembers>({
  members: listOf(
    objectOf<ClusterMember>({ ...MEMBER, role: word(), replaces: nullable(whole), leads: flag }),
  ),
  version: whole,
  waitsFor: nullable(text),
  founders: objectOf<ClusterMembers['founders']>({ size: whole, fingerprint: text }),
});
