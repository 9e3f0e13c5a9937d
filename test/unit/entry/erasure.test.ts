import { encodeCopy } from '../../../src/entry/copy';
import {
  buildEntry,
  entryHashHex,
  EntryKind,
  entryPairs,
  entryPushId,
  erasedPairKeys,
  followsHash,
  nameOffset,
  parseEntry,
  toLogEntry,
  type Entry,
} from '../../../src/entry/Entry';
import { framedBytes } from '../../../src/entry/entryFrames';
import { decodeOrder, encodeOrder } from '../../../src/entry/order';
import { OrderSet } from '../../../src/entry/OrderSet';
import { encodePayload } from '../../../src/entry/payload';
import { KnownOrders } from '../../../src/mokka/log/KnownOrders';
import { MalformedEntryError } from '../../../src/shared/errors';
import { errorOf } from '../../../src/system/systemErrors';
import { orderAfter, orderOf } from '../../support/storage/erasureFixture';
import { buildLog, logs, type EntrySpec } from '../../support/storage/logFixture';
import { present } from '../../support/present';

const [previous, stranger] = buildLog(logs(2)) as [Entry, Entry];
const ALL = new OrderSet([orderOf('', { isPrefix: true })]);
const logOf = (spec: Partial<EntrySpec>): Entry => present(buildLog([{ term: 1, ...spec }], previous)[0]);

test('an erased put keeps its position, key, id, hash and transaction, and loses value, kv and TTL', () => {
  const entry = logOf({ kv: 'put', ttlMs: 5000, run: { position: 0, count: 3 } });
  const erased = parseEntry(ALL.erase(entry, previous).bytes);
  const { index, term, hash, createdAt, transaction } = toLogEntry(entry);
  const log = { key: 'key', value: { value: '', nonce: 2 } };
  expect(toLogEntry(erased)).toStrictEqual({ index, term, hash, createdAt, log, transaction, erased: true });
  expect(entryPushId(erased)).toEqual(entryPushId(entry));
  expect([entryPairs(erased), erasedPairKeys(erased).map(String)]).toEqual([[], ['key']]);
  expect(ALL.covers(erased.bytes)).toBe(false);
});

test('an erased append keeps 99 bytes and its key, and is no erased pair', () => {
  const erased = ALL.erase(logOf({ valueBytes: 1000 }), previous);
  expect([framedBytes([erased]), erasedPairKeys(erased)]).toEqual([99 + 'key'.length, []]);
});

test.each([0, 1])(
  'an erased log at position %d of its transaction keeps its name, or has none',
  (position) => {
    const id = { session: 'ab'.repeat(8), nonce: 0 };
    const payload = encodePayload({ id, key: 'key', value: 'v', run: { position, count: 2 } });
    const entry = buildEntry({ ...stranger }, payload, previous);
    const { bytes } = ALL.erase(entry, previous);
    expect(nameOffset(bytes, 0, bytes.length)).toBe(nameOffset(entry.bytes, 0, entry.bytes.length));
  },
);

test('an erased entry follows only its predecessor, and shows each flipped bit', () => {
  const erased = ALL.erase(logOf({}), previous);
  expect([followsHash(erased, previous), followsHash(erased, stranger)]).toEqual([true, false]);
  for (let bit = 0; bit < 8 * erased.bytes.length; bit++) {
    const bytes = Buffer.from(erased.bytes);
    bytes[bit >> 3] = bytes.readUInt8(bit >> 3) ^ (1 << (bit & 7));
    const isAccepted = errorOf(() => parseEntry(bytes)) === null && followsHash(parseEntry(bytes), previous);
    expect({ bit, isAccepted }).toEqual({ bit, isAccepted: false });
  }
});

test('an entry that was erased without its predecessor still follows it', () => {
  expect(followsHash(ALL.erase(logOf({}), null), previous)).toBe(true);
});

test.each([
  ['its key', orderOf('key'), {}, true],
  ['a longer key', orderOf('key'), { key: 'keys' }, false],
  ['a shorter key', orderOf('key', { isPrefix: true }), { key: 'ke' }, false],
  ['its prefix', orderOf('kü', { isPrefix: true }), { key: 'küche' }, true],
  ['its last log', orderOf('key', { after: 1, to: 2 }), {}, true],
  ['a later log', orderOf('key', { to: 1 }), {}, false],
  ['an earlier log', orderOf('key', { after: 2 }), {}, false],
  ['a delete', orderOf('key'), { kv: 'delete', valueBytes: 0 }, false],
  ['a kept put', orderOf('key', { keptLogs: [2] }), { kv: 'put' }, false],
  ['a put, for a rule', orderOf('key', { keepsPuts: true }), { kv: 'put' }, false],
  ['an append, for a rule', orderOf('key', { keepsPuts: true }), {}, true],
  ['a kept prefix', orderOf('k', { isPrefix: true, keptPrefixes: ['key'] }), {}, false],
  [
    'a key whose value continues a kept prefix',
    orderOf('k', { isPrefix: true, keptPrefixes: ['keyv'] }),
    {},
    true,
  ],
] as const)('whether an order covers %s', (_, order, spec, covers) => {
  expect(new OrderSet([order]).covers(logOf(spec).bytes)).toBe(covers);
});

test('a copy loses its pairs one order at a time, by the numbers of their puts', () => {
  const pairs = ['a', 'b', 'c'].map((key, at) => ({
    ...{ key: Buffer.from(key), value: Buffer.from(`value of ${key}`) },
    ...{ logNumber: at + 1, createdAt: 5, ttlMs: 5000 },
  }));
  const copy = buildEntry(
    { ...stranger, logNumber: 1 },
    encodeCopy(pairs),
    previous,
    undefined,
    EntryKind.Copy,
  );
  expect(new OrderSet([orderOf('b', { to: 1 })]).covers(copy.bytes)).toBe(false);
  const erase = (entry: Entry, key: string) =>
    parseEntry(new OrderSet([orderOf(key)]).erase(entry, previous).bytes);
  const erased = erase(erase(copy, 'a'), 'c');
  expect([entryPairs(erased), erasedPairKeys(erased).map(String)]).toEqual([[pairs[1]], ['a', 'c']]);
  expect([entryHashHex(erased), followsHash(erased, previous)]).toEqual([entryHashHex(copy), true]);
  expect(new OrderSet([orderOf('a')]).covers(erased.bytes)).toBe(false);
});

test('an order with a field of a later release is malformed', () => {
  const json = encodeOrder(orderOf('key')).toString();
  expect(decodeOrder(Buffer.from(json))).toEqual(orderOf('key'));
  expect(() => decodeOrder(Buffer.from(json.replace('{', '{"more":1,')))).toThrow(MalformedEntryError);
});

test('an order hides its values from its commit until it is done, whatever happens to the others', () => {
  const entries = buildLog(['a', 'b', 'c'].map((key) => ({ term: 1, key })));
  const orders = new KnownOrders();
  let last = present(entries[2]);
  for (const key of ['a', 'b', 'c']) orders.add((last = orderAfter(last, key)));
  const hidden = () => entries.map((entry) => orders.hide(entry, () => null) !== entry);
  orders.commitTo(5);
  expect(hidden()).toEqual([true, true, false]);
  orders.done(4);
  expect(hidden()).toEqual([false, true, false]);
});
