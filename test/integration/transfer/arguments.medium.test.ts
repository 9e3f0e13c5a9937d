import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { runToEnd } from '../../support/processes/StartedProgram';

test('an argument in Latin-1 is refused', async () => {
  const { status, stderr } = await runToEnd(
    ['sh', '-c', `exec "$@" export --key "$(printf 'caf\\351')"`, 'sh', process.execPath, ...MOKKA_CLUSTER],
    { env: { ...process.env, DATA_DIR: 'nowhere', MOKKA_URL: '' } },
  );
  expect([status, stderr]).toEqual([2, expect.stringContaining('an argument is not UTF-8')]);
});
