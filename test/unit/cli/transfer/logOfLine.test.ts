import { logOfLine, newLogOf } from '../../../../src/cli/transfer/logOfLine';

const HOUR = 3_600_000;
const ENTRY = '"index":1,"term":1,"hash":"ab","createdAt":1,"log":{"key":"k","value":{"value":"","nonce":1}}';

test.each([
  ['{"key":"k","value":"v","kv":"put"}', 'v', 'put'],
  ['{"kv":"delete","key":"k"}', '', 'delete'],
  [`{${ENTRY},"kv":"put"}`, '', 'put'],
  [`{${ENTRY},"kv":"put","transaction":{"first":1,"last":2}}`, '', 'put'],
  [`{"kv":"delete",${ENTRY}}`, '', 'delete'],
  [`{${ENTRY},"kv":"delete","expired":true}`, '', 'delete'],
  ['{"key":"k","value":{"a":1,"kv":"delete"}}', '{"a":1,"kv":"delete"}', undefined],
])('the line %s has the value %j, and kv is %s', (text, value, kv) => {
  expect(logOfLine(text, 1)).toEqual({ key: 'k', value, kv, line: 1 });
});

test.each([`{${ENTRY},"kv":"put","ttlMs":1000}`, '{"ttlMs":1e3,"key":"k","value":"","kv":"put"}'])(
  'the line %s is a put with a TTL',
  (text) =>
    expect(logOfLine(text, 1)).toMatchObject({ key: 'k', value: '', kv: 'put', ttlMs: 1000, line: 1 }),
);

test.each([
  [-5, { kv: 'put', ttlMs: HOUR }],
  [5, { kv: 'put', ttlMs: HOUR - 5 }],
  [HOUR - 1000, { kv: 'put', ttlMs: 1000 }],
  [HOUR - 999, { kv: 'delete' }],
])('a put for an hour that is imported %i ms after its createdAt is sent as %j', (ageMs, sent) => {
  const log = logOfLine(`{${ENTRY},"kv":"put","ttlMs":${HOUR}}`, 1);
  expect(newLogOf(log, 1 + ageMs)).toEqual({ key: 'k', value: '', ...sent });
});

test('a put without createdAt is sent with its whole TTL', () => {
  const put = { key: 'k', value: 'v', kv: 'put', ttlMs: HOUR };
  expect(newLogOf(logOfLine(JSON.stringify(put), 1), Date.now())).toEqual(put);
});

test('a put with a TTL is refused if its createdAt is no number', () => {
  const entry = ENTRY.replace('"createdAt":1', '"createdAt":"today"');
  expect(() => logOfLine(`{${entry},"kv":"put","ttlMs":${HOUR}}`, 1)).toThrow('"createdAt" must be');
});

test.each([
  ['"value":"v","ttlMs":1000', 'only a put takes "ttlMs"'],
  ['"kv":"delete","ttlMs":1000', 'only a put takes "ttlMs"'],
  ['"value":"v","kv":"put","ttlMs":"1000"', 'leave out its quotes'],
  ['"value":"v","kv":"put","ttlMs":1000.5', 'must be a whole number of ms'],
  ['"value":"v","kv":"put","ttlMs":999', 'must be a whole number of ms'],
  ['"value":"v","kv":"put","ttlMs":1800000000000', 'must be a whole number of ms'],
  ['"value":"v","kv":"put","expired":true', 'only be true, in a delete'],
  ['"kv":"delete","expired":false', 'only be true, in a delete'],
  ['"value":"v","kv":"PUT"', 'must be "put" or "delete"'],
  ['"value":"v","kv":"delete"', 'a delete stores no value'],
  ['"value":"v","transaction":"tx-1"', '"transaction" would not be stored'],
  ['"kv":"put"', 'no "value"'],
  ['"value":"","kv":"put","kv":"delete"', '"kv" twice'],
  ['"value":"v","kv":"put","ifIndex":0', 'does not apply "ifIndex"'],
])('a line with %s is refused: %s', (fields, message) => {
  expect(() => logOfLine(`{"key":"k",${fields}}`, 1)).toThrow(message);
});
