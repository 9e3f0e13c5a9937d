import { quorumOf } from '../../../../src/mokka/members/Members';
import type { ReplicationMembers } from '../../../../src/mokka/replication/Leader';

/** The members of a cluster whose members never changed: a leader and these peers. */
export function votersOf(peers: readonly string[]): ReplicationMembers {
  return { peers, isVoter: () => true, quorum: quorumOf(peers.length + 1) };
}
