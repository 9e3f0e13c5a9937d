import { GENESIS } from '../../../../src/entry/LogPoint';
import {
  checkpointBytes,
  encodeCheckpoint,
  loadCheckpoint,
} from '../../../../src/mokka/pairs/checkpointLayout';
import { PairIndex, type PairLocation } from '../../../../src/mokka/pairs/PairIndex';

const FILE_END = 900;

/** Changes an index and a Map alike. Some entries get several pairs, as a copy does. */
function change(index: PairIndex, model: Map<string, PairLocation>, from: number, to: number) {
  for (let step = from; step < to; step++) {
    const name = `k${(step * step) % 1009}`;
    const location = { entryIndex: Math.ceil(0.4 * step), logNumber: step, bytes: 5 + (step % 13) };
    for (const each of [index, model])
      if (step % 5 === 0) each.delete(name);
      else each.set(name, location);
  }
}

function expectPairs(index: PairIndex, expected: Iterable<[string, PairLocation]>) {
  const pairs = [...expected].sort(([a], [b]) => (a < b ? -1 : 1));
  const held = (from: number, to: number) => {
    const within = pairs
      .map(([, each]) => each)
      .filter(({ entryIndex }) => entryIndex >= from && entryIndex <= to);
    return within.reduce(
      (sum, { bytes }) => sum + 18 + bytes,
      61 * new Set(within.map(({ entryIndex }) => entryIndex)).size,
    );
  };
  expect([...index.from('')]).toEqual(pairs);
  expect([
    index.count,
    index.bytes,
    index.firstEntryIndex,
    index.heldInFirstFile,
    index.heldBytes(850, 950),
  ]).toEqual([
    pairs.length,
    pairs.reduce((sum, [, { bytes }]) => sum + bytes, 0),
    Math.min(...pairs.map(([, { entryIndex }]) => entryIndex)),
    held(0, FILE_END),
    held(850, 950),
  ]);
}

function emptyIndex() {
  const index = new PairIndex();
  index.setFirstFileEnd(FILE_END);
  return index;
}

test('an index equals a Map after many puts, copies and deletes, and is empty after the last delete', () => {
  const [index, model] = [emptyIndex(), new Map<string, PairLocation>()];
  change(index, model, 1, 2500);
  expectPairs(index, model);
  for (const name of model.keys()) index.delete(name);
  expectPairs(index, []);
});

test('a checkpoint has the pairs of its moment, without those that a later floor has passed', () => {
  const [index, model] = [emptyIndex(), new Map<string, PairLocation>()];
  change(index, model, 1, 2500);
  const [pieces, bytes] = [encodeCheckpoint(GENESIS, index.snapshot(), 100), checkpointBytes(index)];
  change(index, new Map(), 2500, 3500);
  const content = Buffer.concat([...pieces]);
  const loaded = emptyIndex();
  expect([...loadCheckpoint(content, loaded, 860, 100)].length).toBeGreaterThan(4);
  expect(content).toHaveLength(bytes);
  expectPairs(
    loaded,
    [...model].filter(([, { entryIndex }]) => entryIndex > 860),
  );
});

test('a checkpoint has the times of its moment, and the size that was announced', () => {
  const index = emptyIndex();
  const ttl = { logNumber: 1, createdAt: 1_700_000_000_000, ttlMs: 3_600_000 };
  index.set('timed', { entryIndex: 1, logNumber: 1, bytes: 5 }, ttl);
  index.set('untimed', { entryIndex: 2, logNumber: 2, bytes: 7 });
  const [pieces, bytes] = [encodeCheckpoint(GENESIS, index.snapshot(), 100), checkpointBytes(index)];
  index.delete('timed');
  const [content, loaded] = [Buffer.concat([...pieces]), emptyIndex()];
  Array.from(loadCheckpoint(content, loaded, 0, 100));
  expect([content.length, loaded.count, loaded.ttlAt(0), loaded.ttlAt(1)]).toEqual([bytes, 2, ttl, null]);
});

test('a slot loses its TTL with a put that has none, and with a delete', () => {
  const index = emptyIndex();
  const put = (key: string, logNumber: number, ttlMs?: number) =>
    index.set(
      key,
      { entryIndex: logNumber, logNumber, bytes: 5 },
      ttlMs === undefined ? null : { logNumber, createdAt: 7, ttlMs },
    );
  const slots = [put('replaced', 1, 1000), put('deleted', 2, 1000)];
  expect([put('replaced', 3), index.delete('deleted')]).toEqual(slots);
  expect(slots.map((slot) => [index.keyTextAt(slot), index.ttlAt(slot)])).toEqual([
    ['replaced', null],
    ['', null],
  ]);
  expect([put('new', 4), index.ttlCount, index.slotCount]).toEqual([slots[1], 0, 2]);
});
