import { STORE_LIMITS } from '../../../../src/storage/StoreLimits';
import type { Scenario, ScenarioOptions } from '../Scenario';

/** The store that users run. All entries of a story fit into its open segment. */
export const ONE_FILE = {
  settings: { store: { ...STORE_LIMITS, JOURNAL_BYTES: 16_384, SEGMENT_BYTES: 20_000, BLOCK_BYTES: 300 } },
} satisfies ScenarioOptions;

/** Waits until a node has carried out all committed orders. The checks then search its files. */
export function expectDone(scenario: Scenario, node: number): void {
  const { cluster } = scenario;
  const erasedTo = (): number => cluster.processAt(node)?.mokka['erasure'].eraser.erasedTo ?? 0;
  scenario.until(`node ${node} is done`, () => erasedTo() >= cluster.checks.erasures.lastIndex);
  // The checks come at the end of that event.
  scenario.wait(10);
}

/** Keeps a node from carrying out orders, from some moment until the result is called. */
export function holdErasure({ cluster }: Scenario, node: number, isHeld = () => true): () => void {
  const { erasure } = cluster.machine(node).disk;
  const step = erasure.step.bind(erasure);
  erasure.step = () => (isHeld() ? 'wait' : step());
  return () => (erasure.step = step);
}

/** A read waits at a follower for a put. That is replaced and erased before the follower gets it. */
export function erasedBeforeOrder(scenario: Scenario): boolean {
  const leader = scenario.leader();
  const [late = 0] = scenario.followers();
  scenario.expectAnswered(scenario.beginPut(leader, 'a'));
  scenario.expectEqualLogs();
  scenario.intercept((_from, to, words) => (to === late && words.startsWith('append') ? [] : null));
  scenario.expectAnswered(scenario.beginPut(leader, 'a'));
  const read = scenario.pairs.get(late, 'a');
  scenario.wait(100);
  scenario.pushMany(leader, 3);
  scenario.expectAnswered(scenario.beginPut(leader, 'a'));
  scenario.erase(leader, { key: 'a' });
  const waits = read.answer === null;
  scenario.intercept(() => null);
  scenario.until('the read is answered', () => read.answer !== null);
  expect(scenario.get(leader, 1)).toBe('');
  return waits;
}

/** A pair is copied by a trim, replaced and erased. Its put is trimmed by then, and still in a file. */
export function copiedAndErased(scenario: Scenario): boolean {
  const leader = scenario.leader();
  for (const key of ['a', 'b']) scenario.expectAnswered(scenario.beginPut(leader, key));
  scenario.trim(leader, 2);
  scenario.erase(leader, { key: 'none' });
  // An order closes the open segment, so that the put and the copy are in a closed one.
  scenario.push(leader);
  scenario.erase(leader, { key: 'key' });
  scenario.expectAnswered(scenario.beginPut(leader, 'b'));
  scenario.trim(leader, 4);
  scenario.push(leader);
  scenario.erase(leader, { key: 'key' });
  scenario.expectAnswered(scenario.beginPut(leader, 'a'));
  scenario.erase(leader, { key: 'a' });
  for (const node of scenario.nodes) expectDone(scenario, node);
  return true;
}

/** A trim passes an order that a follower has not carried out. The follower is killed too. */
export function trimPassesOrder(scenario: Scenario): boolean {
  const leader = scenario.leader();
  const [slow = 0] = scenario.followers();
  scenario.pushMany(leader, 3);
  const release = holdErasure(scenario, slow);
  scenario.erase(leader, { key: 'key' });
  scenario.trim(slow, scenario.push(leader));
  scenario.crash(slow);
  release();
  scenario.start(slow);
  expectDone(scenario, slow);
  return true;
}

/** A follower is away while an order comes and is trimmed. It continues from the floor, and never sees it. */
export function floorPassesOrder(scenario: Scenario): boolean {
  const leader = scenario.leader();
  const [away = 0] = scenario.followers();
  scenario.pushMany(leader, 3);
  scenario.expectEqualLogs();
  scenario.crash(away);
  scenario.erase(leader, { key: 'key' });
  scenario.trim(leader, scenario.push(leader));
  scenario.start(away);
  expectDone(scenario, away);
  return true;
}

/** A follower is killed as soon as it has replaced the segment that was open. */
export function killedAfterRewrite(scenario: Scenario): boolean {
  const { cluster } = scenario;
  const leader = scenario.leader();
  const [victim = 0] = scenario.followers();
  for (let count = 0; count < 3; count++) scenario.push(leader, null, 'long'.repeat(100) + String(count));
  // This makes the journal record the length of the open segment.
  scenario.erase(leader, { key: 'none' });
  const isRewritten = (): boolean =>
    cluster.machine(victim).disk.durable?.store['parts'].segments.all[0]?.rewrites === 1;
  const release = holdErasure(scenario, victim, isRewritten);
  scenario.erase(leader, { key: 'key' });
  scenario.until('a rewrite', isRewritten);
  // Its new name is on disk, and no later record.
  cluster.machine(victim).disk.durable?.store['disk'].syncNames('log');
  cluster.machine(victim).disk.sync();
  scenario.crash(victim);
  release();
  scenario.start(victim);
  expectDone(scenario, victim);
  return true;
}
