/** Programs with today's `consume` at three nodes of release 0.6.0, which know nothing of consumers. */
import { Mailers } from '../support/consumers/Mailers';
import { HttpCluster } from '../support/cluster/HttpCluster';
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
