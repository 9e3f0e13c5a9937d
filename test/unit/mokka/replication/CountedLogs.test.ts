import { BORDER_KEY } from '../../../../src/mokka/replication/CountedLogs';
import { ASKS_FOR_LEVEL } from '../../../../src/shared/consumers/records';
import { PairBus } from '../pairs/PairBus';

const LOCK = '_mokka/consumers/c#lock';

const putRecord = (bus: PairBus) => bus.write('put', LOCK, JSON.stringify(ASKS_FOR_LEVEL));

/** The border, a record, two logs of a user, and a record. All are committed. */
function withRecords(): PairBus {
  const bus = new PairBus({ REMEMBERED_PUSHES_MAX: 4 });
  putRecord(bus);
  bus.fill(null, 2);
  putRecord(bus);
  bus.run();
  return bus;
}

test('ifLast before a record gets NO_LEADER from a new leader that does not know its pairs', () => {
  const bus = withRecords();
  bus.lostTypes.add('appended');
  bus.elect('b', 2);
  expect(bus.propose('b', 100, '', null, 4)).toMatchObject({ refused: ['NO_LEADER'], failed: [] });
  bus.lostTypes.clear();
  bus.elect('b', 3);
  expect(bus.propose('b', 100, '', null, 4)).toMatchObject({ refused: [], failed: [] });
});

test.each([false, true])(
  'a record counts for ifLast if a trim of it is not carried out yet (after a start: %s)',
  (restarts) => {
    const bus = withRecords();
    bus.proposeTrimOfAll();
    for (let round = 0; round < 5; round++) {
      bus.log('a').pairs.tick();
      bus.settle('a');
    }
    expect(bus.log('a').localLog).toMatchObject({ comingFloor: 5, floor: { logNumber: 0 } });
    if (restarts) {
      // A start reads back only the remembered pushes, and so misses the trim.
      for (let count = 0; count < 20; count++) putRecord(bus);
      bus.settle('a');
      bus.start('b', bus.store('b'));
      bus.pairsOf('b');
      bus.elect((bus.leading = 'b'), 2);
    }
    expect(bus.propose(bus.leading, 100, '', null, 4).failed).toMatchObject([{ lastLogNumber: 5 }]);
  },
);

test.each([
  [1, [LOCK]],
  [2, [LOCK, BORDER_KEY]],
])(
  'with a limit of %i records, a record that asks for the border leaves the pairs %j',
  (RECORDS_MAX, keys) => {
    const bus = new PairBus({ RECORDS_MAX });
    putRecord(bus);
    bus.run();
    expect(bus.pairsOf('a').map((pair) => pair.split('=')[0])).toEqual(keys);
  },
);
