import { cpSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isAlive } from '../../support/processes/linuxProcesses';
import { runToEnd, StartedProgram } from '../../support/processes/StartedProgram';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';
import { until } from '../../support/until';

/** `.ci/run` with jest itself, in a clone of tiny tests. It installs nothing, and has no source to check. */

const SHARES = Array.from({ length: 16 }, (_, at) => at + 1);

/** Its name only begins like that of another kind. */
const SHORT = 'test/a/one.slowDisk.test.ts';
const MEDIUM = 'test/a/one.medium.test.ts';
const SLOW = 'test/a/one.slow.test.ts';
const WINE = 'test/a/one.wine.test.ts';
const GUEST = 'test/a/one.guest.test.ts';
/** Enough that no share is empty. */
const LONG = ['a/one', 'a/b/two', 'ab/one', ...SHARES.map((share) => `added/${share}`)].map(
  (name) => `test/${name}.long.test.ts`,
);

/** Fails for the function or environment in MISSING. */
const PROGRAMS = `PROGRAMS=$PWD/programs
  pretend() { [ "\${MISSING-}" != "$1" ] && echo "installed $1"; }
  install_basic_programs() { pretend basic; }
  install_long_programs() { pretend long; }
  install_guest() { pretend guest; }
  install_environment() { pretend "$1" && mkdir -p "$PROGRAMS/$1"; }
  has_environment() { [ -d "$PROGRAMS/$1" ]; }`;

const ENVIRONMENTS = ['macos', 'wine'];

/** A CI_SEED that chooses this share and this environment, both counted from 0. */
const seedOf = (share: number, environment: number) =>
  (ENVIRONMENTS.length + environment) * SHARES.length + share;

const SECONDS = 'test/support/jest/seconds.json';

const WITHIN_MS = 120_000;

let clone: string;

function write(name: string, text: string): void {
  mkdirSync(dirname(join(clone, name)), { recursive: true });
  writeFileSync(join(clone, name), text);
}

function writePackage(lint: string, settings: object = {}): void {
  const { scripts } = JSON.parse(readFileSync(join(REPOSITORY, 'package.json'), 'utf8')) as {
    scripts: object;
  };
  const testSequencer = join(REPOSITORY, 'test/support/jest/ShareSequencer.cjs');
  write(
    'package.json',
    JSON.stringify({
      scripts: { ...scripts, typecheck: 'true', 'typecheck:src': 'true', lint, 'format:check': 'true' },
      jest: {
        testSequencer,
        transform: {},
        maxWorkers: 1,
        cacheDirectory: join(clone, 'cache'),
        ...settings,
      },
    }),
  );
}

/** A file that notes its CI_SEED, and which planted bugs the real `share.ts` gives it. */
function writePlants(name: string): void {
  writePackage('true', {
    testEnvironment: join(REPOSITORY, 'test/support/jest/PlainEnvironment.ts'),
    transform: { 'test/support/.+\\.ts$': '@swc/jest' },
  });
  write(
    name,
    `const plants = require('${join(REPOSITORY, 'test/support/share.ts')}').casesOfShare([${SHARES.join()}]);
    test('passes', () => require('fs').appendFileSync('ran', 'plants ' + plants + ' of ' + process.env.CI_SEED + '\\n'));`,
  );
}

beforeEach(() => {
  clone = temporaryFolder();
  cpSync(join(REPOSITORY, '.ci'), join(clone, '.ci'), { recursive: true });
  symlinkSync(join(REPOSITORY, 'node_modules'), join(clone, 'node_modules'));
  writePackage('true');
  write('.ci/programs.sh', PROGRAMS);
  rmSync(join(clone, '.ci/passed'), { force: true });
  for (const name of ['scripts/build/install.js', 'scripts/build/test.js', 'src/a.ts']) write(name, '');
  for (const name of ['package-lock.json', SECONDS]) write(name, '{}');
  write(
    'test/portability/likeMacos.sh',
    '[ -t 1 ] && echo as on macOS && LIKE=macos exec node_modules/.bin/jest "$@"',
  );
  const note = (name: string) => `'${name}' + (process.env.LIKE ? ' in ' + process.env.LIKE : '') +
    (process.env.MOKKA_ALL_CASES ? ' with all cases' : '') + '\\n'`;
  for (const name of [SHORT, MEDIUM, SLOW, WINE, GUEST, ...LONG])
    write(name, `test('passes', () => require('fs').appendFileSync('ran', ${note(name)}));`);
});

