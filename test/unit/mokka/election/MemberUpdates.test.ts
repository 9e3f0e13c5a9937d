import { MemberUpdates } from '../../../../src/mokka/election/MemberUpdates';
import { PacketType, type ElectionPacket } from '../../../../src/mokka/messages/ElectionPacket';
import { MemoryLogStore } from '../../../../src/storage/MemoryLogStore';
import { HEAD, OF_SENDER, partsOf, StandInNode } from './electionParts';

describe('a node whose store cannot save a register', () => {
  const OF_A = { ...HEAD, term: 1, publicKey: 'a' };
  const SENDER = { ...OF_SENDER, lastTerm: 0, lastPosition: 0 };
  let store: MemoryLogStore;
  let updates: MemberUpdates;

  beforeEach(() => {
    store = new MemoryLogStore();
    store.setMembership('voter');
    store.saveHardState({ term: 1, votedFor: null });
    Object.assign(store, { setMemberRegister: undefined });
    updates = new MemberUpdates(partsOf(new StandInNode(store), store));
  });

  test('reports that only once a member has a register', () => {
    const hear = (said: object): boolean => {
      const data = { ...SENDER, round: 1, ...said };
      const packet: ElectionPacket = { ...OF_A, type: PacketType.HEARTBEAT, data };
      updates.heard(packet);
      return updates.lacksRegister;
    };
    expect([hear({}), hear({ members: [1, 1] })]).toEqual([false, true]);
  });

  test('ignores a register that it is sent, and does not fail', () => {
    const register = { term: 1, version: 1, members: [], nextNumber: 3, electors: [] };
    updates.receive({ ...OF_A, type: PacketType.MEMBERS, data: { ...SENDER, register } });
    expect(store.memberRegister).toBeNull();
  });
});
