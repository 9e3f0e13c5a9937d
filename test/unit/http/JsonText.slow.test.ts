import * as fc from 'fast-check';
import { buildEntry, toLogEntry, type Entry } from '../../../src/entry/Entry';
import { encodePayload } from '../../../src/entry/payload';
import { JsonText } from '../../../src/http/answers/JsonText';
import { LOG_TEXT_LENGTH_MAX } from '../../../src/limits/http';

function entryOf(key: string, value: string): Entry {
  const payload = encodePayload({ id: { session: '00000000000000aa', nonce: 2 ** 53 - 1 }, key, value });
  return buildEntry({ index: 4, term: 3, logNumber: 2, createdAt: 1795797269912 }, payload, null);
}

const text = fc.string({ unit: 'binary', minLength: 1, maxLength: 50 });

test('the JSON of a short, medium or long log equals that of JSON.stringify, and has the announced length', async () => {
  await fc.assert(
    fc.property(text, text, fc.constantFrom(1, 20, LOG_TEXT_LENGTH_MAX), (key, part, times) => {
      const entry = entryOf(key, part.repeat(times));
      const json = new JsonText().add('[').addLog(entry).add(',"é"]');
      const sent = Buffer.from(json.toSend());
      expect(sent.toString()).toBe(JSON.stringify([toLogEntry(entry), 'é']));
      expect(json.length).toBe(sent.length);
    }),
    { numRuns: 90 },
  );
});

test('numbers of any length have the digits of JSON.stringify', () => {
  const numbers = Array.from({ length: 16 }, (_, digits) => [10 ** digits - 1, 10 ** digits]).flat();
  for (const nonce of [...numbers, 2 ** 31, 2 ** 32, 2 ** 53 - 3]) {
    const number = Math.min(nonce, 2 ** 48 - 1);
    const payload = encodePayload({ id: { session: '00000000000000aa', nonce }, key: '"', value: '' });
    const entry = buildEntry(
      { index: number, term: number, logNumber: number, createdAt: number },
      payload,
      null,
    );
    expect(new JsonText().addLog(entry).toSend()).toBe(JSON.stringify(toLogEntry(entry)));
  }
});

test.each([0x88, 0x200, 0x3000])('a value of %i characters has the escapes of JSON.stringify', (length) => {
  const all = Array.from({ length }, (_, code) => String.fromCharCode(code)).join('');
  const entry = entryOf(all.slice(0, 0x100), all);
  expect(Buffer.from(new JsonText().addLog(entry).toSend()).toString()).toBe(
    JSON.stringify(toLogEntry(entry)),
  );
});

test.each([0, 1])('a long log at position %i of a transaction has the JSON of a short one', (position) => {
  const [id, value] = [{ session: '00000000000000aa', nonce: 5 }, 'v'.repeat(LOG_TEXT_LENGTH_MAX)];
  const payload = encodePayload({ id, key: 'key', value, kv: 'put', run: { position, count: 2 } });
  const entry = buildEntry({ index: 4, term: 3, logNumber: 2, createdAt: 1 }, payload, null);
  expect(new JsonText().addLog(entry).toBytes().toString()).toBe(JSON.stringify(toLogEntry(entry)));
});

test.each([null, { position: 0, count: 2 }])(
  'a long put with a TTL, in the run %j, has the JSON of a short one',
  (run) => {
    const [id, value] = [{ session: '00000000000000aa', nonce: 5 }, 'v'.repeat(LOG_TEXT_LENGTH_MAX)];
    const payload = encodePayload({ id, key: 'key', value, kv: 'put', run, ttlMs: 30_000 });
    const entry = buildEntry({ index: 4, term: 3, logNumber: 2, createdAt: 1 }, payload, null);
    expect(new JsonText().addLog(entry).toBytes().toString()).toBe(JSON.stringify(toLogEntry(entry)));
  },
);

test('toSend returns a string for a short log, and a Buffer for a long one', () => {
  expect(typeof new JsonText().addLog(entryOf('key', 'v')).toSend()).toBe('string');
  expect(new JsonText().addLog(entryOf('key', 'v'.repeat(LOG_TEXT_LENGTH_MAX))).toSend()).toBeInstanceOf(
    Buffer,
  );
});
