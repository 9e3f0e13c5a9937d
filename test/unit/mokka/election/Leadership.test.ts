import { IDLE_AFTER_MS, Leadership } from '../../../../src/mokka/election/Leadership';
import type { Outbox } from '../../../../src/mokka/context';
import { PacketType } from '../../../../src/mokka/messages/ElectionPacket';
import { MemoryLogStore } from '../../../../src/storage/MemoryLogStore';
import { HEAD, HEARTBEAT, INCARNATION, NOW, OF_SENDER, partsOf, StandInNode } from './electionParts';

/** This member leads, one of three. */

let node: StandInNode;
let leadership: Leadership;

beforeEach(() => {
  const store = new MemoryLogStore();
  node = new StandInNode(store);
  node.role = 'leader';
  leadership = new Leadership(partsOf(node, store), NOW);
  leadership.sendHeartbeats(NOW);
});

/** The rounds that were begun, each of a heartbeat to both. */
function rounds(): number[] {
  const all = node.sent.map(({ type, data }) => {
    expect(type).toBe(PacketType.HEARTBEAT);
    return (data as { round: number }).round;
  });
  return all.filter((round, at) => all.indexOf(round) === at);
}

function answered(from: string, round: number): void {
  const data = { ...OF_SENDER, lastTerm: 0, lastPosition: 0, round, incarnation: INCARNATION, voter: true };
  leadership.heard({ ...HEAD, type: PacketType.HEARD, term: 0, publicKey: from, data }, NOW);
}

test('a heartbeat goes to all, and the next one a heartbeat after the last', () => {
  leadership.tick(NOW + HEARTBEAT - 1);
  expect(rounds()).toEqual([1]);
  leadership.tick(NOW + HEARTBEAT);
  expect(rounds()).toEqual([1, 2]);
  expect(node.sent.map(({ to }) => to)).toEqual(['a', 'z', 'a', 'z']);
});

describe('a confirmation', () => {
  let asked: string[];
  let confirmed: string[];
  const confirm = (name: string): void =>
    leadership.confirm((leads) => confirmed.push(`${name} ${leads}`), null, NOW);

  beforeEach(() => {
    [asked, confirmed] = [[], []];
    const outbox: Outbox = {
      send: (to, message) => message.type === 'askTerm' && asked.push(`${to} ${message.round}`),
      supports: () => true,
    };
    leadership = new Leadership({ ...partsOf(node, new MemoryLogStore()), outbox }, NOW);
    leadership.sendHeartbeats(NOW);
    answered('z', 1);
    answered('a', 1);
  });

  test('asks the follower that answered first; one that comes meanwhile begins the next round after the answer', () => {
    confirm('first');
    confirm('second');
    expect(asked).toEqual(['z 2']);
    answered('z', 2);
    expect([confirmed, asked]).toEqual([['first true'], ['z 2', 'z 3']]);
    answered('z', 3);
    expect([confirmed, asked]).toEqual([
      ['first true', 'second true'],
      ['z 2', 'z 3'],
    ]);
    expect(rounds()).toEqual([1]);
  });

  test('that waits for a whole tick asks all followers, once; the next one asks the follower that answered', () => {
    confirm('first');
    const counts = [1, 2, 3].map((ms) => {
      leadership.tick(NOW + ms);
      return asked.length;
    });
    expect(counts).toEqual([1, 3, 3]);
    answered('a', 3);
    confirm('second');
    expect([confirmed, asked]).toEqual([['first true'], ['z 2', 'a 3', 'z 3', 'a 4']]);
  });
});

test.each([
  ['a pause when it is idle', IDLE_AFTER_MS, ['a', 'z'], 4, HEARTBEAT],
  ['no pause before it is idle', IDLE_AFTER_MS - 1, ['a', 'z'], 4, undefined],
  ['no pause if one follower has not answered', IDLE_AFTER_MS, ['a'], 4, undefined],
  ['no pause if the election timeout is short', IDLE_AFTER_MS, ['a', 'z'], 3, undefined],
])('a leader announces %s', (_, idleMs, followers, heartbeats, pauseMs) => {
  const timing = { heartbeat: HEARTBEAT, electionTimeout: heartbeats * HEARTBEAT };
  leadership = new Leadership({ ...partsOf(node, new MemoryLogStore()), timing }, NOW);
  leadership.sendHeartbeats(NOW);
  for (const follower of followers) answered(follower, 1);
  leadership.sendHeartbeats(NOW + idleMs);
  expect(node.sent.at(-1)?.data).toEqual({ round: 2, pauseMs });
  expect(leadership.tickDueAt).toBe(NOW + idleMs + HEARTBEAT + (pauseMs ?? 0));
});

describe('a leader whose sync has not ended', () => {
  /** Whether it steps down after this time without a report. */
  function stepsDown(
    silentMs: number,
    { electionTimeout = 200, writeMs = 0, peers = node.peers } = {},
  ): boolean {
    const leader = Object.assign(new StandInNode(new MemoryLogStore()), { peers });
    const parts = partsOf(leader, new MemoryLogStore());
    parts.writeTimes.measured(writeMs, NOW);
    const timing = { heartbeat: HEARTBEAT, electionTimeout };
    new Leadership({ ...parts, timing, lateAppends: { silentMs: () => silentMs } }, NOW).tick(NOW);
    return leader.followed.length > 0;
  }

  test.each([
    ['two seconds', 2000, {}],
    ['an election timeout, if that is longer', 5000, { electionTimeout: 5000 }],
    ['three more writes, if its disk is always slow', 6500, { writeMs: 1500 }],
  ])('steps down after %s', (_, ms, cluster) => {
    expect([stepsDown(ms, cluster), stepsDown(ms + 1, cluster)]).toEqual([false, true]);
  });

  test('goes on if it is the only member', () => {
    expect(stepsDown(60_000, { peers: [] })).toBe(false);
  });
});
