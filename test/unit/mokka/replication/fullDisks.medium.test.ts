import { APPEND_RESEND_MS } from '../../../../src/limits/replication';
import type { Room } from '../../../../src/storage/LogStore';
import { LogBus, run } from './LogBus';

/** Nodes a (the leader), b and c with these rooms, which they have reported to a. */
function fullBus(rooms: Readonly<Record<string, Room>>): LogBus {
  const bus = new LogBus(['a', 'b', 'c']);
  bus.elect('a', 1);
  for (const [name, room] of Object.entries(rooms)) fill(bus, name, room);
  return bus;
}

/** A node's disk has this room now, and reports that to a. */
function fill(bus: LogBus, name: string, room: Room): void {
  bus.store(name).room = room;
  for (const each of bus.names) bus.log(each).tick(bus.now);
  bus.settle('a');
}

/** Lets time pass, in which c answers heartbeats. */
function pass(bus: LogBus): void {
  for (let round = 0; round < 4; round++) {
    bus.now += APPEND_RESEND_MS;
    bus.settle('a');
    bus.leader('a').heard('c', run(1), bus.now);
    bus.settle('a');
  }
}

test.each([
  { rooms: { b: 'full' }, refused: [] },
  { rooms: { b: 'none' }, refused: [] },
  { rooms: { b: 'full', c: 'full' }, refused: ['STORE_FULL'] },
  { rooms: { b: 'full', c: 'none' }, refused: ['STORE_FULL'] },
  { rooms: { a: 'full', b: 'full' }, refused: ['STORE_FULL'] },
  // Another is to lead: the push is tried there.
  { rooms: { a: 'full' }, refused: ['NO_LEADER'] },
] as const)('a push is taken only if the disks of a quorum have room: %j', ({ rooms, refused }) => {
  const bus = fullBus(rooms);
  const lastIndex = bus.log('a').localLog.lastIndex;
  const outcome = bus.propose('a', 1);
  bus.settle('a');
  expect(outcome.refused).toEqual(refused);
  expect(outcome.committed).toHaveLength(refused.length === 0 ? 1 : 0);
  expect(bus.log('a').localLog.lastIndex).toBe(lastIndex + outcome.committed.length);
});

test.each([
  // As it does without a quorum.
  { rooms: { b: 'full' }, refused: [] },
  // For another leader.
  { rooms: { a: 'full' }, refused: ['NO_LEADER'] },
] as const)(
  'a push is not refused as STORE_FULL if too few members answer to know of their room: %j',
  ({ rooms, refused }) => {
    const bus = fullBus(rooms);
    bus.isolate('b');
    bus.isolate('c');
    bus.leader('a').lost('b');
    bus.leader('a').lost('c');
    expect(bus.propose('a', 1).refused).toEqual(refused);
  },
);

test('a push is refused if one follower is full and the other is away', () => {
  const bus = fullBus({ b: 'full' });
  bus.isolate('c');
  bus.leader('a').lost('c');
  expect(bus.propose('a', 1).refused).toEqual(['STORE_FULL']);
});

test('the retry of a push that is stored is answered, room or not', () => {
  const bus = fullBus({});
  bus.propose('a', 1);
  bus.settle('a');
  for (const name of bus.names) fill(bus, name, 'full');
  const again = bus.propose('a', 1);
  expect(again.refused).toEqual([]);
  expect(again.committed).toHaveLength(1);
});

test('full disks take a trim, and a follower reports the freed room without an append', () => {
  const bus = fullBus({});
  for (let nonce = 1; nonce <= 5; nonce++) bus.propose('a', nonce);
  bus.settle('a');
  for (const name of bus.names) fill(bus, name, 'full');
  expect(bus.leader('a').proposeTrim(4)).not.toBeNull();
  bus.settle('a');
  for (const name of bus.names) {
    bus.log(name).localLog.trim(Infinity);
    expect(bus.store(name).floor.index).toBe(4);
  }
  expect(bus.propose('a', 6).refused).toEqual(['STORE_FULL']);
  for (const name of bus.names) fill(bus, name, 'some');
  expect(bus.propose('a', 6).refused).toEqual([]);
});

