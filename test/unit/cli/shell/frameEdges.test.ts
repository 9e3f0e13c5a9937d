import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { program as backup } from '../../../../src/bin/backup';
import { ProgressLine } from '../../../../src/system/ProgressLine';
import { whyNpmTookOptions } from '../../../../src/cli/shell/npmOptions';
import { hasOption, parseOptions } from '../../../../src/cli/shell/parseOptions';
import { FileError } from '../../../../src/shared/errors';
import { environmentOf } from '../../../../src/system/processes';
import { temporaryFolder } from '../../../support/temporaryFolder';
import { runInProcess as run } from '../../../support/processes/runInProcess';

jest.mock('../../../../src/system/processes', () => ({
  ...jest.requireActual<object>('../../../../src/system/processes'),
  environmentOf: jest.fn(),
}));

afterEach(() => {
  jest.restoreAllMocks();
  jest.mocked(environmentOf).mockReset();
});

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

  test.each(['cli', 'restore'])('that is local refuses a --url that npm run %s took', async (script) => {
    const env = { npm_lifecycle_event: script, npm_config_url: 'a' };
    expect((await run(['restore'], { env })).stderr).toContain('takes no --url');
  });

  test.each(['cli', 'backup'])(
    'that is local by default does not run if npm run %s took --url',
    async (script) => {
      const env = { npm_lifecycle_event: script, npm_config_url: 'a' };
      expect((await run(['backup'], { env })).stderr).toContain('npm took --url');
    },
  );

  test('runs although npm took an option that it has gained, but only in a user’s script', async () => {
    const env = { npm_lifecycle_event: 'backup', npm_config_full: 'true' };
    expect(await run(['backup'], { env })).toEqual({ status: 0, stdout: 'ran' });
    const ours = { ...env, npm_package_name: 'mokka-cluster' };
    expect((await run(['backup'], { env: ours })).stderr).toContain('npm took --full');
  });

  test('runs in a user’s script of the same name, although npm took --json', async () => {
    const env = { npm_lifecycle_event: 'backup', npm_config_json: 'true' };
    expect(await run(['backup'], { env })).toEqual({ status: 0, stdout: 'ran' });
  });
});

describe('a variable of npm', () => {
  const why = (value: string, env = {}): string | null =>
    whyNpmTookOptions('cli', ['scope'], { npm_lifecycle_event: 'cli', npm_config_scope: value, ...env });

  test('is accepted if it is a scope of packages', () => {
    expect(why('@team')).toBeNull();
  });

  test.each([
    ['scope', 'true'],
    ['scope[]=a\nscope[]=b', 'a\n\nb'],
  ])('is accepted if the project’s or the global npmrc has %j', (text, value) => {
    const folder = temporaryFolder();
    writeFileSync(join(folder, '.npmrc'), text);
    expect(why(value, { npm_config_local_prefix: folder })).toBeNull();
    expect(why(value, { npm_config_globalconfig: join(folder, '.npmrc') })).toBeNull();
  });

  test('is accepted if the parent has it too, unless the parent is the script’s shell', () => {
    jest.mocked(environmentOf).mockReturnValue(['npm_config_scope=a']);
    expect(why('a')).toBeNull();
    jest.mocked(environmentOf).mockReturnValue(['npm_config_scope=a', 'npm_lifecycle_event=cli']);
    expect(why('a')).toContain('npm took --scope');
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
