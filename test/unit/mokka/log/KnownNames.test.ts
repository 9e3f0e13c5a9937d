import { buildEntry } from '../../../../src/entry/Entry';
import { encodePayload } from '../../../../src/entry/payload';
import { LOG_LIMITS } from '../../../../src/mokka/context';
import type { KnownNames } from '../../../../src/mokka/log/KnownNames';
import { LocalLog } from '../../../../src/mokka/log/LocalLog';
import { DurableLogStore } from '../../../../src/storage/durable/DurableLogStore';
import type { LogStore } from '../../../../src/storage/LogStore';
import { CrashingDisk } from '../../../support/storage/CrashingDisk';
import { SMALL_STEPS } from '../../../support/storage/openOn';
import { OWNER } from '../../../support/storage/owner';
import { PairBus } from '../pairs/PairBus';
import { run, SESSION } from '../replication/LogBus';

const SMALL_FILES = {
  JOURNAL_BYTES: 32_768,
  JOURNAL_FILES_MAX: 4,
  SEGMENT_BYTES: 10_000,
  BLOCK_BYTES: 1000,
  ...SMALL_STEPS,
};

function namesOf(store: LogStore): KnownNames {
  const log = new LocalLog(store, () => '1d'.repeat(16), LOG_LIMITS, jest.fn());
  log.names.hurry();
  while (!log.names.isComplete) log.names.step();
  return log.names;
}

test('after a start, each name is found, at both ends of each file too', () => {
  const disk = new CrashingDisk();
  const open = () => DurableLogStore.openOn(disk, OWNER, { release: () => undefined }, SMALL_FILES);
  const store = open();
  store.setMembership('voter');
  const indexes = Array.from({ length: 600 }, (_, at) => at + 1);
  for (const index of indexes) {
    const payload = encodePayload({ id: { session: run(index), nonce: 0 }, key: 'k', value: 'v' });
    store.append(
      [buildEntry({ index, term: 1, logNumber: index, createdAt: 1 }, payload, store.last)],
      index,
    );
    disk.endLater();
    store.names.save();
  }
  store.close();
  const names = namesOf(open());
  expect(indexes.map((index) => names.find(run(index)))).toEqual(indexes);
});

test('a name whose entry another leader has replaced is not found', () => {
  const bus = new PairBus();
  const { names } = bus.log('a').localLog;
  bus.isolate('a');
  bus.propose('a', 0);
  bus.settle('a');
  expect(names.find(SESSION)).toBe(2);
  bus.cut.clear();
  bus.elect('b', 2);
  expect(names.find(SESSION)).toBeUndefined();
});

test('a trimmed name is found by its receipt, before and after a start', () => {
  const bus = new PairBus();
  bus.propose('a', 0);
  bus.fill(null, 2);
  bus.proposeTrimOfAll();
  bus.run();
  const { floor, names } = bus.log('a').localLog;
  expect([floor.index, names.find(SESSION), namesOf(bus.store('a')).find(SESSION)]).toEqual([4, 2, 2]);
});

test('a push without since is STALE_NONCE if its session’s name and its own entry have left the window', () => {
  const bus = new PairBus({ REMEMBERED_PUSHES_MAX: 4 });
  for (let nonce = 0; nonce < 10; nonce++) expect(bus.propose('a', nonce).refused).toEqual([]);
  bus.run();
  expect(bus.propose('a', 1).refused).toEqual(['STALE_NONCE']);
});
