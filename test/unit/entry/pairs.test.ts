import { encodeCopy } from '../../../src/entry/copy';
import { buildEntry, EntryKind, entryPairs, isPairEntry, parseEntry } from '../../../src/entry/Entry';
import { encodePayload } from '../../../src/entry/payload';
import { MalformedEntryError } from '../../../src/shared/errors';

const ID = { session: '00000000000000aa', nonce: 1 };
const hex = (text: string) => Buffer.from(text.replaceAll(' ', ''), 'hex');
const payload = (rest: string) => hex(`${ID.session} 3ff0000000000000 ${rest}`);
const COPY = hex(
  '000000000002 000000000105 0001 00000002 6b c3a9 000000000003 000000000106 0001 00000000 6c',
);

function parsed(kind: EntryKind, content: Buffer) {
  const header = { index: 9, term: 1, logNumber: 7, createdAt: 500 };
  return parseEntry(buildEntry(header, content, null, undefined, kind).bytes);
}

test.each([
  [null, 'v', '0001 00 000001 6b 76'],
  ['put', 'v', '0001 01 000001 6b 76'],
  ['delete', '', '0001 02 000000 6b'],
] as const)('a payload with kv %s has the bytes that stores keep', (kv, value, rest) => {
  expect(encodePayload({ id: ID, key: 'k', value, kv })).toEqual(payload(rest));
  expect(isPairEntry(parsed(EntryKind.Log, payload(rest)))).toBe(kv !== null);
});

test('a copy has the bytes that stores keep, with the number and time of each put', () => {
  const pairs = [
    { key: Buffer.from('k'), value: Buffer.from('é'), logNumber: 2, createdAt: 261, ttlMs: null },
    { key: Buffer.from('l'), value: Buffer.from(''), logNumber: 3, createdAt: 262, ttlMs: null },
  ];
  expect(encodeCopy(pairs)).toEqual(COPY);
  const entry = parsed(EntryKind.Copy, COPY);
  expect([entry.bytes[0], isPairEntry(entry), entryPairs(entry)]).toEqual([3, true, pairs]);
});

test.each([
  ['a payload of an unknown kind', EntryKind.Log, payload('0001 03 000000 6b')],
  ['a copy without pairs', EntryKind.Copy, hex('')],
  ['a copy that ends in a header', EntryKind.Copy, COPY.subarray(0, -2)],
  ['a copy that ends before a key', EntryKind.Copy, COPY.subarray(0, -1)],
  ['a copy with an empty key', EntryKind.Copy, hex('000000000002 000000000105 0000 00000001 76')],
])('%s is malformed', (_, kind, content) => {
  expect(() => parsed(kind, content)).toThrow(MalformedEntryError);
});
