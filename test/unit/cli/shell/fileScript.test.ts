import {
  runFileScript,
  type ScriptResult,
  type FileScript,
  type OptionValues,
  logsInWords,
} from '../../../../src/cli/shell/fileScript';
import { NodeUnreachableError } from '../../../../src/cli/local/NodeClient';
import { GENESIS } from '../../../../src/entry/LogPoint';
import { FileError, InvariantError, RequestError, StartError } from '../../../../src/errors';

const fields = { entries: 1234, logs: 1230, clusterId: 'c0'.repeat(32), headHash: 'ab'.repeat(32) };
const head = { ...fields, floor: { ...GENESIS, index: 9, logNumber: 7 }, identity: null };

/** Runs a script with an option `--far-off`, whose work is `run`. */
function run(
  args: string[],
  work: (file: string, values: OptionValues) => void = () => undefined,
  env: NodeJS.ProcessEnv = {},
): Promise<ScriptResult> {
  const script: FileScript = {
    name: 'copy',
    usage: 'copy FILE',
    options: { 'far-off': { type: 'boolean' } },
    run: async (file, values) => {
      await Promise.resolve();
      work(file, values);
      return { head, made: '/made', advice: 'written' };
    },
  };
  return runFileScript(script, args, env);
}

test('a script that succeeds prints the number of entries and the head hash', async () => {
  const given: unknown[] = [];
  const ending = await run(['--far-off', 'a file'], (file, values) => given.push(file, values['far-off']));
  expect(ending).toEqual({ status: 0, stdout: `1234 entries, head ${head.headHash}\nwritten` });
  expect(given).toEqual(['a file', true]);
});

test('with --json a script prints one line, in the format of a command’s answer', async () => {
  const { status, stdout } = await run(['a', '--json']);
  expect(status).toBe(0);
  const parsed: unknown = JSON.parse(stdout ?? '');
  expect(parsed).toEqual({ command: 'copy', ok: true, result: { ...fields, floor: 7, made: '/made' } });
});

test.each([[[]], [['']], [['a', 'b']], [['--nonsense', 'a']], [['--far-off=1', 'a']]])(
  'the wrong usage %j ends with status 2, and runs nothing',
  async (args) => {
    const work = jest.fn();
    expect(await run(args, work)).toMatchObject({
      status: 2,
      stderr: expect.stringMatching(/^BAD_ARGUMENT: /) as string,
    });
    expect(work).not.toHaveBeenCalled();
  },
);

test('an option that npm took for itself is reported, and nothing runs', async () => {
  const work = jest.fn();
  const ending = await run(['a'], work, {
    npm_lifecycle_event: 'copy',
    npm_config_far_off: 'true',
  });
  expect(ending).toMatchObject({
    status: 2,
    stderr: expect.stringContaining('npm run copy -- --far-off') as string,
  });
  expect(work).not.toHaveBeenCalled();
});

test.each([
  [new NodeUnreachableError('gone', true), 1],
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
])('%s ends a script with status %i, as text and as JSON', async (error, status) => {
  const fail = (): void => {
    throw error;
  };
  const code = 'code' in error ? error.code : 'INTERNAL';
  expect(await run(['a'], fail)).toEqual({ status, stderr: `${code}: ${error.message}` });
  const { stdout, ...rest } = await run(['a', '--json'], fail);
  expect(rest).toEqual({ status });
  const parsed: unknown = JSON.parse(stdout ?? '');
  expect(parsed).toEqual({ command: 'copy', ok: false, error: { code, message: error.message } });
});

test('--help shows the usage', async () => {
  expect(await run(['--help'])).toEqual({ status: 0, stdout: 'copy FILE' });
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
