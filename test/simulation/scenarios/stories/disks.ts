import type { Scenario } from '../Scenario';

/** How long after an append these disks report that they have it, ms: longer than what the story does meanwhile. */
const REPORTED_AFTER = 5000;

/**
 * A follower's disk has entries of a leader, and has not reported them. The next leader replaces them. The disk's late
 * report of the first entries must not count for the new ones, which a crash may still undo.
 */
export function lateSaveOfReplaced(it: Scenario): boolean {
  const leader = it.leader();
  it.push(leader);
  it.expectEqualLogs();
  const [late = 0, other = 0] = it.followers();
  it.reportLate(REPORTED_AFTER, [leader, late]);
  it.intercept((from, to, words) =>
    from === leader && to === other && words.startsWith('append') ? [] : null,
  );
  // In one flush, because later pushes would wait for the leader's disk.
  for (let count = 0; count < 5; count++) it.beginPush(leader);
  it.wait(25);
  it.cut([late]);
  // Its own disk has not reported them either, so that they may be gone.
  it.crash(leader);
  it.intercept(() => null);
  it.reportLate(0, [leader]);
  it.start(leader);
  const next = it.leader([leader, other]);
  const lastOf = (node: number): number => it.cluster.machine(node).disk.last?.index ?? 0;
  const isReplaced = lastOf(next) + 2 <= lastOf(late);
  it.heal();
  it.expectFollows(late, next);
  const [third = 0] = [leader, other].filter((node) => node !== next);
  it.crash(third);
  it.push(next);
  it.start(third);
  it.expectEqualLogs();
  return isReplaced;
}

/** A follower without room stores the logs that a trim needs. Later it loses its room again, while another log is in flight to it. */
export function fullAfterNeeded(it: Scenario): boolean {
  const leader = it.leader();
  const [full = 0, down = 0] = it.followers();
  const { disk } = it.cluster.machine(full);
  it.pushMany(leader, 5);
  it.expectEqualLogs();
  disk.room = 'none';
  it.pushMany(leader, 5);
  it.crash(down);
  it.trim(leader, 2);
  disk.room = 'some';
  it.wait(1000);
  it.beginPush(leader);
  disk.room = 'none';
  it.wait(100);
  return (it.cluster.processAt(full)?.mokka.neededIndex ?? 0) > 0;
}
