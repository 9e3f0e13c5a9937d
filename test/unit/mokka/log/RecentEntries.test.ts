import { LOG_LIMITS } from '../../../../src/mokka/context';
import { RecentEntries } from '../../../../src/mokka/log/RecentEntries';
import { buildEntry, type Entry } from '../../../../src/entry/Entry';
import { encodePayload } from '../../../../src/entry/payload';
import { decodeEntries, encodeEntries } from '../../../../src/entry/entryFrames';

function entryOf(index: number, valueBytes: number): Entry {
  const payload = encodePayload({
    id: { session: '00000000000000aa', nonce: index },
    key: 'key',
    value: 'x'.repeat(valueBytes),
  });
  const header = { index, term: 1, logNumber: index, createdAt: 1 };
  return buildEntry(header, payload, null);
}

test.each([100, 2000])('entries with values of %i bytes are read back as they came', (valueBytes) => {
  const recent = new RecentEntries(LOG_LIMITS);
  const pushed = Array.from({ length: 200 }, (_, at) => entryOf(at + 1, valueBytes));
  for (const entry of pushed) recent.addReceived([entry]);
  for (const entry of pushed) expect(recent.get(entry.index)).toEqual(entry);
  recent.truncateFrom(101);
  const other = entryOf(101, valueBytes + 1);
  recent.addReceived([other]);
  expect(recent.get(100)).toEqual(pushed[99]);
  expect(recent.get(101)).toEqual(other);
});

test.each([100, 2000])(
  'received entries of %i bytes keep no reference to the buffers that they came in',
  (valueBytes) => {
    const recent = new RecentEntries(LOG_LIMITS);
    const held = new Set<ArrayBufferLike>();
    for (let index = 1; index <= 1000; index++) {
      const entry = entryOf(index, valueBytes);
      // As it comes from a socket: among other bytes.
      const read = Buffer.alloc(65_536);
      entry.bytes.copy(read, 1000);
      recent.addReceived([{ ...entry, bytes: read.subarray(1000, 1000 + entry.bytes.length) }]);
      held.add(recent.get(index)?.bytes.buffer ?? read.buffer);
    }
    const bytes = [...held].reduce((sum, buffer) => sum + buffer.byteLength, 0);
    expect(bytes).toBeLessThan(1000 * (valueBytes + 150) * 1.3);
  },
);

test('entries that fill the buffer of their message are not copied', () => {
  const message = encodeEntries(Array.from({ length: 500 }, (_, at) => entryOf(at + 1, 100)));
  const recent = new RecentEntries(LOG_LIMITS);
  recent.addReceived(decodeEntries(message));
  expect(recent.get(500)?.bytes.buffer).toBe(message.buffer);
});

test('a range is within a size only if all its entries are here', () => {
  const recent = new RecentEntries(LOG_LIMITS);
  for (const index of [5, 6, 7, 8]) recent.add(entryOf(index, 100));
  const { length } = entryOf(5, 100).bytes;
  expect(recent.hasWithin(6, 7, 2 * length)).toBe(true);
  expect(recent.hasWithin(6, 7, 2 * length - 1)).toBe(false);
  expect(recent.hasWithin(5, 8, Infinity)).toBe(true);
  expect(recent.hasWithin(4, 8, Infinity)).toBe(false);
  expect(recent.hasWithin(5, 9, Infinity)).toBe(false);
  expect(recent.hasWithin(9, 8, 0)).toBe(true);
});

test('an entry is copied if it takes less than half of its buffer', () => {
  const entry = entryOf(1, 2000);
  const { length } = entry.bytes;
  const isCopied = (bufferBytes: number): boolean => {
    const bytes = Buffer.alloc(bufferBytes, entry.bytes).subarray(0, length);
    const [kept] = new RecentEntries(LOG_LIMITS).addReceived([{ ...entry, bytes }]);
    return kept?.bytes.buffer !== bytes.buffer;
  };
  expect([2 * length, 2 * length + 1].map(isCopied)).toEqual([false, true]);
});
