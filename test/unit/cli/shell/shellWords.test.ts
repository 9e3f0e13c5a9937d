import { parseOptions } from '../../../../src/cli/shell/parseOptions';
import { COMMAND_OPTIONS, oneShotOf, splitCall } from '../../../../src/cli/shell/shellWords';
import { runInProcess } from '../../../support/processes/runInProcess';

function parse(...given: string[]): unknown {
  const { name, args } = splitCall(given);
  const { values, words, wantsHelp } = parseOptions(args, COMMAND_OPTIONS);
  return { ...oneShotOf(values, [name ?? [], words].flat()), help: wantsHelp };
}

const NOTHING_ELSE = { choice: {}, json: false, follow: false, from: null, identity: null, help: false };

test('options may precede the command, or follow one that stores nothing', () => {
  expect(parse('--json', '--node', '2', 'info')).toEqual({
    ...{ ...NOTHING_ELSE, choice: { node: '2' }, json: true },
    words: ['info'],
  });
  expect(parse('tail', '3', '--follow', '--json')).toEqual({
    ...{ ...NOTHING_ELSE, json: true, follow: true },
    words: ['tail', '3'],
  });
});

test('an option takes its value after = too', () => {
  expect(parse('--node=2', 'info')).toMatchObject({ choice: { node: '2' }, words: ['info'] });
  expect(parse('--url=http://a', '--ca=b', '--token-file=c', 'info')).toMatchObject({
    choice: { url: 'http://a', ca: 'b', 'token-file': 'c' },
  });
  expect(parse('tail', '--follow', '--from=17')).toMatchObject({ from: 17, follow: true, words: ['tail'] });
  const identity = 'ab'.repeat(16);
  expect(parse('tail', '--follow', '--from=17', '--identity', identity)).toMatchObject({
    from: 17,
    identity,
  });
});

test('the words after add_log are kept unchanged, even if they look like options', () => {
  expect(parse('--json', 'add_log', '--json', '--node', '-v')).toMatchObject({
    json: true,
    words: ['add_log', '--json', '--node', '-v'],
  });
  expect(parse('--node', '1', 'add_log', 'my key', 'my  value', '')).toMatchObject({
    choice: { node: '1' },
    words: ['add_log', 'my key', 'my  value', ''],
  });
});

test('--yes is accepted at any position for trim, and refused for list', () => {
  for (const words of [
    ['trim', '7', '--yes'],
    ['--yes', 'trim', '7'],
    ['--json', 'trim', '--yes', '7'],
  ])
    expect(parse(...words)).toMatchObject({ words: ['trim', '7', '--yes'] });
  expect(parse('trim', '7')).toMatchObject({ words: ['trim', '7'] });
  expect(() => parse('list', '7', '--yes')).toThrow(/^--yes only works with trim/);
  expect(parse('add_log', 'key', '--yes')).toMatchObject({ words: ['add_log', 'key', '--yes'] });
});

test.each(['-h', '--help'])('%s asks for help wherever it cannot be stored', (flag) => {
  expect(parse(flag)).toMatchObject({ help: true, words: [] });
  expect(parse('tail', flag)).toMatchObject({ help: true, words: ['tail'] });
  expect(parse('add_log', flag)).toMatchObject({ help: true });
  expect(parse('add_log', 'key', flag)).toMatchObject({ help: false });
});

test.each([
  [['--jsn', 'info']],
  [['--node']],
  [['--node', '--json', 'info']],
  [['info', '--follow']],
  [['tail', '--from', '3']],
  [['tail', '5', '--follow', '--from', '3']],
  [['tail', '--follow', '--from', '0']],
  [['tail', '--follow', '--from', '1e3']],
  [['tail', '--follow', '--identity', 'ab'.repeat(16)]],
  [['tail', '--follow', '--from', '3', '--identity', 'x']],
])('%j is refused, in one line', (words) => {
  expect(() => parse(...words)).toThrow(
    expect.objectContaining({
      code: 'BAD_ARGUMENT',
      message: expect.not.stringContaining('\n') as string,
    }) as Error,
  );
});

test('refused arguments are reported as JSON, unless --json is a word to store', async () => {
  expect((await runInProcess(['--jsn', '--json', 'info'])).stdout).toMatch(/^{"command":"info","ok":false/);
  expect((await runInProcess(['add_log', '--json'])).stderr).toMatch(/^BAD_ARGUMENT/);
});

test.each([
  ['--node', '1', '--node', '2', 'info'],
  ['--node=1', 'info', '--node', '1'],
  ['tail', '--follow', '--from', '1', '--from', '2'],
])('an option with a value that is given twice is refused: %s %s %s %s', (...words) => {
  expect(() => parse(...words)).toThrow(/^--(node|from) is given twice: give it once$/);
});

test('a flag may be repeated, and an option after add_log is no repetition', () => {
  expect(parse('--json', '--json', 'info')).toMatchObject({ json: true });
  expect(parse('--node', '1', 'add_log', '--node', '2')).toMatchObject({ choice: { node: '1' } });
});

test('of an unknown option and an unknown command, the first is reported', async () => {
  expect((await runInProcess(['--nod', '1', 'info'])).stderr).toContain('Unknown option');
  expect((await runInProcess(['bakup', '--all'])).stderr).toContain('did you mean backup?');
});
