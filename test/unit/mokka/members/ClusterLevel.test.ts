import {
  CHANGING_MEMBERS,
  ClusterLevel,
  highestLevel,
  lowestVersionAt,
  TRANSACTIONS,
  type LevelRefusal,
} from '../../../../src/mokka/members/ClusterLevel';
import { PacketType, type ElectionPacket } from '../../../../src/mokka/messages/ElectionPacket';
import { MemoryLogStore } from '../../../../src/storage/MemoryLogStore';
import { votersOf } from '../replication/votersOf';

const PEERS = ['b', 'c', 'd', 'e'];
const TERM = 3;

/** The level of node a in a cluster of five. */
class Member {
  readonly store = new MemoryLogStore();
  readonly versions = new Map<string, number | null>(PEERS.map((peer) => [peer, 8]));
  readonly node = { role: 'leader' as 'leader' | 'follower', term: TERM };
  /** The saved level whenever the links were to be looked through. */
  readonly raisedTo: number[] = [];
  readonly results: (LevelRefusal | null)[] = [];
  readonly members: ReturnType<typeof votersOf>;
  readonly level: ClusterLevel;

  constructor(membership: 'none' | 'voter' = 'voter', peers = PEERS) {
    if (membership === 'voter') this.store.setMembership('voter');
    this.members = votersOf(peers);
    this.level = new ClusterLevel({
      store: this.store,
      members: this.members,
      protocolVersionOf: (peer) => this.versions.get(peer) ?? null,
      node: this.node,
      onRaised: () => this.raisedTo.push(this.store.level),
    });
    for (const peer of peers) this.hear(peer, 0);
  }

  use(): void {
    this.level.use(CHANGING_MEMBERS, (refusal) => this.results.push(refusal));
  }

  hear(
    from: string,
    level: number,
    {
      term = TERM,
      votes = true,
      type = PacketType.HEARD,
    }: { term?: number; votes?: boolean; type?: number } = {},
  ): void {
    const data = { lastTerm: 0, lastPosition: 0, votes, writeMs: 0, level: level === 0 ? undefined : level };
    this.level.heard({ publicKey: from, type, term, data } as ElectionPacket);
  }
}

test('a feature is used once a quorum has saved its level, this leader included', () => {
  const leader = new Member();
  leader.use();
  expect([leader.store.level, leader.raisedTo]).toEqual([1, [1]]);
  leader.hear('b', 1);
  leader.hear('b', 1);
  leader.hear('c', 0);
  expect(leader.results).toEqual([]);
  leader.hear('d', 1);
  expect(leader.results).toEqual([null]);
  leader.use();
  expect([leader.results, leader.raisedTo]).toEqual([[null, null], [1]]);
});

test('a use that waits for the only follower ends when that follower is removed', () => {
  const leader = new Member('voter', ['b']);
  leader.use();
  leader.level.membersChanged();
  expect(leader.results).toEqual([]);
  Object.assign(leader.members, votersOf([]));
  leader.level.membersChanged();
  expect(leader.results).toEqual([null]);
});

test('a member that may not vote does not count, nor an answer of a later term', () => {
  const leader = new Member();
  leader.use();
  leader.hear('b', 1);
  leader.hear('c', 1, { votes: false });
  leader.hear('d', 1, { term: TERM + 1 });
  leader.hear('e', 1, { type: PacketType.PRE_VOTED });
  expect(leader.results).toEqual([]);
});

test('a member that has lost its disk counts no more', () => {
  const leader = new Member();
  leader.use();
  leader.hear('b', 1);
  leader.hear('b', 0, { votes: false });
  leader.hear('c', 1);
  expect(leader.results).toEqual([]);
  leader.hear('d', 1);
  expect(leader.results).toEqual([null]);
});

test('in a cluster of four, three members must be there and have the level', () => {
  const [lonely, leader] = [0, 1].map(() => new Member('voter', ['b', 'c', 'd'])) as [Member, Member];
  for (const peer of ['b', 'c']) lonely.versions.set(peer, null);
  lonely.use();
  expect(lonely.results).toEqual([{ reason: 'no leader' }]);
  leader.use();
  leader.hear('b', 1);
  expect(leader.results).toEqual([]);
  leader.hear('c', 1);
  expect(leader.results).toEqual([null]);
});

