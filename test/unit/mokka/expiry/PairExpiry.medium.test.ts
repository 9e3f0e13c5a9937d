import { ExpiryBus } from './ExpiryBus';

const LONG = 300_001;

const keys = (prefix: string, count: number) => Array.from({ length: count }, (_, at) => `${prefix}${at}`);

test('pairs expire in the order of their ends, on all nodes, and the leader sleeps until then', () => {
  const bus = new ExpiryBus();
  bus.put(2000, 'later');
  bus.put(1000, 'first');
  bus.pass(990);
  expect([bus.expired, bus.log('a').needsTicks]).toEqual([[], false]);
  bus.pass(200);
  expect(bus.pairsOf('b')).toEqual(['later=v@1']);
  bus.pass(1000);
  expect([bus.expired, bus.pairsOf('c'), bus.log('a').needsTicks]).toEqual([['first', 'later'], [], false]);
});

test('a later put replaces the time or removes it, and a plain append changes nothing', () => {
  const bus = new ExpiryBus();
  bus.put(1000, 'longer', 'kept', 'appended', 'dated');
  bus.put(LONG, 'shorter');
  bus.put(5000, 'longer');
  bus.put(1000, 'shorter');
  bus.put(LONG, 'dated');
  bus.write('put', 'kept', 'v');
  bus.write(null, 'appended', 'v');
  bus.pass(1200);
  expect(bus.expired).toEqual(['appended', 'shorter']);
});

test('a deleted pair leaves no timer', () => {
  const bus = new ExpiryBus();
  bus.put(1000, 'short');
  bus.put(LONG, 'long');
  for (const key of ['short', 'long']) bus.write('delete', key);
  bus.pass(10);
  const { expiry } = bus.leader('a');
  expect([expiry['renewable'].isEmpty, expiry['dated'].isEmpty]).toEqual([true, true]);
});

test('a renewal gives a pair its whole time again', () => {
  const bus = new ExpiryBus();
  const index = bus.put(1000, 'lock');
  bus.pass(700);
  bus.renew('lock', index);
  bus.pass(990);
  expect(bus.expired).toEqual([]);
  bus.pass(50);
  expect(bus.expired).toEqual(['lock']);
});

test.each(['put', 'delete'] as const)('a %s that is not committed yet wins over an expiry', (kv) => {
  const bus = new ExpiryBus();
  bus.put(1000, 'written', 'other');
  bus.write(kv, 'written');
  bus.isolate('a');
  bus.pass(1200);
  expect(bus.expired).toEqual(['other']);
});

test('time without an answer of a quorum does not count for a renewable pair', () => {
  const bus = new ExpiryBus();
  bus.put(1000, 'lock');
  bus.quorumHeardAt = bus.now;
  bus.pass(1200);
  bus.quorumHeardAt = Infinity;
  bus.pass(800);
  expect(bus.expired).toEqual([]);
  bus.pass(200);
  expect(bus.expired).toEqual(['lock']);
});

test.each([
  ['the cluster’s time is a minute ahead of the leader’s clock', 60_000, LONG - 1],
  ['the cluster’s time is a minute behind it', -60_000, LONG + 59_999],
  ['the cluster’s time has jumped', null, 2 * LONG],
])('a long pair stays while %s, and expires when both have reached its end', (_, ahead, ms) => {
  const bus = new ExpiryBus();
  bus.put(LONG, 'long');
  bus.clusterAhead = ahead;
  bus.tick(ms);
  expect(bus.expired).toEqual([]);
  bus.clusterAhead ??= 0;
  bus.tick(5);
  expect(bus.expired).toEqual(['long']);
});

test('a follower watches the cluster’s time only once it has had a long pair', () => {
  const bus = new ExpiryBus();
  const trustedTime = jest.spyOn(bus.log('b')['options'].expiryClocks, 'trustedTime');
  bus.put(1000, 'before');
  bus.log('b').tick(bus.now);
  expect(trustedTime).not.toHaveBeenCalled();
  bus.put(LONG, 'long');
  bus.put(1000, 'after');
  bus.log('b').tick(bus.now);
  expect(trustedTime).toHaveBeenCalled();
});

