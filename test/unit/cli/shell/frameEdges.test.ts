import { program as backup } from '../../../../src/bin/backup';
import { ProgressLine } from '../../../../src/system/ProgressLine';
import { hasOption, parseOptions } from '../../../../src/cli/shell/parseOptions';
import { FileError } from '../../../../src/shared/errors';
import { runInProcess as run } from '../../../support/processes/runInProcess';

afterEach(() => jest.restoreAllMocks());

describe('a program', () => {
  beforeEach(() => jest.spyOn(backup, 'run').mockResolvedValue({ lines: ['ran'] }));

  test('with --json keeps its status and warnings', async () => {
    jest.spyOn(backup, 'run').mockResolvedValue({ result: 1, status: 4, warnings: ['late'] });
    expect(await run(['backup', '--json'])).toMatchObject({ status: 4, stderr: 'late' });
  });

  test('escapes control characters in its error', async () => {
    jest.spyOn(backup, 'run').mockRejectedValue(new FileError('FILE_FAILED', 'a\x1b[2J'));
    expect((await run(['backup'])).stderr).toMatch(/^FILE_FAILED: [ -~]+$/);
  });

  test('clears its progress line before it prints', async () => {
    const events: string[] = [];
    const progress = new ProgressLine();
    jest.spyOn(progress, 'clear').mockImplementation(() => events.push('cleared'));
    await run(['backup'], { progress, out: (line) => events.push(line) });
    expect(events).toEqual(['cleared', 'ran']);
  });
});

describe('an option', () => {
  const parse = (...args: string[]): object =>
    parseOptions(args, { 'token-file': { type: 'string' } }).values;

  test('takes a value that begins with a dash only after =', () => {
    expect(parse('--token-file=-a')).toEqual({ 'token-file': '-a' });
    expect(() => parse('--token-file', '-a')).toThrow('--token-file=-XYZ');
  });

  test('after -- is an ordinary word', () => {
    expect(hasOption(['--', '--url'], 'url')).toBe(false);
  });
});
