import { distantNetwork } from '../simulator/SimulatedNetwork';
import { add } from './changes';
import { story, type Scenario } from './Scenario';

const FOUNDERS = [0, 1, 2];

describe.each([160, 220, 400])('members with a round trip of %i ms', (roundTrip) => {
  const options = {
    spares: 1,
    network: distantNetwork(roundTrip),
    settings: { heartbeat: 500, electionTimeout: 2000 },
  };
  const play = (steps: (scenario: Scenario, follower: number) => void) =>
    story(
      3,
      (scenario) => {
        scenario.wait(10_000);
        const follower = scenario.leader(FOUNDERS) === 0 ? 1 : 0;
        scenario.push(follower);
        steps(scenario, follower);
      },
      options,
    );

  test('a follower confirms a miss within three round trips', () =>
    play((scenario, follower) => {
      const askedAt = scenario.cluster.now;
      expect(scenario.get(follower, 2)).toBeNull();
      expect((scenario.cluster.now - askedAt) / 1000).toBeLessThan(3 * roundTrip);
    }));

  test('a condition that fails after a slow commit is a final refusal at a follower', () =>
    play((scenario, follower) => {
      scenario.beginPush(follower);
      const pushed = scenario.beginPushBehind(follower, 5);
      scenario.until('the refusal', () => pushed.error !== null);
      expect(pushed.error).toMatchObject({ code: 'CONDITION_FAILED', lastIndex: 2 });
    }));

  test('a commit with syncs of 150 ms waits for one append, which is not sent again', () =>
    play((scenario) => {
      scenario.slowDisks(150);
      scenario.wait(5000);
      const pushedAt = scenario.cluster.now;
      scenario.push(scenario.leader(FOUNDERS));
      expect((scenario.cluster.now - pushedAt) / 1000).toBeLessThan(roundTrip + 3 * 150);
    }));

  test('a follower trims the log and adds a member', () =>
    play((scenario, follower) => {
      scenario.trim(follower, 1);
      add(scenario, follower, 3);
      expect(scenario.push(3)).toBe(2);
    }));
});
