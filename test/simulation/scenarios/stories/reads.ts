import { READ_CONFIRM_RETRY_MS } from '../../../../src/limits/reads';
import { Overthrow, type Parties } from './overthrow';
import { votersOn } from '../changes';
import type { Scenario } from '../Scenario';

/**
 * A voter loses its disk after it has elected another leader and stored an entry of it, and comes back to the
 * old leader: its answers are no sign that this one leads, so that a miss would be stale.
 */
export function staleMiss(scenario: Scenario): boolean {
  return asksOldLeader(scenario, 0, 'leader');
}

/** The same, and the read is at that voter: its request is no such sign either. */
export function wipedAsker(scenario: Scenario): boolean {
  return asksOldLeader(scenario, 0, 'voter');
}

/**
 * As {@link staleMiss}, and what the voter said before the loss comes late, between what it says after it.
 */
export function lateAnswers(scenario: Scenario): boolean {
  return asksOldLeader(scenario, 300, 'leader');
}

function asksOldLeader(scenario: Scenario, lateness: number, reader: keyof Parties): boolean {
  scenario.push(0);
  scenario.expectEqualLogs();
  const [voter = 0, rival = 0] = scenario.followers();
  const leader = scenario.leader();
  let isBeforeLoss = true;
  const overthrow = new Overthrow(scenario, { leader, voter, rival }, (from, to, words) => {
    const isLate = isBeforeLoss && lateness > 0 && from === voter && to === leader;
    return isLate && words.startsWith('HEARD') ? [lateness] : null;
  });
  scenario.wait(500);
  if (!overthrow.happens()) return false;
  const index = scenario.push(rival);
  scenario.wipe(voter);
  isBeforeLoss = false;
  overthrow.isolateRival();
  overthrow.reach();
  scenario.start(voter);
  scenario.until('it is met', () => scenario.membership(voter) === 'rejoining', 200);
  const leads = scenario.cluster.leaders.includes(leader);
  scenario.beginGet(overthrow.parties[reader], index);
  scenario.wait(1000);
  overthrow.end();
  scenario.expectEqualLogs();
  return leads;
}

/**
 * A voter answers a round of heartbeats and then elects another leader, which commits an entry. Who asks the
 * old leader for it now must not be answered by that round, whose answer is still on its way.
 */
