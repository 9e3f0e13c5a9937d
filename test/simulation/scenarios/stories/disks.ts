import type { Scenario } from '../Scenario';

/** How long after an append these disks report that they have it, ms: longer than what the story does meanwhile. */
const REPORTED_AFTER = 5000;

/**
 * A follower's disk has entries of a leader, and has not reported them. The next leader replaces them. The disk's late
 * report of the first entries must not count for the new ones, which a crash may still undo.
 */
export function lateSaveOfReplaced(scenario: Scenario): boolean {
  const leader = scenario.leader();
  scenario.push(leader);
  scenario.expectEqualLogs();
  const [late = 0, other = 0] = scenario.followers();
  scenario.reportLate(REPORTED_AFTER, [leader, late]);
  scenario.intercept((from, to, words) =>
    from === leader && to === other && words.startsWith('append') ? [] : null,
  );
  // In one flush, because later pushes would wait for the leader's disk.
  for (let count = 0; count < 5; count++) scenario.beginPush(leader);
  scenario.wait(25);
  scenario.cut([late]);
  // Its own disk has not reported them either, so that they may be gone.
  scenario.crash(leader);
  scenario.intercept(() => null);
  scenario.reportLate(0, [leader]);
  scenario.start(leader);
  const next = scenario.leader([leader, other]);
  const lastOf = (node: number): number => scenario.cluster.machine(node).disk.last?.index ?? 0;
  const isReplaced = lastOf(next) + 2 <= lastOf(late);
  scenario.heal();
  scenario.expectFollows(late, next);
  const [third = 0] = [leader, other].filter((node) => node !== next);
  scenario.crash(third);
  scenario.push(next);
  scenario.start(third);
  scenario.expectEqualLogs();
  return isReplaced;
}

/** A follower without room stores the logs that a trim needs. Later it loses its room again, while another log is in flight to it. */
export function fullAfterNeeded(scenario: Scenario): boolean {
  const leader = scenario.leader();
  const [full = 0, down = 0] = scenario.followers();
  const { disk } = scenario.cluster.machine(full);
  scenario.pushMany(leader, 5);
  scenario.expectEqualLogs();
  disk.room = 'none';
  scenario.pushMany(leader, 5);
  scenario.crash(down);
  scenario.trim(leader, 2);
  disk.room = 'some';
  scenario.wait(1000);
  scenario.beginPush(leader);
  disk.room = 'none';
  scenario.wait(100);
  return (scenario.cluster.processAt(full)?.mokka.neededIndex ?? 0) > 0;
}
