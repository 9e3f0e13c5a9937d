import type { Held } from '../../simulator/expiry/Holders';
import { PAUSE_MS } from '../../simulator/SimulatedMokka';
import type { Scenario, ScenarioOptions } from '../Scenario';

const MINUTE_MS = 60_000;

/** A pair that is no longer renewed is gone within its time and this, ms. */
const GONE_WITHIN_MS = 500;

/** Leaders stay for seconds without a quorum. */
export const PATIENT: ScenarioOptions = { settings: { electionTimeout: 3000 } };

/** Few heartbeats, so that minutes pass quickly. */
export const CALM: ScenarioOptions = { settings: { heartbeat: 500, electionTimeout: 2000 } };

export function put(scenario: Scenario, node: number, ttlMs: number, key = 'lock'): Held {
  const tries = { named: null, nodes: [node], deadline: 10_000, patience: 20_000_000 };
  const plan = { key, value: `${key}${scenario.committed}`, kv: 'put', ttlMs, ...tries } as const;
  const held = scenario.holders.hold({ put: plan, renewals: [] });
  scenario.until(`${key} is put`, () => held.index > 0);
  return held;
}

/** Sends a renewal to a node each 300 ms, until the returned function is called. */
function keepRenewing(scenario: Scenario, node: number, held: Held): () => void {
  let isStopped = false;
  const next = (): void => {
    if (isStopped) return;
    scenario.holders.renew(node, held);
    scenario.cluster.at(scenario.cluster.now + 300_000, next);
  };
  next();
  return () => (isStopped = true);
}

export function expectExpiry(scenario: Scenario, held: Held, withinMs = held.ttlMs + GONE_WITHIN_MS): true {
  expect(scenario.holders.isPresent(held)).toBe(true);
  scenario.until(`${held.key} expires`, () => !scenario.holders.isPresent(held), withinMs);
  return true;
}

/** A pair of one second is renewed through an outage. That writes no log, and the pair expires when the renewals end. */
function renewedThrough(scenario: Scenario, node: number, outage: () => void): true {
  const held = put(scenario, node, 1000);
  const stop = keepRenewing(scenario, node, held);
  scenario.wait(2000);
  outage();
  scenario.wait(3000);
  stop();
  expect(scenario.logs).toHaveLength(1);
  return expectExpiry(scenario, held);
}

/** All nodes are stopped, as with a suspended machine. The holder's renewals come only a moment after them. */
export function stoppedWhileHeld(scenario: Scenario): boolean {
  const leader = scenario.leader();
  const held = put(scenario, leader, 1000);
  scenario.wait(300);
  for (const node of scenario.nodes) scenario.freeze(node);
  scenario.wait(5000);
  for (const node of scenario.nodes) scenario.thaw(node);
  scenario.wait(200);
  return expectExpiry(scenario, held, 1000 + GONE_WITHIN_MS);
}

/** The leader runs on, but hears nobody. The holder can reach only a follower. */
export function heldWithoutQuorum(scenario: Scenario): boolean {
  const leader = scenario.leader();
  const [follower = 0] = scenario.followers();
  return renewedThrough(scenario, follower, () => {
    scenario.intercept((_from, to) => (to === leader ? [] : null));
    scenario.wait(2500);
    scenario.intercept(() => null);
  });
}

export function heldThroughElections(scenario: Scenario): boolean {
  const [holder = 0] = scenario.followers();
  return renewedThrough(scenario, holder, () => {
    const others = scenario.nodes.filter((node) => node !== holder);
    scenario.crash(...others);
    scenario.wait(4000);
    scenario.start(...others);
    scenario.leader();
  });
}

/** A replaced leader gets a renewal, shortly before the pair expires at the next leader. */
export function oldLeaderRenews(scenario: Scenario): boolean {
  const [old, others] = [scenario.leader(), scenario.followers()];
  const held = put(scenario, old, 1000);
  scenario.freeze(old);
  scenario.cut([old]);
  scenario.leader(others);
  scenario.wait(700);
  scenario.holders.renew(old, held);
  scenario.thaw(old);
  return expectExpiry(scenario, held);
}

