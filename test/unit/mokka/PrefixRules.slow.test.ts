import { ConsumerGuard } from '../../../src/consumers/ConsumerGuard';
import { PrefixRules } from '../../../src/mokka/PrefixRules';
import { DAY_MS, RETAIN_PARTS_A_POLL } from '../../../src/mokka/Retention';
import { formatDead, eventKeysOf } from '../../../src/shared/consumers/eventRecords';
import { formatRecord, recordKeysOf } from '../../../src/shared/consumers/records';
import { consumerProblem } from '../../../src/text/consumerProblem';
import { PAUSE_MS } from '../../simulation/simulator/SimulatedMokka';
import { RuledCluster } from './RuledCluster';

const cluster = new RuledCluster();

const AGE_MS = 4000;
/** The age, a period of a quarter of it, a poll, and the work. */
const ERASED_WITHIN_MS = AGE_MS + 2200;
const SOON = { days: AGE_MS / DAY_MS };
const MONTH = { days: 30 };

const many = (key: string, length: number) => Array.from({ length }, () => key);

/** The line of `status` about consumers, at each node. */
async function statusLines(): Promise<(string | undefined)[]> {
  const lists = [...cluster.nodes.values()].flatMap(({ consumers }) => consumers?.list() ?? []);
  return (await cluster.awaited(Promise.all(lists))).map(({ consumers }) => {
    const holders = consumers.filter(({ holdsRetention }) => holdsRetention);
    return consumerProblem({
      consumers: holders.map((each) => ({ ...each, problems: each.problems.slice(-1) })),
      unlisted: 0,
    });
  });
}

test('a rule erases the old appends of a quiet cluster with one order', async () => {
  await cluster.start({ 'a/': SOON });
  await cluster.append('a/1', ...many('b/1', 60), 'a/2');
  await cluster.pass(AGE_MS - 300);
  expect(cluster.erased).toEqual([]);
  await cluster.pass(2 * AGE_MS);
  expect([cluster.erased, cluster.orders]).toEqual([['a/1', 'a/2'], ['a/ 0 62']]);
});

test.each([1, 24, 37, 50 * RETAIN_PARTS_A_POLL + 3])('a rule stops after the %i old logs', async (count) => {
  await cluster.start({ a: MONTH });
  await cluster.append(...many('a-old', count));
  await cluster.restartAfter(2 * DAY_MS);
  await cluster.append(...many('a-new', 30));
  await cluster.restartAfter(29 * DAY_MS);
  expect(cluster.orders).toEqual([`a 0 ${count}`]);
});

test('the longest prefix decides, and no rule touches puts or records', async () => {
  await cluster.start({ '': MONTH, 'a/': { days: 40 }, 'a/b/': MONTH, ['__proto__']: { days: 40 } });
  await cluster.put('pair');
  await cluster.put('pair');
  await cluster.append('a', 'a/1', 'a/b/1', '_mokka/log', '_mokka', '__proto__');
  await cluster.restartAfter(31 * DAY_MS);
  expect(cluster.erased).toEqual(['a', 'a/b/1', '_mokka']);
  await cluster.restartAfter(10 * DAY_MS);
  expect(cluster.erased).toEqual(['a', 'a/1', 'a/b/1', '_mokka', '__proto__']);
});

test('a busy cluster gets one order in each quarter of the age, and keeps few dates', async () => {
  await cluster.start({ a: SOON });
  for (let ms = 0; ms < 3 * AGE_MS; ms += 100) await Promise.all([cluster.append('a'), cluster.pass(90)]);
  expect(cluster.orders.length).toBeGreaterThanOrEqual(7);
  expect(cluster.orders.length).toBeLessThanOrEqual(11);
  expect(cluster.leader['rules']?.['age']['dates'].size).toBeLessThan(40);
});

test('a rule with an age of a few ms gives at most one order a second', async () => {
  await cluster.start({ a: { days: 40 / DAY_MS } });
  for (let ms = 0; ms < 4000; ms += 100) await Promise.all([cluster.append('a'), cluster.pass(90)]);
  expect(cluster.orders.length).toBeGreaterThanOrEqual(3);
  expect(cluster.orders.length).toBeLessThanOrEqual(6);
});

test('an order that is not committed stays due', async () => {
  await cluster.start({ a: SOON });
  await cluster.append('a1');
  const { leader } = cluster;
  const { localLog } = leader['replicatedLog'];
  const stageOrder = localLog.stageOrder.bind(localLog);
  const staged = jest.spyOn(localLog, 'stageOrder').mockImplementation((...given) => {
    for (const node of cluster.nodes.values()) jest.spyOn(node, 'take').mockReturnValue();
    return stageOrder(...given);
  });
  await cluster.pass(ERASED_WITHIN_MS + 2000);
  expect([staged.mock.calls.length, leader['rules']?.dueOrders.length]).toEqual([1, 1]);
});

test('a new leader continues after the last order of each rule, and a changed rule begins anew', async () => {
  await cluster.start({ a: MONTH, b: MONTH });
  await cluster.append('a1', 'b1');
  await cluster.restartAfter(31 * DAY_MS);
  await cluster.append('a2');
  for (let count = 0; count < 20; count++)
    await cluster.awaited(cluster.leader.served.erasures.erase({ keyPrefix: `a${count}` }));
  await cluster.restartAfter(31 * DAY_MS, { a: MONTH, b: MONTH, bb: { days: 99 } });
  await cluster.restartAfter(31 * DAY_MS);
  expect(cluster.orders.filter((order) => /^\D+ /.test(order))).toEqual(['a 0 2', 'b 0 2', 'a 2 3', 'b 0 3']);
});

