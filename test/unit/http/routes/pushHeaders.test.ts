import { IDEMPOTENCY_KEY_BYTES_MAX } from '../../../../src/shared/limits';
import { lineNameOf, pushNameOf, type PushName } from '../../../../src/http/requests/pushHeaders';

const SESSION = '00000000000000aa';
/** The session that the first release with idempotency keys derived from this key. */
const SESSION_OF_A1B2 = 'c31aa32083ba6a80';
const NAMED = { 'mokka-session': SESSION, 'mokka-nonce': '3' };

describe('pushNameOf', () => {
  test('returns no session without its headers, and accepts a condition alone', () => {
    expect(pushNameOf({})).toEqual({ options: {} });
    expect(pushNameOf({ 'mokka-if-last': '0' })).toEqual({ options: { ifLast: 0 } });
    expect(pushNameOf({ 'mokka-if-key-last': '0' })).toEqual({ options: { ifKeyLast: 0 } });
    expect(pushNameOf({ ...NAMED, 'mokka-if-key-last': '41' }).options).toEqual({
      session: SESSION,
      ifKeyLast: 41,
    });
  });

  test('reads a session and a nonce, with since and condition', () => {
    const headers = { ...NAMED, 'mokka-since': 'mark', 'mokka-if-last': '41' };
    expect(pushNameOf(headers)).toEqual({
      nonce: 3,
      options: { session: SESSION, since: 'mark', ifLast: 41 },
    });
  });

  test('derives the same session from an Idempotency-Key as earlier versions, with since and condition', () => {
    const headers = { 'idempotency-key': 'a1b2', 'mokka-since': 'mark', 'mokka-if-last': '41' };
    expect(pushNameOf(headers)).toEqual({
      nonce: 0,
      options: { session: SESSION_OF_A1B2, since: 'mark', ifLast: 41 },
    });
  });

  test('accepts an Idempotency-Key of 1 to 255 bytes only', () => {
    const named = (key: string): PushName => pushNameOf({ 'idempotency-key': key });
    expect(named('k'.repeat(IDEMPOTENCY_KEY_BYTES_MAX)).nonce).toBe(0);
    for (const key of ['', '""', 'k'.repeat(IDEMPOTENCY_KEY_BYTES_MAX + 1)])
      expect(() => named(key)).toThrow(/1 to 255 bytes/);
  });

  test.each([
    ['a key beside a session', { 'idempotency-key': 'a', 'mokka-session': SESSION }],
    ['a key beside a nonce', { 'idempotency-key': 'a', 'mokka-nonce': '1' }],
    ['a session that is too long', { ...NAMED, 'mokka-session': `${SESSION}0` }],
    ['a nonce that no number holds exactly', { ...NAMED, 'mokka-nonce': '9007199254740993' }],
    ['a nonce in another notation', { ...NAMED, 'mokka-nonce': '1e3' }],
    ['a condition that is a fraction', { 'mokka-if-last': '1.0' }],
  ])('refuses %s', (_, headers) => {
    expect(() => pushNameOf(headers)).toThrow(expect.objectContaining({ code: 'BAD_ARGUMENT' }) as Error);
  });
});

test('a line of NDJSON that has a condition keeps it, beside a session or alone', () => {
  expect(lineNameOf({ session: SESSION, nonce: 1, ifLast: 0 }, {}).options).toEqual({
    session: SESSION,
    ifLast: 0,
  });
  expect(lineNameOf({ ifLast: 0 }, {}).options).toEqual({ ifLast: 0 });
});

test('an idempotencyKey in a line names the same push as the header with its bytes of UTF-8', () => {
  expect(lineNameOf({ idempotencyKey: 'a1b2' }, {})).toEqual(pushNameOf({ 'idempotency-key': 'a1b2' }));
  expect(lineNameOf({ idempotencyKey: 'é' }, {})).toEqual(pushNameOf({ 'idempotency-key': '\xc3\xa9' }));
  expect(() => lineNameOf({ idempotencyKey: 'a', nonce: 1 }, {})).toThrow('not both');
});

test.each([
  [{}, {}],
  [{ nonce: 1 }, { session: SESSION, since: 'shared' }],
  [
    { nonce: 1, since: 'own' },
    { session: SESSION, since: 'own' },
  ],
  [
    { nonce: 1, session: SESSION_OF_A1B2 },
    { session: SESSION_OF_A1B2, since: 'shared' },
  ],
  [{ idempotencyKey: 'a1b2' }, { session: SESSION_OF_A1B2, since: 'shared' }],
])('the line %j takes only the shared session and since that it lacks', (line, options) => {
  expect(lineNameOf(line, { session: SESSION, since: 'shared' }).options).toEqual(options);
});
