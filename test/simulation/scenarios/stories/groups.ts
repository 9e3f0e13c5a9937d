import { GROUP_WAIT_MS_MAX } from '../../../../src/mokka/GroupCommit';
import type { Scenario } from '../Scenario';

/**
 * Two users are answered together, and only one pushes again. The leader waits for the other only for a
 * moment.
 */
export function userDoesNotComeBack(scenario: Scenario): boolean {
  const leader = scenario.leader();
  scenario.slowDisks(1);
  scenario.push(leader);
  scenario.wait(1000);
  scenario.pushMany(leader, 2);
  const { disk } = scenario.cluster.machine(leader);
  const before = disk.last?.index;
  scenario.beginPush(leader);
  scenario.wait(1);
  const hasWaited = disk.last?.index === before;
  scenario.until('the leader writes the log', () => disk.last?.index !== before, GROUP_WAIT_MS_MAX + 1);
  return hasWaited;
}
