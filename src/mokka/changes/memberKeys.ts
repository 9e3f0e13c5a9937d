import type { ChangedCluster } from '../../api';
import type { ClusterOfFile } from '../../config/members/foundersOf';
import { keyOf } from '../../config/members/Member';
import { StartError } from '../../errors';
import type { MemberNumbers } from '../status/NodeView';

/**
 * The public keys of the members' addresses (`tcp://host:port/publicKey`), in their order.
 *
 * @throws StartError BAD_CONFIG when `self` is none of them, or a key is there twice.
 */
export function memberKeys(members: readonly string[], self: string): string[] {
  if (!members.includes(self))
    throw new StartError('BAD_CONFIG', `members must list all members and this node, ${self}, among them`);
  const keys = members.map((address) => keyOf({ address }));
  const twice = keys.find((key, at) => keys.indexOf(key) < at);
  if (twice !== undefined)
    throw new StartError('BAD_CONFIG', `members must list each member once: ${twice} stands twice`);
  return keys;
}

/**
 * The members as a node's settings list them, this node among them. A member's number is its place, unless numbers are given.
 *
 * @throws StartError BAD_CONFIG, as {@link memberKeys}
 */
export function listedMembers(
  members: readonly string[],
  self: string,
  numbers: readonly number[] = [...members.keys()],
): MemberNumbers {
  const keys = memberKeys(members, self);
  return { keys, numberOf: (publicKey) => numbers[keys.indexOf(publicKey)] ?? -1 };
}

/**
 * The members of a node whose settings list none, as in 0.1.0. The node has its own number. The peers get the other numbers
 * in the order in which they join. Example: node 1 joins A, then B, then C. A is 0, B is 2 and C is 3.
 *
 * @param peers by public key, in that order.
 * @throws StartError BAD_CONFIG when `index` is no number of a member.
 */
export function joinedMembers(
  index: unknown,
  self: string,
  peers: ReadonlyMap<string, unknown>,
): MemberNumbers {
  if (typeof index !== 'number' || !Number.isSafeInteger(index) || index < 0)
    throw new StartError(
      'BAD_CONFIG',
      'a node needs `members`, the addresses of all members, or `index`, its own number from 0',
    );
  const numberOf = (publicKey: string): number => {
    if (publicKey === self) return index;
    const place = [...peers.keys()].indexOf(publicKey);
    return place >= index ? place + 1 : place;
  };
  return {
    get keys() {
      return [self, ...peers.keys()].sort((a, b) => numberOf(a) - numberOf(b));
    },
    numberOf,
  };
}

/**
 * `changed` for a program that does not pass it, as none did before 0.3.0. It is that of the store's cluster.json.
 *
 * @param listed the program's members. If one of them is not in the file, the file does not count.
 */
export function changedOf(
  file: ClusterOfFile | null | undefined,
  listed: readonly string[] = [],
): ChangedCluster | null {
  if (!file?.changed) return null;
  const { members, changed } = file;
  const keys = members.map(({ publicKey }) => publicKey);
  const numbers = listed.flatMap((address) => changed.numbers[keys.indexOf(keyOf({ address }))] ?? []);
  return numbers.length === listed.length ? { ...changed, numbers } : null;
}
