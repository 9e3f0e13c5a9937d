import { keyWarning } from '../../../../src/prompt/terminal/warningsBeforeRun';

test.each([
  ['add_log “my key” hello there', '“my', 'add_log "my key" hello there'],
  ["add_log 'my key' v", "'my", 'add_log "my key" v'],
  ['add_log „a"b“ v', '„a"b“', String.raw`add_log "a\"b" v`],
  ['add_log_if 7 «my key» v', '«my', 'add_log_if 7 "my key" v'],
  ['add_log_if_key 0 `my key` v', '`my', 'add_log_if_key 0 "my key" v'],
  ["add_log 'tis true", "'tis", 'add_log "KEY" VALUE'],
  [`add_log 'k' ${'v'.repeat(1000)}`, "'k'", `add_log "k" ${'v'.repeat(40)}…`],
])('%j gets a warning that shows the right spelling', (line, key, right) => {
  const warning = keyWarning(line);
  expect(warning).toContain(`the key would be  ${key}  `);
  expect(warning).toContain(`:  ${right}  `);
});

test.each([
  'add_log "my key" v',
  "add_log k 'v'",
  "add_log it's v",
  'add_log “my',
  'add_log_if x “a” v',
  'get “my key”',
  '',
])('%j gets no warning', (line) => {
  expect(keyWarning(line)).toBeNull();
});
