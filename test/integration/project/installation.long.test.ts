import { execFileSync, spawnSync, type SpawnSyncReturns } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { registryEnvironment } from '../../support/registry';
import { runToEnd, StartedProgram } from '../../support/processes/StartedProgram';
import { freeStartPort } from '../../support/ports';
import { until } from '../../support/until';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';

/** Starts in a clone without packages, and with an old Node.js. */

const INSTALLING = 'installing the missing packages\n';
/** npm and the compiler need over a minute of CPU time. Beside other tests they may get a tenth of a core. */
const INSTALL_MS_MAX = 1_200_000;
const NPM = execFileSync('sh', ['-c', 'command -v npm'], { encoding: 'utf8' }).trim();
const FILES = ['.npmrc', 'package.json', 'package-lock.json', 'tsconfig.json', 'tsconfig.build.json'];

jest.setTimeout(2 * INSTALL_MS_MAX);

let home: string;
let clone: string;
let env: NodeJS.ProcessEnv;
beforeEach(() => {
  home = temporaryFolder();
  clone = copyTo(join(home, 'a clone'));
  mkdirSync(join(home, 'bin'));
  const outside = (process.env['PATH'] ?? '').split(':').filter((folder) => !folder.startsWith(REPOSITORY));
  env = { ...registryEnvironment(), PATH: [join(home, 'bin'), ...outside].join(':') };
});

function copyTo(folder: string): string {
  for (const name of [...FILES, 'src', 'scripts'])
    cpSync(join(REPOSITORY, name), join(folder, name), { recursive: true });
  return folder;
}

/** Sets what the `npm` does that the scripts find. Its calls are counted. */
function npmDoes(script: string): void {
  writeFileSync(join(home, 'bin', 'npm'), `#!/bin/sh\necho "$1" >>'${home}/calls'\n${script}\n`, {
    mode: 0o755,
  });
}

function calls(): string[] {
  return existsSync(join(home, 'calls')) ? readFileSync(join(home, 'calls'), 'utf8').trim().split('\n') : [];
}

function run(command: string, args: readonly string[], cwd: string): SpawnSyncReturns<string> {
  return spawnSync(command, args, { cwd, env, encoding: 'utf8' });
}

/** Gives a clone the packages that a node runs with, a current dist, and this record of an installer. */
function installForProduction(folder: string, record: string): void {
  const { dependencies } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as {
    dependencies: object;
  };
  for (const name of Object.keys(dependencies)) {
    mkdirSync(join(folder, 'node_modules', name, '..'), { recursive: true });
    symlinkSync(join(REPOSITORY, 'node_modules', name), join(folder, 'node_modules', name));
  }
  writeFileSync(join(folder, 'node_modules', record), '');
  cpSync(join(REPOSITORY, 'dist'), join(folder, 'dist'), { recursive: true });
}

