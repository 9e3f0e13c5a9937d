import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freeStartPort } from '../../support/ports';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';

/** Programs with default settings: their flags of V8, their exit status, and the files that git sees. */

/** Runs code that has `startNode`. */
function run(code: string, cwd = REPOSITORY, env = {}) {
  const program = `const { startNode } = require(${JSON.stringify(join(REPOSITORY, 'dist'))}); ${code}`;
  const options = { cwd, env: { ...process.env, ...env }, encoding: 'utf8', timeout: 60_000 } as const;
  return spawnSync(process.execPath, ['-e', program], options);
}

test.each([
  ['on', '--no-turbo-fast-api-calls\n'],
  ['off', ''],
])('with MOKKA_V8_FLAGS=%s, startNode sets the flags %j', (MOKKA_V8_FLAGS, flags) => {
  const code =
    "require('v8').setFlagsFromString = console.log; startNode({ memory: true }).then((node) => node.stop())";
  expect(run(code, REPOSITORY, { MOKKA_V8_FLAGS }).stdout).toBe(flags);
});

test.each([
  ['ignores', '', 1],
  ['handles', 'node.closed.catch(() => {});', 0],
])('a program that %s node.closed has the right status when its node fails', (_, handling, status) => {
  const code = `startNode({ memory: true }).then((node) => { ${handling} node.mokka.emit('fatal', new Error('broken')); })`;
  expect(run(code)).toMatchObject({ status, stderr: expect.stringContaining('broken') as string });
});

test('git ignores the secrets of gen-keys and of a demo node, but not cluster.json', async () => {
  const cwd = temporaryFolder();
  const START_PORT = String(await freeStartPort());
  run('startNode({ index: 0 }).then((node) => node.stop())', cwd, { START_PORT });
  spawnSync(process.execPath, [...MOKKA_CLUSTER, 'gen-keys', '--out', 'keys'], { cwd });
  writeFileSync(join(cwd, 'keys', 'my.token'), 'secret');
  const listed = (options: string) =>
    spawnSync('sh', ['-c', `git init -q && git ls-files -o ${options}`], { cwd, encoding: 'utf8' }).stdout;
  expect(listed('')).toMatch(/data\/token\n[^]*\.key\n/);
  expect(listed('--exclude-standard')).toBe('keys/.gitignore\nkeys/cluster.json\n');
});
