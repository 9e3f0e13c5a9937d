import { reachIdle } from '../../simulator/pairs/settlePairs';
import type { Scenario } from '../Scenario';
import { Overthrow } from './overthrow';

/** Reads wait at a follower for entries that are then trimmed. It gets the floor, which is past those entries, before the copy. */
export function floorBeforeCopies(it: Scenario): boolean {
  const leader = it.leader();
  const [late = 0] = it.followers();
  it.expectAnswered(it.beginPut(leader, 'a'));
  it.expectEqualLogs();
  it.intercept((_from, to, words) => (to === late && words.startsWith('append') ? [] : null));
  const floor = it.push(leader);
  const reads = [it.pairs.get(late, 'a'), it.pairs.page(late), it.pairs.backup(late)];
  it.wait(100);
  it.pushMany(leader, 3);
  it.trim(leader, floor);
  const allWait = reads.every(({ answer }) => answer === null);
  it.intercept(() => null);
  it.until('the reads are answered', () => reads.every(({ answer }) => answer !== null));
  return allWait;
}

/** A put with `ifIndex: 0` is sent twice. One try is refused. The other arrives after the pair is deleted. */
export function refusedBeforeDelete(it: Scenario): boolean {
  const leader = it.leader();
  const [pusher = 0] = it.followers();
  it.expectAnswered(it.beginPut(leader, 'a'));
  it.expectEqualLogs();
  let tries = 0;
  it.intercept((_from, _to, words) => (words.startsWith('forward') && tries++ === 0 ? [5000] : null));
  const put = it.beginPut(pusher, 'a', 0);
  it.until('the put has ended', () => put.error !== null);
  it.expectAnswered(it.beginDelete(leader, 'a'));
  it.wait(5000);
  return it.cluster.checks.pairs.present.has('a');
}

/** The next leader has deleted a pair. The old one still has it, and must not refuse `ifIndex: 0`. */
export function deletedByNextLeader(it: Scenario): boolean {
  const leader = it.leader();
  const [voter = 0, rival = 0] = it.followers();
  it.expectAnswered(it.beginPut(leader, 'a'));
  it.expectEqualLogs();
  const overthrow = new Overthrow(it, { leader, voter, rival });
  it.wait(500);
  if (!overthrow.happens()) return false;
  it.expectAnswered(it.beginDelete(rival, 'a'));
  const leads = it.cluster.leaders.includes(leader);
  it.beginPut(leader, 'a', 0);
  it.pairs.get(leader, 'a');
  it.wait(100);
  overthrow.end();
  it.expectEqualLogs();
  return leads;
}

/** The pairs take more files than the cluster retains. It trims the logs between them, and then stops writing. */
export function morePairsThanRetained(it: Scenario): boolean {
  const leader = it.leader();
  for (let number = 0; number < 12; number++) {
    it.expectAnswered(it.beginPut(leader, String(number).padEnd(200, '_')));
    it.pushMany(leader, 3);
  }
  it.until('a trim', () => it.cluster.checks.trimmedTo > 0);
  reachIdle(it.cluster, it.until.bind(it));
  return true;
}

/** A follower gets the cluster's first put, and none of the packets that have the level. */
export function putBeforeLevel(it: Scenario): boolean {
  const leader = it.leader();
  const [late = 0] = it.followers();
  it.push(leader);
  it.expectEqualLogs();
  it.intercept((_from, to, words) => (to === late && words.includes('level') ? [] : null));
  it.expectAnswered(it.beginPut(leader, 'a'));
  const { disk } = it.cluster.machine(late);
  it.until('the follower has the put', () => disk.last?.logNumber === 2);
  return true;
}

/** The pairs of a range are put again and deleted. The range is trimmed before that is committed. */
export function writesDuringTrim(it: Scenario): boolean {
  const leader = it.leader();
  for (const key of ['put', 'deleted', 'kept']) it.expectAnswered(it.beginPut(leader, key));
  it.reportLate(100, it.nodes);
  it.beginPut(leader, 'put');
  it.beginDelete(leader, 'deleted');
  it.wait(5);
  const areUncommitted = it.logs.length === 3;
  it.trim(leader, 3);
  const read = it.pairs.page(leader);
  it.until('the pairs are read', () => read.answer !== null);
  return areUncommitted;
}
