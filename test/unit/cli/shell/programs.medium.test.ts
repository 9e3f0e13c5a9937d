import { program as backup } from '../../../../src/bin/backup';
import { logsInWords } from '../../../../src/cli/backups/backupOutput';
import { PROGRAMS } from '../../../../src/bin/programs';
import type { Program } from '../../../../src/cli/shell/Program';
import { GENESIS } from '../../../../src/entry/LogPoint';
import { FileError, InvariantError, StartError } from '../../../../src/shared/errors';
import { RequestError } from '../../../../src/shared/requestErrors';
import { temporaryFolder } from '../../../support/temporaryFolder';
import { runInProcess as run } from '../../../support/processes/runInProcess';

const BY_NPM = { npm_package_name: 'mokka-cluster', npm_lifecycle_event: 'cli', npm_config_prefix: '/usr' };

const variableOf = (option: string): string => `npm_config_${option.replaceAll('-', '_')}`;
const refusal = (text: string): object => ({ status: 2, stderr: expect.stringContaining(text) as string });

afterEach(() => jest.restoreAllMocks());

describe.each(PROGRAMS)('$name', (listed) => {
  const { name } = listed;
  const RAN = { status: 0, stdout: 'ran' };
  let program: Program;
  let options: string[];
  beforeEach(async () => {
    expect.hasAssertions();
    program = await listed.load();
    options = Object.keys(program.options);
    jest.spyOn(listed, 'load').mockResolvedValue({ ...program, run: () => ({ lines: ['ran'], result: 1 }) });
  });

  test.each(['-h', '--help'])('with %s prints its usage and every option', async (flag) => {
    const { stdout, ...rest } = await run([name, flag], { env: { MOKKA_URL: 'set' } });
    expect(rest).toEqual({ status: 0 });
    expect(stdout).toMatch(new RegExp(`^npx mokka-cluster ${name}\\b`));
    for (const option of options) expect(stdout).toContain(`\n  --${option} `);
  });

  test('refuses unknown options, and missing or surplus values and words', async () => {
    expect(await run([name, '--hlp'])).toEqual(refusal("Unknown option '--hlp'"));
    expect(await run([name, 'a'])).toEqual(program.takesWords ? RAN : refusal("Unexpected argument 'a'"));
    for (const [option, { type }] of Object.entries(program.options))
      expect(await run([name, type === 'string' ? `--${option}` : `--${option}=1`])).toEqual(
        refusal('argument'),
      );
  });

  test('accepts --url before and after its name, unless it is local', async () => {
    const expected = listed.local === undefined ? RAN : refusal('takes no --url');
    expect([await run([name, '--url=a']), await run(['--url=a', name])]).toEqual([expected, expected]);
  });

  test('with --json prints results and errors as a command does, if it has that format', async () => {
    const failed = await run([name, '--json', '--hlp']);
    if (!options.includes('json')) {
      expect(failed).toEqual(refusal('BAD_ARGUMENT'));
      return;
    }
    expect(JSON.parse(failed.stdout ?? '')).toMatchObject({
      command: name,
      ok: false,
      error: { code: 'BAD_ARGUMENT' },
    });
    expect((await run([name, '--json'])).stdout).toBe(`{"command":"${name}","ok":true,"result":1}`);
  });

  test.each(['cli', 'nightly', 'npx'])(
    'refuses to run in the script %s if npm took an option',
    async (script) => {
      for (const option of [...options, 'url', 'other']) {
        const env = { npm_lifecycle_event: script, [variableOf(option)]: 'typed' };
        const isHarmless = ['other', 'progress', 'prefix', 'yes'].includes(option);
        expect(await run([name], { env })).toEqual(
          isHarmless ? RAN : refusal(`BAD_ARGUMENT: npm took --${option} for itself`),
        );
      }
    },
  );

  test('runs with npm’s own settings, and with such variables outside of npm', async () => {
    const variables = (value: string) =>
      Object.fromEntries(options.map((option) => [variableOf(option), value]));
    for (const value of ['', 'null', '@team'])
      expect(await run([name], { env: { ...BY_NPM, ...variables(value) } })).toEqual(RAN);
    expect(await run([name], { env: variables('a') })).toEqual(RAN);
  });
});

