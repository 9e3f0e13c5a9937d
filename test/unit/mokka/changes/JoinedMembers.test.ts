import type { ChangedCluster } from '../../../../src/api';
import { JoinedMembers } from '../../../../src/mokka/changes/JoinedMembers';
import { keyOf } from '../../../../src/config/members/Member';
import { Members } from '../../../../src/mokka/members/Members';
import type { RegisteredMember } from '../../../../src/storage/MemberRegister';
import { MemoryLogStore } from '../../../../src/storage/MemoryLogStore';

const keys = ['0a', '0b', '0c', '0d'].map((byte) => byte.repeat(65));
const addressOf = (number: number, host = 'old'): string =>
  `tcp://${host}:${2000 + number}/${keys[number] ?? ''}`;
const FOUNDERS = { size: 3, fingerprint: 'f'.repeat(64) };

/** Mokka's peers, as `join` and `leave` change them. Node 0 is this one. */
let nodes: Map<string, { address: string }>;
let members: Members;
let joined: JoinedMembers;
let nodeApi: ConstructorParameters<typeof JoinedMembers>[0]['nodeApi'];

function start(listed: readonly number[], changed: ChangedCluster | null = null, host = 'old'): void {
  nodes = new Map();
  const store = new MemoryLogStore();
  store.setMembership('voter');
  store.setLevel(1);
  const founders = (): JoinedMembers['founders'] => joined.founders;
  const [self = ''] = keys;
  members = new Members({ store, self, nodes, changed, founders });
  // JoinedMembers uses only these two methods of Mokka's class.
  nodeApi = {
    join: (address: string) =>
      void nodes.set(keyOf({ address }), { address: address.slice(0, address.lastIndexOf('/')) }),
    leave: (key: string) => void nodes.delete(key),
  } as unknown as typeof nodeApi;
  const own = { address: addressOf(0, host), publicKey: self };
  const addresses = listed.map((number) => addressOf(number, host));
  joined = new JoinedMembers({ nodeApi, nodes, self: own, members, listed: addresses, changed });
  for (const address of addresses) if (address !== own.address) nodeApi.join(address);
}

/** Adopts a register in which this node is at its first address, and the others are at new ones. */
function adopt(version: number, ...numbers: number[]): void {
  adoptAt((number) => (number === 0 ? 'old' : 'new'), version, ...numbers);
}

function adoptAt(hostOf: (number: number) => string, version: number, ...numbers: number[]): void {
  const registered = numbers.map((number): RegisteredMember => ({
    number,
    address: addressOf(number, hostOf(number)),
    role: 'voter',
  }));
  members.adopt({ term: 1, version, members: registered, nextNumber: 4, electors: keys.slice(0, 3) });
  joined.follow();
}

/** The peers as `number host`. */
function peers(): string[] {
  return [...nodes].map(
    ([key, { address }]) => `${keys.indexOf(key)} ${new URL(address.replace('tcp', 'http')).hostname}`,
  );
}

test('the founders have their positions as numbers, and name the cluster for ever', () => {
  start([0, 1, 2]);
  const name = joined.clusterName;
  expect(joined.founders).toEqual({
    members: [0, 1, 2].map((number) => ({ number, address: addressOf(number), role: 'voter' })),
    nextNumber: 3,
  });
  adopt(1, 0, 1, 3);
  expect([joined.clusterName, joined.keys.map((key) => joined.numberOf(key))]).toEqual([name, [0, 1, 3]]);
});

test('members of the register join, and removed ones stay until the next change, or if the settings list them', () => {
  start([0, 1, 2]);
  adopt(1, 0, 1, 2, 3);
  expect(peers().sort()).toEqual(['1 new', '2 new', '3 new']);
  adopt(2, 0, 1);
  expect(peers().sort()).toEqual(['1 new', '2 new', '3 new']);
  adopt(3, 0, 1);
  expect(peers().sort()).toEqual(['1 new', '2 new']);
});

test('a removed member leaves if another one has its address now, also when a program joins it again', () => {
  start([0, 1, 2]);
  const [self = '', peer = '', , other = ''] = keys;
  const place = addressOf(2, 'old').slice(0, -other.length);
  const registered = [addressOf(0), addressOf(1), `${place}${other}`];
  const voters = registered.map((address, number): RegisteredMember => ({ number, address, role: 'voter' }));
  members.adopt({ term: 1, version: 1, members: voters, nextNumber: 4, electors: [self, peer] });
  joined.follow();
  expect(peers().sort()).toEqual(['1 old', '3 old']);
  nodeApi.join(addressOf(2));
  expect(peers().sort()).toEqual(['1 old', '3 old']);
});

test('an address in a current cluster.json counts, because the whole cluster may have moved', () => {
  start([0, 1, 3], { founders: FOUNDERS, version: 5, numbers: [0, 1, 3] }, 'moved');
  adopt(5, 0, 1, 3);
  expect(peers()).toEqual(['1 moved', '3 moved']);
  expect(joined.isFileOlder).toBe(false);
  adoptAt((number) => (number === 0 ? 'moved' : 'new'), 6, 0, 1, 3);
  expect(peers()).toEqual(['1 new', '3 new']);
  expect(joined.clusterName).toBe(FOUNDERS);
});

test('an older cluster.json that moves this node has the addresses, until the cluster changes one', () => {
  start([0, 1, 3], { founders: FOUNDERS, version: 4, numbers: [0, 1, 3] }, 'moved');
  adoptAt(() => 'old', 5, 0, 1, 3);
  expect(peers()).toEqual(['1 moved', '3 moved']);
  adoptAt((number) => (number === 3 ? 'new' : 'old'), 6, 0, 1, 3);
  expect(peers()).toEqual(['1 moved', '3 new']);
});

test('a node that has not moved takes a peer’s address from its file only after it has reached the peer there', () => {
  start([0, 1, 3], { founders: FOUNDERS, version: 5, numbers: [0, 1, 3] });
  adopt(5, 0, 1, 3);
  const taken = () =>
    members.register && joined.withAddresses(members.register).members.map(({ address }) => address);
  joined.reached(keys[1] ?? '');
  expect([taken(), joined.isFileOlder]).toEqual([[addressOf(0), addressOf(1), addressOf(3, 'new')], true]);
  joined.reached(keys[3] ?? '');
  expect([taken(), joined.isFileOlder]).toEqual([[addressOf(0), addressOf(1), addressOf(3)], false]);
});

test('a single member that is moved while it runs reports its next address', () => {
  start([0]);
  adoptAt(() => 'old', 0, 0);
  adoptAt(() => 'new', 1, 0);
  expect(joined.withAddresses(joined.founders).members).toMatchObject([{ address: addressOf(0, 'new') }]);
  expect(joined.isFileOlder).toBe(true);
});

test('a member that only a newer cluster.json lists keeps the address that it took over', () => {
  start([0, 1, 3], { founders: FOUNDERS, version: 5, numbers: [0, 1, 3] });
  const [, , replaced = '', successor = ''] = keys;
  const registered = [addressOf(0), addressOf(1), addressOf(3).replace(successor, replaced)];
  const voters = registered.map((address, number): RegisteredMember => ({ number, address, role: 'voter' }));
  members.adopt({ term: 1, version: 1, members: voters, nextNumber: 3, electors: keys.slice(0, 3) });
  joined.follow();
  expect(peers().sort()).toEqual(['1 old', '3 old']);
});