test('a renewal needs the present index, and a time of at most 5 minutes', () => {
  const bus = new ExpiryBus();
  const [most, long] = [bus.put(300_000, 'most'), bus.put(LONG, 'long')];
  bus.fill('put', 1);
  expect([bus.renew('most', most), bus.renew('long', long), bus.renew('k0', 3)]).toEqual([
    'renewed',
    'unrenewable',
    'unrenewable',
  ]);
  expect([bus.renew('most', long), bus.renew('none', most), bus.renew('none', 0)]).toEqual(
    Array(3).fill('changed'),
  );
});

test('a renewal of a put that is not indexed yet has no result', () => {
  const bus = new ExpiryBus();
  bus.put(LONG, 'lock');
  bus.transact([{ key: 'lock', value: 'v', kv: 'put', ttlMs: 1000 }]);
  expect([bus.renew('lock', 1), bus.renew('lock', 2)]).toEqual(['changed', null]);
  const both = [1, 2].map((logNumber) => ({ key: Buffer.from('lock'), logNumber }));
  expect(bus.leader('a').expiry.renew(both)).toBeNull();
});

test('a copy keeps the time of a pair, and does not renew it', () => {
  const bus = new ExpiryBus();
  bus.put(1000, 'lock');
  bus.pass(700);
  bus.proposeTrimOfAll();
  bus.pass(200);
  expect([bus.copiesAndTrims(), bus.expired]).toEqual([[1, 'trim'], []]);
  bus.pass(300);
  expect([bus.expired, bus.log('b').pairs.index.heldBytes(0, Infinity)]).toEqual([['lock'], 0]);
});

test('a new leader expires a copied long pair by the date of its put', () => {
  const bus = new ExpiryBus();
  bus.put(LONG, 'long');
  bus.fill(null, 3);
  bus.proposeTrimOfAll();
  bus.pass(200);
  expect(bus.copiesAndTrims()).toEqual([1, 'trim']);
  bus.elect((bus.leading = 'b'), 2);
  bus.tick(LONG - bus.now);
  expect(bus.expired).toEqual(['long']);
});

test('a leader that starts from a checkpoint knows the times, and starts their timers in steps', () => {
  const bus = new ExpiryBus({ CHECKPOINT_AFTER_BYTES: 1, PAIR_STEP_ENTRIES: 2 });
  bus.put(1000, ...keys('k', 9));
  bus.put(LONG, 'long');
  bus.pass(200);
  bus.start('b', bus.store('b'));
  expect(bus.log('b').pairs.unread).toBeLessThan(9);
  bus.pairsOf('b');
  bus.elect((bus.leading = 'b'), 2);
  expect(bus.log('b').isRebuilding).toBe(true);
  bus.pass(990);
  expect(bus.expired).toEqual([]);
  bus.pass(300);
  expect(bus.expired).toEqual(keys('k', 9));
  bus.tick(LONG - 1500);
  expect(bus.expired).toHaveLength(9);
  bus.tick(20);
  expect(bus.expired).toContain('long');
});

test('a new leader neither renews nor counts time until it has indexed the pairs', () => {
  const bus = new ExpiryBus({ PAIR_STEP_ENTRIES: 1, CHECKPOINT_AFTER_BYTES: Infinity });
  const index = bus.put(1000, 'lock');
  bus.fill(null, 50);
  bus.store('b').disk.replace('pairs', null);
  bus.start('b', bus.store('b'));
  bus.elect((bus.leading = 'b'), 2);
  for (let ticks = 0; ticks < 20; ticks++) bus.tick(100);
  expect(bus.renew('lock', index)).toBeNull();
  bus.pairsOf('b');
  bus.pass(990);
  expect(bus.renew('lock', index)).toBe('renewed');
});

test('a new leader that is still indexing expires no replaced pair, and misses no other', () => {
  const bus = new ExpiryBus({ PAIR_STEP_ENTRIES: 1, CHECKPOINT_AFTER_BYTES: Infinity });
  bus.fill(null, 30);
  bus.put(LONG, 'replaced', 'due');
  bus.fill(null, 5);
  bus.write('put', 'replaced', 'v');
  bus.run();
  bus.store('b').disk.replace('pairs', null);
  bus.start('b', bus.store('b'));
  bus.now += LONG;
  bus.elect((bus.leading = 'b'), 2);
  const log = bus.log('b');
  while (log.pairs.isBehind) {
    bus.tick();
    log.expirePairs(bus.now);
    log.pairs.step();
  }
  bus.pass(50);
  expect(bus.expired).toEqual(['due']);
});

