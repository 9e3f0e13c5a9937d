import { buildEntry, hasKey, parseEntry, toLogEntry } from '../../../src/entry/Entry';
import { readNumber, writeNumber } from '../../../src/entry/numbers';
import { encodePayload } from '../../../src/entry/payload';

const TEXTS = ['plain', 'café', 'ключ', '🦊'];

test.each(TEXTS)('the key %s is read back with any value, ASCII or not', (key) => {
  for (const value of ['', ...TEXTS]) {
    const payload = encodePayload({ id: { session: '00000000000000aa', nonce: 1 }, key, value });
    const { bytes } = buildEntry({ index: 1, term: 1, logNumber: 1, createdAt: 1 }, payload, null);
    expect(toLogEntry(parseEntry(bytes)).log).toEqual({ key, value: { value, nonce: 1 } });
  }
});

test.each([0, 2 ** 24 - 1, 2 ** 24, 2 ** 31, 2 ** 32, 0x8192a3b4c5d6, 2 ** 48 - 1])(
  'the header number %d is written as Buffer writes it, and read back',
  (number) => {
    const [bytes, expected] = [Buffer.alloc(8, 0xee), Buffer.alloc(8, 0xee)];
    writeNumber(number, bytes, 1);
    expected.writeUIntBE(number, 1, 6);
    expect(bytes).toEqual(expected);
    expect(readNumber(bytes, 1)).toBe(number);
  },
);

test.each([-1, 2 ** 48, NaN])('the header number %d is refused', (number) => {
  expect(() => writeNumber(number, Buffer.alloc(6), 0)).toThrow(RangeError);
});

test('a log has only its own key, and none that is shorter, longer or differs in one byte', () => {
  const payload = encodePayload({ id: { session: '00000000000000aa', nonce: 1 }, key: 'abc', value: 'd' });
  const entry = buildEntry({ index: 1, term: 1, logNumber: 1, createdAt: 1 }, payload, null);
  const keys = ['ab', 'abc', 'abcd', 'xbc', 'axc', 'abx'];
  expect(keys.filter((key) => hasKey(entry, Buffer.from(key)))).toEqual(['abc']);
});
