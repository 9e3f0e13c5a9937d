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
