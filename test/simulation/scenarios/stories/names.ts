import type { Scenario } from '../Scenario';

const NAME = { session: '00000000000000aa', nonce: 0 };

/** A push with a name and no `since` is repeated when it has left the leader's window. */
export function lateName(scenario: Scenario): boolean {
  const leader = scenario.leader();
  const index = scenario.push(leader, NAME, 'once');
  scenario.pushMany(leader, 12);
  expect(scenario.push(scenario.followers()[0] ?? 0, NAME, 'once')).toBe(index);
  return true;
}

/** The same after a start of all nodes, at a leader that has not loaded its names. */
export function nameAfterStart(scenario: Scenario): boolean {
  const leader = scenario.leader();
  scenario.pushMany(leader, 200);
  const index = scenario.push(leader, NAME, 'once');
  scenario.pushMany(leader, 12);
  scenario.wait(2000);
  scenario.expectEqualLogs();
  scenario.crash(...scenario.nodes);
  scenario.start(...scenario.nodes);
  const next = scenario.leader();
  const isComplete = scenario.cluster.processAt(next)?.mokka['replicatedLog'].localLog.names.isComplete;
  expect(scenario.push(next, NAME, 'once')).toBe(index);
  return isComplete === false;
}
