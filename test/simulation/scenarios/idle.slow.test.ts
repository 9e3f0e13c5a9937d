import { IDLE_AFTER_MS } from '../../../src/mokka/election/Leadership';
import { story, type Scenario } from './Scenario';

/** Counts the packets to a node that begin with these words, during some work. */
function packetsTo(
  scenario: Scenario,
  node: number,
  begin: string,
  work = () => scenario.wait(2000),
): number {
  let count = 0;
  scenario.intercept((_from, to, words) => {
    if (to === node && words.startsWith(begin)) count++;
    return null;
  });
  work();
  return count;
}

function becomeIdle(scenario: Scenario): void {
  scenario.push(scenario.leader());
  scenario.wait(2 * IDLE_AFTER_MS);
}

describe('an idle cluster', () => {
  test('ticks ten times a second on each node', () =>
    story(3, (scenario) => {
      becomeIdle(scenario);
      const elections = scenario.nodes.flatMap(
        (node) => scenario.cluster.processAt(node)?.mokka['election'] ?? [],
      );
      const ticks = elections.map((election) => jest.spyOn(election, 'tick'));
      scenario.wait(10_000);
      expect(ticks.map(({ mock }) => Math.round(mock.calls.length / 10))).toEqual([10, 10, 10]);
    }));

  test('leaves out every second heartbeat, unless a member does not answer', () =>
    story(3, (scenario) => {
      becomeIdle(scenario);
      const [follower = 0, other = 0] = scenario.followers();
      expect(packetsTo(scenario, follower, 'HEARTBEAT')).toBeLessThanOrEqual(20);
      scenario.freeze(other);
      expect(packetsTo(scenario, follower, 'HEARTBEAT')).toBeGreaterThan(35);
    }));

  test('brings a single log to all nodes within 30 ms', () =>
    story(3, (scenario) => {
      for (let round = 0; round < 5; round++) {
        becomeIdle(scenario);
        const from = scenario.cluster.now;
        scenario.push(scenario.leader());
        scenario.expectEqualLogs();
        expect((scenario.cluster.now - from) / 1000).toBeLessThan(30);
      }
    }));

  test.each([
    ['crash', 80],
    ['freeze', 270],
  ] as const)('has a new leader after a %s of the old one within %i ms on average', async (fault, ms) => {
    const seeds = 30;
    let sum = 0;
    const play = (seed: number) => (scenario: Scenario) => {
      becomeIdle(scenario);
      scenario.wait(7 * seed);
      const [from, rest] = [scenario.cluster.now, scenario.followers()];
      scenario[fault](scenario.leader());
      scenario.leader(rest);
      sum += (scenario.cluster.now - from) / 1000;
    };
    for (let seed = 1; seed <= seeds; seed++) await story(3, play(seed), { seed });
    expect(sum / seeds).toBeLessThan(ms);
  });
});

test('while logs keep coming, a follower that no commit needs gets an append every 50 ms', () =>
  story(3, (scenario) => {
    becomeIdle(scenario);
    const leader = scenario.leader();
    const pushForASecond = () => {
      for (const end = scenario.cluster.now + 1_000_000; scenario.cluster.now < end;) {
        scenario.push(leader);
        scenario.wait(5);
      }
    };
    const counts = scenario.followers().map((node) => packetsTo(scenario, node, 'append ', pushForASecond));
    expect(Math.min(...counts)).toBeGreaterThan(15);
    expect(Math.min(...counts)).toBeLessThan(25);
  }));
