import { spawnSync, type SpawnSyncReturns, type StdioOptions } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { temporaryFolder } from '../../support/temporaryFolder';

/** What becomes of `mokka-cluster` when its words have nowhere to go, and when its stdin is none. No node runs. */

const LIMIT_MS = 60_000;

let directory: string;
let full: number;
beforeAll(() => {
  directory = temporaryFolder();
  full = openSync('/dev/full', 'w');
});
afterAll(() => {
  closeSync(full);
});

function run(words: readonly string[], stdio: StdioOptions): SpawnSyncReturns<string> {
  return spawnSync(process.execPath, [...MOKKA_CLUSTER, ...words], {
    ...{ cwd: directory, encoding: 'utf8', timeout: LIMIT_MS, stdio },
    env: { ...process.env, DATA_DIR: directory, INDEX: '0' },
  });
}

test.each([
  ['--version'],
  ['--help'],
  ['gen-keys'],
  ['--json info'],
  ['backup --json out'],
  ['restore --help'],
  ['verify --help'],
])('%s exits with FILE_FAILED in one line when stdout is on a full disk', (line) => {
  const { status, stderr } = run(line.split(' '), ['ignore', full, 'pipe']);
  expect(stderr).toMatch(/^FILE_FAILED: stdout cannot be written to \(ENOSPC[^\n]*\n$/);
  expect(status).toBe(11);
});

test.each([['gen-keys'], ['--json info'], ['backup --json out'], ['restore --help']])(
  '%s prints no error when the reader of its stdout has gone',
  (line) => {
    const words = [...MOKKA_CLUSTER, ...line.split(' ')].map((word) => `'${word}'`).join(' ');
    const script = `{ read _; '${process.execPath}' ${words}; } | true`;
    const gone = spawnSync('bash', ['-c', script], {
      ...{ cwd: directory, encoding: 'utf8', timeout: LIMIT_MS },
      ...{ input: '\n', env: { ...process.env, DATA_DIR: directory } },
    });
    expect(gone).toMatchObject({ stdout: '', stderr: '' });
  },
);

test('a bad command still exits with status 2 when stderr is on a full disk', () => {
  expect(run(['nonsense'], ['ignore', 'pipe', full])).toMatchObject({ status: 2, stdout: '' });
});

test('add_log with the value - fails with BAD_ARGUMENT when stdin is a directory', () => {
  const fd = openSync(directory, 'r');
  const { status, stderr } = run(['add_log', 'key', '-'], [fd, 'pipe', 'pipe']);
  closeSync(fd);
  expect(stderr).toMatch(/^BAD_ARGUMENT: cannot read the value: [^\n]*\n$/);
  expect(status).toBe(2);
});

test.each([
  ['node --help', 0],
  ['start nonsense', 2],
])('%s exits with status %i when its output cannot be written', (line, status) => {
  expect(run(line.split(' '), ['ignore', full, full]).status).toBe(status);
});
