import type { Scenario } from '../Scenario';

/** One follower hears an idle leader no more. The other one must not agree to an election during the leader's pauses. */
export function pausesAreNoSilence(scenario: Scenario): boolean {
  const leader = scenario.leader();
  const term = scenario.term(leader);
  const [deaf = 0, other = 0] = scenario.followers();
  let pauses = 0;
  scenario.intercept((from, to, words) => {
    if (to === other && words.includes('pauseMs')) pauses++;
    return from === leader && to === deaf ? [] : null;
  });
  // A leader stops pausing when an answer is missing. This one does not, as if the answers were late ones.
  const { mokka } = scenario.cluster.processAt(leader) ?? {};
  Object.assign(mokka?.['election']['leadership'] ?? {}, { mayPause: () => true });
  scenario.wait(10_000);
  expect(scenario.term(other)).toBe(term);
  return pauses > 0;
}

/** A follower that no commit needs gets logs late. A read there does not wait for that time. */
export function readAtLateFollower(scenario: Scenario): boolean {
  const leader = scenario.leader();
  for (const follower of [...scenario.followers(), ...scenario.followers()]) {
    const index = scenario.push(leader);
    expect(scenario.get(follower, index)).toBe(`v${index}`);
  }
  return true;
}

/** The follower that commits need falls silent. The other one takes its place, though it is not due to get logs. */
export function neededFollowerFreezes(scenario: Scenario): boolean {
  const leader = scenario.leader();
  scenario.push(leader);
  for (const follower of scenario.followers()) {
    scenario.wait(1000);
    scenario.freeze(follower);
    const pushed = scenario.beginPush(leader);
    scenario.until('the log is committed', () => pushed.index !== null, 100);
    scenario.thaw(follower);
  }
  return true;
}

/** So late that a story would fail if it had to wait. */
export const VERY_LATE = { limits: { LATE_SEND_MS: 60_000 } };
