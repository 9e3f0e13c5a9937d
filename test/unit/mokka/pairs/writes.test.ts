import { PAIRS_LEVEL } from '../../../../src/storage/LogStore';
import { run } from '../replication/LogBus';
import { FiledStore, PairBus } from './PairBus';

const stored = (logNumber: number) => ({ logNumber });

test('puts and deletes change the pairs of all nodes, and a plain append does not', () => {
  const bus = new PairBus();
  for (const key of ['😀', '\uffff', 'gone', 'a']) bus.write('put', key, key === 'a' ? '' : 'v');
  bus.write(null, 'a', 'plain');
  bus.write('delete', 'gone');
  bus.write('delete', 'missing');
  bus.run();
  for (const name of bus.names) {
    expect(bus.pairsOf(name)).toEqual(['a=@4', '\uffff=v@2', '😀=v@1']);
    expect(bus.log(name).pairs.index).toMatchObject({ count: 3, bytes: 10, keyBytes: 8 });
    expect(bus.store(name).level).toBe(PAIRS_LEVEL);
  }
});

test('a log without pairs keeps its level, writes no checkpoint, and is not read at a start', () => {
  const bus = new PairBus();
  bus.fill(null, 30);
  bus.start('b', bus.store('b'));
  expect([bus.store('b').level, bus.store('b').disk.allNames(), bus.log('b').pairs.isBehind]).toEqual([
    0,
    [],
    false,
  ]);
});

test('ifIndex counts uncommitted puts and deletes, and no plain append', () => {
  const bus = new PairBus();
  expect(bus.write('put', 'k', '1', 0)).toMatchObject(stored(1));
  bus.write(null, 'k');
  expect(bus.write('put', 'k', '2', 1)).toMatchObject(stored(3));
  expect(bus.write('put', 'k', '3', 1)).toEqual({ lastLogNumber: 3, checkedAtIndex: 4 });
  expect(bus.write('put', 'k', '3', 0)).toEqual({ lastLogNumber: 3, checkedAtIndex: 4, needsQuorum: true });
  expect(bus.write('delete', 'k', '', 3)).toMatchObject(stored(4));
  expect(bus.write('delete', 'k', '', 4)).toMatchObject({ lastLogNumber: 0, needsQuorum: true });
  expect(bus.write('put', 'k', '4', 0)).toMatchObject(stored(5));
});

test('ifPresent holds for any pair, and its refusal needs a quorum', () => {
  const bus = new PairBus();
  const replace = () => bus.write('put', 'k', 'new', { kind: 'ifPresent' });
  bus.write('put', 'k');
  expect(replace()).toMatchObject(stored(2));
  bus.write('delete', 'k');
  expect(replace()).toEqual({ lastLogNumber: 0, checkedAtIndex: 4, needsQuorum: true });
});

test('a put at a new leader waits until the entries of earlier terms are committed', () => {
  const bus = new PairBus();
  bus.fill('put', 1);
  bus.lostTypes.add('appended');
  bus.elect((bus.leading = 'b'), 2);
  expect([bus.write('put', 'k0', '', 1), bus.log('b').hasCapacity]).toEqual(['waits', false]);
  bus.lostTypes.clear();
  bus.elect('b', 3);
  expect(bus.write('put', 'k0', '', 1)).toMatchObject(stored(2));
});

test('at the limit of pairs a new key is refused, until a delete makes room', () => {
  const bus = new PairBus({ PAIRS_MAX: 2 });
  bus.fill('put', 1);
  bus.elect((bus.leading = 'b'), 2);
  bus.write('put', 'k1');
  expect(bus.write('put', 'k0')).toMatchObject(stored(3));
  bus.write('delete', 'missing');
  expect(bus.write('put', 'k2')).toBe('PAIRS_FULL');
  bus.write('delete', 'k1');
  expect(bus.write('put', 'k2')).toMatchObject(stored(6));
});

