import * as fc from 'fast-check';
import { entryJson, listJson } from '../../../../src/prompt/commands/entryJson';
import { ANSWER_PIECE_LENGTH } from '../../../../src/limits/prompt';

const text = fc.oneof(fc.string({ unit: 'binary' }), fc.constantFrom('"\\\n\u2028', '\ud800', '\u0000'));
/** Around the length from which a value comes in pieces, with any character at their edges. */
const longText = fc
  .tuple(fc.integer({ min: -2, max: 2 }), text, fc.constantFrom('\u0001', 'x', '🦊', '\ud83e'))
  .map(([more, start, filler]) => start + filler.repeat(ANSWER_PIECE_LENGTH / filler.length + more) + start);
const number = fc.oneof(fc.nat(), fc.constant(Number.MAX_SAFE_INTEGER));
const entryWith = (value: fc.Arbitrary<string>) =>
  fc.record({
    index: number,
    term: number,
    hash: fc.constant('0f'.repeat(32)),
    createdAt: number,
    log: fc.record({ key: text, value: fc.record({ value, nonce: number }) }),
  });

const joined = (pieces: string | Iterable<string>): string =>
  typeof pieces === 'string' ? pieces : [...pieces].join('');

test('a log is written as JSON.stringify writes it', async () => {
  await fc.assert(
    fc.property(entryWith(text), (entry) => expect(entryJson(entry)).toBe(JSON.stringify(entry))),
  );
});

test('a long log is written as JSON.stringify writes it, in pieces of bounded length', async () => {
  const check = fc.property(entryWith(longText), (entry) => {
    const json = entryJson(entry);
    // Not toBe, whose message would show all of both.
    expect(joined(json) === JSON.stringify(entry)).toBe(true);
    if (typeof json === 'string') return;
    // Six characters for one is the most that JSON makes of one.
    for (const piece of entryJson(entry))
      expect(piece.length).toBeLessThanOrEqual(6 * (ANSWER_PIECE_LENGTH + 1));
  });
  await fc.assert(check, { numRuns: 50 });
});

test('a list of logs is written as JSON.stringify writes it', async () => {
  const list = fc.record({ logs: fc.array(entryWith(text)), next: number });
  await fc.assert(fc.property(list, (each) => expect(joined(listJson(each))).toBe(JSON.stringify(each))));
});

test.each([{}, { kv: 'put' }, { kv: 'put', ttlMs: 1000 }, { kv: 'delete', expired: true }] as const)(
  'the logs of a transaction with %j are written as JSON.stringify writes them',
  (kv) => {
    const log = { key: 'k', value: { value: 'v', nonce: 1 } };
    const logs = [
      { index: 1, term: 1, hash: '0f', createdAt: 1, log, ...kv, transaction: { first: 1, last: 2 } },
    ];
    expect(joined(listJson({ logs }))).toBe(JSON.stringify({ logs }));
  },
);

test('cached terms, dates and digits do not leak from one log into the next', async () => {
  const near = fc.constantFrom(
    0,
    7,
    999,
    1000,
    1001,
    1099,
    1999,
    2000,
    1_750_000_000_042,
    2 ** 53 - 993,
    2 ** 53 - 1,
  );
  const check = fc.property(near, near, near, near, (index, term, createdAt, nonce) => {
    const entry = { index, term, hash: '0f', createdAt, log: { key: 'k', value: { value: 'v', nonce } } };
    expect(entryJson(entry)).toBe(JSON.stringify(entry));
  });
  await fc.assert(check, { numRuns: 500 });
});

test.each(['"', '\\', '\u001f', '\ud800', '\udfff'])(
  '%j is escaped in an otherwise plain text',
  (character) => {
    const value = `a${character}b`;
    const entry = {
      index: 1,
      term: 1,
      hash: '0f',
      createdAt: 1,
      log: { key: value, value: { value, nonce: 1 } },
    };
    expect(entryJson(entry)).toBe(JSON.stringify(entry));
  },
);