async function run(words: readonly string[], env: NodeJS.ProcessEnv = {}) {
  write('ran', '');
  const { status, stdout, stderr } = await runToEnd(['bash', '.ci/run', ...words], {
    cwd: clone,
    env: { ...process.env, MOKKA_ALL_CASES: '', CI_SEED: String(seedOf(0, 0)), ...env },
  });
  const ran = readFileSync(join(clone, 'ran'), 'utf8').split('\n').slice(0, -1).sort();
  return { status, stdout, stderr, ran, last: stdout.trimEnd().split('\n').at(-1) };
}

test('the commits of all shares run each file, each with npm test, the medium and slow files, and the environment that its log names', async () => {
  const environments = SHARES.flatMap(() => ENVIRONMENTS).slice(0, SHARES.length);
  const ran: string[] = [];
  writePlants('test/simulation/plants.long.test.ts');
  for (const [at, environment] of environments.entries()) {
    const ended = await run([], { CI_SEED: String(seedOf(at, at)) });
    expect(ended.stdout).toContain(`share ${at + 1}/${SHARES.length}, environment ${environment}\n`);
    for (const stage of ['typecheck:src', 'lint', 'format:check', environment])
      expect(ended.stdout).toContain(` s  ${stage}\n`);
    expect(ended.stdout.match(/(?<=^installed ).*/gm)).toEqual(['basic', 'long', environment]);
    ran.push(...ended.ran);
  }
  expect(ran.sort()).toEqual(
    [
      ...LONG,
      ...environments.flatMap((_, at) => [SHORT, MEDIUM, SLOW, `plants ${at + 1} of ${seedOf(at, at)}`]),
      // The other runs have no file in their share of the environment.
      ...[
        ...[SHORT, SLOW].map((name) => `${name} in macos`),
        ...environments.filter((name) => name === 'wine').map(() => WINE),
      ],
    ].sort(),
  );
});

test('all runs each file with all cases, the short, medium and slow ones as on macOS, Wine and the guest', async () => {
  const ran = [
    ...[SHORT, MEDIUM, WINE, GUEST],
    ...[SHORT, MEDIUM, SLOW].map((name) => `${name} in macos with all cases`),
    ...[SHORT, MEDIUM, SLOW, ...LONG].map((name) => `${name} with all cases`),
  ].sort();
  const ended = await run(['all']);
  expect(ended).toMatchObject({ status: 0, ran, last: `${ran.length} passed, 0 failed` });
  for (const line of [' s  typecheck\n', ' s  lint', ' s  format:check', 'as on macOS'])
    expect(ended.stdout).toContain(line);
});

test('folders run their files of every kind and no others, with all planted bugs and the seed of the commit', async () => {
  writePlants('test/c/plants.long.test.ts');
  const commit =
    'git -c user.name=a -c user.email=a@example.com -c commit.gpgsign=false commit -q --allow-empty -m a';
  const hash = await runToEnd(['sh', '-c', `git init -q && ${commit} && git rev-parse HEAD`], { cwd: clone });
  const seed = Number.parseInt(hash.stdout.slice(0, 7), 16);
  const ran = [
    SHORT,
    MEDIUM,
    SLOW,
    WINE,
    GUEST,
    ...LONG.slice(0, 2),
    `plants ${SHARES.join()} of ${seed}`,
  ].sort();
  const ended = await run(['test/a', 'test/c'], { CI_SEED: undefined });
  expect(ended).toMatchObject({ status: 0, ran, last: '8 passed, 0 failed' });
  expect(ended.stdout.match(/(?<=^installed ).*/gm)).toEqual(['basic', 'long', 'wine', 'guest']);
});

test.each([
  ['a test that fails', "test('adds', () => expect(1).toBe(2));", /^FAILED test\/ab\/one.* adds$/m],
  ['a file that cannot be loaded', 'test(', /^FAILED test\/ab\/one/m],
  ['a jest that dies', "process.kill(process.pid, 'SIGKILL');", /^FAILED .* has no results/m],
])('%s fails the run, and is named at its end', async (_, text, line) => {
  write('test/ab/one.long.test.ts', text);
  const { status, stdout, last } = await run(['test/ab']);
  expect([status, last]).toEqual([1, '0 passed, 1 failed']);
  expect(stdout).toMatch(line);
});

test('a run in which no test passes fails', async () => {
  write('test/ab/one.long.test.ts', "test.skip('needs a program', () => {});");
  expect(await run(['test/ab'])).toMatchObject({ status: 1, last: '0 passed, 1 failed' });
});

test('a lint error ends the run of a commit before any test', async () => {
  writePackage('exit 3');
  const { status, stdout, ran } = await run([]);
  expect([status, ran]).toEqual([1, []]);
  expect(stdout).toMatch(/^FAILED with status 3: lint\n0 passed, 1 failed\n$/m);
});

