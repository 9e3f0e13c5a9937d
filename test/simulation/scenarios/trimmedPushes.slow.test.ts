import { story, type Scenario } from './Scenario';

const NAMED = { session: '00000000000000aa', nonce: 1 };

/** The log of each node begins after the first two logs, of which one was pushed with a name. */
function trimmed(scenario: Scenario): number {
  const leader = scenario.leader();
  const [pusher = 0] = scenario.followers();
  expect(scenario.push(pusher, NAMED, 'once')).toBe(1);
  scenario.pushMany(leader, 3);
  scenario.trim(leader, 2);
  return leader;
}

function expectOnce(scenario: Scenario, node: number): void {
  expect(scenario.push(node, NAMED, 'once')).toBe(1);
  expect(scenario.logs.filter((value) => value === 'once')).toHaveLength(1);
}

describe('a push whose log was trimmed is stored once', () => {
  test('when it is tried again at another node', () =>
    story(3, (scenario) => {
      trimmed(scenario);
      for (const node of scenario.nodes) expectOnce(scenario, node);
    }));

  test('when one call lasts over the trim, since its node was cut off before it heard of the commit', () =>
    story(3, (scenario) => {
      const leader = scenario.leader();
      const [pusher = 0] = scenario.followers();
      scenario.pushMany(leader, 3);
      scenario.expectEqualLogs();
      scenario.intercept((from, to, words) =>
        from === leader && to === pusher && /^(append|commit|answers)/.test(words) ? [20] : null,
      );
      const pushed = scenario.beginPush(pusher, NAMED, 'once');
      scenario.until('it is committed', () => scenario.logs.includes('once'));
      scenario.cut([pusher]);
      scenario.intercept(() => null);
      scenario.trim(leader, 4);
      scenario.wait(2000);
      scenario.heal();
      scenario.until('it is answered', () => pushed.index !== null || pushed.error !== null, 12_000);
      expect(pushed.index).toBe(4);
      expect(scenario.logs).toHaveLength(4);
    }));

  test('after all nodes were killed and started again', () =>
    story(3, (scenario) => {
      trimmed(scenario);
      scenario.wait(2000);
      scenario.crash(...scenario.nodes);
      scenario.start(...scenario.nodes);
      scenario.leader();
      expectOnce(scenario, 0);
    }));
});

test('a new push is never refused as too old in a log that is trimmed as fast as it is read', () =>
  story(3, (scenario) => {
    const leader = scenario.leader();
    scenario.push(leader);
    for (let nonce = 1; nonce <= 20; nonce++) {
      const pushed = scenario.beginRetriedPush([leader], { ...NAMED, nonce }, 5000);
      scenario.until('it is answered', () => pushed.index !== null);
      scenario.trim(leader, pushed.index ?? 0);
      scenario.push(leader);
    }
    expect(scenario.logs).toHaveLength(41);
  }));