test('a rule erases within six hours after the age, although each leader lasts only a second', async () => {
  await cluster.start({ a: MONTH });
  await cluster.append('a1');
  await cluster.restartAfter(29.99 * DAY_MS);
  await cluster.append('a2');
  expect(cluster.erased).toEqual([]);
  await cluster.restartAfter(0.26 * DAY_MS);
  expect(cluster.erased).toEqual(['a1']);
});

test('a rule goes on above the floor of a trim', async () => {
  await cluster.start({ a: MONTH });
  await cluster.awaited(cluster.leader.trim((await cluster.append(...many('a1', 40), 'a2')) - 1));
  await cluster.restartAfter(31 * DAY_MS);
  expect(cluster.erased).toEqual(['a2']);
});

test('after a jump of all clocks, not even the next leader erases until the pause is over', async () => {
  await cluster.start({ a: MONTH });
  await cluster.append('a1');
  jest.setSystemTime(Date.now() + 60 * DAY_MS);
  await cluster.pass(1000);
  await cluster.stop([cluster.leader.index]);
  await cluster.start();
  await cluster.pass(PAUSE_MS - 5000);
  expect(cluster.erased).toEqual([]);
  await cluster.pass(6000);
  expect(cluster.erased).toEqual(['a1']);
});

test.each([
  ['past', -60],
  ['future', 400],
])('logs with dates in the %s are as old as the next one with a right date', async (_, days) => {
  await cluster.start({ a: MONTH });
  await cluster.append('a-first');
  await cluster.restartAfter(10 * DAY_MS);
  const rules = jest.spyOn(PrefixRules.prototype, 'tick').mockReturnValue();
  await cluster.restartAfter(days * DAY_MS);
  await cluster.append(...many('a-wrong', 40));
  await cluster.stop();
  rules.mockRestore();
  await cluster.restartAfter(-days * DAY_MS);
  await cluster.append('a-last');
  await cluster.restartAfter(21 * DAY_MS);
  expect(cluster.erased).toEqual(['a-first']);
  await cluster.restartAfter(10 * DAY_MS);
  expect(cluster.erased).toEqual(['a-first', ...many('a-wrong', 40), 'a-last']);
});

test('a rule waits only for consumers whose prefix overlaps, and each node names them', async () => {
  await cluster.start({ 'a/': SOON, 'a/kept/': MONTH, 'b/': SOON });
  const last = await cluster.append('a/x1', 'b/1', 'a/kept/1', 'c/1', 'a/x2');
  await cluster.saveConsumer('late', 2, 'a/x');
  await cluster.saveConsumer('other', 1, 'c/');
  await cluster.saveConsumer('kept', 1, 'a/kept/');
  await cluster.saveConsumer('caught-up', last + 1);
  await cluster.pass(ERASED_WITHIN_MS + 1000);
  expect(cluster.erased).toEqual(['a/x1', 'b/1']);
  expect(await statusLines()).toEqual(
    many('The consumer "late" holds retain.prefixes back at log 2: see mokka-cluster consumers.', 3),
  );
  await cluster.saveConsumer('late', last + 1, 'a/x');
  await cluster.pass(1000);
  expect(cluster.erased).toEqual(['a/x1', 'b/1', 'a/x2']);
  expect(await statusLines()).toEqual([undefined, undefined, undefined]);
});

test('a rule erases nothing while the consumers cannot be read', async () => {
  const firsts = jest.spyOn(ConsumerGuard.prototype, 'firstsKeptOf').mockResolvedValue(null);
  await cluster.start({ a: MONTH });
  await cluster.append('a1');
  await cluster.restartAfter(31 * DAY_MS);
  expect([cluster.orders, firsts.mock.calls.length > 0]).toEqual([[], true]);
});

test('a rule waits at a dead event', async () => {
  await cluster.start({ a: MONTH });
  await cluster.append('a1', 'a2', 'a3');
  await cluster.saveConsumer('c', 4);
  const progress = { version: 2, generation: 'g', next: 4, behind: {}, marksFrom: 1, needed: 4 };
  await cluster.put(recordKeysOf('c').progress, formatRecord(progress));
  await cluster.put(eventKeysOf('c', 'g').dead + formatDead(2, 'hash'), '');
  await cluster.restartAfter(31 * DAY_MS);
  expect([cluster.erased, (await statusLines())[0]]).toEqual([
    ['a1'],
    expect.stringContaining('its dead event 2'),
  ]);
});

test('a consumer that catches up causes no more orders than the time does', async () => {
  await cluster.start({ a: SOON });
  await cluster.append(...many('a', 20));
  await cluster.saveConsumer('late', 2);
  await cluster.pass(ERASED_WITHIN_MS);
  for (let needed = 3; needed < 19; needed++) {
    await cluster.saveConsumer('late', needed);
    await cluster.pass(300);
  }
  expect(cluster.orders.length).toBeGreaterThan(3);
  expect(cluster.orders.length).toBeLessThan(9);
});

test('while a member cannot erase, info says why the rules do not run', async () => {
  Object.assign(cluster.stores[2] ?? {}, { erasure: undefined });
  await cluster.start({ a: SOON });
  await cluster.append('a1');
  await cluster.pass(ERASED_WITHIN_MS);
  expect(cluster.orders).toEqual([]);
  for (const node of cluster.nodes.values())
    expect(node.vitals().info.problem).toContain(
      'settings.retain.prefixes erases nothing, because node 2 cannot keep erasures: a program’s own LogStore needs',
    );
});
