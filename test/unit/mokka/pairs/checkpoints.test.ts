import { PairBus } from './PairBus';

/** `b` has a checkpoint of five pairs, and a delete after it. */
function withCheckpoint(value = 'v') {
  const bus = new PairBus({ CHECKPOINT_AFTER_BYTES: 2000, PAIR_STEP_ENTRIES: 2 });
  bus.fill('put', 5, value);
  bus.fill(null, 1, 'v'.repeat(2000));
  bus.fill('delete', 1, '');
  return bus;
}

/** Restarts `b`, checks its pairs, and returns how many entries it had to read. */
function entriesReadAtStart(bus: PairBus) {
  bus.start('b', bus.store('b'));
  const { unread } = bus.log('b').pairs;
  expect(bus.pairsOf('b')).toEqual(['k1=v@2', 'k2=v@3', 'k3=v@4', 'k4=v@5']);
  expect(bus.log('b').pairs.index.bytes).toBe(12);
  return unread;
}

test('a start reads only the entries after the checkpoint', () => {
  expect(entriesReadAtStart(withCheckpoint())).toBe(1);
});

test('a checkpoint serves after a trim of its entries', () => {
  const bus = withCheckpoint();
  bus.leader('a').proposeTrim(4);
  bus.run();
  expect([entriesReadAtStart(bus), bus.log('b').pairs.gaps]).toEqual([3, 0]);
});

test('a checkpoint is removed when the entry after it is trimmed', () => {
  const bus = withCheckpoint();
  bus.proposeTrimOfAll();
  bus.run();
  expect([bus.store('b').disk.allNames(), entriesReadAtStart(bus)]).toEqual([[], 2]);
});

test.each<[string, (bytes: Buffer) => Buffer | null]>([
  ['missing', () => null],
  ['empty', () => Buffer.alloc(0)],
  ['cut', (bytes) => bytes.subarray(0, -20)],
  ['altered', (bytes) => Buffer.from(bytes).fill(9, 75, 76)],
  ['of another log', () => withCheckpoint('other').store('b').disk.bytesOf('pairs')],
])('a start reads the whole log if the checkpoint is %s', (_, change) => {
  const bus = withCheckpoint();
  const { disk } = bus.store('b');
  disk.replace('pairs', change(disk.bytesOf('pairs')));
  expect(entriesReadAtStart(bus)).toBe(8);
});

test('a node keeps its pairs if each call of its store’s checkpoint throws', () => {
  const bus = withCheckpoint();
  const calls = (['read', 'write', 'remove'] as const).map((call) =>
    jest.spyOn(bus.store('b').pairs.checkpoint, call).mockImplementation(() => {
      throw new Error('EIO');
    }),
  );
  bus.proposeTrimOfAll();
  bus.run();
  bus.fill(null, 1, 'v'.repeat(2000));
  entriesReadAtStart(bus);
  for (const call of calls) expect(call).toHaveBeenCalled();
});

test('a full store writes no checkpoint', () => {
  const bus = new PairBus();
  bus.store('b').room = 'full';
  bus.fill('put', 1);
  expect(bus.names.map((name) => bus.store(name).disk.allNames())).toEqual([['pairs'], [], ['pairs']]);
});
