import { QUIET_NETWORK } from '../simulator/SimulatedNetwork';
import { story, type Scenario } from './Scenario';

/**
 * A read of a log that does not exist waits for an entry that a user's follower may have answered already. Then that
 * follower and the leader die, and nobody else ever has the entry.
 */
test('a log that does not exist is not found soon after an election, whatever an earlier leader said of its log', () =>
  story(3, (scenario) => {
    const leader = scenario.leader();
    const [pusher = 0, reader = 0] = scenario.followers();
    scenario.pushMany(leader, 3);
    scenario.expectEqualLogs();
    scenario.wait(1000);
    scenario.intercept((from, _to, words) => (from === leader && words.startsWith('append') ? [] : null));
    for (let count = 0; count < 5; count++) scenario.beginPush(pusher);
    scenario.wait(20);
    scenario.beginGet(reader, 100);
    scenario.wait(20);
    scenario.crash(leader, pusher);
    scenario.intercept(() => null);
    scenario.start(pusher);
    scenario.leader([pusher, reader]);
    scenario.wait(100);
    const askedAt = scenario.cluster.now;
    expect(scenario.get(reader, 50)).toBeNull();
    expect((scenario.cluster.now - askedAt) / 1000).toBeLessThan(1000);
  }));

/** The types of the packets that one read at a node causes. It is made between two rounds of heartbeats. */
function packetsOfRead(scenario: Scenario, node: number): string[] {
  scenario.push(node);
  scenario.wait(2000);
  let types: string[] = [];
  scenario.intercept((_from, _to, words) => {
    types.push(words.split(' ')[0] ?? '');
    return null;
  });
  scenario.until('a round of heartbeats', () => types.includes('HEARD'));
  scenario.wait(10);
  types = [];
  expect(scenario.get(node, 100)).toBeNull();
  scenario.wait(30);
  return types.sort();
}

test.each([
  [3, 'the leader', ['askTerm', 'inTerm']],
  [3, 'a follower', ['confirm', 'confirmed']],
  [5, 'the leader', ['askTerm', 'askTerm', 'inTerm', 'inTerm']],
])('with %i members, one read at %s takes the messages %j', (size, place, messages) =>
  story(size, (scenario) => {
    const node = place === 'the leader' ? scenario.leader() : (scenario.followers()[0] ?? 0);
    expect(packetsOfRead(scenario, node)).toEqual(messages);
  }),
);

test('with 5 members, one read at a follower of the last quorum makes the leader ask one other', () =>
  story(5, (scenario) => {
    const [reader = 0, , ...down] = scenario.followers();
    scenario.crash(...down);
    expect(packetsOfRead(scenario, reader)).toEqual(['askTerm', 'confirm', 'confirmed', 'inTerm']);
  }));

test('a distant follower that reads have turned to is left after the next heartbeat', () =>
  story(3, (scenario) => {
    const leader = scenario.leader();
    const [near = 0, distant = 0] = scenario.followers();
    scenario.intercept((from) => (from === distant ? [6] : null));
    const readMs = (): number => {
      const askedAt = scenario.cluster.now;
      scenario.get(leader, 100);
      return (scenario.cluster.now - askedAt) / 1000;
    };
    scenario.push(leader);
    scenario.freeze(near);
    readMs();
    expect(readMs()).toBeGreaterThan(6);
    scenario.thaw(near);
    const thawedAt = scenario.cluster.now;
    while (scenario.cluster.now - thawedAt < 60_000) readMs();
    expect(Math.max(...Array.from({ length: 100 }, readMs))).toBeLessThan(6);
  }));

test.each([3, 5])('with %i members, a read at a follower that lacks the last log waits for no tick', (size) =>
  story(
    size,
    (scenario) => {
      const leader = scenario.leader();
      const times: number[] = [];
      for (let count = 0; count < 5; count++)
        for (const follower of scenario.followers()) {
          const index = scenario.push(leader);
          const askedAt = scenario.cluster.now;
          expect(scenario.get(follower, index)).toBe(`v${index}`);
          times.push((scenario.cluster.now - askedAt) / 1000);
        }
      expect(Math.max(...times)).toBeLessThan(2);
    },
    { network: { ...QUIET_NETWORK, delayMin: 100, delayMax: 200 } },
  ),
);
