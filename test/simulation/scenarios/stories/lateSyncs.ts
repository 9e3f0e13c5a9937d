import { SLOW_WRITE_MS_MAX } from '../../../../src/limits';
import { STORE_LIMITS } from '../../../../src/storage/StoreLimits';
import type { Scenario, ScenarioOptions } from '../Scenario';

/** The store that users run, with small files. */
export const DURABLE: ScenarioOptions = {
  settings: { store: { ...STORE_LIMITS, JOURNAL_BYTES: 16_384, SEGMENT_BYTES: 4000, BLOCK_BYTES: 1000 } },
};

/** Longer than a story waits for anything, ms. */
export const HANG_MS = 15_000;

/** From now on all journals sync beside the thread, and each write takes this long. Returns the leader after a push. */
export function syncLate(it: Scenario, ms: number): number {
  it.slowDisks(ms);
  it.reportLate(1, it.nodes);
  it.push(it.leader());
  it.expectEqualLogs();
  return it.leader();
}

/** The next sync of a node ends after {@link HANG_MS}. */
export function hang(it: Scenario, node: number): void {
  it.cluster.machine(node).diskHangsUntil = it.cluster.now + HANG_MS * 1000;
}

/** The leader's thread is free while its sync hangs, so its heartbeats go on. It must give up the lead itself. */
export function syncOfLeaderHangs(it: Scenario): boolean {
  const old = syncLate(it, 5);
  const rest = it.followers();
  hang(it, old);
  it.beginPush(old);
  const isReplaced = (): boolean => it.cluster.leaders.some((node) => node !== old);
  it.until('another leader', isReplaced, 2 * SLOW_WRITE_MS_MAX);
  it.push(it.leader(rest));
  it.wait(HANG_MS);
  it.expectEqualLogs();
  return true;
}
