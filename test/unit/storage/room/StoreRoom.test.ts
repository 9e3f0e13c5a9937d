import {
  diskBytesFor,
  FILLS_UP_FROM,
  RESERVE_BYTES_MAX,
  reserveOf,
  StoreRoom,
} from '../../../../src/storage/room/StoreRoom';

const MiB = 1024 * 1024;
const GiB = 1024 * MiB;

/** A store that takes 100 MiB of a disk of 100 GiB with so much free. */
const TAKEN = 100 * MiB;

function seenWith(freeBytes: number, bytesMax: number | null = null): StoreRoom {
  const room = new StoreRoom(bytesMax);
  room.update({ freeBytes, sizeBytes: 100 * GiB }, TAKEN);
  return room;
}

test('a reserve is a tenth of the disk, and no more than 64 MiB', () => {
  expect(reserveOf(100 * MiB)).toBe(10 * MiB);
  expect(reserveOf(100 * GiB)).toBe(RESERVE_BYTES_MAX);
  expect(new StoreRoom(null).update({ freeBytes: GiB, sizeBytes: 100 * MiB }, 0)).toBe(10 * MiB);
});

test('before the first check of the disk, only storeBytesMax limits the room', () => {
  expect(new StoreRoom(null).of(Number.MAX_SAFE_INTEGER)).toBe('some');
  expect(new StoreRoom(GiB).of(GiB - 1)).toBe('some');
  expect(new StoreRoom(GiB).of(GiB)).toBe('full');
});

test.each([
  { free: 81 * MiB, room: 'some' },
  { free: 80 * MiB, room: 'full' },
  { free: 17 * MiB, room: 'full' },
  { free: 16 * MiB, room: 'none' },
  { free: 0, room: 'none' },
])('with $free bytes free, the room is $room', ({ free, room }) => {
  expect(seenWith(free).of(TAKEN)).toBe(room);
});

test('bytes that the store writes or removes between two checks change its room', () => {
  const room = seenWith(100 * MiB);
  expect(room.of(TAKEN + 19 * MiB)).toBe('some');
  expect(room.of(TAKEN + 20 * MiB)).toBe('full');
  expect(room.of(TAKEN + 84 * MiB)).toBe('none');
  expect(seenWith(10 * MiB).of(TAKEN - 71 * MiB)).toBe('some');
});

test.each([
  [3000, 1000],
  [10 * MiB, 7 * MiB],
])('%i free bytes on the disk take %i bytes of entries, whatever storeBytesMax is', (free, entries) => {
  expect([seenWith(free, 64 * MiB).spaceOf(TAKEN).freeBytes, diskBytesFor(entries)]).toEqual([entries, free]);
});

test('the space of trimmed files counts only after a check that has seen it', () => {
  const room = seenWith(16 * MiB);
  room.trimmed(20 * MiB);
  const taken = TAKEN - 20 * MiB;
  const waiting = { freeBytes: 13 * MiB, isFreeing: true };
  expect([room.of(taken), room.spaceOf(taken)]).toMatchObject(['none', waiting]);
  room.update({ freeBytes: 16 * MiB, sizeBytes: 100 * GiB }, taken, true);
  expect(room.spaceOf(taken)).toMatchObject(waiting);
  room.update({ freeBytes: 36 * MiB, sizeBytes: 100 * GiB }, taken, false);
  expect([room.of(taken), room.spaceOf(taken)]).toMatchObject(['full', { isFreeing: false }]);
});

test('on a disk, logs, deletes and receipts all leave the room for copies', () => {
  const room = seenWith(100 * MiB);
  room.keep(10 * MiB);
  expect([3, 4, 67, 68].map((more) => room.of(TAKEN + more * MiB))).toEqual(['some', 'full', 'full', 'none']);
  expect([61, 62].map((bytes) => room.takesReceipts(TAKEN, bytes * MiB))).toEqual([true, false]);
  expect(seenWith(20 * MiB).takesReceipts(TAKEN, 8 * MiB)).toBe(true);
});

test('receipts leave space for the journal while trimmed files are still on the disk', () => {
  const room = seenWith(20 * MiB);
  room.trimmed(40 * MiB);
  expect([17, 18].map((bytes) => room.takesReceipts(TAKEN - 40 * MiB, bytes * MiB))).toEqual([true, false]);
});

test('the smaller of free disk space and storeBytesMax limits the room', () => {
  const room = seenWith(10 * GiB, 200 * MiB);
  expect(room.of(200 * MiB - 1)).toBe('some');
  expect(room.of(200 * MiB)).toBe('full');
  expect(room.of(220 * MiB - 1)).toBe('full');
  expect(room.of(220 * MiB)).toBe('none');
  expect(seenWith(90 * MiB, GiB).of(TAKEN + 10 * MiB)).toBe('full');
});

test('the excess counts from one segment below storeBytesMax', () => {
  const room = seenWith(10 * GiB, 100 * MiB);
  expect([80, 84, 90, 101].map((taken) => room.excessOf(taken * MiB) / MiB)).toEqual([0, 0, 6, 17]);
  expect(seenWith(0).excessOf(TAKEN)).toBe(0);
});

test('the fill is the used share of the space for logs', () => {
  expect(seenWith(10 * GiB, 200 * MiB).fillOf(160 * MiB)).toBe(FILLS_UP_FROM);
  expect(seenWith(180 * MiB).fillOf(TAKEN)).toBe(0.5);
  expect(seenWith(0).fillOf(TAKEN)).toBe(1);
  expect(new StoreRoom(null).fillOf(TAKEN)).toBe(0);
});

test('below storeBytesMax, the room for copies makes a store full earlier and adds to its excess, but never leaves it no room', () => {
  const room = new StoreRoom(GiB);
  const excess = room.excessOf(GiB);
  room.keep(TAKEN);
  expect([room.of(GiB - TAKEN - 1), room.of(GiB - TAKEN), room.of(GiB)]).toEqual(['some', 'full', 'full']);
  expect(room.excessOf(GiB)).toBe(excess + TAKEN);
});
