import { Ballot } from '../../../../src/mokka/election/Ballot';
import { ElectionTimer } from '../../../../src/mokka/election/ElectionTimer';
import { PreVote } from '../../../../src/mokka/election/PreVote';
import { PacketType, type PacketOf } from '../../../../src/mokka/messages/ElectionPacket';
import { MemoryLogStore } from '../../../../src/storage/MemoryLogStore';
import { buildLog, logs } from '../../../support/storage/logFixture';
import { HEAD, HEARTBEAT, NOW, OF_SENDER, partsOf, StandInNode, TIMEOUT } from './electionParts';

/** This member is `m`, of three, in term 4; its log has three entries, and it has heard no leader. */

let store: MemoryLogStore;
let node: StandInNode;
let timer: ElectionTimer;
let preVote: PreVote;

beforeEach(() => {
  store = new MemoryLogStore();
  store.setMembership('voter');
  store.append(buildLog(logs(3)), 0);
  store.saveHardState({ term: 4, votedFor: null });
  node = new StandInNode(store);
  const parts = partsOf(node, store);
  timer = new ElectionTimer(parts.timing, parts.writeTimes, parts.random);
  timer.reset(NOW);
  preVote = new PreVote(parts, new Ballot(store, 'm'), timer);
});

/** Whether it agrees with one that asks, whose log ends like its own unless `log` says else. */
function agreesWith(from: string, { now = NOW, term = 4, lastTerm = 1, lastPosition = 3 } = {}): boolean {
  const data = { ...OF_SENDER, round: 1, lastTerm, lastPosition };
  const packet: PacketOf<typeof PacketType.PRE_VOTE> = {
    ...HEAD,
    type: PacketType.PRE_VOTE,
    term,
    publicKey: from,
    data,
  };
  preVote.answer(packet, now);
  const answer = node.sent.at(-1);
  expect(answer).toMatchObject({ to: from, type: PacketType.PRE_VOTED });
  const vote = answer?.data as { agrees: boolean };
  return vote.agrees;
}

function answered(from: string, sender = {}): void {
  const data = {
    ...OF_SENDER,
    ...sender,
    leader: null,
    round: 1,
    agrees: true,
    lastTerm: 1,
    lastPosition: 3,
  };
  preVote.count({ ...HEAD, type: PacketType.PRE_VOTED, term: 4, publicKey: from, data });
}

test('a pre-vote is granted to a candidate of the same or a later term whose log is as long', () => {
  expect(agreesWith('a')).toBe(true);
  expect(agreesWith('a', { term: 9 })).toBe(true);
});

test('a pre-vote is refused to a candidate of an earlier term', () => {
  expect(agreesWith('a', { term: 3 })).toBe(false);
});

test('a leader grants no pre-vote', () => {
  node.role = 'leader';
  expect(agreesWith('a')).toBe(false);
});

test('a member that lost its disk grants no pre-vote', () => {
  store.setMembership('rejoining');
  expect(agreesWith('a')).toBe(false);
});

test('a member that grants a pre-vote lets the candidate go first for two heartbeats, and ends its own round', () => {
  preVote.begin(NOW);
  const late = NOW + TIMEOUT;
  expect(timer.hasExpired(null, late)).toBe(true);
  expect(agreesWith('a', { now: late })).toBe(true);
  answered('a');
  expect(preVote.isWon).toBe(false);
  expect(timer.hasExpired(null, late + 2 * HEARTBEAT - 1)).toBe(false);
  expect(timer.hasExpired(null, late + 2 * HEARTBEAT)).toBe(true);
});

test('a member refuses a candidate whose log is behind, and begins an election itself at once', () => {
  expect(agreesWith('a', { lastPosition: 2 })).toBe(false);
  expect(timer.hasExpired(null, NOW)).toBe(true);
});

test('a member whose own round is running begins no other for a candidate that is behind', () => {
  preVote.begin(NOW);
  expect(agreesWith('a', { lastPosition: 2 })).toBe(false);
  expect(timer.hasExpired(null, NOW)).toBe(false);
});

test('a member begins no election for a candidate that it would refuse for another reason too', () => {
  expect(agreesWith('a', { term: 3, lastPosition: 2 })).toBe(false);
  expect(timer.hasExpired(null, NOW)).toBe(false);
});

describe('of two pre-votes within a heartbeat, that of the lower key goes first', () => {
  beforeEach(() => preVote.begin(NOW));

  test.each([
    [HEARTBEAT, false],
    [HEARTBEAT + 1, true],
  ])('the other candidate comes %i ms later, and is granted: %s', (ms, agrees) => {
    expect(agreesWith('z', { now: NOW + ms })).toBe(agrees);
  });

  test('the time of this member’s own write does not count towards that heartbeat', () => {
    preVote.wrote(300);
    expect(agreesWith('z', { now: NOW + 300 + HEARTBEAT })).toBe(false);
  });
});

test('one answer wins a pre-vote among three members, and no answer counts after the round has ended', () => {
  preVote.begin(NOW);
  expect(preVote.isWon).toBe(false);
  answered('a');
  expect(preVote.isWon).toBe(true);
  preVote.end();
  answered('z');
  expect(preVote.isWon).toBe(false);
});

test('the agreement of a member that lost its disk wins no round', () => {
  preVote.begin(NOW);
  answered('a', { votes: false });
  expect(preVote.isWon).toBe(false);
});
