import { READ_CONFIRM_RETRY_MS } from '../../../../src/limits';
import { Overthrow, type Parties } from './overthrow';
import { votersOn } from '../changes';
import type { Scenario } from '../Scenario';

/**
 * A voter loses its disk after it has elected another leader and stored an entry of it, and comes back to the old leader:
 * its answers are no sign that this one leads, so that a miss would be stale.
 */
export function staleMiss(it: Scenario): boolean {
  return asksOldLeader(it, 0, 'leader');
}

/** The same, and the read is at that voter: its request is no such sign either. */
export function wipedAsker(it: Scenario): boolean {
  return asksOldLeader(it, 0, 'voter');
}

/** As {@link staleMiss}, and what the voter said before the loss comes late, between what it says after it. */
export function lateAnswers(it: Scenario): boolean {
  return asksOldLeader(it, 300, 'leader');
}

function asksOldLeader(it: Scenario, lateness: number, reader: keyof Parties): boolean {
  it.push(0);
  it.expectEqualLogs();
  const [voter = 0, rival = 0] = it.followers();
  const leader = it.leader();
  let isBeforeLoss = true;
  const overthrow = new Overthrow(it, { leader, voter, rival }, (from, to, words) => {
    const isLate = isBeforeLoss && lateness > 0 && from === voter && to === leader;
    return isLate && words.startsWith('HEARD') ? [lateness] : null;
  });
  it.wait(500);
  if (!overthrow.happens()) return false;
  const index = it.push(rival);
  it.wipe(voter);
  isBeforeLoss = false;
  overthrow.isolateRival();
  overthrow.reach();
  it.start(voter);
  it.until('it is met', () => it.membership(voter) === 'rejoining', 200);
  const leads = it.cluster.leaders.includes(leader);
  it.beginGet(overthrow.parties[reader], index);
  it.wait(1000);
  overthrow.end();
  it.expectEqualLogs();
  return leads;
}

/**
 * A voter answers a round of heartbeats and then elects another leader, which commits an entry. Who asks the old leader for
 * it now must not be answered by that round, whose answer is still on its way.
 */
export function roundInFlight(it: Scenario): boolean {
  it.push(0);
  it.expectEqualLogs();
  const leader = it.leader();
  const [voter = 0, rival = 0] = it.followers();
  const voteTakes = 32 + 4 * (it.cluster.settings.seed % 5);
  let isUnderWay = false;
  let isDeaf = false;
  let hasAgreed = false;
  it.intercept((from, to, words) => {
    const isFromTo = (one: number, other: number): boolean => from === one && to === other;
    if (!isUnderWay) return null;
    if (isFromTo(rival, leader) || isFromTo(leader, rival)) return [];
    if (isFromTo(leader, voter) && isDeaf && !hasAgreed) return [];
    if (from === voter && words.startsWith('PRE_VOTE ')) return [];
    if (isFromTo(voter, rival) && words.includes('agrees true')) hasAgreed = true;
    if (from === rival && words.startsWith('VOTE ')) return [voteTakes];
    if (isFromTo(voter, leader) && words.startsWith('HEARD')) return [49];
    return null;
  });
  it.wait(500);
  isUnderWay = true;
  it.wait(125);
  isDeaf = true;
  const pushed = it.beginPush(rival);
  it.until('the rival committed it', () => pushed.index !== null, 3000);
  const leads = it.cluster.leaders.includes(leader);
  if (leads) {
    it.wait(0.2);
    it.beginGet(leader, pushed.index ?? 0);
    it.wait(49);
  }
  isUnderWay = false;
  it.wait(1000);
  return leads;
}

/** A voter's request for a confirmation arrives after it has elected another leader, while a later read waits at the old one. */
export function lateRequest(it: Scenario): boolean {
  const parties = partiesOf(it);
  const { voter, rival } = parties;
  const overthrow = new Overthrow(it, parties, (_from, _to, words) =>
    words.startsWith('confirm ') ? Array.from({ length: 100 }, (_, copy) => 10 * copy) : null,
  );
  it.beginGet(voter, 100);
  it.wait(5);
  return overthrow.happens() && readsAtOldLeader(it, overthrow, it.push(rival));
}

