import { program } from '../../../../src/bin/hold';
import { holdWords } from '../../../../src/cli/hold/holdWords';
import { parseOptions } from '../../../../src/cli/shell/parseOptions';

function parse(line: string): unknown {
  const args = line.split(' ');
  const { values, words } = parseOptions(args, program.options);
  return holdWords(values, words, args);
}

test.each([
  ['k -- ls', { key: 'k', file: 'ls', args: [], ttlMs: 10_000, waitMs: Infinity }],
  [
    '--ttl 5m k --wait 2s -- ls --ttl 1 -- -h',
    { ttlMs: 300_000, waitMs: 2000, args: ['--ttl', '1', '--', '-h'] },
  ],
  ['-- --ttl -- ls --', { key: '--ttl', file: 'ls', args: ['--'] }],
])('hold %s means %j', (line, words) => expect(parse(line)).toMatchObject(words));

test.each([
  ['k ls', 'a key, then --, then a command'],
  ['k ls -- a', 'a key, then --'],
  ['k --', 'a key, then --'],
  ['-- ls a', 'a key, then --'],
  ['--ttl 10 k -- ls', 'with a unit'],
  ['--ttl 301s k -- ls', 'from 1s to 5m'],
  ['--wait 10 k -- ls', 'with a unit'],
])('hold %s is refused: %s', (line, message) => expect(() => parse(line)).toThrow(message));

test('hold with a key that is too long is refused before it connects', () => {
  expect(() => parse(`${'k'.repeat(1025)} -- ls`)).toThrow('1024');
});