/** The text of each JavaScript file in a clone's dist, without the name of its map. */
function compiledIn(folder: string): Map<string, string> {
  const names = readdirSync(join(folder, 'dist'), { recursive: true, encoding: 'utf8' });
  const scripts = names.filter((name) => name.endsWith('.js'));
  return new Map(
    scripts.map((name) => [
      name,
      readFileSync(join(folder, 'dist', name), 'utf8').replace(/\/\/# sourceMappingURL=.*$/, ''),
    ]),
  );
}

const GEN_KEYS = ['run', '--silent', 'gen-keys', '--', '--nodes', '1'];

test('three terminals at once, after an install that was killed, install once and commit a log, and later scripts add what they need', async () => {
  npmDoes(`exec '${NPM}' "$@"`);
  const killed = new StartedProgram([NPM, ...GEN_KEYS], { cwd: clone, env, detached: true });
  await until(
    INSTALL_MS_MAX,
    'a package',
    () => existsSync(join(clone, 'dist/.packages/node_modules/axon')) || undefined,
  );
  process.kill(-Number(killed.child.pid), 'SIGKILL');
  await killed.ended;

  const variables = {
    ...env,
    NODE_ENV: 'production',
    LOG_LEVEL: 'error',
    START_PORT: String(await freeStartPort()),
  };
  // Each has its own session, as in a terminal. Linux shares the CPU by session, and in jest's npm would get
  // too little.
  const nodes = ['node:0', 'run_2', 'node:2'].map(
    (script) =>
      new StartedProgram([NPM, 'run', '--silent', script], {
        cwd: clone,
        env: variables,
        input: true,
        detached: true,
      }),
  );
  try {
    for (const node of nodes) node.child.stdin?.write('info\n');
    await until(
      INSTALL_MS_MAX,
      'the nodes',
      () => nodes.every(({ lines, child }) => lines.length > 0 || child.exitCode !== null) || undefined,
    );
    expect(nodes.map(({ stderr }) => stderr)).toEqual([INSTALLING, INSTALLING, INSTALLING]);
    const added = await runToEnd([process.execPath, ...MOKKA_CLUSTER, '--json', 'add_log', 'super', 'test'], {
      cwd: clone,
      env: variables,
    });
    expect(JSON.parse(added.stdout)).toMatchObject({ ok: true, result: { index: 1 } });
  } finally {
    for (const node of nodes) node.child.kill('SIGTERM');
  }
  // npm reports the node's own status, so the signal has reached the node.
  for (const node of nodes) expect(await node.ended).toMatchObject({ status: 0 });
  const later = () =>
    ['node_modules/jest', 'node_modules/oxlint', 'dist/index.d.ts'].map((name) =>
      existsSync(join(clone, name)),
    );
  expect(later()).toEqual([false, false, false]);
  const unchecked = compiledIn(clone);

  expect(run(NPM, ['test', '--silent', '--', '--version'], clone)).toMatchObject({
    status: 0,
    stderr: INSTALLING,
  });
  expect(later()).toEqual([true, false, false]);
  expect(run(process.execPath, ['scripts/build/install.js'], clone)).toMatchObject({
    status: 0,
    stderr: INSTALLING,
  });
  expect(later()).toEqual([true, true, true]);
  expect(compiledIn(clone)).toEqual(unchecked);
  expect(calls()).toEqual(['config', 'ci', 'config', 'ci', 'config', 'ci', 'install']);
  expect(readdirSync(join(clone, 'dist')).filter((name) => /^\.(installing|packages)/.test(name))).toEqual(
    [],
  );
});

test('npm test passes in a new clone, without the other development packages and without declarations', async () => {
  const tracked = execFileSync('git', ['ls-files', '-z'], { cwd: REPOSITORY, encoding: 'utf8' });
  for (const name of tracked.split('\0').slice(0, -1)) cpSync(join(REPOSITORY, name), join(clone, name));
  const { status, stderr } = await new StartedProgram([NPM, 'test'], { cwd: clone, env, detached: true })
    .ended;
  expect([status, stderr.match(/^FAIL .*/gm)]).toEqual([0, null]);
  expect(['node_modules/oxlint', 'dist/index.d.ts'].filter((name) => existsSync(join(clone, name)))).toEqual(
    [],
  );
});

test.each(['start', 'test', 'node:0', 'gen-keys', 'simulate', 'lint'])(
  'npm run %s whose install fails shows the cause, and starts nothing',
  (script) => {
    npmDoes('echo "npm error code ENOTFOUND" >&2; exit 1');
    const { status, stdout, stderr } = run(NPM, ['run', '--silent', script], clone);
    expect({ status, stdout }).toEqual({ status: 2, stdout: '' });
    expect(stderr.replace(INSTALLING, '')).toMatch(
      /^BAD_CONFIG: the packages cannot be installed: .*\nnpm error code ENOTFOUND\n$/,
    );
  },
);

test('an npm that outlives its script keeps the lock, even while its main thread is blocked', async () => {
  // The first npm ends only after it has touched the lock 13 times. A second one fails if it meets the first.
  const holder = `const times = new Set(); while (times.add(fs.statSync('dist/.installing-1').mtimeMs).size <= 13) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50)`;
  npmDoes(
    `mkdir running || { echo met >&2; exit 1; }; [ -e first ] || { echo $PPID >first; node -e "${holder}"; }; rmdir running; echo alone >&2`,
  );
  const first = new StartedProgram([process.execPath, 'scripts/build'], { cwd: clone, env });
  await until(INSTALL_MS_MAX, 'the first npm', () => existsSync(join(clone, 'first')) || undefined);
  first.child.kill('SIGKILL');
  const { stderr } = await runToEnd([process.execPath, 'scripts/build'], { cwd: clone, env });
  expect(stderr).toMatch(/\nalone\n$/);
});

test.each(['.package-lock.json', '.modules.yaml', '.yarn-integrity'])(
  'a compiled clone with the packages of a node and %s installs nothing',
  (record) => {
    npmDoes('exit 1');
    installForProduction(clone, record);
    expect(run(NPM, GEN_KEYS, clone)).toMatchObject({ status: 0, stderr: '' });
    expect(calls()).toEqual([]);
  },
);

test('a clone whose packages are all there, but not the record of their installation, installs again', () => {
  npmDoes('touch node_modules/.package-lock.json');
  installForProduction(clone, 'other');
  expect(run(NPM, GEN_KEYS, clone)).toMatchObject({ status: 0, stderr: INSTALLING });
});

test('an installed package installs and compiles nothing', () => {
  npmDoes('exit 1');
  const installed = copyTo(join(home, 'node_modules', 'mokka-cluster'));
  expect(run(NPM, GEN_KEYS, installed).stderr).toMatch(
    /^BAD_CONFIG: packages are not installed .*in a clone\n$/,
  );
  installForProduction(installed, 'other');
  writeFileSync(join(installed, 'src', 'newer.ts'), 'no TypeScript');
  expect(run(NPM, GEN_KEYS, installed)).toMatchObject({ status: 0, stderr: '' });
  expect(calls()).toEqual([]);
});

test('prepare, which is a step of an installation, starts no other', () => {
  npmDoes('exit 1');
  const { status, stderr } = run(NPM, ['run', '--silent', 'prepare'], clone);
  expect([status, calls()]).toEqual([2, []]);
  expect(stderr).toMatch(/^BAD_CONFIG: packages are not installed \(.*@typescript\/native\): install .*\n$/);
});

test.each([
  ['npm run build', ['scripts/build']],
  ['npm start', ['scripts/build/start.js']],
  ['npm test', ['scripts/build/test.js']],
  ['npm’s scripts from the source', ['scripts/build/install.js']],
  ['mokka-cluster', [...MOKKA_CLUSTER, 'node']],
])('%s reports an old Node.js in one line', (_who, program) => {
  const old = join(home, 'old.js');
  writeFileSync(old, "Object.defineProperty(process, 'versions', { value: { node: '24.16.0' } });");
  const { status, stdout, stderr } = run(process.execPath, ['-r', old, ...program], REPOSITORY);
  expect({ status, stdout }).toEqual({ status: 2, stdout: '' });
  expect(stderr).toMatch(/^BAD_CONFIG: this is Node.js 24.16.0, and 26 or newer is needed: .*\n$/);
});

test.each([
  [
    'the library',
    "Object.defineProperty(process, 'versions', { value: { node: '24.16.0' } }); require('./dist')",
    'this is Node.js 24.16.0, and 26 or newer is needed',
  ],
  [
    'the client',
    "delete Promise.withResolvers; require('./dist/client').connect({})",
    'this runtime is too old for mokka-cluster: use Node.js 26',
  ],
])('%s throws one clear error on an old Node.js', (_who, program, message) => {
  const { stdout } = run(
    process.execPath,
    ['-p', `try { ${program} } catch (error) { error.message }`],
    REPOSITORY,
  );
  expect(stdout).toContain(message);
});

test('mokka-cluster needs the Node.js that package.json names', () => {
  const { engines } = JSON.parse(readFileSync(join(REPOSITORY, 'package.json'), 'utf8')) as {
    engines: { node: string };
  };
  const statusIn = (major: number): number | null => {
    const version = join(home, 'version.js');
    writeFileSync(version, `Object.defineProperty(process.versions, 'node', { value: '${major}.0.0' });`);
    return run(process.execPath, ['-r', version, ...MOKKA_CLUSTER, '--version'], REPOSITORY).status;
  };
  const needed = Number(/^>=(\d+)$/.exec(engines.node)?.[1]);
  expect([statusIn(needed - 1), statusIn(needed)]).toEqual([2, 0]);
});

test.each([
  ['scripts/build/index.js', 'ES5'],
  ['scripts/build/install.js', 'ES5'],
  ['scripts/build/start.js', 'ES5'],
  ['scripts/build/test.js', 'ES5'],
  ['scripts/build/mokkaCluster.js', 'ES5'],
  ['scripts/build/checkNode.js', 'ES5'],
  ['dist/bin/mokkaCluster.js', 'ES2015'],
  ['dist/bin/requireNode.js', 'ES2015'],
  ['dist/system/runtime.js', 'ES2015'],
] as const)(
  'an old Node.js can read the check of its version: %s has no syntax that came after %s',
  (name, age) => {
    const ts = jest.requireActual<typeof import('typescript')>('typescript');
    const text = readFileSync(join(REPOSITORY, name), 'utf8');
    const { outputText } = ts.transpileModule(text, {
      compilerOptions: { target: ts.ScriptTarget[age], removeComments: false },
    });
    const tokens = (code: string): string =>
      code.replace(/^\s*"use strict";|^\s*'use strict';|\/\/# sourceMappingURL.*/gm, '').replace(/\s+/g, '');
    expect(tokens(outputText)).toBe(tokens(text));
  },
);
