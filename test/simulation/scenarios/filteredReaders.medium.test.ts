import type { PageFollowOptions } from '../../../src/api';
import { READERS_REPORT_VALID_MS } from '../../../src/limits/replication';
import { FilterIndex } from '../../../src/mokka/requests/FilterIndex';
import { story, type Scenario } from './Scenario';

afterEach(() => jest.restoreAllMocks());

/** Begins a reader at each follower, by default far ahead, and waits until the leader knows of them. */
function followAtFollowers(scenario: Scenario, options: PageFollowOptions): void {
  for (const node of scenario.followers())
    scenario.cluster
      .processAt(node)
      ?.mokka.storedLogs.follow({ from: 1000, ...options })
      .next()
      // It ends with its node.
      .catch(() => null);
  scenario.wait(200);
}

/** How many followers the leader tells at once that a put is committed. */
function commitMessagesOf(scenario: Scenario, key: string): number {
  const receivers = new Set<number>();
  scenario.intercept((_from, to, words) => {
    if (words.startsWith('commit ')) receivers.add(to);
    return null;
  });
  scenario.expectAnswered(scenario.beginPut(scenario.leader(), key));
  scenario.wait(100);
  return receivers.size;
}

test.each([{ key: 'user/1/name' }, { keyPrefix: 'user/1/' }])(
  'followers whose readers have %j are served at once only for a matching put, and a while after it',
  (keys) =>
    story(3, (scenario) => {
      scenario.expectAnswered(scenario.beginPut(scenario.leader(), 'first'));
      followAtFollowers(scenario, keys);
      expect(commitMessagesOf(scenario, 'user/17/name')).toBe(0);
      expect(commitMessagesOf(scenario, 'user/1/name')).toBe(2);
      scenario.wait(READERS_REPORT_VALID_MS);
      expect(commitMessagesOf(scenario, 'user/17/name')).toBe(0);
      expect(commitMessagesOf(scenario, 'user/1/name')).toBe(2);
    }),
);

test('followers that also have a reader of all logs are served at once for every put', () =>
  story(3, (scenario) => {
    scenario.expectAnswered(scenario.beginPut(scenario.leader(), 'first'));
    followAtFollowers(scenario, { key: 'rare' });
    followAtFollowers(scenario, {});
    expect(commitMessagesOf(scenario, 'other')).toBe(2);
  }));

test('followers whose readers are quiet get the logs that are trimmed at once, so no reader is overtaken', () =>
  story(3, (scenario) => {
    const positions: number[] = [];
    followAtFollowers(scenario, { key: 'rare', from: 1, onSkip: (next) => positions.push(next) });
    for (let count = 0; count < 5; count++) scenario.push(scenario.leader());
    scenario.trim(scenario.leader(), 5);
    scenario.wait(200);
    expect(positions).toEqual([6, 6]);
  }));

test('a node trims no log that it has yet to look up for its readers', () =>
  story(3, (scenario) => {
    const floors: number[] = [];
    followAtFollowers(scenario, { key: 'rare', from: 1, onTrim: (floor) => floors.push(floor) });
    scenario.pushMany(scenario.leader(), 2);
    scenario.wait(200);
    const step = jest.spyOn(FilterIndex.prototype, 'step').mockReturnValue();
    scenario.pushMany(scenario.leader(), 3);
    scenario.trim(scenario.leader(), 5);
    scenario.wait(1000);
    expect(floors).not.toContain(5);
    step.mockRestore();
    scenario.push(scenario.leader());
    scenario.wait(1000);
    expect(floors.slice(-2)).toEqual([5, 5]);
  }));
