/** Programs with today's `consume` at three nodes of release 0.6.0, which know nothing of consumers. */
import {
  listConsumers,
  removeConsumer,
  resetConsumer,
  retryConsumer,
  skipEvent,
  skipFailingEvents,
  skipTrimmedEvents,
} from '../../src/client';
import { SERVES_WITHIN_MS } from '../support/cluster/Cluster';
import { KEYS, Mailers, NEVER_MS } from '../support/consumers/Mailers';
import { HttpCluster } from '../support/cluster/HttpCluster';
import { until } from '../support/until';
import { unpackRelease } from './Release';

const BILLING = ['--scope', 'read,append', '--prefix', 'billing/'];

let http: HttpCluster;

beforeAll(async () => {
  http = await HttpCluster.calm({}, unpackRelease('0.6.0').node);
});
afterAll(() => http.cluster.end());

test('at nodes of 0.6.0, a token with only the prefix billing/ ends the program with the prefix that it lacks', async () => {
  const mailers = new Mailers(http, 'billing/refused');
  await mailers.append(1);
  const { ended } = await mailers.start({ token: await http.createToken(...BILLING) });
  const { status, stderr } = await ended;
  expect(stderr).toMatch(/^done: FORBIDDEN: .*needs the prefix "_mokka\/consumers\/billing\/"\n$/);
  expect([status, mailers.mails]).toEqual([1, []]);
});

test('at nodes of 0.6.0, a token with both prefixes stores each write once through a failure, a deploy and kill -9', async () => {
  const mailers = new Mailers(http, 'billing/mailer');
  const token = await http.createToken(...BILLING, '--prefix', '_mokka/consumers/billing/');
  const behaviour = { token, usesTx: true, options: { ttlMs: 2000 } };
  await mailers.append(400);
  for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
    const { ended } = await mailers.start({ ...behaviour, failsAt: 7, gets: { signal, atCall: 100 } });
    expect(await ended).toMatchObject(signal === 'SIGTERM' ? { status: 0 } : { signal });
  }
  await mailers.start(behaviour);
  await mailers.expectStoredOnce();
  await mailers.stop();
});

test('at nodes of 0.6.0, listConsumers says that they must be upgraded', async () => {
  const { log } = new Mailers(http, 'listed');
  for (const options of [{}, { name: 'listed' }])
    await expect(listConsumers(log, options)).rejects.toThrow(/consumers.*upgrade/);
});

test('at nodes of 0.6.0, a running consumer obeys a retry, skips and a reset, and is removed after its stop', async () => {
  const mailers = new Mailers(http, 'mended');
  const { log } = mailers;
  const failing = await mailers.append(1);
  const failed = (attempt: number) =>
    until(SERVES_WITHIN_MS, `attempt ${attempt} is saved`, async () => {
      const pair = await log.kv().get(`_mokka/consumers/mended#failing/${failing}`);
      return pair?.value.includes(`at attempt ${attempt}`) === true || undefined;
    });
  await mailers.append(KEYS);
  await mailers.start({ failsAt: 0, options: { retryMs: [NEVER_MS, NEVER_MS], ttlMs: NEVER_MS } });
  await failed(1);
  expect(await retryConsumer(log, 'mended')).toEqual({ failingKeys: 1, isRunning: true });
  await failed(2);
  expect(await skipEvent(log, 'mended', failing)).toMatchObject({ index: failing });
  await mailers.expectMailedOnce(mailers.values.slice(1));
  await resetConsumer(log, 'mended', { from: failing });
  await failed(1);
  expect(await skipFailingEvents(log, 'mended')).toEqual([failing]);
  await until(
    SERVES_WITHIN_MS,
    'each mail is repeated',
    () => mailers.mails.length === 2 * KEYS || undefined,
  );
  await expect(removeConsumer(log, 'mended')).rejects.toMatchObject({ code: 'CHANGE_REFUSED' });
  await mailers.stop();
  expect([await removeConsumer(log, 'mended'), await removeConsumer(log, 'mended')]).toEqual([true, false]);
});

test.each([true, false])(
  'at nodes of 0.6.0, a trim with force: %s passes a consumer, which goes on after skipTrimmedEvents',
  async (force) => {
    const name = `passed-${force}`;
    const mailers = new Mailers(http, name);
    const lost = await mailers.leaveWaiting(1);
    await mailers.append(KEYS);
    expect(await mailers.log.trim(lost, { force })).toEqual({ floor: lost });
    expect(await skipTrimmedEvents(mailers.log, name)).toMatchObject({ to: lost });
    await mailers.start();
    await mailers.expectMailedOnce(mailers.values.toSpliced(KEYS, 1));
  },
);
