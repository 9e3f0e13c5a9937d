import { writeUint32 } from '../../../src/entry/numbers';

test.each([0, 0x01020304, 2 ** 32 - 1])('writeUint32 writes %d as Buffer reads it', (number) => {
  const bytes = Buffer.alloc(5);
  expect([writeUint32(number, bytes, 1), bytes.readUInt32BE(1)]).toEqual([5, number]);
});

test.each([
  [2 ** 32, 0],
  [-1, 0],
  [1, 2],
])('writeUint32 refuses %d at offset %d of five bytes', (number, at) => {
  expect(() => writeUint32(number, Buffer.alloc(5), at)).toThrow(RangeError);
});
