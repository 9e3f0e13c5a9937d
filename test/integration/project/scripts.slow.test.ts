import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';

/** Tests the steps of an npm script before its program runs, in a tiny clone with a fake npm. */

const RECORD = 'node_modules/.package-lock.json';
const PACKAGE = 'node_modules/needed/package.json';

let clone: string;
beforeEach(() => (clone = temporaryFolder()));

function write(name: string, text: string): void {
  mkdirSync(dirname(join(clone, name)), { recursive: true });
  writeFileSync(join(clone, name), text, { mode: 0o755 });
}

function sh(line: string, { input = '', shell = 'sh' } = {}): SpawnSyncReturns<string> {
  const env = { ...process.env, PATH: `${join(clone, 'bin')}:${process.env['PATH'] ?? ''}` };
  return spawnSync(shell, ['-c', line], { cwd: clone, env, input, encoding: 'utf8' });
}

/** npm's `script-shell` can be any of these. */
const SHELLS = ['sh', 'bash', 'zsh'].filter((shell) => spawnSync(shell, ['-c', '']).status === 0);

describe.each(SHELLS)('the script node:1 in %s', (shell) => {
  const { scripts } = JSON.parse(readFileSync(join(REPOSITORY, 'package.json'), 'utf8')) as {
    scripts: { 'node:1': string };
  };
  beforeEach(() => {
    cpSync(join(REPOSITORY, 'scripts/exec.sh'), join(clone, 'scripts/exec.sh'));
    write('dist/cluster_node.js', 'process.stdout.write(`${process.pid} ${process.env.INDEX}`)');
  });

  test('replaces its shell with the node after a build, with INDEX=1', () => {
    write('scripts/build/start.js', '');
    const { pid, stdout } = sh(scripts['node:1'], { shell });
    expect(stdout).toBe(`${pid} 1`);
  });

  test('starts no node after a failed build, and exits with the build’s status', () => {
    write('scripts/build/start.js', 'process.exit(3)');
    expect(sh(scripts['node:1'], { shell })).toMatchObject({ status: 3, stdout: '' });
  });
});

