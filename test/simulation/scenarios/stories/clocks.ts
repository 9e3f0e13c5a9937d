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
export function clocksJump(it: Scenario): boolean {
  const right = it.leader();
  const wrong = it.followers();
  for (let count = 0; count < 30; count++) it.push(right);
  for (const node of wrong) it.cluster.machine(node).wallOffset += 60 * DAY_MS;
  it.wait(5000);
  it.crash(...wrong);
  it.start(...wrong);
  it.wait(1000);
  it.crash(right);
  const leader = it.leader(wrong);
  it.wait(5000);
  expect(it.info(leader).problem).toContain('has jumped');
  return it.cluster.machine(leader).disk.trimmable().length > 0;
}

/** The first trim after a pause comes within this time, ms: a poll of the leader, and a packet's way for each restart. */
const TRIMS_WITHIN_MS = 1500;

/** All clocks jump 60 days ahead. Then the nodes restart one by one, twice. The pause of trims must last, and end on time. */
export function restartsAfterJump(it: Scenario): boolean {
  const { cluster } = it;
  for (let count = 0; count < 30; count++) it.push(it.leader());
  // Each echo of the pause would add this delay.
  it.intercept(() => [10]);
  for (const machine of cluster.machines) machine.wallOffset += 60 * DAY_MS;
  cluster.checks.retention.clocksJumped(60 * DAY_MS);
  const endsAt = cluster.now + PAUSE_MS * 1000;
  it.wait(PAUSE_MS / 4);
  for (const node of [...it.nodes, ...it.nodes]) {
    it.wait(1000);
    it.crash(node);
    it.start(node);
    it.leader();
  }
  cluster.runUntil(endsAt);
  it.until('old logs are trimmed', () => cluster.checks.trimmedTo > 0, TRIMS_WITHIN_MS);
  it.wait(TRIMS_WITHIN_MS);
  for (const node of it.nodes) expect(it.info(node).problem).toBeNull();
  return true;
}

/** As {@link RETAINING}, for five seconds. */
export const RETAINING_SECONDS: ScenarioOptions = {
  ...RETAINING,
  settings: { ...RETAINING.settings, retain: { days: 5000 / DAY_MS } },
};

/** A leader's clock is three seconds ahead, and is corrected. The later logs have earlier dates, and must be trimmed too. */
export function clockCorrected(it: Scenario): boolean {
  const leader = it.leader();
  for (const ms of [3000, -3000]) {
    it.cluster.machine(leader).wallOffset += ms;
    for (let count = 0; count < 30; count++) it.push(leader);
  }
  it.until('the later logs are trimmed', () => it.cluster.checks.trimmedTo > 40);
  return true;
}
