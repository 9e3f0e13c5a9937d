import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { REPOSITORY } from '../cluster/NodeProcess';

/** What npm's scripts do before their program runs, in a tiny clone with a stand-in for npm. */

const RECORD = 'node_modules/.package-lock.json';
const PACKAGE = 'node_modules/needed/package.json';

let clone: string;
beforeEach(() => (clone = mkdtempSync(join(tmpdir(), 'mokka-scripts-'))));
afterEach(() => rmSync(clone, { recursive: true }));

function write(name: string, text: string): void {
  mkdirSync(dirname(join(clone, name)), { recursive: true });
  writeFileSync(join(clone, name), text, { mode: 0o755 });
}

function sh(line: string, input = ''): SpawnSyncReturns<string> {
  const env = { ...process.env, PATH: `${join(clone, 'bin')}:${process.env['PATH'] ?? ''}` };
  return spawnSync('sh', ['-c', line], { cwd: clone, env, input, encoding: 'utf8' });
}

describe('the script node:1', () => {
  const { scripts } = JSON.parse(readFileSync(join(REPOSITORY, 'package.json'), 'utf8')) as {
    scripts: { 'node:1': string };
  };
  beforeEach(() => {
    cpSync(join(REPOSITORY, 'scripts/exec.sh'), join(clone, 'scripts/exec.sh'));
    write('dist/cluster_node.js', 'process.stdout.write(`${process.pid} ${process.env.INDEX}`)');
  });

  test('after a build puts the node in the place of its shell, with INDEX=1', () => {
    write('scripts/build/index.js', '');
    const { pid, stdout } = sh(scripts['node:1']);
    expect(stdout).toBe(`${pid} 1`);
  });

  test('after a failed build starts no node, and has the status of the build', () => {
    write('scripts/build/index.js', 'process.exit(3)');
    expect(sh(scripts['node:1'])).toMatchObject({ status: 3, stdout: '' });
  });
});

describe('the installation of a missing package', () => {
  const INSTALL = 'node scripts/build/install.js';
  const UNPACK = `mkdir -p ${dirname(PACKAGE)}; touch ${PACKAGE}`;
  beforeEach(() => {
    cpSync(join(REPOSITORY, 'scripts/build'), join(clone, 'scripts/build'), { recursive: true });
    write(
      'package.json',
      JSON.stringify({ dependencies: { needed: '1' }, devDependencies: {}, engines: { node: '>=20' } }),
    );
    write('package-lock.json', '{}');
  });

  test('with commands at stdin leaves them to the program, and leaves no lock', () => {
    write('bin/npm', `#!/bin/sh\ncat; echo added; ${UNPACK} ${RECORD}`);
    expect(sh(`${INSTALL} && cat`, 'info\n')).toMatchObject({ status: 0, stdout: 'info\n' });
    expect(readdirSync(join(clone, 'dist'))).toEqual([]);
  });

  test('that breaks off does not pass for complete by the record of an earlier one', () => {
    write(RECORD, '');
    write('bin/npm', `#!/bin/sh\n${UNPACK}; exit 1`);
    expect([sh(INSTALL).status, existsSync(join(clone, PACKAGE))]).toEqual([2, true]);
  });
});
