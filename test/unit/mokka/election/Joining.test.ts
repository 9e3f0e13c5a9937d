import { ProtocolError } from '../../../../src/shared/errors';
import { FORM_LISTEN_HEARTBEATS, FORM_LISTEN_MS, TERMS_AHEAD_MAX } from '../../../../src/limits/election';
import { STRANGER_CALL_MS, Joining, Strangers } from '../../../../src/mokka/election/Joining';
import { Ballot } from '../../../../src/mokka/election/Ballot';
import { ElectionTimer } from '../../../../src/mokka/election/ElectionTimer';
import { PacketType } from '../../../../src/mokka/messages/ElectionPacket';
import { MemoryLogStore } from '../../../../src/storage/MemoryLogStore';
import { HEAD, HEARTBEAT, INCARNATION, NOW, OF_SENDER, partsOf, StandInNode, TIMEOUT } from './electionParts';

/** This member is `m`, of three, and has no place in the cluster yet. */

let store: MemoryLogStore;
let node: StandInNode;
let timer: ElectionTimer;
let joining: Joining;
let strangers: Strangers;
let now: number;

beforeEach(() => start(new MemoryLogStore()));

function start(opened: MemoryLogStore): void {
  store = opened;
  now = NOW;
  strangers = new Strangers({ now: () => now });
  node = new StandInNode(store);
  const parts = partsOf(node, store);
  timer = new ElectionTimer(parts.timing, parts.writeTimes, parts.random);
  timer.reset(NOW);
  joining = new Joining(parts, new Ballot(store, 'm'), timer, strangers);
}

/** Another has answered: it has no log, and is in term 3, unless `said` is something else. */
function answered(from: string, round: number, said: Partial<typeof ANSWER> = {}): void {
  const { term, ...data } = { ...ANSWER, ...said };
  const packet = { ...HEAD, term, publicKey: from, data: { ...OF_SENDER, leader: null, ...data, round } };
  joining.count({ ...packet, type: PacketType.HELLO_ANSWER });
}
const ANSWER = { term: 3, lastTerm: 0, lastPosition: 0, incarnation: INCARNATION };

/** All have answered both rounds. */
function form(): void {
  for (const round of [1, 2]) for (const peer of node.peers) answered(peer, round);
}

test('a node that has not joined sends a hello to all, once a heartbeat', () => {
  for (const ms of [0, HEARTBEAT - 1, HEARTBEAT]) joining.tick(NOW + ms);
  const hello = { type: PacketType.HELLO, data: { incarnation: INCARNATION, round: 1, termAtLeast: 0 } };
  const once = node.peers.map((to) => ({ to, ...hello }));
  expect(node.sent).toEqual([...once, ...once]);
});

test('a node lists the members that have not answered, and none once it has joined', () => {
  expect(joining.missingMembers).toEqual(['a', 'z']);
  answered('a', 1);
  expect(joining.missingMembers).toEqual(['z']);
  store.setMembership('voter');
  expect(joining.missingMembers).toEqual([]);
});

test('an answer to an earlier process of this member is ignored', () => {
  answered('a', 1, { incarnation: '1'.repeat(16), lastPosition: 9 });
  expect([store.membership, joining.missingMembers]).toEqual(['none', ['a', 'z']]);
});

test('a node rejoins a cluster that has a log, whatever the term', () => {
  answered('a', 1, { term: TERMS_AHEAD_MAX, lastTerm: 1, lastPosition: 1 });
  expect(store.membership).toBe('rejoining');
});

test.each([
  [TERMS_AHEAD_MAX - 1, false],
  [TERMS_AHEAD_MAX, true],
])('a member without a log that claims term %i is at fault: %s', (term, isLie) => {
  if (isLie) expect(() => answered('a', 1, { term })).toThrow(ProtocolError);
  else answered('a', 1, { term });
});

