/** Programs with a consumer that are killed, frozen or busy, at three real nodes. */
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { KEYS, Mailers, NEVER_MS } from '../../support/consumers/Mailers';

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
  await mailers.printed(/repeats the events that this instance was running/, frozen);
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

test.each([
  ['has an unhandled rejection', { crashesAt: 7 }, /in the background/],
  ['has an uncaught exception, at which the program stops', { throwsInCallbackAt: 7 }, /did not stop within/],
  [
    'blocks for longer than the lock',
    { computes: { at: 7, ms: 2500 } },
    /blocked for \d{4,} ms.* ttlMs 2000/,
  ],
])('an event that %s is shown as failing, and all other keys go on', async (name, behaviour, printed) => {
  const mailers = new Mailers(http, name);
  await mailers.append(5 * KEYS);
  await mailers.supervise(
    { ...behaviour, waitsMs: 20, options: { ...options, retryMs: NEVER_MS } },
    5 * (KEYS - 1),
  );
  expect((await mailers.status())?.failing).toMatchObject([
    { key: `${name}/order/7`, attempts: 1, error: expect.stringMatching(/the process ended/) as unknown },
  ]);
  await mailers.printed(printed);
  expect(mailers.mostMails).toBeLessThanOrEqual(5);
});

test('calls that compute after an await, and together outlast the lock, all get done', async () => {
  const mailers = new Mailers(http, 'computing');
  await mailers.append(2 * KEYS);
  await mailers.start({ computes: { ms: 300 }, options: { ttlMs: 3000 } });
  await mailers.sent(2 * KEYS);
  await mailers.stop();
  expect(mailers.mostMails).toBeLessThanOrEqual(5);
  expect(mailers.mails.filter(({ attempt }) => attempt > 1)).toEqual([]);
});

test('a stop with a call that ignores its signal lets the lock expire, and the process exits', async () => {
  const mailers = new Mailers(http, 'deaf');
  await mailers.append(KEYS);
  await mailers.start({ hangsAt: 0 });
  await mailers.sent(KEYS - 1);
  await mailers.stop();
  await mailers.start();
  await mailers.expectMailedOnce();
  const { logs } = await mailers.log.entries({ keyPrefix: '_mokka/consumers/deaf#worker/' });
  expect(logs.find(({ kv }) => kv === 'delete')).toMatchObject({ expired: true });
});
