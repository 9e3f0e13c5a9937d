import { Appender, MEMBERS } from './Appender';
import { Guest, STEP_MS_MAX } from './Guest';
import { NO_GUEST, withPackage } from './guestFolders';
import { addSettings, blocksOf } from './manual';

/** Follows services.md under systemd, with three nodes on one machine. Each test goes on where the last one ended. */

jest.setTimeout(STEP_MS_MAX);

const NODES = 'mokka-cluster@{0,1,2}';
const BACKUP = 'mokka-cluster-backup@0';

const [SETUP = '', CHECK = ''] = blocksOf('services.md', 'systemd');
const [BACKUPS = '', RESTORE = ''] = blocksOf('services.md', 'With systemd');

(NO_GUEST === null ? describe : describe.skip)('under systemd', () => {
  let guest: Guest;
  let appender: Appender;
  beforeAll(async () => {
    guest = await Guest.booted(withPackage());
    appender = new Appender(
      guest,
      '--cacert cluster/http.crt -H "Authorization: Bearer $(cat cluster/my.token)" https://localhost',
    );
  });
  afterAll(() => guest.end());

  const show = async (property: string, units: string): Promise<string[]> =>
    (await guest.run(`systemctl show --value -p ${property} ${units}`)).split(/\n+/);

  test('the manual’s steps start three nodes, which take appends over HTTPS', async () => {
    const [install = '', ...steps] = SETUP.replace('/path/to', '/root').split('\n');
    await guest.run(install);
    await guest.run(`
      mokka-cluster gen-keys --out cluster --hosts localhost,localhost,localhost
      sed -i -E 's|("address": ".*:200)(.)",|& "httpPort": 210\\2,|' cluster/cluster.json
      ${addSettings('cluster/cluster.json', blocksOf('cluster.md', 'Steps', 'json').join())}
      ${blocksOf('cluster.md', 'Steps')[0]?.replaceAll(/host-[abc]/g, 'localhost') ?? 'false'}`);
    const forNode = (member: number): string[] =>
      steps
        .filter((step) => /node-0|@0/.test(step))
        .map((step) => step.replace(/(?<=node-|@)0/, `${member}`));
    await guest.run(['cd cluster', ...steps, ...forNode(1), ...forNode(2)].join('\n'));
    await appender.append();
    await appender.expectAll();
    expect(await guest.run(`cd cluster\n${CHECK}`)).toMatch(/leader/);
  });

  test('each node comes back after kill -9', async () => {
    for (const member of MEMBERS) {
      await guest.run(`kill -9 "$(systemctl show --value -p MainPID mokka-cluster@${member})"`);
      await appender.append();
    }
    expect(await show('NRestarts', NODES)).toEqual(['1', '1', '1']);
    await appender.expectAll();
  });

  test('after a power cut, the nodes and the timer start, and no acknowledged log is lost', async () => {
    expect(await guest.run(`cd cluster\n${BACKUPS}`)).toContain(`to log ${appender.values.length} `);
    // The manual's commands do not sync the files that they install.
    await guest.run('sync');
    await appender.append();
    await guest.reset();
    await appender.expectAll();
    expect(await show('ActiveState', `${BACKUP}.timer`)).toEqual(['active']);
  });

  test('the timer adds new logs to the series', async () => {
    await appender.append();
    const last = appender.values.length;
    await guest.until(
      'the timer has run',
      `journalctl -u ${BACKUP} -o cat | grep -F ' to ${last}), written'`,
    );
    expect(await guest.run('mokka-cluster verify /var/lib/mokka-cluster-backups')).toContain(
      `to log ${last} `,
    );
    expect(await show('Result', BACKUP)).toEqual(['success']);
  });

  test('the nodes stop with status 0, and come back from the series after the loss of all data', async () => {
    await guest.run(`systemctl stop ${BACKUP}.timer ${BACKUP} ${NODES}`);
    expect(await show('Result', NODES)).toEqual(['success', 'success', 'success']);
    await guest.run('rm -r /var/lib/mokka-cluster');
    const heads = new Set<string | undefined>();
    for (const member of MEMBERS)
      heads.add(/head \w+/.exec(await guest.run(RESTORE.replace('INDEX=0', `INDEX=${member}`)))?.[0]);
    expect([...heads]).toEqual([expect.any(String)]);
    await guest.run(`systemctl start ${NODES}`);
    await appender.append();
    await appender.expectAll();
    await guest.run(`systemctl start ${BACKUP}.timer ${BACKUP}`);
    expect(await guest.run('ls /var/lib/mokka-cluster-backups')).toBe('000001\n000002');
  });
});
