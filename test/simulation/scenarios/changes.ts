import { votes } from '../../../src/mokka/members/Members';
import type { MemberChange } from '../../../src/api';
import { between } from '../simulator/faults/links';
import type { Scenario } from './Scenario';

/** Asks a node for a change of members, and waits until the cluster has made it. */
export function change(scenario: Scenario, node: number, wanted: MemberChange): void {
  const { operators } = scenario.cluster;
  let isSaved = false;
  const isDone = (): boolean =>
    isSaved &&
    operators.members.every(({ role }) => role === 'voter') &&
    !operators.members.some(({ number }) => 'node' in wanted && number === wanted.node);
  operators.ask(node, wanted, (done) => (isSaved = done));
  scenario.until(`${wanted.type} of a member`, isDone);
}

export function add(scenario: Scenario, node: number, machine: number): void {
  change(scenario, node, { type: 'add', address: scenario.cluster.addressOf(machine) });
}

export function replace(scenario: Scenario, node: number, number: number, machine: number): void {
  change(scenario, node, { type: 'replace', node: number, address: scenario.cluster.addressOf(machine) });
}

/** Starts nodes with the cluster.json of today. */
export function startWithPresentFile(scenario: Scenario, ...nodes: readonly number[]): void {
  for (const node of nodes) scenario.cluster.updateFile(node);
  scenario.start(...nodes);
}

/** The machines whose members vote by the register on a node's disk. */
export function votersOn(scenario: Scenario, node: number): string {
  const { memberRegister } = scenario.cluster.machine(node).disk;
  const addresses = memberRegister?.members.filter(votes).map(({ address }) => address) ?? [];
  return scenario.nodes.filter((each) => addresses.includes(scenario.cluster.addressOf(each))).join(' ');
}

/**
 * Of five members, two are cut off and keep the first register, and hear of no later one. One of the other three is then removed, and does not hear of it.
 * These three were a majority of the first register. So the one that was removed must not vote for a candidate that still
 * counts by it, since the last two voters commit without it.
 */
export function olderRegister(scenario: Scenario): boolean {
  scenario.push(scenario.leader());
  scenario.expectEqualLogs();
  const leader = scenario.leader();
  const [removed = 0, stays = 0, old = 0, gone = 0] = scenario.followers();
  scenario.cut([old, gone], [leader, removed, stays]);
  const remove = (node: number, ...voters: readonly number[]): void => {
    const left = [...voters].sort().join(' ');
    scenario.cluster.operators.ask(leader, { type: 'remove', node });
    scenario.until(
      `${left} vote`,
      () => votersOn(scenario, leader) === left && votersOn(scenario, stays) === left,
    );
  };
  remove(gone, leader, removed, stays, old);
  scenario.until('it has heard of that', () => votersOn(scenario, removed) === votersOn(scenario, leader));
  const isNews = (from: number): boolean => !votersOn(scenario, from).includes(String(removed));
  scenario.intercept((from, to, words) =>
    words.startsWith('MEMBERS') && (to === old || to === gone || (to === removed && isNews(from)))
      ? []
      : null,
  );
  remove(removed, leader, stays, old);
  scenario.heal();
  scenario.cut([leader, stays], [removed, old, gone]);
  scenario.push(leader);
  scenario.wait(3000);
  for (const node of scenario.cluster.leaders) scenario.beginPush(node);
  scenario.wait(1000);
  return votersOn(scenario, removed).split(' ').length === 4;
}

/**
 * A new member is promoted, and at that moment it is cut off with its leader. The other two elect a leader by the earlier register,
 * and commit. One of them loses its disk and returns to the first leader. That leader must not count it, and so remove the other one.
 */