test('all continues with the parts that have not passed, and begins anew after a change of src', async () => {
  write('.ci/run', readFileSync(join(clone, '.ci/run'), 'utf8').replace(/^PARTS=.*/m, 'PARTS=(basics wine)'));
  const passing = readFileSync(join(clone, WINE), 'utf8');
  const basics = [MEDIUM, SHORT];
  const wine = [WINE];
  write(WINE, "test.skip('needs a program', () => {}); test('passes', () => {});");
  expect(await run(['all'])).toMatchObject({ status: 1, ran: basics });
  write(WINE, passing);
  expect(await run(['all'])).toMatchObject({ status: 0, ran: wine, last: '3 passed, 0 failed' });
  expect(await run(['all'])).toMatchObject({ status: 0, ran: [], last: '3 passed, 0 failed' });
  // A part that is named runs again, and its failure ends its record.
  expect(await run(['all', 'wine'], { MISSING: 'wine' })).toMatchObject({ status: 1, ran: wine });
  expect(await run(['all'])).toMatchObject({ status: 0, ran: wine });
  write('src/a.ts', 'changed');
  expect(await run(['all'])).toMatchObject({ status: 0, ran: [...basics, ...wine] });
});

test('the record of seconds takes the slow and long files of the last run, and drops removed files', async () => {
  write(SECONDS, JSON.stringify({ 'test/removed.long.test.ts': 7, 'test/ab/one.long.test.ts': 7 }));
  await run(['test/a']);
  await runToEnd([process.execPath, '.ci/recordSeconds.js'], { cwd: clone });
  const recorded = JSON.parse(readFileSync(join(clone, SECONDS), 'utf8')) as object;
  expect(Object.keys(recorded)).toEqual([SLOW, ...LONG.slice(0, 3)].sort());
});

test.each([
  ['basic', 'wine'],
  ['long', 'share-1'],
  ['macos', 'macos'],
  ['guest', 'guest'],
])('missing programs (%s) fail all %s, but not the run of a commit', async (MISSING, part) => {
  expect((await run(['all', part], { MISSING })).stdout).toMatch(
    /^FAILED with status 1: programs.*\n.* 1 failed\n$/m,
  );
  const { status, stdout } = await run([], { MISSING, CI_SEED: String(seedOf(0, 0)) });
  expect([status, stdout.includes(' s  NOT RUN')]).toEqual([0, MISSING === 'macos']);
});

test('a skipped test fails a share of all, Wine and the guest, and is only named in the run of a folder', async () => {
  // Every share has the first file.
  for (const name of ['test/simulation/plants.long.test.ts', WINE, GUEST])
    write(name, "test.skip('needs a program', () => {});");
  const all = await run(['all', 'share-1', 'wine', 'guest']);
  expect([all.status, all.stdout.match(/needs a program\nwas skipped\n/g)?.length]).toEqual([1, 3]);
  const { status, stdout } = await run(['test/a']);
  expect([status, stdout]).toEqual([0, expect.stringContaining('SKIPPED tests in test/a/one.wine.test.ts')]);
});

test('SIGTERM to a run alone ends its jest', async () => {
  write('ran', '');
  write('test/ab/one.long.test.ts', "require('fs').writeFileSync('ran', `${process.pid}`); for (;;);");
  const { child } = new StartedProgram(['bash', '.ci/run', 'test/ab'], {
    cwd: clone,
    env: { ...process.env, CI_SEED: String(seedOf(0, 0)) },
  });
  const pid = await until(
    WITHIN_MS,
    'the test runs',
    () => Number(readFileSync(join(clone, 'ran'), 'utf8')) || undefined,
  );
  child.kill('SIGTERM');
  await until(WITHIN_MS, 'jest has ended', () => !isAlive(pid) || undefined);
});

test.each([
  [['all', 'share-1', 'share-17'], {}, 'share-17 is no part. The parts are: basics share-1 '],
  [['test/none'], {}, 'test/none is no folder of tests'],
  [['test/portability'], {}, 'test/portability is no folder of tests'],
  [['all', 'wine macos'], {}, 'wine macos is no part'],
  [['scripts'], {}, 'scripts is no folder of tests'],
  [[], { CI_SEED: 'abc' }, 'CI_SEED must be a number'],
])('%j with %j is refused, and runs nothing', async (words, env, message) => {
  const { status, stderr, ran } = await run(words, env);
  expect([status, stderr, ran]).toEqual([2, expect.stringContaining(message), []]);
});
