import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runToEnd, type Ending } from '../../support/processes/StartedProgram';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';

/** Runs `token list` by the real npm. The tests use --scope, since npm 12 itself refuses options that it does not know. */
function listTokens(npmrc: string, ...options: string[]): Promise<Ending> {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'npmrc'), npmrc);
  return runToEnd(['npm', 'run', '--silent', '--no-update-notifier', 'cli', 'token', 'list', ...options], {
    cwd: REPOSITORY,
    env: { ...process.env, DATA_DIR: folder, npm_config_userconfig: join(folder, 'npmrc') },
  });
}

test('an option that npm took is refused, even if .npmrc has another value for it', async () => {
  const { status, stderr } = await listTokens('scope=@team', '--scope=read');
  expect([status, stderr]).toEqual([2, expect.stringContaining('npm took --scope')]);
});

test('a scope of packages in .npmrc is accepted', async () => {
  expect(await listTokens('scope=@team')).toMatchObject({ status: 0, stderr: '' });
});