export function wipedDuringReplacement(scenario: Scenario): boolean {
  const { cluster } = scenario;
  const [founders, added] = [[0, 1, 2], 3];
  scenario.push(0);
  const leader = scenario.leader(founders);
  const [wiped = 0, replaced = 0] = founders.filter((node) => node !== leader);
  cluster.operators.ask(leader, { type: 'replace', node: replaced, address: cluster.addressOf(added) });
  scenario.until('the new member is promoted', () => votersOn(scenario, leader) === '0 1 2 3');
  scenario.cut([leader, added], [wiped, replaced]);
  scenario.wait(10);
  // So it does not step down meanwhile.
  scenario.freeze(leader);
  const first = scenario.push(scenario.leader([wiped, replaced]), null, 'first');
  scenario.wipe(wiped);
  scenario.cut([replaced], [wiped]);
  for (const [from, to] of between([wiped], [leader, added])) cluster.network.heal(from, to);
  scenario.start(wiped);
  scenario.thaw(leader);
  const stillLeads = cluster.leaders.includes(leader);
  const second = scenario.beginPush(leader, null, 'second');
  scenario.wait(3000);
  expect([second.index, votersOn(scenario, leader)]).toEqual([null, '0 1 2 3']);
  scenario.heal();
  expect(scenario.get(leader, first)).toBe('first');
  return stillLeads;
}

/**
 * A follower is cut off and loses its disk. Before the leader misses it, the other follower is to be removed. That one must stay until
 * the first is readmitted, since the leader alone could not readmit it.
 */
export function removalAfterUnseenWipe(scenario: Scenario): boolean {
  const { cluster } = scenario;
  scenario.push(0);
  // A first change needs all members. This one adds a learner that is out of reach.
  scenario.cut([3]);
  const founders = [0, 1, 2];
  const leader = scenario.leader(founders);
  const [wiped = 0, removed = 0] = founders.filter((node) => node !== leader);
  let isSaved = false;
  cluster.operators.ask(leader, { type: 'add', address: cluster.addressOf(3) }, (done) => (isSaved = done));
  scenario.until('the members have changed', () => isSaved);
  scenario.wait(500);
  scenario.cut([wiped]);
  scenario.wipe(wiped);
  isSaved = false;
  cluster.operators.ask(leader, { type: 'remove', node: removed }, (done) => (isSaved = done));
  scenario.wait(1000);
  const wasAccepted = isSaved;
  scenario.heal();
  scenario.start(wiped);
  scenario.until('the wiped member votes', () => scenario.membership(wiped) === 'voter');
  scenario.until('the other has left', () => !votersOn(scenario, leader).includes(String(removed)));
  scenario.push(leader);
  return wasAccepted;
}

/** A new leader is asked to replace a voter whose answers to appends are late. The new member is out of reach, so that voter must stay. */
export function replacementOfLateVoter(scenario: Scenario): boolean {
  const { cluster } = scenario;
  const founders = [0, 1, 2];
  const late = 2;
  scenario.cut([3]);
  scenario.push(0);
  scenario.intercept((from, _, words) => (from === late && words.startsWith('appended') ? [] : null));
  const first = scenario.leader(founders);
  scenario.crash(first);
  scenario.start(first);
  const leader = scenario.leader(founders);
  if (leader === late) return false;
  let isSaved = false;
  const wanted = { type: 'replace', node: late, address: cluster.addressOf(3) } as const;
  cluster.operators.ask(leader, wanted, (done) => (isSaved = done));
  scenario.until('the replacement is saved', () => isSaved);
  scenario.wait(1000);
  if (votersOn(scenario, leader) !== '0 1 2')
    throw new Error('a running voter has left before its successor votes');
  return true;
}

/**
 * Two of three founders are replaced. All three then start without data and with their first cluster.json. They must form no second
 * cluster, although the later members call only the one that stayed.
 */
export function wipedFounders(scenario: Scenario): boolean {
  const founders = [0, 1, 2];
  scenario.push(0);
  replace(scenario, 2, 0, 3);
  replace(scenario, 2, 1, 4);
  scenario.expectEqualLogs([2, 3, 4]);
  scenario.wait(500);
  scenario.wipe(...founders);
  scenario.cut([0, 1], [3, 4]);
  scenario.start(...founders);
  scenario.wait(5000);
  expect(founders.map((node) => scenario.membership(node))).toEqual(['none', 'none', 'none']);
  expect(scenario.info(2).problem).toContain('will not form a new cluster');
  scenario.crash(2);
  startWithPresentFile(scenario, 2);
  return scenario.push(2) === 2;
}
