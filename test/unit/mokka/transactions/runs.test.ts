import { toLogEntry } from '../../../../src/entry/Entry';
import { ProtocolError } from '../../../../src/shared/errors';
import { FLUSH_BYTES_MAX } from '../../../../src/limits/log';
import { FiledStore, PairBus } from '../pairs/PairBus';

const logs = (count: number, value = 'v') =>
  Array.from({ length: count }, (_, at) => ({ key: `k${at}`, value }));

const appendsTo = (bus: PairBus, name: string) =>
  bus.sent.flatMap(({ to, message }) =>
    to === name && message.type === 'append' && message.entries.length > 0 ? [message] : [],
  );

/** Trims all nodes that run up to an index. */
function trim(bus: PairBus, index: number) {
  bus.leader('a').proposeTrim(index);
  bus.run();
}

test('each write of a transaction is a log with its own key and kind, and with the range of all', () => {
  const bus = new PairBus();
  bus.fill('put', 1);
  bus.transact([
    { key: 'é', value: 'ü', kv: 'put' },
    { key: 'event', value: '' },
    { key: 'k0', value: '', kv: 'delete' },
  ]);
  bus.run();
  const transaction = { first: 2, last: 4 };
  expect(bus.log('b').readCommitted(3, Infinity, 9).map(toLogEntry)).toMatchObject([
    { index: 2, log: { key: 'é', value: { value: 'ü' } }, kv: 'put', transaction },
    { index: 3, log: { key: 'event', value: { value: '' } }, transaction },
    { index: 4, log: { key: 'k0', value: { value: '' } }, kv: 'delete', transaction },
  ]);
  expect([bus.pairsOf('b'), bus.log('b').pairs.index.bytes]).toEqual([['é=ü@2'], 4]);
});

test('an append ends before a run that does not fit, and has a longer first run whole', () => {
  const bus = new PairBus({ APPEND_ENTRIES_MAX: 4 });
  bus.sent.length = 0;
  for (const count of [3, 2, 7, 1]) bus.transact(logs(count));
  bus.run();
  expect(appendsTo(bus, 'b').map(({ entries }) => entries.length)).toEqual([3, 2, 7, 1]);
});

test('a flush ends before a run that exceeds its bytes', () => {
  const bus = new PairBus();
  bus.transact(logs(2));
  bus.transact(logs(4, 'v'.repeat(FLUSH_BYTES_MAX / 4 - 10)));
  const written = [1, 2].map(() => (bus.log('a').flush(bus.now), bus.store('a').last?.logNumber));
  expect(written).toEqual([2, 6]);
});

test('a follower refuses an append that ends inside a run, and stores none of it', () => {
  const bus = new PairBus();
  bus.isolate('b');
  bus.sent.length = 0;
  bus.transact(logs(3));
  bus.run(1);
  const [append] = appendsTo(bus, 'b');
  const cut = () =>
    append && bus.log('b').receive('a', { ...append, entries: append.entries.slice(0, 2) }, 0);
  expect(cut).toThrow(ProtocolError);
  expect(bus.store('b').last?.index).toBe(1);
});

test('a commit of the first entry of a run commits all of it', () => {
  const bus = new PairBus();
  bus.transact(logs(3));
  bus.log('a').flush(bus.now);
  bus.deliverOne();
  bus.log('b').receive('a', { type: 'commit', term: 1, commitIndex: 2 }, 0);
  expect(bus.log('b').localLog).toMatchObject({ commitIndex: 4, committedLogNumber: 3 });
});

test('a step of the index of pairs ends after a whole run', () => {
  const bus = new PairBus({ PAIR_STEP_ENTRIES: 2 });
  bus.transact(logs(5).map((log) => ({ ...log, kv: 'put' })));
  bus.run();
  bus.store('b').pairs.checkpoint.remove();
  bus.start('b', bus.store('b'));
  const { pairs } = bus.log('b');
  const counts = new Set([0]);
  while (pairs.isBehind) counts.add((pairs.step(), pairs.index.count));
  expect([...counts]).toEqual([0, 5]);
});

test('a node that begins at a floor inside a run has the rest committed at once, also after a restart', () => {
  const bus = new PairBus({ APPEND_ENTRIES_MAX: 1 });
  bus.isolate('c');
  bus.transact(logs(5));
  bus.run();
  trim(bus, 3);
  const [floor, rest] = [bus.store('a').floor, bus.log('a').localLog.readRuns(4, Infinity, 1)];
  const store = new FiledStore();
  store.setMembership('voter');
  bus.start('c', store);
  bus.log('c').localLog.beginAt(floor, rest);
  expect([floor.index, bus.log('c').localLog.commitIndex, store.level]).toEqual([3, 6, 3]);
  // A program's own store may save the floor's index instead.
  jest.spyOn(store, 'commitIndex', 'get').mockReturnValue(floor.index);
  bus.start('c', store);
  expect(bus.log('c').localLog).toMatchObject({ commitIndex: 6, committedLogNumber: 5 });
});

test('a follower without room at the floor gets the whole run after it, so that it can trim', () => {
  const bus = new PairBus();
  bus.fill(null, 2);
  bus.store('c').room = 'none';
  bus.transact(logs(3));
  bus.run();
  trim(bus, 3);
  bus.run(300);
  const needed = bus.sent.flatMap(({ to, message }) =>
    to === 'c' && message.type === 'needed' ? [message.index] : [],
  );
  expect(new Set(needed)).toEqual(new Set([6]));
});

describe.each([0, 2, 3, 4])('after a trim up to the index %i', (floor) => {
  function stored() {
    const bus = new PairBus();
    bus.transact(logs(3), [{ key: 'k0', ifNoLogAfter: 0 }], 7);
    bus.run();
    trim(bus, floor);
    expect(bus.store('a').floor.index).toBe(floor);
    return bus;
  }

  test('the retry of a transaction gets its first entry, although its condition is false now', () => {
    const bus = stored();
    expect(bus.transact(logs(3), [{ key: 'k0', ifNoLogAfter: 0 }], 7)).toMatchObject({
      index: 2,
      logNumber: 1,
    });
    expect(bus.log('a').localLog.lastLogNumber).toBe(3);
  });

  test('the retry of a transaction gets its first entry from the next leader too', () => {
    const bus = stored();
    bus.elect((bus.leading = 'b'), 2);
    expect(bus.transact(logs(3), [], 7)).toMatchObject({ index: 2, logNumber: 1 });
  });

  test('its id with fewer, more or other logs is NONCE_REUSED', () => {
    const bus = stored();
    const others = [logs(2), logs(4), [...logs(2), { key: 'k2', value: 'other' }]];
    const results = [...others.map((each) => bus.transact(each, [], 7)), bus.write(null, 'k0', 'v', null, 7)];
    expect(new Set(results)).toEqual(new Set(['NONCE_REUSED']));
  });
});
