import { buildEntry, encodePayload, parseEntry, toLogEntry } from '../../../src/entry/Entry';

const TEXTS = ['plain', 'café', 'ключ', '🦊'];

test.each(TEXTS)('the key %s is read back with any value, ASCII or not', (key) => {
  for (const value of ['', ...TEXTS]) {
    const payload = encodePayload({ session: '00000000000000aa', nonce: 1 }, key, value);
    const { bytes } = buildEntry({ index: 1, term: 1, logNumber: 1, createdAt: 1 }, payload, null);
    expect(toLogEntry(parseEntry(bytes)).log).toEqual({ key, value: { value, nonce: 1 } });
  }
});
