import type { Scenario } from '../Scenario';

/**
 * The first leader has its first entries on two disks of five, its own and a helper's. The helper loses its disk, and
 * asks all for their entries: a third member has none yet, the leader's answer is late. Then the third one gets the
 * entries, which commits them, and the leader loses its disk too. It answers that it has none: the helper has heard
 * so by all, and must not form the cluster, as it would elect a leader without the entries.
 */
export function formedOnAnswersOfDifferentMoments(scenario: Scenario): boolean {
  let parties: { leader: number; helper: number; third: number } | null = null;
  let reachesThird = false;
  let answersHelper = false;
  const heldBy = (node: number): number => scenario.cluster.machine(node).disk.last?.index ?? 0;
  scenario.intercept((from, to, words) => {
    const isAppend = words.startsWith('append in');
    if (isAppend && parties === null)
      parties = {
        leader: from,
        helper: (from + 1) % scenario.nodes.length,
        third: (from + 2) % scenario.nodes.length,
      };
    if (parties === null || from !== parties.leader) return null;
    if (isAppend && to !== parties.helper && !(reachesThird && to === parties.third)) return [];
    return words.startsWith('HELLO_ANSWER') && to === parties.helper && !answersHelper ? [] : null;
  });
  const first = scenario.leader();
  const helper = (first + 1) % scenario.nodes.length;
  const third = (first + 2) % scenario.nodes.length;
  const pushed = scenario.beginPush(first);
  scenario.until('the helper has it', () => heldBy(helper) >= 2);
  scenario.wait(5);
  // The leader does not notice: what the helper reported of itself still counts.
  scenario.cut([first], [helper]);
  scenario.wipe(helper);
  scenario.start(helper);
  scenario.wait(120);
  const leads = scenario.cluster.leader === first;
  reachesThird = true;
  scenario.expectAnswered(pushed);
  expect(heldBy(third)).toBe(2);
  expect(scenario.membership(helper)).toBe('none');
  scenario.wipe(first);
  answersHelper = true;
  scenario.heal();
  scenario.start(first);
  scenario.until('the helper decides', () => scenario.membership(helper) !== 'none');
  scenario.cut([third]);
  scenario.expectNoLeader();
  scenario.heal();
  scenario.leader();
  scenario.push(third);
  scenario.expectEqualLogs();
  return leads;
}