test('a member that runs an earlier release prevents the first use, and nothing is saved', () => {
  const leader = new Member();
  leader.versions.set('c', 7);
  leader.use();
  expect(leader.results).toEqual([{ reason: 'outdated', members: ['c'] }]);
  expect(leader.store.level).toBe(0);
});

test('the level does not rise while the linked members have lost their disks', () => {
  const leader = new Member();
  for (const peer of ['b', 'c', 'd']) leader.hear(peer, 0, { votes: false });
  leader.use();
  expect([leader.results, leader.store.level]).toEqual([[{ reason: 'no leader' }], 0]);
});

test('a member that is away does not prevent the first use', () => {
  const leader = new Member();
  leader.versions.set('b', null);
  leader.versions.set('c', null);
  leader.use();
  leader.hear('d', 1);
  leader.hear('e', 1);
  expect(leader.results).toEqual([null]);
});

test('without a quorum, or on a follower, nothing is saved', () => {
  const leader = new Member();
  for (const peer of ['b', 'c', 'd']) leader.versions.set(peer, null);
  leader.use();
  const follower = new Member();
  follower.node.role = 'follower';
  follower.use();
  for (const { results, store } of [leader, follower])
    expect([results, store.level]).toEqual([[{ reason: 'no leader' }], 0]);
});

test('a use ends with the leadership, and reports of that term count no more', () => {
  const leader = new Member();
  leader.use();
  leader.hear('b', 1);
  leader.node.role = 'follower';
  leader.level.follow();
  expect(leader.results).toEqual([{ reason: 'no leader' }]);
  Object.assign(leader.node, { role: 'leader', term: TERM + 2 });
  for (const peer of ['d', 'e']) leader.hear(peer, 0, { term: TERM + 2 });
  leader.use();
  leader.hear('c', 1, { term: TERM + 2 });
  expect(leader.results).toHaveLength(1);
  leader.hear('b', 1, { term: TERM + 2 });
  expect(leader.results).toEqual([{ reason: 'no leader' }, null]);
});

test('an answer that comes after the leadership has ended completes no quorum', () => {
  const leader = new Member();
  leader.use();
  leader.hear('b', 1);
  leader.node.role = 'follower';
  leader.hear('c', 1);
  expect(leader.results).toEqual([{ reason: 'no leader' }]);
});

test('a node saves a higher level of any packet, and never a lower one', () => {
  const follower = new Member();
  follower.node.role = 'follower';
  follower.hear('b', 1, { type: PacketType.VOTED });
  follower.hear('c', 0);
  expect([follower.store.level, follower.raisedTo]).toEqual([1, [1]]);
});

test('a level of a later release is not saved: this node cannot follow', () => {
  const follower = new Member();
  follower.hear('b', highestLevel() + 1);
  expect(follower.store.level).toBe(0);
});

test('a member that has not joined saves the level only once it has joined', () => {
  const newcomer = new Member('none');
  newcomer.hear('b', 1);
  expect(newcomer.store.level).toBe(0);
  newcomer.store.setMembership('rejoining');
  newcomer.level.joined();
  expect(newcomer.store.level).toBe(1);
});

test('a level that the log has saved closes the links of earlier releases with the next packet', () => {
  const follower = new Member();
  follower.store.setLevel(2);
  follower.hear('b', 2);
  follower.hear('b', 2);
  expect(follower.raisedTo).toEqual([2]);
});

test('a store that cannot keep pairs does not save their level: its node stops', () => {
  const follower = new Member();
  Object.assign(follower.store, { pairs: undefined });
  follower.hear('b', 1);
  expect(() => follower.hear('b', 2)).toThrow(
    'the cluster has pairs, and the store in memory cannot keep them',
  );
  expect(follower.store.level).toBe(1);
});

test('data of the highest known level are opened, and those of a higher one refused', () => {
  const { store } = new Member();
  const start = (): ClusterLevel =>
    new ClusterLevel({
      store,
      members: votersOf(PEERS),
      protocolVersionOf: () => null,
      node: { role: 'follower', term: TERM },
      onRaised: () => undefined,
    });
  store.setLevel(5);
  expect(start().level).toBe(5);
  store.setLevel(6);
  expect(start).toThrow('run the release that the other nodes run');
});

test('a level needs the protocol version of its last feature, and never less than the lowest one', () => {
  const next = jest.replaceProperty(TRANSACTIONS, 'protocolVersion', 12);
  expect([0, 1, 2, 3].map(lowestVersionAt)).toEqual([11, 11, 11, 12]);
  next.restore();
});
