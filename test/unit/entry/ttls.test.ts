import { encodeCopy } from '../../../src/entry/copy';
import {
  buildEntry,
  EntryKind,
  entryPairs,
  entryPushId,
  isRunOrTtl,
  parseEntry,
  toLogEntry,
} from '../../../src/entry/Entry';
import { encodeExpiry, encodePayload, payloadId, payloadPairBytes } from '../../../src/entry/payload';
import { MalformedEntryError } from '../../../src/shared/errors';

const ID = { session: '00000000000000aa', nonce: 1 };
const hex = (text: string) => Buffer.from(text.replaceAll(' ', ''), 'hex');
const payload = (rest: string) => hex(`${ID.session} 3ff0000000000000 ${rest}`);
const copy = (hasTtl: string, ttl: string) =>
  hex(`000000000002 000000000105 0001 ${hasTtl} 000001 6b 76 ${ttl}`);
const PAIR = { key: Buffer.from('k'), value: Buffer.from('v'), logNumber: 2, createdAt: 261, ttlMs: 1000 };

function parsed(content: Buffer, kind = EntryKind.Log) {
  return parseEntry(
    buildEntry({ index: 9, term: 1, logNumber: 2, createdAt: 261 }, content, null, undefined, kind).bytes,
  );
}

test.each([
  ['alone', null, '0001 09 000001 6b 76 0000000003e8'],
  ['in a transaction', { position: 0, count: 2 }, '0001 0d 000001 6b 76 0000000003e8 00 01'],
])('a put with a TTL, %s, has the bytes that stores keep', (_, run, rest) => {
  expect(encodePayload({ id: ID, key: 'k', value: 'v', kv: 'put', run, ttlMs: 1000 })).toEqual(payload(rest));
  const entry = parsed(payload(rest));
  expect([entryPairs(entry), isRunOrTtl(entry)]).toEqual([[PAIR], true]);
  expect(toLogEntry(entry)).toMatchObject({ kv: 'put', ttlMs: 1000, log: { value: { value: 'v' } } });
});

test('an expiry is a delete that no push has made, and cannot be forwarded', () => {
  const expiry = encodeExpiry(Buffer.from('k'));
  expect(expiry).toEqual(hex(`${'00'.repeat(16)} 0001 12 000000 6b`));
  const entry = parsed(expiry);
  expect([entryPushId(entry), isRunOrTtl(entry)]).toEqual([null, true]);
  expect(toLogEntry(entry)).toMatchObject({
    kv: 'delete',
    expired: true,
    log: { key: 'k', value: { value: '' } },
  });
  expect(() => payloadId(expiry)).toThrow(MalformedEntryError);
});

test('a copy keeps the time, and only then needs release 0.6.0', () => {
  const plain = { ...PAIR, ttlMs: null };
  const content = Buffer.concat([copy('00', ''), copy('01', '0000000003e8')]);
  expect(encodeCopy([plain, PAIR])).toEqual(content);
  expect(entryPairs(parsed(content, EntryKind.Copy))).toEqual([plain, PAIR]);
  expect([content, copy('00', '')].map((each) => isRunOrTtl(parsed(each, EntryKind.Copy)))).toEqual([
    true,
    false,
  ]);
});

test('a put may have a time of ten years, which does not count as bytes of its pair', () => {
  const put = encodePayload({ id: ID, key: 'k', value: 'v', kv: 'put', ttlMs: 315_619_200_000 });
  expect([toLogEntry(parsed(put)).ttlMs, payloadPairBytes(put)]).toEqual([315_619_200_000, 2]);
});

test('the largest pair with a TTL fits into an entry, and into a copy', () => {
  const put = parsed(
    encodePayload({ id: ID, key: 'k'.repeat(1024), value: 'v'.repeat(2 ** 20), kv: 'put', ttlMs: 1000 }),
  );
  expect(entryPairs(parsed(encodeCopy(entryPairs(put)), EntryKind.Copy))[0]?.ttlMs).toBe(1000);
});

test.each([
  ['a plain append with a TTL', payload('0001 08 000000 6b 0000000003e8')],
  ['a delete with a TTL', payload('0001 0a 000000 6b 0000000003e8')],
  ['a put that has expired', payload('0001 11 000000 6b')],
  ['an expiry in a transaction', payload('0001 16 000000 6b 00 00')],
  ['a put whose time is missing', payload('0001 09 000000 6b')],
  ['a put of 999 ms', payload('0001 09 000000 6b 0000000003e7')],
  ['a put of a century', payload('0001 09 000000 6b 02de41353000')],
])('%s is malformed', (_, content) => {
  expect(() => parsed(content)).toThrow(MalformedEntryError);
});

test.each([
  ['of 0 ms', copy('01', '000000000000')],
  ['of an unknown kind', copy('02', '0000000003e8 0000000003e8')],
])('a copied pair %s is malformed', (_, content) => {
  expect(() => parsed(content, EntryKind.Copy)).toThrow(MalformedEntryError);
});
