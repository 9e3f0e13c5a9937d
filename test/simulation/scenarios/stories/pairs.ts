import { reachIdle } from '../../simulator/pairs/settlePairs';
import type { Scenario } from '../Scenario';
import { Overthrow } from './overthrow';

/** Reads wait at a follower for entries that are then trimmed. It gets the floor, which is past those entries, before the copy. */
export function floorBeforeCopies(scenario: Scenario): boolean {
  const leader = scenario.leader();
  const [late = 0] = scenario.followers();
  scenario.expectAnswered(scenario.beginPut(leader, 'a'));
  scenario.expectEqualLogs();
  scenario.intercept((_from, to, words) => (to === late && words.startsWith('append') ? [] : null));
  const floor = scenario.push(leader);
  const reads = [scenario.pairs.get(late, 'a'), scenario.pairs.page(late), scenario.pairs.backup(late)];
  scenario.wait(100);
  scenario.pushMany(leader, 3);
  scenario.trim(leader, floor);
  const allWait = reads.every(({ answer }) => answer === null);
  scenario.intercept(() => null);
  scenario.until('the reads are answered', () => reads.every(({ answer }) => answer !== null));
  return allWait;
}

/** A put with `ifIndex: 0` is sent twice. One try is refused. The other arrives after the pair is deleted. */
export function refusedBeforeDelete(scenario: Scenario): boolean {
  const leader = scenario.leader();
  const [pusher = 0] = scenario.followers();
  scenario.expectAnswered(scenario.beginPut(leader, 'a'));
  scenario.expectEqualLogs();
  let tries = 0;
  scenario.intercept((_from, _to, words) => (words.startsWith('forward') && tries++ === 0 ? [5000] : null));
  const put = scenario.beginPut(pusher, 'a', 0);
  scenario.until('the put has ended', () => put.error !== null);
  scenario.expectAnswered(scenario.beginDelete(leader, 'a'));
  scenario.wait(5000);
  return scenario.cluster.checks.pairs.present.has('a');
}

/** The next leader has deleted a pair. The old one still has it, and must not refuse `ifIndex: 0`. */
export function deletedByNextLeader(scenario: Scenario): boolean {
  const leader = scenario.leader();
  const [voter = 0, rival = 0] = scenario.followers();
  scenario.expectAnswered(scenario.beginPut(leader, 'a'));
  scenario.expectEqualLogs();
  const overthrow = new Overthrow(scenario, { leader, voter, rival });
  scenario.wait(500);
  if (!overthrow.happens()) return false;
  scenario.expectAnswered(scenario.beginDelete(rival, 'a'));
  const leads = scenario.cluster.leaders.includes(leader);
  scenario.beginPut(leader, 'a', 0);
  scenario.pairs.get(leader, 'a');
  scenario.wait(100);
  overthrow.end();
  scenario.expectEqualLogs();
  return leads;
}

/** The pairs take more files than the cluster retains. It trims the logs between them, and then stops writing. */
export function morePairsThanRetained(scenario: Scenario): boolean {
  const leader = scenario.leader();
  for (let number = 0; number < 12; number++) {
    scenario.expectAnswered(scenario.beginPut(leader, String(number).padEnd(200, '_')));
    scenario.pushMany(leader, 3);
  }
  scenario.until('a trim', () => scenario.cluster.checks.trimmedTo > 0);
  reachIdle(scenario.cluster, scenario.until.bind(scenario));
  return true;
}

/** A follower gets the cluster's first put, and none of the packets that have the level. */
export function putBeforeLevel(scenario: Scenario): boolean {
  const leader = scenario.leader();
  const [late = 0] = scenario.followers();
  scenario.push(leader);
  scenario.expectEqualLogs();
  scenario.intercept((_from, to, words) => (to === late && words.includes('level') ? [] : null));
  scenario.expectAnswered(scenario.beginPut(leader, 'a'));
  const { disk } = scenario.cluster.machine(late);
  scenario.until('the follower has the put', () => disk.last?.logNumber === 2);
  return true;
}

/** The pairs of a range are put again and deleted. The range is trimmed before that is committed. */
export function writesDuringTrim(scenario: Scenario): boolean {
  const leader = scenario.leader();
  for (const key of ['put', 'deleted', 'kept']) scenario.expectAnswered(scenario.beginPut(leader, key));
  scenario.reportLate(100, scenario.nodes);
  scenario.beginPut(leader, 'put');
  scenario.beginDelete(leader, 'deleted');
  scenario.wait(5);
  const areUncommitted = scenario.logs.length === 3;
  scenario.trim(leader, 3);
  const read = scenario.pairs.page(leader);
  scenario.until('the pairs are read', () => read.answer !== null);
  return areUncommitted;
}
