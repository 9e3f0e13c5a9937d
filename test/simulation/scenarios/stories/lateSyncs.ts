import { SLOW_WRITE_MS_MAX } from '../../../../src/limits/disk';
import { STORE_LIMITS } from '../../../../src/storage/StoreLimits';
import type { Scenario, ScenarioOptions } from '../Scenario';

/** The store that users run, with small files. */
export const DURABLE: ScenarioOptions = {
  settings: { store: { ...STORE_LIMITS, JOURNAL_BYTES: 16_384, SEGMENT_BYTES: 4000, BLOCK_BYTES: 1000 } },
};

/** Longer than a story waits for anything, ms. */
export const HANG_MS = 15_000;

/**
 * From now on all journals sync beside the thread, and each write takes this long. Returns the leader after a
 * push.
 */
export function syncLate(scenario: Scenario, ms: number): number {
  scenario.slowDisks(ms);
  scenario.reportLate(1, scenario.nodes);
  scenario.push(scenario.leader());
  scenario.expectEqualLogs();
  return scenario.leader();
}

/** The next sync of a node ends after {@link HANG_MS}. */
export function hang(scenario: Scenario, node: number): void {
  scenario.cluster.machine(node).diskHangsUntil = scenario.cluster.now + HANG_MS * 1000;
}

/**
 * The leader's thread is free while its sync hangs, so its heartbeats go on. It must give up the lead itself.
 */
export function syncOfLeaderHangs(scenario: Scenario): boolean {
  const old = syncLate(scenario, 5);
  const rest = scenario.followers();
  hang(scenario, old);
  scenario.beginPush(old);
  const isReplaced = (): boolean => scenario.cluster.leaders.some((node) => node !== old);
  scenario.until('another leader', isReplaced, 2 * SLOW_WRITE_MS_MAX);
  scenario.push(scenario.leader(rest));
  scenario.wait(HANG_MS);
  scenario.expectEqualLogs();
  return true;
}
