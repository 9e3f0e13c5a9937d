import { MOKKA_CLUSTER } from '../../../support/processes/programs';
import { runToEnd } from '../../../support/processes/StartedProgram';
import { temporaryFolder } from '../../../support/temporaryFolder';

/** The ends of `export` and `restore` in a zone with summer time. Only a new process can get another zone. */

async function run(args: string[], TZ = 'Europe/Berlin') {
  const env = { TZ, INDEX: '0', DATA_DIR: temporaryFolder() };
  const { status, stderr } = await runToEnd([process.execPath, ...MOKKA_CLUSTER, ...args], { env });
  return { status, commands: [...stderr.matchAll(/`npx mokka-cluster (.*?)`/g)].map(([, call]) => call) };
}

test.each([
  ['a date', '2026-11-27', 'Europe/Berlin', ['2026-11-27T00:00', '2026-11-27T23:59:59.999']],
  [
    'a repeated time',
    '2026-10-25 02:30',
    'Europe/Berlin',
    ['2026-10-25T00:30:00.000Z', '2026-10-25T01:30:00.000Z'],
  ],
  [
    'a repeated time',
    '2026-11-01 01:00',
    'America/New_York',
    ['2026-11-01T05:00:00.000Z', '2026-11-01T06:00:00.000Z'],
  ],
  [
    'a skipped time',
    '2026-03-29 02:30',
    'Europe/Berlin',
    ['2026-03-29T00:30:00.000Z', '2026-03-29T01:30:00.000Z'],
  ],
])('%s (%s in %s) is refused as an end, with the command for each meaning', async (_, time, zone, ends) => {
  expect(await run(['restore', `--until=${time}`, 'my backups'], zone)).toEqual({
    status: 2,
    commands: ends.map((end) => `restore --until=${end} 'my backups'`),
  });
  expect(await run(['export', '--from', '2026-01-01', '--to', time], zone)).toEqual({
    status: 2,
    commands: ends.map((end) => `export --from 2026-01-01 --to ${end}`),
  });
});

test('the commands for an export of one day keep its --from', async () => {
  const { commands } = await run(['export', '--from', '2026-11-27', '--to', '2026-11-27']);
  expect(commands[1]).toBe('export --from 2026-11-27 --to 2026-11-27T23:59:59.999');
});

test.each(['2026-10-25 01:59:59', '2026-10-25 03:00', '2026-10-25 02:30+01', '2026-03-29 03:00'])(
  '--until %s has one meaning, so the restore looks for its file',
  async (time) =>
    expect(await run(['restore', '--until', time, 'missing'])).toEqual({ status: 11, commands: [] }),
);
