import { findCommand, parseArguments, splitLine } from '../../../../src/cli/commands/CommandTable';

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
