import type { Scenario, ScenarioOptions } from '../Scenario';
import { expectExpiry, put } from './expiry';

/** A long heartbeat, and one entry or pair in each step of work. */
export const SMALL_STEPS: ScenarioOptions = {
  settings: { heartbeat: 1000, electionTimeout: 3000 },
  limits: { REMEMBER_STEP_ENTRIES: 1, PAIR_STEP_ENTRIES: 1 },
};

function restartAll(scenario: Scenario): number {
  scenario.expectEqualLogs();
  scenario.crash(...scenario.nodes);
  scenario.start(...scenario.nodes);
  return scenario.leader();
}

/** A named push comes while the leader still reads its log back. It waits neither for ticks nor for a timeout. */
export function namedPushAfterStart(scenario: Scenario): boolean {
  scenario.pushMany(scenario.leader(), 800);
  const leader = restartAll(scenario);
  const isReading =
    scenario.cluster.processAt(leader)?.mokka['replicatedLog'].localLog.readBack.remembersAll === false;
  const named = scenario.beginPush(leader, { session: '00000000000000aa', nonce: 1 });
  scenario.until('the push is stored', () => named.index !== null, 500);
  return isReading;
}

/** The holder of a lock dies with the leader. The next leader has many timers to start before that of the lock. */
export function lockBehindManyTimers(scenario: Scenario): boolean {
  const leader = scenario.leader();
  for (let count = 0; count < 250; count++) put(scenario, leader, 3_600_000, `login/${count}`);
  const held = put(scenario, leader, 1000, 'z');
  restartAll(scenario);
  return expectExpiry(scenario, held, 2500);
}

/** A trim takes several ticks. They come quickly, however long the heartbeat is. */
export function trimAtLongHeartbeat(scenario: Scenario): boolean {
  const leader = scenario.leader();
  scenario.expectAnswered(scenario.beginPut(leader, 'copied'));
  const last = scenario.push(leader);
  const from = scenario.cluster.now;
  scenario.trim(leader, last);
  expect((scenario.cluster.now - from) / 1000).toBeLessThan(150);
  return true;
}
