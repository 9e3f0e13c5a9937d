import type { Scenario } from '../Scenario';

/** One follower hears an idle leader no more. The other one must not agree to an election during the leader's pauses. */
export function pausesAreNoSilence(it: Scenario): boolean {
  const leader = it.leader();
  const term = it.term(leader);
  const [deaf = 0, other = 0] = it.followers();
  let pauses = 0;
  it.intercept((from, to, words) => {
    if (to === other && words.includes('pauseMs')) pauses++;
    return from === leader && to === deaf ? [] : null;
  });
  // A leader stops pausing when an answer is missing. This one does not, as if the answers were late ones.
  const { mokka } = it.cluster.processAt(leader) ?? {};
  Object.assign(mokka?.['election']['leadership'] ?? {}, { mayPause: () => true });
  it.wait(10_000);
  expect(it.term(other)).toBe(term);
  return pauses > 0;
}

/** A follower that no commit needs gets logs late. A read there does not wait for that time. */
export function readAtLateFollower(it: Scenario): boolean {
  const leader = it.leader();
  for (const follower of [...it.followers(), ...it.followers()]) {
    const index = it.push(leader);
    expect(it.get(follower, index)).toBe(`v${index}`);
  }
  return true;
}

/** The follower that commits need falls silent. The other one takes its place, though it is not due to get logs. */
export function neededFollowerFreezes(it: Scenario): boolean {
  const leader = it.leader();
  it.push(leader);
  for (const follower of it.followers()) {
    it.wait(1000);
    it.freeze(follower);
    const pushed = it.beginPush(leader);
    it.until('the log is committed', () => pushed.index !== null, 100);
    it.thaw(follower);
  }
  return true;
}

/** So late that a story would fail if it had to wait. */
export const VERY_LATE = { limits: { LATE_SEND_MS: 60_000 } };
