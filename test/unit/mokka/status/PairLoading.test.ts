import { PairLoading } from '../../../../src/mokka/status/PairLoading';
import { PairBus } from '../pairs/PairBus';

/** Restarts `b` with 20 logs. It indexes one entry in each step. */
function restarted(kv: 'put' | null = 'put') {
  const bus = new PairBus({ PAIR_STEP_ENTRIES: 1 });
  bus.fill(kv, 20);
  bus.start('b', bus.store('b'));
  const [log, reports] = [bus.log('b'), [] as boolean[]];
  const loading: PairLoading = new PairLoading(log, () => reports.push(loading.isLoading));
  return { bus, log, reports, isLoading: () => (loading.step(), loading.isLoading) };
}

test.each(['a', 'b'])(
  'under leader %s a node loads until it has its pairs, and never again under load',
  (leader) => {
    const { bus, log, reports, isLoading } = restarted();
    bus.elect((bus.leading = leader), 2);
    expect(isLoading()).toBe(true);
    for (const name of bus.names) bus.pairsOf(name);
    expect(isLoading()).toBe(false);
    bus.fill('put', 100);
    expect([log.pairs.isBehind, isLoading(), reports]).toEqual([true, false, [false]]);
  },
);

test('a node that has indexed its own log loads until it has the entries that its leader first reported', () => {
  const { bus, log, isLoading } = restarted();
  bus.pairsOf('b');
  expect(isLoading()).toBe(false);
  log.follow(1, 'a');
  expect(isLoading()).toBe(true);
  log.leaderCommitted(log.localLog.commitIndex + 1);
  expect(isLoading()).toBe(true);
  log.leaderCommitted(1000);
  bus.elect('a', 2);
  bus.run();
  expect(isLoading()).toBe(false);
});

test('a node without pairs never loads, also not at the first puts', () => {
  const { bus, log, reports, isLoading } = restarted(null);
  log.follow(1, 'a');
  expect(isLoading()).toBe(false);
  bus.elect('a', 2);
  expect(isLoading()).toBe(false);
  bus.fill('put', 100);
  expect([log.pairs.isBehind, isLoading(), reports]).toEqual([true, false, []]);
});

test('a node whose disk has no room for the entries that it lacks does not load for ever', () => {
  const { bus, log, isLoading } = restarted();
  bus.pairsOf('b');
  log.follow(1, 'a');
  log.leaderCommitted(1000);
  bus.store('b').room = 'none';
  expect(isLoading()).toBe(false);
});
