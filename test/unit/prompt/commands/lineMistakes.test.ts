import { findCommand, parseArguments, splitLine } from '../../../../src/prompt/commands/CommandTable';

function parse(line: string): unknown {
  const { name = '', text = '' } = splitLine(line) ?? {};
  return parseArguments(findCommand(name), text);
}

test.each([
  'add_log a b',
  'add_log_if 1 a b',
  'kv put a b',
  'kv put --ttl 5s a b',
  'list 1 2',
  ' info',
  '  ',
])('the line "%s" with no-break spaces is refused with that cause', (line) => {
  for (const space of ['\u00a0', '\u202f'])
    expect(() => parse(line.replaceAll(' ', space))).toThrow('no-break space');
});

test('a wrong line with plain spaces is refused without advice about spaces', () => {
  expect(() => parse('list 1 2 3')).toThrow(/\[COUNT\]$/);
});

test.each(['kill 1', 'use 1'])('%s at the prompt of one node says where it works', (line) => {
  expect(() => parse(line)).toThrow('only at the prompt of npm start');
});

test.each([
  'kv put --ttl_5s_a_b',
  'kv put --ttl_5s a b;c',
  'kv put --ttl 5s_a b',
  'kv list --limit_5',
  'add_log_if 1_a b',
  'history a --before_5',
  'tail --key_a',
  'trim 5_--yes',
  'transaction --base64_{"conditions":[]}',
])('the line "%s" with a special space for _ is refused with that cause alone', (line) => {
  for (const space of ['\u00a0', '\u2009', '\u3000', '\u200b', '\t'])
    expect(() => parse(line.replace(/(?<= .*)_/g, space))).toThrow(
      /^a (tab|no-break space)[^;]*plain spaces$/,
    );
});

test('a special space in a value is not named as the cause of another mistake', () => {
  expect(() => parse('kv put --ttl soon a 5\u00a0kg')).toThrow(/^--ttl needs [^;]*$/);
});

test.each([
  ['tail -f', /^tail has no option -f .*tail --follow$/],
  ['tail --key -a --follow', /^tail has no option --follow /],
  ['list --from 1', /^list has no option --from /],
  ['get a --before 5', /^get has no option --before /],
  ['history a --limit=5', /^history has no option --limit /],
  ['kv delete -r a', /^kv delete has no option -r /],
  ['add_log_if --ttl 5s 0 a b', /^add_log_if has no option --ttl /],
  ['info --json', /^--json only works at a shell/],
  ['history --before 5 a', /^put --before after the other arguments/],
  ['history a --before=5 3', /^put --before after the other arguments/],
  ['trim --yes 5', /^put --yes after the other arguments/],
])('the line "%s" is refused for its option', (line, message) => {
  expect(() => parse(line)).toThrow(message);
});

test.each([
  ['history "a -b" 0', /^the count/],
  ['add_log_if x a ls -l', /^add_log_if needs the index/],
  ['get_log -1', /^get_log needs the index/],
])('the dash in the wrong line "%s" is not taken for an option', (line, message) => {
  expect(() => parse(line)).toThrow(message);
});

test('a key that looks like an option is read as a key', () => {
  expect(parse('get -f')).toBe('-f');
});