test('the pairs of users and the records of consumers each have their own limit, also at a new leader', () => {
  const bus = new PairBus({ PAIRS_MAX: 1, RECORDS_MAX: 1 });
  bus.write('put', 'k0');
  expect(bus.write('put', '_mokka/a')).toMatchObject(stored(2));
  bus.run();
  bus.elect((bus.leading = 'b'), 2);
  expect([bus.write('put', 'k1'), bus.write('put', '_mokka/b')]).toEqual(['PAIRS_FULL', 'PAIRS_FULL']);
  bus.write('delete', 'k0');
  expect([bus.write('put', '_mokka/b'), bus.write('put', 'k1')]).toMatchObject(['PAIRS_FULL', stored(4)]);
});

test.each([{ PAIRS_MAX: 2 }, { PAIR_BYTES_MAX: 5 }])(
  'with %j a transaction is refused if its puts fit only one by one',
  (limits) => {
    const bus = new PairBus(limits);
    const puts = ['a', 'b', 'c'].map((key) => ({ key, value: 'v', kv: 'put' as const }));
    expect(bus.transact(puts)).toBe('PAIRS_FULL');
    expect(bus.transact(puts.slice(1))).toMatchObject(stored(1));
  },
);

test('at the limit of bytes a pair may be replaced, but not grow', () => {
  const bus = new PairBus({ PAIR_BYTES_MAX: 10 });
  bus.fill('put', 2, 'abc');
  expect([bus.write('put', 'x'), bus.write('put', 'k0', 'abcd')]).toEqual(['PAIRS_FULL', 'PAIRS_FULL']);
  expect(bus.write('put', 'k0', 'xyz')).toMatchObject(stored(3));
  bus.write('put', 'k0', 'ab');
  expect(bus.write('put', 'x')).toMatchObject(stored(5));
});

test.each([
  [['full', 'full', 'none'], expect.objectContaining(stored(2))],
  [['none', 'full', 'full'], 'STORE_FULL'],
  [['full', 'none', 'none'], 'STORE_FULL'],
] as const)(
  'with the rooms %j a put is refused, and a delete only if it has no room either',
  (rooms, result) => {
    const bus = new PairBus({ DELETES_AFTER_TRIM: 1 });
    bus.fill('put', 1);
    for (const [at, name] of bus.names.entries()) {
      bus.store(name).room = rooms[at] ?? 'some';
      bus.log(name).tick(0);
    }
    bus.deliver();
    expect([bus.write('put', 'k0'), bus.write('delete', 'k0')]).toEqual(['STORE_FULL', result]);
  },
);

test('a first put raises the level only if it is stored', () => {
  const bus = new PairBus();
  expect(bus.write('put', 'k', 'v', 7)).toMatchObject({ lastLogNumber: 0, needsQuorum: true });
  for (const name of bus.names) bus.store(name).room = 'full';
  expect([bus.write('put', 'k', 'v'), bus.store('a').level]).toEqual(['NO_LEADER', 0]);
  bus.store('a').room = 'some';
  expect([bus.write('put', 'k', 'v', 0), bus.store('a').level]).toMatchObject([stored(1), PAIRS_LEVEL]);
});

test('a delete that a full cluster has taken is committed, although the followers have lost their room since', () => {
  const bus = new PairBus();
  bus.fill('put', 1);
  for (const name of bus.names) {
    bus.store(name).room = 'full';
    bus.log(name).tick(0);
  }
  bus.deliver();
  bus.write('delete', 'k0');
  for (const name of ['b', 'c']) bus.store(name).room = 'none';
  for (let round = 0; round < 5; round++, bus.now += 1000) {
    for (const name of ['b', 'c']) bus.leader('a').heard(name, run(1), bus.now);
    bus.run(1);
  }
  expect(bus.pairsOf('a')).toEqual([]);
});

test('the retry of a trimmed put gets its first answer, and an append with its name is refused', () => {
  const bus = new PairBus();
  bus.fill('put', 3);
  bus.proposeTrimOfAll();
  bus.run();
  expect(bus.write('put', 'k0', 'v', 0, 1)).toMatchObject(stored(1));
  expect(bus.write(null, 'k0', 'v', null, 1)).toBe('NONCE_REUSED');
});

test('an empty node reports once that it has joined, so that it can save the level', () => {
  const bus = new PairBus();
  bus.start('c', new FiledStore());
  bus.elect('a', 2);
  bus.fill(null, 1);
  expect(bus.joined).toEqual(['c']);
});
