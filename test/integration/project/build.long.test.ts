import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { runToEnd } from '../../support/processes/StartedProgram';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';

const PAGE = '<!doctype html>\n';

/** `node scripts/build`, which npm's scripts run first, in a clone with a source of its own. */

let clone: string;
let source: string;
let compiled: string;
beforeEach(() => {
  clone = temporaryFolder();
  for (const name of ['package.json', 'tsconfig.json', 'tsconfig.build.json', 'scripts/build'])
    cpSync(join(REPOSITORY, name), join(clone, name), { recursive: true });
  // Node.js's types are most of what would be compiled.
  const settings = join(clone, 'tsconfig.build.json');
  writeFileSync(settings, readFileSync(settings, 'utf8').replace('"types": ["node"]', '"types": []'));
  symlinkSync(join(REPOSITORY, 'node_modules'), join(clone, 'node_modules'));
  mkdirSync(join(clone, 'src', 'http', 'page'), { recursive: true });
  writeFileSync(join(clone, 'src', 'http', 'page', 'index.html'), PAGE);
  source = join(clone, 'src', 'given.ts');
  compiled = join(clone, 'dist', 'given.js');
});

function build(script = 'scripts/build'): SpawnSyncReturns<string> {
  return spawnSync(process.execPath, [script], { cwd: clone, encoding: 'utf8' });
}

const DONE = { status: 0, stdout: '', stderr: '' };

test('the build replaces only the files that have changed', () => {
  writeFileSync(source, 'export const said: string = "one";\n');
  expect(build()).toMatchObject(DONE);
  expect(readFileSync(compiled, 'utf8')).toContain('"one"');
  expect(readFileSync(join(clone, 'dist', 'http', 'page', 'index.html'), 'utf8')).toBe(PAGE);
  const { ino } = statSync(compiled);
  expect(build()).toMatchObject(DONE);
  writeFileSync(join(clone, 'src', 'other.ts'), 'export const said: string = "other";\n');
  expect(build()).toMatchObject(DONE);
  expect(readFileSync(join(clone, 'dist', 'other.js'), 'utf8')).toContain('"other"');
  expect(statSync(compiled).ino).toBe(ino);
  writeFileSync(source, 'export const said: string = "two";\n');
  expect(build()).toMatchObject(DONE);
  expect(readFileSync(compiled, 'utf8')).toContain('"two"');
});

test('the build notices an edit of a file deep in src', () => {
  for (const word of ['one', 'two']) {
    writeFileSync(join(clone, 'src/http/deep.ts'), `export const said: string = "${word}";\n`);
    expect(build()).toMatchObject(DONE);
    expect(readFileSync(join(clone, 'dist/http/deep.js'), 'utf8')).toContain(word);
  }
});

test('the build does not run the compiler when nothing has changed', () => {
  writeFileSync(source, 'export const said: string = "one";\n');
  expect(build()).toMatchObject(DONE);
  const atTerminal = `process.stderr.isTTY = true; require('./scripts/build')`;
  const steps = () =>
    spawnSync(process.execPath, ['-e', atTerminal], { cwd: clone, encoding: 'utf8' }).stderr;
  expect(steps()).toBe('');
  writeFileSync(source, 'export const said: string = "two";\n');
  expect(steps()).toBe('checking types and compiling\n');
});

test('the build prints the position of a type error and exits with status 1, on each run until it is fixed', () => {
  writeFileSync(source, '\nexport const said: string = 1;\n');
  for (let time = 1; time <= 2; time++) {
    const { status, stdout, stderr } = build();
    expect({ status, stdout }).toEqual({ status: 1, stdout: '' });
    expect(stderr).toMatch(/^src\/given\.ts\(2,14\): error TS2322: .*\n$/);
  }
  writeFileSync(source, '\nexport const said: string = "mended";\n');
  expect(build()).toMatchObject(DONE);
});

test('three concurrent builds never expose a half-written file', async () => {
  const text = (version: number): string =>
    `export const version = ${version};\nexport const long = '${'x'.repeat(4_000_000)}';\n// the end\n`;
  writeFileSync(source, text(0));
  expect(build()).toMatchObject(DONE);
  writeFileSync(source, text(1));
  let running = 3;
  const ends = [1, 2, 3].map(async () => {
    const { status } = await runToEnd([process.execPath, 'scripts/build'], { cwd: clone });
    running--;
    return status;
  });
  while (running > 0) {
    expect(readFileSync(compiled, 'utf8').slice(-60)).toContain('// the end');
    await turn();
  }
  expect(await Promise.all(ends)).toEqual([0, 0, 0]);
  expect(readFileSync(compiled, 'utf8').slice(0, 200)).toContain('version = 1;');
});

test('the mokka-cluster command is executable after each build', () => {
  const program = join(clone, 'dist', 'bin', 'mokkaCluster.js');
  mkdirSync(join(clone, 'src', 'bin'));
  for (const version of [1, 2]) {
    writeFileSync(join(clone, 'src', 'bin', 'mokkaCluster.ts'), `export const version = ${version};\n`);
    expect(build()).toMatchObject(DONE);
    expect(statSync(program).mode & 0o777).toBe(0o755);
  }
});

test('the type check runs TypeScript 7, although version 6 has a command tsc too', () => {
  expect(
    spawnSync('npm', ['run', '-s', 'tsc', '--', '--version'], { cwd: clone, encoding: 'utf8' }).stdout,
  ).toMatch(/^Version 7\./);
});

describe('a start', () => {
  const START = 'scripts/build/start.js';
  const WRONG_TYPE = 'export const said: string = 1;\n';

  test('checks no types the first time, but a build then does, and so does each later start', () => {
    writeFileSync(source, WRONG_TYPE);
    expect([build(START), build(START), build(), build(START)].map(({ status }) => status)).toEqual([
      0, 0, 1, 1,
    ]);
  });

  test('checks types after an edit', () => {
    writeFileSync(source, 'export const said = 1;\n');
    expect(build(START)).toMatchObject(DONE);
    writeFileSync(source, WRONG_TYPE);
    expect(build(START).stderr).toContain('error TS2322');
  });

  test('reports a syntax error the first time too', () => {
    writeFileSync(source, 'export const = ;\n');
    expect(build(START)).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('src/given.ts(1,') as string,
    });
  });

  // npm 12 runs no `prepare` for npx.
  test.each(['true', 'false'])(
    'by npx with --ignore-scripts=%s compiles a new clone, without types',
    (ignores) => {
      mkdirSync(join(clone, 'src', 'bin'));
      const program =
        'declare const console: { log(text: string): void };\nconsole.log("ran");\nexport {};\n';
      writeFileSync(join(clone, 'src', 'bin', 'mokkaCluster.ts'), program);
      const options = ['--offline', `--cache=${temporaryFolder()}`, `--ignore-scripts=${ignores}`];
      const ran = spawnSync('npx', [...options, 'mokka-cluster'], { cwd: clone, encoding: 'utf8' });
      expect(ran).toMatchObject({ status: 0, stdout: 'ran\n' });
      expect(existsSync(join(clone, 'dist', 'bin', 'mokkaCluster.d.ts'))).toBe(false);
    },
  );

  test('names its step at a terminal', () => {
    writeFileSync(source, 'export const said = 1;\n');
    const atTerminal = `process.stderr.isTTY = true; require('./${START}')`;
    expect(spawnSync(process.execPath, ['-e', atTerminal], { cwd: clone, encoding: 'utf8' }).stderr).toBe(
      'compiling\n',
    );
  });
});
