import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { withLinuxFile } from '../../support/processes/linuxOnly';
import { runToEnd, type Ending } from '../../support/processes/StartedProgram';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';

/** Runs `token list` by the real npm. The tests use --scope, since npm 12 itself refuses options that it does not know. */
function listTokens(npmrc: string, variables: NodeJS.ProcessEnv, ...options: string[]): Promise<Ending> {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'npmrc'), npmrc);
  return runToEnd(['npm', 'run', '--silent', '--no-update-notifier', 'cli', 'token', 'list', ...options], {
    cwd: REPOSITORY,
    env: { ...process.env, DATA_DIR: folder, npm_config_userconfig: join(folder, 'npmrc'), ...variables },
  });
}

test('an option that npm took is refused, even if .npmrc has another value for it', async () => {
  const { status, stderr } = await listTokens('scope=team', {}, '--scope=read');
  expect([status, stderr]).toEqual([2, expect.stringContaining('npm run cli -- token --scope')]);
});

test('settings in .npmrc with the names of options are accepted', async () => {
  expect(await listTokens('scope=team\nfile=a\nname="A B"', {})).toMatchObject({ status: 0, stderr: '' });
});

withLinuxFile('/proc/self/environ', 'the environment of npm')(
  'settings in npm’s environment are accepted',
  async () => {
    expect(await listTokens('', { npm_config_name: 'Zoë' })).toMatchObject({ status: 0, stderr: '' });
  },
);
