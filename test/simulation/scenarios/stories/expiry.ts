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

function put(it: Scenario, node: number, ttlMs: number, key = 'lock'): Held {
  const tries = { named: null, nodes: [node], deadline: 10_000, patience: 20_000_000 };
  const plan = { key, value: `${key}${it.committed}`, kv: 'put', ttlMs, ...tries } as const;
  const held = it.holders.hold({ put: plan, renewals: [] });
  it.until(`${key} is put`, () => held.index > 0);
  return held;
}

/** Sends a renewal to a node each 300 ms, until the returned function is called. */
function keepRenewing(it: Scenario, node: number, held: Held): () => void {
  let isStopped = false;
  const next = (): void => {
    if (isStopped) return;
    it.holders.renew(node, held);
    it.cluster.at(it.cluster.now + 300_000, next);
  };
  next();
  return () => (isStopped = true);
}

function expectExpiry(it: Scenario, held: Held, withinMs = held.ttlMs + GONE_WITHIN_MS): true {
  expect(it.holders.isPresent(held)).toBe(true);
  it.until(`${held.key} expires`, () => !it.holders.isPresent(held), withinMs);
  return true;
}

/** A pair of one second is renewed through an outage. That writes no log, and the pair expires when the renewals end. */
function renewedThrough(it: Scenario, node: number, outage: () => void): true {
  const held = put(it, node, 1000);
  const stop = keepRenewing(it, node, held);
  it.wait(2000);
  outage();
  it.wait(3000);
  stop();
  expect(it.logs).toHaveLength(1);
  return expectExpiry(it, held);
}

/** All nodes are stopped, as with a suspended machine. The holder's renewals come only a moment after them. */
export function stoppedWhileHeld(it: Scenario): boolean {
  const leader = it.leader();
  const held = put(it, leader, 1000);
  it.wait(300);
  for (const node of it.nodes) it.freeze(node);
  it.wait(5000);
  for (const node of it.nodes) it.thaw(node);
  it.wait(200);
  return expectExpiry(it, held, 1000 + GONE_WITHIN_MS);
}

/** The leader runs on, but hears nobody. The holder can reach only a follower. */
export function heldWithoutQuorum(it: Scenario): boolean {
  const leader = it.leader();
  const [follower = 0] = it.followers();
  return renewedThrough(it, follower, () => {
    it.intercept((_from, to) => (to === leader ? [] : null));
    it.wait(2500);
    it.intercept(() => null);
  });
}

export function heldThroughElections(it: Scenario): boolean {
  const [holder = 0] = it.followers();
  return renewedThrough(it, holder, () => {
    const others = it.nodes.filter((node) => node !== holder);
    it.crash(...others);
    it.wait(4000);
    it.start(...others);
    it.leader();
  });
}

/** A replaced leader gets a renewal, shortly before the pair expires at the next leader. */
export function oldLeaderRenews(it: Scenario): boolean {
  const [old, others] = [it.leader(), it.followers()];
  const held = put(it, old, 1000);
  it.freeze(old);
  it.cut([old]);
  it.leader(others);
  it.wait(700);
  it.holders.renew(old, held);
  it.thaw(old);
  return expectExpiry(it, held);
}

/** Entries take half a second to a follower, while all other messages are quick. */
function delayEntries(it: Scenario): void {
  it.intercept((_from, _to, words) => (words.startsWith('append in') ? [500] : null));
}

/** A renewal comes when the expiry is appended, and not yet committed. */
export function renewalAfterExpiry(it: Scenario): boolean {
  const leader = it.leader();
  const held = put(it, leader, 1000);
  const last = it.cluster.machine(leader).disk.last?.index;
  delayEntries(it);
  it.until('the expiry is appended', () => it.cluster.machine(leader).disk.last?.index !== last);
  let result = '';
  it.holders.renew(leader, held, (given) => (result = given));
  expectExpiry(it, held);
  return result === 'changed';
}

/** A put without a TTL is on its way when the pair before it is due. */
export function putBeforeExpiry(it: Scenario): boolean {
  const leader = it.leader();
  put(it, leader, 1000);
  it.wait(900);
  delayEntries(it);
  it.expectAnswered(it.beginPut(leader, 'lock'));
  it.wait(2000);
  return it.logs.length === 2;
}

/** A pair of six minutes expires on time, although the leader changes every minute. */
export function longTimeThroughElections(it: Scenario): boolean {
  const held = put(it, it.leader(), 6 * MINUTE_MS);
  const endsAt = it.cluster.now + 6 * MINUTE_MS * 1000;
  for (let minute = 0; minute < 5; minute++) {
    it.wait(MINUTE_MS);
    const leader = it.leader();
    it.crash(leader);
    it.start(leader);
  }
  it.cluster.runUntil(endsAt - 1_000_000);
  return expectExpiry(it, held, 1000 + GONE_WITHIN_MS);
}

/** All clocks jump a day ahead, and the leader dies. A pair of an hour stays until the pause has ended, and one of a second does not. */
export function clocksJumpPastExpiry(it: Scenario): boolean {
  const [leader, others] = [it.leader(), it.followers()];
  const long = put(it, leader, 60 * MINUTE_MS, 'session');
  it.expectEqualLogs();
  it.wait(200);
  it.crash(leader);
  for (const machine of it.cluster.machines) machine.wallOffset += 24 * 60 * MINUTE_MS;
  const jumpedAt = it.cluster.now;
  const next = it.leader(others);
  expectExpiry(it, put(it, next, 1000));
  expect(it.info(next).problem).toContain('has jumped');
  it.cluster.runUntil(jumpedAt + (PAUSE_MS - 1000) * 1000);
  return expectExpiry(it, long, 3000);
}

/** The leader's clock is nine minutes behind, which still dates its logs. A pair of six minutes must not expire at once. */
export function leaderClockBehind(it: Scenario): boolean {
  const leader = it.leader();
  it.cluster.machine(leader).wallOffset -= 9 * MINUTE_MS;
  const held = put(it, leader, 6 * MINUTE_MS);
  it.wait(2000);
  return it.holders.isPresent(held);
}

/** No disk has space for an expiry. It waits, and comes with the space. */
export function expiryWithoutSpace(it: Scenario): boolean {
  const held = put(it, it.leader(), 1000);
  const disks = it.cluster.machines.map(({ disk }) => disk);
  for (const disk of disks) {
    disk.room = 'none';
    disk.leaveFree(10);
  }
  it.wait(3000);
  for (const disk of disks) {
    disk.room = 'some';
    disk.leaveFree(Infinity);
  }
  return expectExpiry(it, held, 3000);
}
