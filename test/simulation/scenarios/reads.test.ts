import { QUIET_NETWORK } from '../simulator/SimulatedNetwork';
import { story, type Scenario } from './Scenario';

/**
 * A read of a log that does not exist waits for an entry that a user's follower may have answered already. Then that
 * follower and the leader die, and nobody else ever has the entry.
 */
test('a log that does not exist is not found soon after an election, whatever an earlier leader said of its log', () =>
  story(3, (it) => {
    const leader = it.leader();
    const [pusher = 0, reader = 0] = it.followers();
    it.pushMany(leader, 3);
    it.expectEqualLogs();
    it.wait(1000);
    it.intercept((from, _to, words) => (from === leader && words.startsWith('append') ? [] : null));
    for (let count = 0; count < 5; count++) it.beginPush(pusher);
    it.wait(20);
    it.beginGet(reader, 100);
    it.wait(20);
    it.crash(leader, pusher);
    it.intercept(() => null);
    it.start(pusher);
    it.leader([pusher, reader]);
    it.wait(100);
    const askedAt = it.cluster.now;
    expect(it.get(reader, 50)).toBeNull();
    expect((it.cluster.now - askedAt) / 1000).toBeLessThan(1000);
  }));

/** The types of the packets that one read at a node causes. It is made between two rounds of heartbeats. */
function packetsOfRead(it: Scenario, node: number): string[] {
  it.push(node);
  it.wait(2000);
  let types: string[] = [];
  it.intercept((_from, _to, words) => {
    types.push(words.split(' ')[0] ?? '');
    return null;
  });
  it.until('a round of heartbeats', () => types.includes('HEARD'));
  it.wait(10);
  types = [];
  expect(it.get(node, 100)).toBeNull();
  it.wait(30);
  return types.sort();
}

test.each([
  [3, 'the leader', ['askTerm', 'inTerm']],
  [3, 'a follower', ['confirm', 'confirmed']],
  [5, 'the leader', ['askTerm', 'askTerm', 'inTerm', 'inTerm']],
])('with %i members, one read at %s takes the messages %j', (size, place, messages) =>
  story(size, (it) => {
    const node = place === 'the leader' ? it.leader() : (it.followers()[0] ?? 0);
    expect(packetsOfRead(it, node)).toEqual(messages);
  }),
);

test('with 5 members, one read at a follower of the last quorum makes the leader ask one other', () =>
  story(5, (it) => {
    const [reader = 0, , ...down] = it.followers();
    it.crash(...down);
    expect(packetsOfRead(it, reader)).toEqual(['askTerm', 'confirm', 'confirmed', 'inTerm']);
  }));

test('a distant follower that reads have turned to is left after the next heartbeat', () =>
  story(3, (it) => {
    const leader = it.leader();
    const [near = 0, distant = 0] = it.followers();
    it.intercept((from) => (from === distant ? [6] : null));
    const readMs = (): number => {
      const askedAt = it.cluster.now;
      it.get(leader, 100);
      return (it.cluster.now - askedAt) / 1000;
    };
    it.push(leader);
    it.freeze(near);
    readMs();
    expect(readMs()).toBeGreaterThan(6);
    it.thaw(near);
    const thawedAt = it.cluster.now;
    while (it.cluster.now - thawedAt < 60_000) readMs();
    expect(Math.max(...Array.from({ length: 100 }, readMs))).toBeLessThan(6);
  }));

test.each([3, 5])('with %i members, a read at a follower that lacks the last log waits for no tick', (size) =>
  story(
    size,
    (it) => {
      const leader = it.leader();
      const times: number[] = [];
      for (let count = 0; count < 5; count++)
        for (const follower of it.followers()) {
          const index = it.push(leader);
          const askedAt = it.cluster.now;
          expect(it.get(follower, index)).toBe(`v${index}`);
          times.push((it.cluster.now - askedAt) / 1000);
        }
      expect(Math.max(...times)).toBeLessThan(2);
    },
    { network: { ...QUIET_NETWORK, delayMin: 100, delayMax: 200 } },
  ),
);