describe('a follower without any room', () => {
  test('takes no entries, learns of commits, and goes on when it has room', () => {
    const bus = fullBus({});
    bus.propose('a', 1);
    bus.settle('a');
    bus.store('c').room = 'none';
    const held = bus.store('c').last?.index;
    // The leader does not know yet.
    for (let nonce = 2; nonce <= 4; nonce++) expect(bus.propose('a', nonce).taken).toBe(true);
    bus.settle('a');
    expect(bus.store('c').last?.index).toBe(held);
    expect(bus.log('a').localLog.commitIndex).toBe(bus.log('a').localLog.lastIndex);
    expect(bus.leader('a').matchIndexOf('c')).toBe(held);
    const sent = bus.entriesSentTo('c');
    bus.propose('a', 5);
    pass(bus);
    expect(bus.entriesSentTo('c')).toBe(sent);
    bus.store('c').room = 'full';
    bus.log('c').tick(bus.now);
    pass(bus);
    expect(bus.store('c').last?.index).toBe(bus.log('a').localLog.lastIndex);
  });

  test('begins its log at the leader’s floor if it does not reach that', () => {
    const bus = fullBus({});
    bus.propose('a', 1);
    bus.settle('a');
    fill(bus, 'c', 'none');
    for (let nonce = 2; nonce <= 6; nonce++) bus.propose('a', nonce);
    bus.settle('a');
    const floorIndex = bus.log('a').localLog.commitIndex - 1;
    bus.leader('a').proposeTrim(floorIndex);
    bus.settle('a');
    bus.log('a').localLog.trim(Infinity);
    pass(bus);
    expect(bus.store('c').floor.index).toBe(floorIndex);
    // Behind it nothing more until there is room.
    const held = bus.store('c').last?.index;
    bus.propose('a', 7);
    pass(bus);
    expect(bus.store('c').last?.index).toBe(held);
  });
});

