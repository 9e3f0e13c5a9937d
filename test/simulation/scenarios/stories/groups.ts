import { GROUP_WAIT_MS_MAX } from '../../../../src/limits';
import type { Scenario } from '../Scenario';

/** Two users are answered together, and only one pushes again. The leader waits for the other only for a moment. */
export function userDoesNotComeBack(it: Scenario): boolean {
  const leader = it.leader();
  it.slowDisks(1);
  it.push(leader);
  it.wait(1000);
  it.pushMany(leader, 2);
  const { disk } = it.cluster.machine(leader);
  const before = disk.last?.index;
  it.beginPush(leader);
  it.wait(1);
  const hasWaited = disk.last?.index === before;
  it.until('the leader writes the log', () => disk.last?.index !== before, GROUP_WAIT_MS_MAX + 1);
  return hasWaited;
}
