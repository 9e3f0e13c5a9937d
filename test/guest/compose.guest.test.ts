import { textOf } from '../support/pages';
import { Appender, MEMBERS } from './Appender';
import { Guest, STEP_MS_MAX } from './Guest';
import { NO_GUEST, withClone } from './guestFolders';
import { addSettings, blocksOf } from './manual';

/** Follows services.md under Docker Compose. Each test goes on where the last one ended. */

jest.setTimeout(STEP_MS_MAX);

const IN_FOLDER = 'cd clone/scripts/deploy\n';

const [PREPARE = '', START = ''] = blocksOf('services.md', 'Docker');
const [BACKUP = '', RESTORE = ''] = blocksOf('services.md', 'With Docker');
const [, BASE_IMAGE = ''] = /^FROM (\S+)/m.exec(textOf('scripts/deploy/Dockerfile')) ?? [];

/** An emulated Node.js takes longer to start than the health check allows. */
const SLOW_CHECK = { healthcheck: { interval: '45s', timeout: '90s', start_period: '300s' } };
const OVERRIDE = { services: Object.fromEntries(MEMBERS.map((member) => [`node-${member}`, SLOW_CHECK])) };

(NO_GUEST === null ? describe : describe.skip)('under Docker Compose', () => {
  let guest: Guest;
  let appender: Appender;
  beforeAll(async () => {
    guest = await Guest.booted(withClone());
    appender = new Appender(guest, '-H "Authorization: Bearer $(cat token)" http://127.0.0.1');
    await guest.run(`docker import image.tar ${BASE_IMAGE}`);
  });
  afterAll(() => guest.end());

  const inspect = async (field: string): Promise<string[]> =>
    (await guest.run(`docker inspect -f '{{.${field}}}' mokka-cluster-node-{0,1,2}-1`)).split('\n');

  test('the manual’s steps build the image, and make the keys', async () => {
    // BuildKit is the default from Docker 23 on.
    await guest.run(`cd clone\nexport DOCKER_BUILDKIT=1\n${PREPARE}`);
    expect(await guest.run('docker run --rm mokka-cluster --help')).toContain('gen-keys');
  });

  test('the manual’s steps start three healthy nodes, which take appends', async () => {
    const [createToken = '', ...steps] = START.split('\n');
    await guest.run(`${IN_FOLDER}
      echo '${JSON.stringify(OVERRIDE)}' >compose.override.yaml
      ${addSettings('cluster/shared/cluster.json', blocksOf('services.md', 'Docker', 'json').join())}
      ${createToken} >/root/token
      ${steps.slice(0, 2).join('\n')}`);
    await guest.until('all are healthy', `[ "$(docker ps -q --filter health=healthy | wc -l)" = 3 ]`);
    expect(await guest.run(IN_FOLDER + steps.slice(2).join('\n'))).toMatch(/leader/);
    for (const logs of await inspect('HostConfig.LogConfig')) expect(logs).toContain('max-size');
    await appender.append();
    await appender.expectAll();
  });

  test('each container comes back after kill -9 of its node', async () => {
    for (const member of MEMBERS) {
      await guest.run(`
        init=$(docker inspect -f '{{.State.Pid}}' mokka-cluster-node-${member}-1)
        kill -9 $(cat /proc/$init/task/$init/children)`);
      await appender.append();
    }
    expect(await inspect('RestartCount')).toEqual(['1', '1', '1']);
    await appender.expectAll();
  });

  test('after a power cut, the containers start, and no acknowledged log is lost', async () => {
    // The manual's commands do not sync the files that they install.
    await guest.run('sync');
    await appender.append();
    await guest.reset();
    await appender.expectAll();
  });

  test('cron adds new logs to a series, with a token that is made while the nodes run', async () => {
    const [makeFolder = '', ...backup] = BACKUP.split('\n');
    await guest.run(`${IN_FOLDER}
      ${makeFolder}
      (umask 077; echo "MOKKA_TOKEN=$(CLUSTER_CONFIG=cluster/shared/cluster.json npx mokka-cluster token create --scope read)" >/srv/mokka-backup.env)
      echo '${backup.join('\n')}' >/root/backup.sh
      sh /root/backup.sh
      echo '* * * * * root flock -n /run/backup sh /root/backup.sh >>/root/backup.log 2>&1' >/etc/cron.d/backup`);
    await appender.append();
    await guest.until(
      'cron has run',
      `cat backup.log && grep -qF ' to ${appender.values.length}), written' backup.log`,
    );
    await guest.run('rm /etc/cron.d/backup; flock /run/backup true');
  });

  test('the nodes stop with status 0, and come back from the series after the loss of all data', async () => {
    await guest.run(`${IN_FOLDER}docker compose stop`);
    expect(await inspect('State.ExitCode')).toEqual(['0', '0', '0']);
    await guest.run(`${IN_FOLDER}docker compose down --volumes`);
    const heads = (await guest.run(IN_FOLDER + RESTORE)).match(/head \w+/g);
    expect(heads).toEqual(Array(MEMBERS.length).fill(heads?.[0]));
    await appender.append();
    await appender.expectAll();
  });
});