describe('a follower without room still gets', () => {
  /** Node c has no room and lacks the last logs; b, which has them, is away. */
  function laggingBus(): LogBus {
    const bus = fullBus({});
    for (let nonce = 1; nonce <= 4; nonce++) bus.propose('a', nonce);
    bus.settle('a');
    fill(bus, 'c', 'none');
    for (let nonce = 5; nonce <= 8; nonce++) bus.propose('a', nonce);
    bus.settle('a');
    bus.isolate('b');
    bus.leader('a').lost('b');
    return bus;
  }

  test('a trim where no follower has room', () => {
    const bus = fullBus({});
    for (let nonce = 1; nonce <= 4; nonce++) bus.propose('a', nonce);
    bus.settle('a');
    for (const name of bus.names) fill(bus, name, 'none');
    bus.leader('a').proposeTrim(3);
    pass(bus);
    expect(bus.log('a').localLog.commitIndex).toBe(bus.log('a').localLog.lastIndex);
  });

  test('the floor, if it lacks the entry of the trim', () => {
    const bus = fullBus({});
    for (let nonce = 1; nonce <= 4; nonce++) bus.propose('a', nonce);
    bus.settle('a');
    fill(bus, 'c', 'none');
    const held = bus.store('c').last?.index;
    bus.propose('a', 5);
    bus.settle('a');
    bus.leader('a').proposeTrim(3);
    bus.settle('a');
    bus.log('a').localLog.trim(Infinity);
    pass(bus);
    bus.log('c').localLog.trim(Infinity);
    expect(bus.store('c').floor).toEqual(bus.store('a').floor);
    expect(bus.store('c').last?.index).toBe(held);
    fill(bus, 'c', 'some');
    pass(bus);
    expect(bus.store('c').last?.index).toBe(bus.log('a').localLog.lastIndex);
  });

  test('the floor and one entry more, if its log ends at the floor', () => {
    const bus = fullBus({});
    for (let nonce = 1; nonce <= 4; nonce++) bus.propose('a', nonce);
    bus.settle('a');
    fill(bus, 'c', 'none');
    const held = bus.store('c').last?.index ?? 0;
    for (let nonce = 5; nonce <= 8; nonce++) bus.propose('a', nonce);
    bus.settle('a');
    bus.leader('a').proposeTrim(held);
    bus.settle('a');
    bus.log('a').localLog.trim(Infinity);
    for (let round = 0; round < 3; round++) pass(bus);
    bus.log('c').localLog.trim(Infinity);
    expect([bus.store('c').floor.index, bus.store('c').last?.index]).toEqual([held, held + 1]);
  });

  test('a trim, with the logs before it, where there is no quorum without that disk', () => {
    const bus = laggingBus();
    expect(bus.leader('a').proposeTrim(3)).not.toBeNull();
    pass(bus);
    const { commitIndex } = bus.log('a').localLog;
    expect([commitIndex, bus.store('c').last?.index]).toEqual([10, 10]);
    expect(bus.propose('a', 9).refused).toEqual(['STORE_FULL']);
  });

  test('the first entry of a term, likewise', () => {
    const bus = laggingBus();
    bus.elect('a', 2, ['c']);
    pass(bus);
    expect(bus.log('a').readIndex).toBe(bus.log('a').localLog.lastIndex);
  });

  test.each([
    ['the disk has no space at all', (bus: LogBus) => void (bus.store('c').isExhausted = true)],
    ['the follower is of protocol 7', (bus: LogBus) => void bus.lostTypes.add('needed')],
  ])('no entries where %s: the leader tries once a second, and logs of users stay refused', (_, refuse) => {
    const bus = laggingBus();
    const held = bus.store('c').last?.index;
    refuse(bus);
    bus.leader('a').proposeTrim(3);
    const sent = bus.entriesSentTo('c');
    const seconds = 20;
    for (let ms = 0; ms < 1000 * seconds; ms += 10) {
      bus.now += 10;
      bus.leader('a').heard('c', run(1), bus.now);
      bus.settle('a');
      expect(bus.propose('a', 9).refused).toEqual(['STORE_FULL']);
    }
    expect(bus.store('c').last?.index).toBe(held);
    const missing = bus.log('a').localLog.lastIndex - (held ?? 0);
    expect(bus.entriesSentTo('c') - sent).toBeLessThanOrEqual(missing * (seconds + 1));
    bus.store('c').isExhausted = false;
    bus.lostTypes.clear();
    pass(bus);
    expect(bus.store('c').last?.index).toBe(bus.log('a').localLog.commitIndex);
  });
});

test('a leader polls a follower whose report of new room was lost', () => {
  const bus = fullBus({ c: 'none' });
  bus.isolate('c');
  bus.store('c').room = 'some';
  bus.log('c').tick(bus.now);
  bus.deliver();
  bus.cut.clear();
  bus.propose('a', 1);
  pass(bus);
  expect(bus.store('c').last?.index).toBe(bus.log('a').localLog.lastIndex);
});

test('a leader finds where the logs match with a follower that has no room, too', () => {
  const bus = fullBus({});
  bus.isolate('c');
  for (let nonce = 1; nonce <= 3; nonce++) bus.propose('a', nonce);
  bus.settle('a');
  // The next leader holds more than c.
  bus.cut.clear();
  bus.store('c').room = 'none';
  bus.elect('b', 2, ['a']);
  bus.log('c').follow(2, 'b');
  bus.leader('b').heard('c', run(1), bus.now);
  bus.settle('b');
  expect(bus.leader('b').matchIndexOf('c')).toBe(1);
});

test('a leader that hands over prefers followers with room', () => {
  const bus = fullBus({ b: 'full' });
  expect(bus.leader('a').upToDateVoters).toEqual(['c']);
  fill(bus, 'c', 'none');
  expect(bus.leader('a').upToDateVoters).toEqual(['b', 'c']);
});
