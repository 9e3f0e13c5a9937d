import { readNumber, writeNumber } from '../../../src/entry/headerNumbers';

test.each([0, 2 ** 24 - 1, 2 ** 24, 2 ** 31, 2 ** 32, 0x8192a3b4c5d6, 2 ** 48 - 1])(
  '%d is written as Buffer writes it, and read back',
  (number) => {
    const [bytes, expected] = [Buffer.alloc(8, 0xee), Buffer.alloc(8, 0xee)];
    writeNumber(number, bytes, 1);
    expected.writeUIntBE(number, 1, 6);
    expect(bytes).toEqual(expected);
    expect(readNumber(bytes, 1)).toBe(number);
  },
);

test.each([-1, 2 ** 48, NaN])('%d is refused', (number) => {
  expect(() => writeNumber(number, Buffer.alloc(6), 0)).toThrow(RangeError);
});
