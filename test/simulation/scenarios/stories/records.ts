import { Random } from '../../../support/Random';
import type { Scenario } from '../Scenario';

/** Puts the lock of a consumer. One of this release asks for the border. */
function putRecord(scenario: Scenario, node: number, release: '0.8.0' | 'today'): void {
  const value = JSON.stringify({ level: release === 'today' ? 4 : undefined, at: scenario.committed });
  scenario.expectAnswered(scenario.beginPut(node, '_mokka/consumers/c#lock', undefined, value));
}

/** Appends with `ifLast` at the last acknowledged index minus `back`. Returns whether it was stored. */
function appendBehind(scenario: Scenario, node: number, back: number): boolean {
  const pushed = scenario.beginPushBehind(node, -back);
  scenario.until('it has ended', () => pushed.index !== null || pushed.error !== null);
  return pushed.index !== null;
}

/** A push is refused because of a record of 0.8.0. Its repeat comes after the border, and is refused too. */
export function recordBeforeBorder(scenario: Scenario): boolean {
  const leader = scenario.leader();
  scenario.push(leader);
  putRecord(scenario, leader, '0.8.0');
  expect(appendBehind(scenario, leader, 1)).toBe(false);
  putRecord(scenario, leader, 'today');
  expect(appendBehind(scenario, leader, 3)).toBe(false);
  expect(appendBehind(scenario, leader, 2)).toBe(true);
  return true;
}

/** More records than one step of the search reads follow the last log, and all nodes start again. */
export function recordsAfterStart(scenario: Scenario): boolean {
  const leader = scenario.leader();
  putRecord(scenario, leader, 'today');
  scenario.pushMany(leader, 2);
  for (let count = 0; count < 300; count++) putRecord(scenario, leader, 'today');
  scenario.crash(...scenario.nodes);
  scenario.start(...scenario.nodes);
  const [follower = 0] = scenario.followers();
  expect(appendBehind(scenario, follower, 301)).toBe(false);
  expect(appendBehind(scenario, follower, 300)).toBe(true);
  return true;
}

/** A user's log is trimmed, and only records are left. The log before it is still not the last one. */
export function trimmedBeforeRecords(scenario: Scenario): boolean {
  const leader = scenario.leader();
  putRecord(scenario, leader, 'today');
  scenario.push(leader);
  const last = scenario.push(leader);
  putRecord(scenario, leader, 'today');
  scenario.trim(leader, last);
  expect(appendBehind(scenario, leader, 2)).toBe(false);
  expect(appendBehind(scenario, leader, 1)).toBe(true);
  return true;
}

/** A member that is down may be of 0.8.0, so the level waits for it. */
export function borderAwaitsMember(scenario: Scenario): boolean {
  const [leader, [down = 0]] = [scenario.leader(), scenario.followers()];
  scenario.crash(down);
  scenario.wait(1000);
  putRecord(scenario, leader, 'today');
  expect(scenario.info(leader).level).toBe(2);
  scenario.start(down);
  scenario.expectEqualLogs();
  putRecord(scenario, leader, 'today');
  expect(scenario.info(leader).level).toBe(4);
  return true;
}

/** Logs, records of both releases, conditions, trims and new leaders, in a random order. */
export function recordsAtRandom(scenario: Scenario): boolean {
  const random = new Random(scenario.cluster.settings.seed, 'records');
  let stored = 0;
  for (let step = 0, last = 0; step < 120; step++) {
    const [leader, node, draw] = [scenario.leader(), random.pick(scenario.nodes), random.below(20)];
    if (draw < 3) last = scenario.push(node);
    else if (draw < 10) putRecord(scenario, node, step < 30 || draw < 5 ? '0.8.0' : 'today');
    else if (draw < 18) stored += Number(appendBehind(scenario, node, 1 + random.below(3)));
    else if (draw === 18 && last > 0) scenario.trim(node, last);
    else {
      scenario.crash(leader);
      scenario.start(leader);
    }
  }
  return stored > 0;
}