describe('the cluster forms', () => {
  test('once all have answered twice: this member votes, and not in a term that it may have voted in', () => {
    form();
    expect(store.membership).toBe('voter');
    expect(store.hardState).toEqual({ term: 3, votedFor: 'm' });
    expect(node.followed).toEqual([3]);
  });

  test('and it begins no election for a heartbeat, in which the others form it too', () => {
    timer.expire(NOW);
    form();
    expect(timer.hasExpired(null, NOW + HEARTBEAT - 1)).toBe(false);
    expect(timer.hasExpired(null, NOW + HEARTBEAT)).toBe(true);
  });

  test('and its election begins no earlier than the timer had planned', () => {
    form();
    expect(timer.hasExpired(null, NOW + TIMEOUT - 1)).toBe(false);
  });

  test('at once if it has one member', () => {
    node.peers = [];
    joining.tick(NOW);
    expect(store.membership).toBe('voter');
  });
});

describe('a member that waits for readmission', () => {
  test('sends hellos without a round or a term, to find the leader', () => {
    joining.findLeader();
    const data = { incarnation: INCARNATION, round: 0, termAtLeast: 0 };
    expect(node.sent).toEqual(node.peers.map((to) => ({ to, type: PacketType.HELLO, data })));
  });

  test.each(['voter', 'rejoining'] as const)(
    'or has joined keeps its membership, whatever answers come: %s',
    (membership) => {
      store.setMembership(membership);
      answered('a', 1, { lastTerm: 1, lastPosition: 1 });
      form();
      expect([store.membership, store.hardState.term]).toEqual([membership, 0]);
    },
  );
});

/** Whether it answers the second round of another founder. */
function letsOthersForm(): boolean {
  return answersHello(2);
}

function answersHello(round: number): boolean {
  const data = { ...OF_SENDER, ...ANSWER, round, termAtLeast: 0 };
  node.sent.length = 0;
  joining.answer({ ...HEAD, type: PacketType.HELLO, term: 0, publicKey: 'a', data });
  return node.sent.length > 0;
}

test('a node of a cluster.json listens before it forms, and time in which it did not run does not count', () => {
  start(Object.assign(new MemoryLogStore(), { clusterFile: { members: [] } }));
  form();
  for (let beat = 0; beat < FORM_LISTEN_MS / HEARTBEAT + FORM_LISTEN_HEARTBEATS; beat++) {
    expect(letsOthersForm()).toBe(false);
    joining.tick((now += FORM_LISTEN_MS));
    expect(store.membership).toBe('none');
  }
  joining.tick(now + HEARTBEAT);
  expect([store.membership, letsOthersForm()]).toEqual(['voter', true]);
});

test('no cluster forms until a stranger has stopped calling, and a later call changes nothing', () => {
  strangers.called(false);
  form();
  joining.tick((now += STRANGER_CALL_MS - 1));
  expect([store.membership, letsOthersForm()]).toEqual(['none', false]);
  joining.tick((now += HEARTBEAT));
  strangers.called(false);
  expect([store.membership, letsOthersForm()]).toEqual(['voter', true]);
});

test('a node that listens, and that a stranger calls, rejoins a member with a log at once', () => {
  start(Object.assign(new MemoryLogStore(), { clusterFile: { members: [] } }));
  strangers.called(false);
  answered('a', 1, { lastTerm: 3, lastPosition: 1 });
  expect([store.membership, letsOthersForm()]).toEqual(['rejoining', true]);
});

test('a node that listens answers the first round of hellos, and not the second', () => {
  start(Object.assign(new MemoryLogStore(), { clusterFile: { members: [] } }));
  expect([1, 2].map(answersHello)).toEqual([true, false]);
});

test('a node that has met a formed cluster listens no longer', () => {
  start(Object.assign(new MemoryLogStore(), { clusterFile: { members: [] } }));
  expect(joining.isListening).toBe(true);
  joining.meetCluster();
  expect(joining.isListening).toBe(false);
});