/** Entries take half a second to a follower, while all other messages are quick. */
function delayEntries(scenario: Scenario): void {
  scenario.intercept((_from, _to, words) => (words.startsWith('append in') ? [500] : null));
}

/** A renewal comes when the expiry is appended, and not yet committed. */
export function renewalAfterExpiry(scenario: Scenario): boolean {
  const leader = scenario.leader();
  const held = put(scenario, leader, 1000);
  const last = scenario.cluster.machine(leader).disk.last?.index;
  delayEntries(scenario);
  scenario.until('the expiry is appended', () => scenario.cluster.machine(leader).disk.last?.index !== last);
  let result = '';
  scenario.holders.renew(leader, held, (given) => (result = given));
  expectExpiry(scenario, held);
  return result === 'changed';
}

/** A put without a TTL is on its way when the pair before it is due. */
export function putBeforeExpiry(scenario: Scenario): boolean {
  const leader = scenario.leader();
  put(scenario, leader, 1000);
  scenario.wait(900);
  delayEntries(scenario);
  scenario.expectAnswered(scenario.beginPut(leader, 'lock'));
  scenario.wait(2000);
  return scenario.logs.length === 2;
}

/** A pair of six minutes expires on time, although the leader changes every minute. */
export function longTimeThroughElections(scenario: Scenario): boolean {
  const held = put(scenario, scenario.leader(), 6 * MINUTE_MS);
  const endsAt = scenario.cluster.now + 6 * MINUTE_MS * 1000;
  for (let minute = 0; minute < 5; minute++) {
    scenario.wait(MINUTE_MS);
    const leader = scenario.leader();
    scenario.crash(leader);
    scenario.start(leader);
  }
  scenario.cluster.runUntil(endsAt - 1_000_000);
  return expectExpiry(scenario, held, 1000 + GONE_WITHIN_MS);
}

/** All clocks jump a day ahead, and the leader dies. A pair of an hour stays until the pause has ended, and one of a second does not. */
export function clocksJumpPastExpiry(scenario: Scenario): boolean {
  const [leader, others] = [scenario.leader(), scenario.followers()];
  const long = put(scenario, leader, 60 * MINUTE_MS, 'session');
  scenario.expectEqualLogs();
  scenario.wait(200);
  scenario.crash(leader);
  for (const machine of scenario.cluster.machines) machine.wallOffset += 24 * 60 * MINUTE_MS;
  const jumpedAt = scenario.cluster.now;
  const next = scenario.leader(others);
  expectExpiry(scenario, put(scenario, next, 1000));
  expect(scenario.info(next).problem).toContain('has jumped');
  scenario.cluster.runUntil(jumpedAt + (PAUSE_MS - 1000) * 1000);
  return expectExpiry(scenario, long, 3000);
}

/** The leader's clock is nine minutes behind, which still dates its logs. A pair of six minutes must not expire at once. */
export function leaderClockBehind(scenario: Scenario): boolean {
  const leader = scenario.leader();
  scenario.cluster.machine(leader).wallOffset -= 9 * MINUTE_MS;
  const held = put(scenario, leader, 6 * MINUTE_MS);
  scenario.wait(2000);
  return scenario.holders.isPresent(held);
}

/** No disk has space for an expiry. It waits, and comes with the space. */
export function expiryWithoutSpace(scenario: Scenario): boolean {
  const held = put(scenario, scenario.leader(), 1000);
  const disks = scenario.cluster.machines.map(({ disk }) => disk);
  for (const disk of disks) {
    disk.room = 'none';
    disk.leaveFree(10);
  }
  scenario.wait(3000);
  for (const disk of disks) {
    disk.room = 'some';
    disk.leaveFree(Infinity);
  }
  return expectExpiry(scenario, held, 3000);
}
