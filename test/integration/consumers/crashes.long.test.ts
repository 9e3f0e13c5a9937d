/** Programs with a consumer that are killed, frozen or busy, at three real nodes. */
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { Mailers } from '../../support/consumers/Mailers';

const options = { ttlMs: 2000 };

let http: HttpCluster;

beforeAll(async () => {
  http = await HttpCluster.calm();
});
afterAll(() => http.cluster.end());

test.each([
  ['in its first call', 1],
  ['amid its commits', 150],
])(
  'writes of tx are stored once after kill -9 of an instance, and of its successor %s',
  async (_, second) => {
    const mailers = new Mailers(http, `killed-${second}`);
    await mailers.append(600);
    for (const atCall of [150, second]) {
      const { ended } = await mailers.start({ usesTx: true, options, gets: { signal: 'SIGKILL', atCall } });
      expect(await ended).toMatchObject({ signal: 'SIGKILL' });
    }
    await mailers.start({ usesTx: true, options });
    await mailers.expectStoredOnce();
    await mailers.stop();
  },
);

test('after kill -9, a waiting instance handles every event that is left, and a repeat has the same id', async () => {
  const mailers = new Mailers(http, 'without-tx');
  await mailers.append(20);
  await mailers.start({ waitsMs: 20, gets: { signal: 'SIGKILL', atCall: 100 } });
  await mailers.sent(20);
  await mailers.start();
  await mailers.append(280);
  await mailers.sent(300);
  expect(mailers.mails.length).toBeGreaterThan(300);
  expect(new Set(mailers.mails.map(({ id }) => id)).size).toBe(300);
});

test('an instance that is frozen past its TTL stores nothing twice after SIGCONT, reports its loss, and takes over again', async () => {
  const mailers = new Mailers(http, 'frozen');
  await mailers.append(300);
  const frozen = await mailers.start({ usesTx: true, options, gets: { signal: 'SIGSTOP', atCall: 100 } });
  await mailers.printed(/SIGSTOP/);
  const other = await mailers.start({ usesTx: true });
  await mailers.expectStoredOnce();
  const before = mailers.mails.length;
  frozen.child.kill('SIGCONT');
  await mailers.printed(/gets the lock repeats/, frozen);
  await mailers.stop([other]);
  // Only the call that was frozen sends its mail.
  expect(mailers.mails).toHaveLength(before + 1);
  await mailers.append(100);
  await mailers.expectStoredOnce();
  await mailers.stop();
});

test('40 ms of synchronous work for each event keep the lock through a backlog of three TTLs', async () => {
  const mailers = new Mailers(http, 'busy');
  await mailers.append(300);
  const instance = await mailers.start({ blocksMs: 40, options: { ttlMs: 4000 } });
  await mailers.expectMailedOnce();
  await mailers.stop();
  expect(instance.stderr).toBe('');
});
