import { Overthrow, type Parties } from './overthrow';
import type { Scenario } from '../Scenario';

/**
 * A voter loses its disk right after it has voted for a rival, and comes back to the old leader, which leads still and
 * knows of neither: together they must commit nothing, since the rival was elected without it.
 */

function partiesOf(scenario: Scenario): Parties {
  scenario.push(0);
  scenario.expectEqualLogs();
  const [voter = 0, rival = 0] = scenario.followers();
  return { leader: scenario.leader(), voter, rival };
}

/** The voter comes back without its disk to the old leader alone, which then takes a push. */
function comesBack(scenario: Scenario, overthrow: Overthrow): boolean {
  const { leader, voter, rival } = overthrow.parties;
  if (!overthrow.happens()) return false;
  overthrow.isolateRival();
  scenario.wait(3);
  scenario.wipe(voter);
  overthrow.reach();
  scenario.start(voter);
  const pushed = scenario.beginPush(leader);
  scenario.wait(300);
  expect(pushed.index).toBeNull();
  const wasMet = scenario.membership(voter) === 'rejoining';
  overthrow.end();
  scenario.push(rival);
  scenario.expectAnswered(pushed);
  scenario.expectEqualLogs();
  return wasMet;
}

export function wipedVoter(scenario: Scenario): boolean {
  return comesBack(scenario, new Overthrow(scenario, partiesOf(scenario)));
}

/** The leader hears the voter half a second late: words of its process before the loss, and then of the one after it. */
export function lateWords(scenario: Scenario): boolean {
  const parties = partiesOf(scenario);
  const { leader, voter } = parties;
  const overthrow = new Overthrow(scenario, parties, (from, to, words) =>
    from === voter && to === leader && words.startsWith('HEARD') ? [500] : null,
  );
  scenario.wait(1000);
  return comesBack(scenario, overthrow);
}

/** The voter had been readmitted before, and the leader has not learned of it, so that it still has that fence. */
export function standingFence(scenario: Scenario): boolean {
  const parties = partiesOf(scenario);
  const { leader, voter } = parties;
  let isFirst = true;
  const overthrow = new Overthrow(scenario, parties, (from, to, words) => {
    const isAnswer = from === voter && to === leader && words.startsWith('appended');
    return isFirst && isAnswer && words.includes('voter true') ? [] : null;
  });
  scenario.wipe(voter);
  scenario.start(voter);
  scenario.until('it is readmitted', () => scenario.membership(voter) === 'voter');
  scenario.wait(600);
  scenario.cluster.machine(voter).onMembership = () => (isFirst = false);
  return comesBack(scenario, overthrow);
}
