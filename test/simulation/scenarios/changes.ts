import { votes } from '../../../src/mokka/members/Members';
import type { MemberChange } from '../../../src/api';
import { between } from '../simulator/faults/links';
import type { Scenario } from './Scenario';

/** Asks a node for a change of members, and waits until the cluster has made it. */
export function change(it: Scenario, node: number, wanted: MemberChange): void {
  const { operators } = it.cluster;
  let isSaved = false;
  const isDone = (): boolean =>
    isSaved &&
    operators.members.every(({ role }) => role === 'voter') &&
    !operators.members.some(({ number }) => 'node' in wanted && number === wanted.node);
  operators.ask(node, wanted, (done) => (isSaved = done));
  it.until(`${wanted.type} of a member`, isDone);
}

export function add(it: Scenario, node: number, machine: number): void {
  change(it, node, { type: 'add', address: it.cluster.addressOf(machine) });
}

export function replace(it: Scenario, node: number, number: number, machine: number): void {
  change(it, node, { type: 'replace', node: number, address: it.cluster.addressOf(machine) });
}

/** Starts nodes with the cluster.json of today. */
export function startWithPresentFile(it: Scenario, ...nodes: readonly number[]): void {
  for (const node of nodes) it.cluster.updateFile(node);
  it.start(...nodes);
}

/** The machines whose members vote by the register on a node's disk. */
export function votersOn(it: Scenario, node: number): string {
  const { memberRegister } = it.cluster.machine(node).disk;
  const addresses = memberRegister?.members.filter(votes).map(({ address }) => address) ?? [];
  return it.nodes.filter((each) => addresses.includes(it.cluster.addressOf(each))).join(' ');
}

/**
 * Of five members, two are cut off and keep the first register, and hear of no later one. One of the other three is then removed, and does not hear of it.
 * These three were a majority of the first register. So the one that was removed must not vote for a candidate that still
 * counts by it, since the last two voters commit without it.
 */
export function olderRegister(it: Scenario): boolean {
  it.push(it.leader());
  it.expectEqualLogs();
  const leader = it.leader();
  const [removed = 0, stays = 0, old = 0, gone = 0] = it.followers();
  it.cut([old, gone], [leader, removed, stays]);
  const remove = (node: number, ...voters: readonly number[]): void => {
    const left = [...voters].sort().join(' ');
    it.cluster.operators.ask(leader, { type: 'remove', node });
    it.until(`${left} vote`, () => votersOn(it, leader) === left && votersOn(it, stays) === left);
  };
  remove(gone, leader, removed, stays, old);
  it.until('it has heard of that', () => votersOn(it, removed) === votersOn(it, leader));
  const isNews = (from: number): boolean => !votersOn(it, from).includes(String(removed));
  it.intercept((from, to, words) =>
    words.startsWith('MEMBERS') && (to === old || to === gone || (to === removed && isNews(from)))
      ? []
      : null,
  );
  remove(removed, leader, stays, old);
  it.heal();
  it.cut([leader, stays], [removed, old, gone]);
  it.push(leader);
  it.wait(3000);
  for (const node of it.cluster.leaders) it.beginPush(node);
  it.wait(1000);
  return votersOn(it, removed).split(' ').length === 4;
}

/**
 * A new member is promoted, and at that moment it is cut off with its leader. The other two elect a leader by the earlier register,
 * and commit. One of them loses its disk and returns to the first leader. That leader must not count it, and so remove the other one.
 */
export function wipedDuringReplacement(it: Scenario): boolean {
  const { cluster } = it;
  const [founders, added] = [[0, 1, 2], 3];
  it.push(0);
  const leader = it.leader(founders);
  const [wiped = 0, replaced = 0] = founders.filter((node) => node !== leader);
  cluster.operators.ask(leader, { type: 'replace', node: replaced, address: cluster.addressOf(added) });
  it.until('the new member is promoted', () => votersOn(it, leader) === '0 1 2 3');
  it.cut([leader, added], [wiped, replaced]);
  it.wait(10);
  // So it does not step down meanwhile.
  it.freeze(leader);
  const first = it.push(it.leader([wiped, replaced]), null, 'first');
  it.wipe(wiped);
  it.cut([replaced], [wiped]);
  for (const [from, to] of between([wiped], [leader, added])) cluster.network.heal(from, to);
  it.start(wiped);
  it.thaw(leader);
  const stillLeads = cluster.leaders.includes(leader);
  const second = it.beginPush(leader, null, 'second');
  it.wait(3000);
  expect([second.index, votersOn(it, leader)]).toEqual([null, '0 1 2 3']);
  it.heal();
  expect(it.get(leader, first)).toBe('first');
  return stillLeads;
}

/**
 * Two of three founders are replaced. All three then start without data and with their first cluster.json. They must form no second
 * cluster, although the later members call only the one that stayed.
 */
export function wipedFounders(it: Scenario): boolean {
  const founders = [0, 1, 2];
  it.push(0);
  replace(it, 2, 0, 3);
  replace(it, 2, 1, 4);
  it.expectEqualLogs([2, 3, 4]);
  it.wait(500);
  it.wipe(...founders);
  it.cut([0, 1], [3, 4]);
  it.start(...founders);
  it.wait(5000);
  expect(founders.map((node) => it.membership(node))).toEqual(['none', 'none', 'none']);
  expect(it.info(2).problem).toContain('will not form a new cluster');
  it.crash(2);
  startWithPresentFile(it, 2);
  return it.push(2) === 2;
}