/** The old leader reaches a voter that has elected another, and asks it before a heartbeat's answer names the new term. */
export function oldLeaderAsks(it: Scenario): boolean {
  const parties = partiesOf(it);
  let isReplaced = false;
  const overthrow = new Overthrow(it, parties, (_from, to, words) =>
    isReplaced && to === parties.leader && words.startsWith('HEARD') ? [] : null,
  );
  isReplaced = overthrow.happens();
  const index = it.push(parties.rival);
  overthrow.reach();
  return readsAtOldLeader(it, overthrow, index);
}

/** A follower lacks a log, and reads it while the answer to an earlier request is still on its way. */
export function lateConfirmation(it: Scenario): boolean {
  const { leader, voter } = partiesOf(it);
  it.intercept((_from, to, words) => {
    if (to === voter && words.startsWith('append')) return [];
    return words.startsWith('confirmed') ? [READ_CONFIRM_RETRY_MS + 100] : null;
  });
  it.beginGet(voter, 100);
  it.wait(5);
  const index = it.push(leader);
  it.wait(0.2);
  it.beginGet(voter, index);
  it.wait(1000);
  it.intercept(() => null);
  it.expectEqualLogs();
  return true;
}

function partiesOf(it: Scenario): Parties {
  it.push(0);
  it.expectEqualLogs();
  it.wait(500);
  const [voter = 0, rival = 0] = it.followers();
  return { leader: it.leader(), voter, rival };
}

function readsAtOldLeader(it: Scenario, overthrow: Overthrow, index: number): boolean {
  const { leader } = overthrow.parties;
  it.wait(0.2);
  const leads = it.cluster.leaders.includes(leader);
  it.beginGet(leader, index);
  it.wait(100);
  overthrow.end();
  it.wait(1000);
  return leads;
}

/** Of five members, the leader and one follower are cut off. Both read what the other three have committed. */
export function minorityReads(it: Scenario): boolean {
  const { leader, voter } = partiesOf(it);
  return readsInMinority(it, leader, voter, () => false);
}

/** The same with three voters and a learner. Its log is complete, but the leader does not hear that, and does not promote it. */
export function learnerAsks(it: Scenario): boolean {
  const [founders, learner] = [[0, 1, 2], 3];
  const leader = it.leader(founders);
  it.push(leader);
  const isLost = (from: number, words: string): boolean =>
    from === learner && it.membership(learner) === 'voter' && !words.startsWith('confirm ');
  it.intercept((from, _to, words) => (isLost(from, words) ? [] : null));
  it.cluster.operators.ask(leader, { type: 'add', address: it.cluster.addressOf(learner) });
  it.until('the learner has the log', () => it.membership(learner) === 'voter');
  return readsInMinority(it, leader, learner, isLost) && votersOn(it, leader) === founders.join(' ');
}

function readsInMinority(
  it: Scenario,
  leader: number,
  follower: number,
  isLost: (from: number, words: string) => boolean,
): boolean {
  const majority = it.nodes.filter((node) => node !== leader && node !== follower);
  it.intercept((from, to, words) =>
    majority.includes(from) !== majority.includes(to) || isLost(from, words) ? [] : null,
  );
  it.until('another leader', () => it.cluster.leaders.some((node) => node !== leader));
  const index = it.push(it.leader(majority));
  it.wait(0.2);
  const leads = it.cluster.leaders.includes(leader);
  for (const node of [follower, leader]) it.beginGet(node, index);
  it.wait(1000);
  return leads;
}

/** An idle leader's reads ask one follower, which then freezes or dies. The next read waits for two ticks, and later ones do not. */
export function askedFollowerFails(it: Scenario): boolean {
  const { leader } = partiesOf(it);
  it.wait(2000);
  let [asked, heartbeats] = [leader, 0];
  it.intercept((_from, to, words) => {
    if (words.startsWith('askTerm')) asked = to;
    if (words.startsWith('HEARTBEAT')) heartbeats++;
    return null;
  });
  const readMs = (): number => {
    const askedAt = it.cluster.now;
    expect(it.get(leader, 100)).toBeNull();
    return (it.cluster.now - askedAt) / 1000;
  };
  it.until('a round of heartbeats', () => heartbeats > 0);
  it.wait(5);
  readMs();
  it.wait(15);
  if (it.cluster.settings.seed % 2 === 0) it.freeze(asked);
  else it.crash(asked);
  expect(readMs()).toBeLessThan(30);
  expect(readMs()).toBeLessThan(5);
  return true;
}