export function roundInFlight(scenario: Scenario): boolean {
  scenario.push(0);
  scenario.expectEqualLogs();
  const leader = scenario.leader();
  const [voter = 0, rival = 0] = scenario.followers();
  const voteTakes = 32 + 4 * (scenario.cluster.settings.seed % 5);
  let isUnderWay = false;
  let isDeaf = false;
  let hasAgreed = false;
  scenario.intercept((from, to, words) => {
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
  scenario.wait(500);
  isUnderWay = true;
  scenario.wait(125);
  isDeaf = true;
  const pushed = scenario.beginPush(rival);
  scenario.until('the rival committed it', () => pushed.index !== null, 3000);
  const leads = scenario.cluster.leaders.includes(leader);
  if (leads) {
    scenario.wait(0.2);
    scenario.beginGet(leader, pushed.index ?? 0);
    scenario.wait(49);
  }
  isUnderWay = false;
  scenario.wait(1000);
  return leads;
}

/**
 * A voter's request for a confirmation arrives after it has elected another leader, while a later read waits
 * at the old one.
 */
export function lateRequest(scenario: Scenario): boolean {
  const parties = partiesOf(scenario);
  const { voter, rival } = parties;
  const overthrow = new Overthrow(scenario, parties, (_from, _to, words) =>
    words.startsWith('confirm ') ? Array.from({ length: 100 }, (_, copy) => 10 * copy) : null,
  );
  scenario.beginGet(voter, 100);
  scenario.wait(5);
  return overthrow.happens() && readsAtOldLeader(scenario, overthrow, scenario.push(rival));
}

/**
 * The old leader reaches a voter that has elected another, and asks it before a heartbeat's answer names the
 * new term.
 */
export function oldLeaderAsks(scenario: Scenario): boolean {
  const parties = partiesOf(scenario);
  let isReplaced = false;
  const overthrow = new Overthrow(scenario, parties, (_from, to, words) =>
    isReplaced && to === parties.leader && words.startsWith('HEARD') ? [] : null,
  );
  isReplaced = overthrow.happens();
  const index = scenario.push(parties.rival);
  overthrow.reach();
  return readsAtOldLeader(scenario, overthrow, index);
}

/** A follower lacks a log, and reads it while the answer to an earlier request is still on its way. */
export function lateConfirmation(scenario: Scenario): boolean {
  const { leader, voter } = partiesOf(scenario);
  scenario.intercept((_from, to, words) => {
    if (to === voter && words.startsWith('append')) return [];
    return words.startsWith('confirmed') ? [READ_CONFIRM_RETRY_MS + 100] : null;
  });
  scenario.beginGet(voter, 100);
  scenario.wait(5);
  const index = scenario.push(leader);
  scenario.wait(0.2);
  scenario.beginGet(voter, index);
  scenario.wait(1000);
  scenario.intercept(() => null);
  scenario.expectEqualLogs();
  return true;
}

function partiesOf(scenario: Scenario): Parties {
  scenario.push(0);
  scenario.expectEqualLogs();
  scenario.wait(500);
  const [voter = 0, rival = 0] = scenario.followers();
  return { leader: scenario.leader(), voter, rival };
}

function readsAtOldLeader(scenario: Scenario, overthrow: Overthrow, index: number): boolean {
  const { leader } = overthrow.parties;
  scenario.wait(0.2);
  const leads = scenario.cluster.leaders.includes(leader);
  scenario.beginGet(leader, index);
  scenario.wait(100);
  overthrow.end();
  scenario.wait(1000);
  return leads;
}

/**
 * Of five members, the leader and one follower are cut off. Both read what the other three have committed.
 */
export function minorityReads(scenario: Scenario): boolean {
  const { leader, voter } = partiesOf(scenario);
  return readsInMinority(scenario, leader, voter, () => false);
}

/**
 * The same with three voters and a learner. Its log is complete, but the leader does not hear that, and does
 * not promote it.
 */
export function learnerAsks(scenario: Scenario): boolean {
  const [founders, learner] = [[0, 1, 2], 3];
  const leader = scenario.leader(founders);
  scenario.push(leader);
  const isLost = (from: number, words: string): boolean =>
    from === learner && scenario.membership(learner) === 'voter' && !words.startsWith('confirm ');
  scenario.intercept((from, _to, words) => (isLost(from, words) ? [] : null));
  scenario.cluster.operators.ask(leader, { type: 'add', address: scenario.cluster.addressOf(learner) });
  scenario.until('the learner has the log', () => scenario.membership(learner) === 'voter');
  return (
    readsInMinority(scenario, leader, learner, isLost) && votersOn(scenario, leader) === founders.join(' ')
  );
}

function readsInMinority(
  scenario: Scenario,
  leader: number,
  follower: number,
  isLost: (from: number, words: string) => boolean,
): boolean {
  const majority = scenario.nodes.filter((node) => node !== leader && node !== follower);
  scenario.intercept((from, to, words) =>
    majority.includes(from) !== majority.includes(to) || isLost(from, words) ? [] : null,
  );
  scenario.until('another leader', () => scenario.cluster.leaders.some((node) => node !== leader));
  const index = scenario.push(scenario.leader(majority));
  scenario.wait(0.2);
  const leads = scenario.cluster.leaders.includes(leader);
  for (const node of [follower, leader]) scenario.beginGet(node, index);
  scenario.wait(1000);
  return leads;
}

/**
 * An idle leader's reads ask one follower, which then freezes or dies. The next read waits for two ticks, and
 * later ones do not.
 */
export function askedFollowerFails(scenario: Scenario): boolean {
  const { leader } = partiesOf(scenario);
  scenario.wait(2000);
  let [asked, heartbeats] = [leader, 0];
  scenario.intercept((_from, to, words) => {
    if (words.startsWith('askTerm')) asked = to;
    if (words.startsWith('HEARTBEAT')) heartbeats++;
    return null;
  });
  const readMs = (): number => {
    const askedAt = scenario.cluster.now;
    expect(scenario.get(leader, 100)).toBeNull();
    return (scenario.cluster.now - askedAt) / 1000;
  };
  scenario.until('a round of heartbeats', () => heartbeats > 0);
  scenario.wait(5);
  readMs();
  scenario.wait(15);
  if (scenario.cluster.settings.seed % 2 === 0) scenario.freeze(asked);
  else scenario.crash(asked);
  expect(readMs()).toBeLessThan(30);
  expect(readMs()).toBeLessThan(5);
  return true;
}
