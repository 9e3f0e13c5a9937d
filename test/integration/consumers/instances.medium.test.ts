/** Programs with a consumer at three real nodes, through bugs of their handlers and deploys. */
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { KEYS, Mailers, NEVER_MS } from '../../support/consumers/Mailers';

/** The second event of its key. */
const BAD = KEYS + 7;

const isNotHeldUp = (value: number): boolean => value < BAD || value % KEYS !== BAD % KEYS;

let http: HttpCluster;

beforeAll(async () => {
  http = await HttpCluster.calm();
});
afterAll(() => http.cluster.end());

test('an event that always fails holds up only its key, and ends none of three instances', async () => {
  const mailers = new Mailers(http, 'failing');
  await mailers.append(100);
  const behaviour = { failsAt: BAD, options: { retryMs: 20, ttlMs: NEVER_MS } };
  const instances = await Promise.all([0, 1, 2].map(() => mailers.start(behaviour)));
  await mailers.printed(/no address at attempt 3/);
  await mailers.append(100);
  await mailers.expectMailedOnce(mailers.values.filter(isNotHeldUp));
  expect(instances.map(({ child }) => child.exitCode)).toEqual([null, null, null]);
  await mailers.stop();
});

test('two more instances during a backlog of 500 events repeat nothing', async () => {
  const mailers = new Mailers(http, 'joining');
  const start = () => mailers.start({ waitsMs: 20, options: { ttlMs: NEVER_MS } });
  await mailers.append(500);
  mailers.allow(100);
  await start();
  await mailers.sent(50);
  await Promise.all([start(), start()]);
  mailers.allow(Infinity);
  await mailers.sent(500);
  await mailers.stop();
  await mailers.expectMailedOnce();
});

test('a deploy by SIGTERM repeats nothing, heals a failing event, and waits neither for the TTL nor for its pause', async () => {
  const mailers = new Mailers(http, 'deployed');
  const behaviour = { waitsMs: 20, options: { ttlMs: NEVER_MS, retryMs: NEVER_MS } };
  await mailers.append(50);
  const old = await mailers.start({ ...behaviour, failsAt: BAD, gets: { signal: 'SIGTERM', atCall: 100 } });
  await mailers.printed(/no address/);
  const mended = await mailers.start(behaviour);
  await mailers.append(250);
  await mailers.expectMailedOnce();
  expect(mailers.mails.find(({ value }) => value === BAD)).toMatchObject({
    pid: mended.child.pid,
    attempt: 1,
  });
  expect(await old.ended).toMatchObject({ status: 0 });
  await mailers.stop();
});

test('a call that hangs is aborted and reported after timeoutMs, frees the only slot, and is repeated', async () => {
  const mailers = new Mailers(http, 'hanging');
  await mailers.append(100);
  await mailers.start({
    hangsAt: BAD,
    options: { concurrency: 1, timeoutMs: 1000, retryMs: 20, ttlMs: NEVER_MS },
  });
  await mailers.expectMailedOnce();
  expect(mailers.mails.filter(({ attempt }) => attempt > 1)).toMatchObject([{ value: BAD, attempt: 2 }]);
  await mailers.printed(/^aborted$/m);
  await mailers.printed(/hanging\/order\/7.*1000 ms/);
  await mailers.stop();
});
