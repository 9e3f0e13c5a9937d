import { logOfLine } from '../../../../src/cli/transfer/logOfLine';

const ENTRY = '"index":1,"term":1,"hash":"ab","createdAt":1,"log":{"key":"k","value":{"value":"","nonce":1}}';

test.each([
  ['{"key":"k","value":"v","kv":"put"}', 'v', 'put'],
  ['{"kv":"delete","key":"k"}', '', 'delete'],
  [`{${ENTRY},"kv":"put"}`, '', 'put'],
  [`{${ENTRY},"kv":"put","transaction":{"first":1,"last":2}}`, '', 'put'],
  [`{"kv":"delete",${ENTRY}}`, '', 'delete'],
  ['{"key":"k","value":{"a":1,"kv":"delete"}}', '{"a":1,"kv":"delete"}', undefined],
])('the line %s has the value %j, and kv is %s', (text, value, kv) => {
  expect(logOfLine(text, 1)).toEqual({ key: 'k', value, kv, line: 1 });
});

test.each([
  ['"value":"v","kv":"PUT"', 'must be "put" or "delete"'],
  ['"value":"v","kv":"delete"', 'a delete stores no value'],
  ['"value":"v","transaction":"tx-1"', '"transaction" would not be stored'],
  ['"kv":"put"', 'no "value"'],
  ['"value":"","kv":"put","kv":"delete"', '"kv" twice'],
  ['"value":"v","kv":"put","ifIndex":0', 'does not apply "ifIndex"'],
])('a line with %s is refused: %s', (fields, message) => {
  expect(() => logOfLine(`{"key":"k",${fields}}`, 1)).toThrow(message);
});