test.each([
  ['info', 'node', '1', 'npm took --node'],
  ['info', 'node-options', '--no-warnings', 'NODE_UNREACHABLE'],
  ['export', 'token-description', '5', 'npm took --to'],
  ['info', 'ca', 'ca.pem', 'npm took --ca'],
  ['info', 'ca', '-----BEGIN CERTIFICATE-----\nAA', 'NODE_UNREACHABLE'],
  ['info', 'json', '', 'NODE_UNREACHABLE'],
  ['info', 'yes', 'true', 'NODE_UNREACHABLE'],
  ['trim 7', 'yes', 'true', 'nothing was done'],
  ['kv put a b', 'if-index', '0', 'as in npm run cli -- … --if-index'],
  ['trim 7 --yes', 'yes', 'true', 'NODE_UNREACHABLE'],
  ['import', 'progress', 'true', 'expected one file name'],
])('%s with npm’s %s=%j reports "%s"', async (line, option, value, message) => {
  const env = { ...BY_NPM, DATA_DIR: temporaryFolder(), [variableOf(option)]: value };
  expect((await run(line.split(' '), { env })).stderr).toContain(message);
});

test('a command in a user’s own script named cli refuses to print text if npm took --json', async () => {
  const env = { npm_lifecycle_event: 'cli', npm_config_json: 'true', DATA_DIR: temporaryFolder() };
  expect(await run(['info'], { env })).toEqual(refusal('npm took --json'));
});

test.each(['backup', 'restore', 'import'])('%s refuses anything but one file name', async (name) => {
  for (const words of [[], [''], ['a', 'b']])
    expect(await run([name, ...words])).toEqual(refusal('expected one file name'));
});

test.each([
  [new RequestError('NODE_UNREACHABLE', 'gone'), 1],
  [new StartError('STORE_FAILED', 'no space'), 1],
  [new StartError('BAD_KEY', 'no key'), 2],
  [new RequestError('NOT_FOUND', 'none'), 3],
  [new RequestError('NO_LEADER', 'none'), 4],
  [new InvariantError('a bug'), 6],
  [new TypeError('a bug'), 6],
  [new FileError('TARGET_EXISTS', 'there'), 7],
  [new FileError('BACKUP_DAMAGED', 'cut'), 8],
  [new FileError('BACKUP_FOREIGN', 'a zip'), 9],
  [new FileError('SAME_CLUSTER', 'same'), 10],
  [new FileError('FILE_FAILED', 'no file'), 11],
])('%s ends a program with status %i, as text and as JSON', async (error, status) => {
  jest.spyOn(backup, 'run').mockRejectedValue(error);
  const code = 'code' in error ? error.code : 'INTERNAL';
  expect(await run(['backup'])).toEqual({ status, stderr: `${code}: ${error.message}` });
  const { stdout, ...rest } = await run(['backup', '--json']);
  expect(rest).toEqual({ status });
  const parsed: unknown = JSON.parse(stdout ?? '');
  expect(parsed).toEqual({ command: 'backup', ok: false, error: { code, message: error.message } });
});

const floor = { ...GENESIS, index: 103, logNumber: 100 };

test.each([
  ['a whole log', { floor: GENESIS, logs: 3 }, '3 of them logs'],
  [
    'one whose first entries, no logs, are trimmed',
    { floor: { ...GENESIS, index: 2 }, logs: 3 },
    '3 of them logs',
  ],
  ['a trimmed log', { floor, logs: 400 }, '400 of them logs (101 to 500, trimmed up to 100)'],
  ['a log without one above its floor', { floor, logs: 0 }, '0 of them logs (trimmed up to 100)'],
])('describes the number and range of the logs of %s', (_name, given, words) => {
  expect(logsInWords(given)).toBe(words);
});

test.each([
  ['kv put --ttl\u00a05s a b', 'U+00A0'],
  ['kv put --ttl 5s\u202fa b', 'U+202F'],
  ['add_log a\u00a0b', 'U+00A0'],
])('the error for "%s" at a shell names %s', async (line, cause) => {
  expect(await run(line.split(' '), { env: { DATA_DIR: temporaryFolder() } })).toEqual(refusal(cause));
});
