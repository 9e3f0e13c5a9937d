import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runToEnd } from '../../support/processes/StartedProgram';
import { registryEnvironment } from '../../support/registry';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';
import { example, install, pack, PACKAGE } from './packedPackage';

/**
 * A user's tests with `startNode({ memory: true })` from the packed package, under each common test runner.
 */

/** As devDependencies they would slow the first `npm test`. nock 15 is only an ES module. */
const TOOLS = ['vitest@5.1.2', 'vite@8.4.6', 'nock@15.0.7', 'nock-commonjs@npm:nock@14.0.17'];

/** A runner that has not ended by then is kept alive by something, ms. */
const RUN_MS_MAX = 180_000;

const home = temporaryFolder();
const project = join(home, 'project');
/** The runners' HOME and TMPDIR. */
const outside = join(home, 'outside');

const JEST = [
  join(REPOSITORY, 'node_modules', 'jest', 'bin', 'jest.js'),
  ...['--detectOpenHandles', `--cacheDirectory=${join(home, 'cache')}`, `--testTimeout=${RUN_MS_MAX}`],
];
const VITEST = [
  join(home, 'node_modules', 'vitest', 'vitest.mjs'),
  ...['run', '--globals', '--no-cache', `--testTimeout=${RUN_MS_MAX}`],
];
const NODE_TEST = ['--test', '--test-reporter=tap'];

/** The lines that runners print when all is well. Any other line is a warning, or output of the node. */
const USUAL_LINES = [
  /^(PASS|✓|Test Suites:|Tests:|Snapshots:|Time:|Ran all test suites) /,
  /ExperimentalWarning: VM Modules|^\(Use `node --trace-warnings/,
  /^(RUN|Test Files|Tests|Start at|Duration) /,
  /^(TAP version|# Subtest:|ok|duration_ms:|type:) |^(---|\.\.\.|1\.\.\d+|# \w+ [\d.]+)?$/,
];

const TESTS = `
async function use(value) {
  const node = await startNode({ memory: true });
  const followed = node.log.follow();
  const entry = await node.log.append('order', value);
  assert.equal(entry.index, 1);
  assert.deepEqual((await followed.next()).value, entry);
  same((await node.log.latest('order')).log.value, { value, nonce: entry.log.value.nonce });
  await assert.rejects(node.log.append('order', value, { ifLast: 0 }), ConditionFailedError);
  assert.equal((await node.log.appendMany([{ key: 'a', value }, { key: 'b', value }])).count, 2);
  const waiting = node.log.follow({ from: 4 }).next();
  await node.stop();
  await node.closed;
  assert.equal((await waiting).done, true);
}

test('two logs at once', async () => {
  await Promise.all([use('tea'), use('coffee')]);
});

test('a log without the network', async () => {
  nock.activate();
  nock.disableNetConnect();
  await use('tea');
  nock.restore();
});`;

function testFile(runner: string, by: 'import' | 'require'): string {
  const load = (names: string, from: string): string =>
    by === 'import' ? `import ${names} from '${from}';` : `const ${names} = require('${from}');`;
  return [
    // First, so that the package finds node:http and fetch patched while it loads.
    load('nock', by === 'import' ? 'nock' : 'nock-commonjs'),
    load('assert', 'node:assert/strict'),
    load('{ startNode }', PACKAGE),
    load('{ ConditionFailedError }', `${PACKAGE}/client`),
    runner === 'node:test'
      ? `${load('{ test }', 'node:test')} const same = assert.deepEqual;`
      : 'const same = (actual, expected) => expect(actual).toStrictEqual(expected);',
    'nock.restore();',
    TESTS,
  ].join('\n');
}

beforeAll(() => {
  // Above the project, whose own node_modules npm would prune.
  const options = ['--prefix', home, '--ignore-scripts', '--no-audit', '--no-fund', '--prefer-offline'];
  execFileSync('npm', ['install', ...options, ...TOOLS], { cwd: home, env: registryEnvironment() });
  install(pack(home), project, 'commonjs');
  mkdirSync(outside);
});

/** All files but the runner's own. */
function files(): string[] {
  return [project, outside]
    .flatMap((folder) => readdirSync(folder, { recursive: true, encoding: 'utf8' }))
    .filter((name) => !/vitest|^\.local/.test(name));
}

async function expectCleanPass(
  args: readonly string[],
  file: string,
  code: string,
  tests: number,
): Promise<void> {
  writeFileSync(join(project, file), code);
  const before = new Set(files());
  const env = { PATH: process.env['PATH'], HOME: outside, TMPDIR: outside, NO_COLOR: '1' };
  const { status, stdout, stderr } = await runToEnd([process.execPath, ...args, file], {
    cwd: project,
    env,
    timeout: RUN_MS_MAX,
  });
  const printed = `${stdout}\n${stderr}`;
  const unusual = printed.split('\n').filter((line) => !USUAL_LINES.some((usual) => usual.test(line.trim())));
  const made = files().filter((name) => !before.has(name));
  expect({ status, unusual, made }).toEqual({ status: 0, unusual: [], made: [] });
  expect(printed).toMatch(new RegExp(`Tests:? +${tests} passed|# pass ${tests}\n`));
}

describe.each([
  ['import', 'log.test.mjs', ['--experimental-vm-modules']],
  ['require', 'log.test.cjs', []],
] as const)('a memory node that is loaded by %s', (by, file, jestFlags) => {
  test.each([
    ['jest', [...jestFlags, ...JEST]],
    ['vitest with forks', [...VITEST, '--pool=forks']],
    ['vitest with threads', [...VITEST, '--pool=threads']],
    ['node:test', NODE_TEST],
  ])('works under %s, which ends by itself with no warning and no new file', async (runner, args) => {
    await expectCleanPass(args, file, testFile(runner, by), 2);
  });
});

test('the test of the client’s page passes under node:test', async () => {
  await expectCleanPass(NODE_TEST, 'page.test.mjs', example('docs/client.md', 'Tests', 'js'), 1);
});

test('the test on a trimmed log, from the page on settings.retain, passes under node:test', async () => {
  await expectCleanPass(
    NODE_TEST,
    'trimmed.test.mjs',
    example('docs/configuration.md', 'cluster.json', 'js'),
    1,
  );
});