describe('the installation of a missing package', () => {
  const INSTALL = 'node scripts/build/install.js';
  const UNPACK = `mkdir -p ${dirname(PACKAGE)}; touch ${PACKAGE}`;
  beforeEach(() => {
    cpSync(join(REPOSITORY, 'scripts/build'), join(clone, 'scripts/build'), { recursive: true });
    write(
      'package.json',
      JSON.stringify({ dependencies: {}, devDependencies: { needed: '1' }, engines: { node: '>=20' } }),
    );
    write('package-lock.json', '{}');
  });

  test('leaves stdin to the program, and leaves no lock', () => {
    write('bin/npm', `#!/bin/sh\ncat; echo added; ${UNPACK} ${RECORD}`);
    expect(sh(`${INSTALL} && cat`, { input: 'info\n' })).toMatchObject({ status: 0, stdout: 'info\n' });
    expect(readdirSync(join(clone, 'dist'))).toEqual([]);
  });

  test('fails when it is interrupted, despite the record of an earlier installation', () => {
    write(RECORD, '');
    write('bin/npm', `#!/bin/sh\n${UNPACK}; kill -9 $$`);
    expect([sh(INSTALL).status, existsSync(join(clone, PACKAGE))]).toEqual([2, true]);
  });

  test('that is interrupted does not keep a node from starting', () => {
    write(RECORD, '');
    write('bin/npm', '#!/bin/sh\nkill -9 $$');
    expect(sh(INSTALL).status).toBe(2);
    expect(sh(`node -e "require('./scripts/build/packages').requirePackages([])"`)).toMatchObject({
      status: 0,
      stderr: '',
    });
  });

  test('removes nothing from a finished node_modules, even after a failed attempt', () => {
    write(RECORD, 'finished');
    write('bin/npm', '#!/bin/sh\necho "npm $1 $2" >&2; exit 1');
    for (let time = 1; time <= 2; time++) expect(sh(INSTALL).stderr).toMatch(/\nnpm install --no-save\n$/);
    expect(readFileSync(join(clone, RECORD), 'utf8')).toBe('finished');
  });

  test.each([
    ['is a link', () => symlinkSync('bin', join(clone, 'node_modules'))],
    ['is that of pnpm', () => write('node_modules/.modules.yaml', '')],
  ])('is left to the user when node_modules %s', (_how, prepare) => {
    write('bin/npm', `#!/bin/sh\n${UNPACK} ${RECORD}`);
    prepare();
    const { status, stderr } = sh(INSTALL);
    expect([status, existsSync(join(clone, PACKAGE))]).toEqual([2, false]);
    expect(stderr).toMatch(/^BAD_CONFIG: packages are not installed \(needed\): install them in /);
  });

  describe('for a first start', () => {
    const START = `node -e "require('./scripts/build/packages').requirePackages(['needed'], { only: true })"`;

    test('leaves no node_modules when npm is killed', () => {
      write('bin/npm', `#!/bin/sh\n${UNPACK}; kill -9 $$`);
      expect([sh(START).status, existsSync(join(clone, 'node_modules'))]).toEqual([2, false]);
      expect(readdirSync(join(clone, 'dist'))).toEqual([]);
    });

    test('tries the usual address of a package, and then lets npm look it up', () => {
      write('package-lock.json', JSON.stringify({ packages: { 'node_modules/@a/b': { version: '1.0.0' } } }));
      const config = '[ $1 = config ] && exec echo https://example.com/npm/';
      const refuseAddress = `grep resolved package-lock.json >>'${clone}/tried' && exit 1`;
      write('bin/npm', `#!/bin/sh\n${config}\n${refuseAddress}\n${UNPACK} ${RECORD}`);
      expect(sh(START).status).toBe(0);
      expect(readFileSync(join(clone, 'tried'), 'utf8')).toContain(
        '"https://example.com/npm/@a/b/-/b-1.0.0.tgz"',
      );
    });

    test('installs only once when the usual address of a nested package works', () => {
      const packages = { 'node_modules/a/node_modules/b': { version: '1.0.0' } };
      write('package-lock.json', JSON.stringify({ packages }));
      const config = '[ $1 = config ] && exec echo https://example.com';
      write('bin/npm', `#!/bin/sh\n${config}\n${UNPACK}; cp package-lock.json ${RECORD}`);
      expect(sh(START).status).toBe(0);
      expect(readFileSync(join(clone, RECORD), 'utf8')).toContain('"https://example.com/b/-/b-1.0.0.tgz"');
    });

    const withVersion = (version: string) =>
      JSON.stringify({ packages: { 'node_modules/@a/old': { version } } });

    test('moves only the missing packages and commands into a finished node_modules', () => {
      for (const name of [RECORD, 'package-lock.json']) write(name, withVersion('1'));
      const old = ['node_modules/@a/old/index.js', 'node_modules/.bin/old'];
      const all = [...old, 'node_modules/@a/new/index.js', 'node_modules/.bin/new', PACKAGE, RECORD];
      for (const name of old) write(name, 'old');
      write(
        'bin/npm',
        `#!/bin/sh\nfor name in ${all.join(' ')}; do mkdir -p $(dirname $name); printf new >$name; done`,
      );
      expect(sh(START).status).toBe(0);
      expect(all.map((name) => readFileSync(join(clone, name), 'utf8')).join(' ')).toBe(
        'old old new new new new',
      );
    });

    test('lets npm add to a node_modules of another lock file', () => {
      write(RECORD, withVersion('1'));
      write('package-lock.json', withVersion('2'));
      write('bin/npm', `#!/bin/sh\necho $1 >>'${clone}/calls'; ${UNPACK} ${RECORD}`);
      expect([sh(START).status, readFileSync(join(clone, 'calls'), 'utf8')]).toEqual([0, 'install\n']);
    });

    test('uses the clone’s .npmrc', () => {
      write('.npmrc', 'fund=false');
      write('bin/npm', `#!/bin/sh\n${UNPACK}; cp .npmrc ${RECORD}`);
      expect([sh(START).status, readFileSync(join(clone, RECORD), 'utf8')]).toEqual([0, 'fund=false']);
    });

    test('is repeated in the clone itself when the packages cannot be moved there', () => {
      write('bin/npm', `#!/bin/sh\nmkdir -p '${clone}/node_modules/in-the-way'; ${UNPACK} ${RECORD}`);
      expect(sh(START).status).toBe(0);
    });
  });

  test('happens when npx prepares the clone', () => {
    write('bin/npm', `#!/bin/sh\n${UNPACK} ${RECORD}`);
    expect(sh(`npm_lifecycle_event=prepare npm_command=exec ${INSTALL}`).status).toBe(0);
  });
});
