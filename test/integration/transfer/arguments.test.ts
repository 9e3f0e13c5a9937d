import { withLinuxFile } from '../../support/processes/linuxOnly';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { runToEnd } from '../../support/processes/StartedProgram';
import { startShell } from '../cli/RemoteShell';

const BY_NPM = { npm_lifecycle_event: 'cli', DATA_DIR: 'nowhere' };

test.each([
  ['import -', 'url'],
  ['export', 'from'],
])('%s is refused if npm took --%s for itself', async (words, option) => {
  const env = { ...BY_NPM, [`npm_config_${option}`]: 'a' };
  const { status, stderr } = await startShell(env, ...words.split(' ')).ended;
  expect([status, stderr]).toEqual([2, expect.stringContaining(`npm took --${option} for itself`)]);
});

test('import looks for the nodes in spite of npm’s own setting progress', async () => {
  const { stderr } = await startShell({ ...BY_NPM, npm_config_progress: '' }, 'import', '-').ended;
  expect(stderr).toMatch(/^NODE_UNREACHABLE/);
});

withLinuxFile('/proc/self/cmdline', 'the bytes of a command line')(
  'export refuses a key in Latin-1',
  async () => {
    const { status, stderr } = await runToEnd(
      ['sh', '-c', `exec "$@" export --key "$(printf 'caf\\351')"`, 'sh', process.execPath, ...MOKKA_CLUSTER],
      { env: { ...process.env, DATA_DIR: 'nowhere', MOKKA_URL: '' } },
    );
    expect([status, stderr]).toEqual([2, expect.stringContaining('an argument is not UTF-8')]);
  },
);
