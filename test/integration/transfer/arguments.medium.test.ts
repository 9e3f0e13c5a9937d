import { join } from 'node:path';
import { withLinuxFile } from '../../support/processes/linuxOnly';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { runToEnd } from '../../support/processes/StartedProgram';
import { temporaryFolder } from '../../support/temporaryFolder';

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

withLinuxFile('/proc/self/cmdline', 'the bytes of a command line')(
  'token create refuses a prefix in Latin-1',
  async () => {
    const line = `exec "$@" token create --scope read --file "$FILE" --prefix "$(printf 'caf\\351')"`;
    const { status, stderr } = await runToEnd(['sh', '-c', line, 'sh', process.execPath, ...MOKKA_CLUSTER], {
      env: { ...process.env, FILE: join(temporaryFolder(), 'tokens.json') },
    });
    expect([status, stderr]).toEqual([2, expect.stringContaining('an argument is not UTF-8')]);
  },
);