test('a leader sleeps again when the pair that waited for a flush is deleted', () => {
  const bus = new ExpiryBus();
  bus.put(LONG, 'long');
  const { expiry } = bus.leader('a');
  expiry.step((bus.now += LONG), () => false);
  expect(expiry.needsTicks).toBe(true);
  bus.write('delete', 'long');
  bus.pass(20);
  expect([bus.expired, expiry.needsTicks]).toEqual([[], false]);
});

test('a leader that was stopped at the end of a time first reads the renewal that waits', () => {
  const bus = new ExpiryBus();
  const index = bus.put(1000, 'lock');
  bus.pass(990);
  bus.tick(5000);
  expect([bus.renew('lock', index), bus.expired]).toEqual(['renewed', []]);
});

test('a pair that is due needs the next tick at once', () => {
  const bus = new ExpiryBus();
  bus.put(1000, 'lock');
  bus.pass(990);
  bus.tick(100);
  expect(bus.leader('a').expiry.needsTicks).toBe(true);
});

test.each([
  ['100 ms between the answers of an idle quorum counts whole', 100, 11],
  ['a second between them counts as 150 ms', 1000, 8],
])('%s', (_, gapMs, answers) => {
  const bus = new ExpiryBus();
  bus.put(1000, 'lock');
  bus.pass(10);
  let count = 0;
  for (; bus.expired.length === 0 && count < 20; count++) bus.tick(gapMs);
  expect(count).toBe(answers);
});

describe('many pairs that are due', () => {
  function due() {
    const bus = new ExpiryBus();
    bus.put(LONG, ...keys('dated', 500));
    bus.put(1000, ...keys('lock', 300));
    bus.clusterAhead = null;
    while (bus.expired.length === 0) bus.tick();
    bus.now += LONG;
    bus.clusterAhead = 0;
    bus.log('a').flush(bus.now);
    bus.deliver();
    return bus;
  }

  test('take half of a flush at most, the renewable ones first', () => {
    const bus = due();
    expect(bus.expired).toHaveLength(256);
    bus.log('a').expirePairs(bus.now);
    expect(bus.expired).toEqual([...keys('lock', 300), ...keys('dated', 212)]);
    expect(bus.leader('a').expiry.needsTicks).toBe(true);
  });

  test('go at 8 a ms, and one more for each new put with a TTL', () => {
    const bus = due();
    bus.log('a').expirePairs(bus.now);
    bus.settle('a');
    bus.log('a').expirePairs((bus.now += 2));
    expect(bus.expired).toHaveLength(512 + 16);
    bus.put(1000, ...keys('new', 7));
    bus.log('a').expirePairs(bus.now);
    expect(bus.expired).toHaveLength(512 + 23);
  });

  test('wait 5 ms after a flush for the next one, and then go by a tick', () => {
    const bus = due();
    bus.log('a').expirePairs(bus.now);
    bus.settle('a');
    bus.tick(4);
    expect(bus.expired).toHaveLength(512);
    bus.tick(1);
    expect(bus.expired).toHaveLength(512 + 40);
  });

  test('wait while the leader hands over', () => {
    const bus = due();
    bus.log('a').stopTakingPushes();
    bus.pass(100);
    expect(bus.expired).toHaveLength(256);
  });
});

test('a full cluster expires a pair, and takes a transaction of one delete', () => {
  const bus = new ExpiryBus();
  bus.put(1000, 'session');
  const index = bus.put(5000, 'lock');
  for (const name of bus.names) bus.store(name).room = 'full';
  for (const name of bus.names) bus.log(name).tick(bus.now);
  bus.pass(1200);
  expect(bus.write('put', 'other')).toBe('STORE_FULL');
  bus.transact([{ key: 'lock', value: '', kv: 'delete' }], [{ key: 'lock', ifIndex: index }]);
  bus.pass(10);
  expect([bus.expired, bus.pairsOf('b')]).toEqual([['session'], []]);
});
