import { PAUSE_MS } from '../../simulator/SimulatedMokka';
import type { Scenario, ScenarioOptions } from '../Scenario';

const DAY_MS = 86_400_000;

/** A cluster that keeps its logs for 30 days, in files of a few logs each. */
export const RETAINING: ScenarioOptions = {
  limits: { REMEMBERED_PUSHES_MAX: 4 },
  settings: {
    retain: { days: 30 },
    store: {
      JOURNAL_BYTES: 8192,
      JOURNAL_FILES_MAX: 4,
      SEGMENT_BYTES: 600,
      BLOCK_BYTES: 300,
      SEGMENT_SYNC_BYTES: 1,
      SEGMENT_WRITE_BYTES: 1,
      CLOSING_PACE: 3,
    },
  },
};

/** Two of three clocks jump 60 days ahead. Then those two nodes restart, and one of them leads. No log may be trimmed. */
export function clocksJump(scenario: Scenario): boolean {
  const right = scenario.leader();
  const wrong = scenario.followers();
  for (let count = 0; count < 30; count++) scenario.push(right);
  for (const node of wrong) scenario.cluster.machine(node).wallOffset += 60 * DAY_MS;
  scenario.wait(5000);
  scenario.crash(...wrong);
  scenario.start(...wrong);
  scenario.wait(1000);
  scenario.crash(right);
  const leader = scenario.leader(wrong);
  scenario.wait(5000);
  expect(scenario.info(leader).problem).toContain('has jumped');
  return scenario.cluster.machine(leader).disk.trimmable().length > 0;
}

/** The first trim after a pause comes within this time, ms: a poll of the leader, and a packet's way for each restart. */
const TRIMS_WITHIN_MS = 1500;

/** All clocks jump 60 days ahead. Then the nodes restart one by one, twice. The pause of trims must last, and end on time. */
export function restartsAfterJump(scenario: Scenario): boolean {
  const { cluster } = scenario;
  for (let count = 0; count < 30; count++) scenario.push(scenario.leader());
  // Each echo of the pause would add this delay.
  scenario.intercept(() => [10]);
  for (const machine of cluster.machines) machine.wallOffset += 60 * DAY_MS;
  cluster.checks.retention.clocksJumped(60 * DAY_MS);
  const endsAt = cluster.now + PAUSE_MS * 1000;
  scenario.wait(PAUSE_MS / 4);
  for (const node of [...scenario.nodes, ...scenario.nodes]) {
    scenario.wait(1000);
    scenario.crash(node);
    scenario.start(node);
    scenario.leader();
  }
  cluster.runUntil(endsAt);
  scenario.until('old logs are trimmed', () => cluster.checks.trimmedTo > 0, TRIMS_WITHIN_MS);
  scenario.wait(TRIMS_WITHIN_MS);
  for (const node of scenario.nodes) expect(scenario.info(node).problem).toBeNull();
  return true;
}

/** As {@link RETAINING}, for five seconds. */
export const RETAINING_SECONDS: ScenarioOptions = {
  ...RETAINING,
  settings: { ...RETAINING.settings, retain: { days: 5000 / DAY_MS } },
};

/** A leader's clock is three seconds ahead, and is corrected. The later logs have earlier dates, and must be trimmed too. */
export function clockCorrected(scenario: Scenario): boolean {
  const leader = scenario.leader();
  for (const ms of [3000, -3000]) {
    scenario.cluster.machine(leader).wallOffset += ms;
    for (let count = 0; count < 30; count++) scenario.push(leader);
  }
  scenario.until('the later logs are trimmed', () => scenario.cluster.checks.trimmedTo > 40);
  return true;
}

/** Each machine in turn boots with a late clock, which is soon corrected. No node may begin a pause. */
export function lateClockAtEachStart(scenario: Scenario): boolean {
  const leader = scenario.leader();
  scenario.push(leader);
  for (const node of [...scenario.followers(), leader]) {
    scenario.crash(node);
    scenario.cluster.machine(node).wallOffset -= DAY_MS;
    scenario.intercept((from, to) => (to === node ? [20 + 20 * from] : null));
    scenario.start(node);
    scenario.wait(1500);
    scenario.cluster.machine(node).wallOffset += DAY_MS;
    scenario.wait(1500);
    for (const each of scenario.nodes) expect(scenario.info(each).problem ?? '').not.toContain('has jumped');
  }
  return true;
}
