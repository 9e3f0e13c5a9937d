import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '../../../src/client';
import { HTTP_PORT_OFFSET, SHARED_TOKEN_NAME } from '../../../src/config/httpConfig';
import { Cluster } from '../../support/cluster/Cluster';
import { errorOf } from '../../support/fakes/clientFixture';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { runToEnd } from '../../support/processes/StartedProgram';

/** Programs and commands after the first trim, on three real nodes. */
jest.setTimeout(120_000);

let cluster: Cluster;
let endpoints: string;
let token: string;

beforeAll(async () => {
  cluster = await Cluster.started();
  endpoints = `http://127.0.0.1:${cluster.startPort + HTTP_PORT_OFFSET}`;
  token = readFileSync(join(cluster.dataDirectory, SHARED_TOKEN_NAME), 'utf8').trim();
  const log = connect({ endpoints, token });
  await log.trim((await log.append('old', '')).index);
});
afterAll(() => cluster.end());

test('with trimmedAsMissing, a program finds no log of a new order, stores it, and reads it', async () => {
  const log = connect({ endpoints, token, trimmedAsMissing: true });
  const key = 'order/1';
  const followed = log.follow({ key }).next();
  const polled = log.entries({ keyPrefix: 'order/', wait: 60_000 });
  expect([await log.latest(key), (await log.history(key)).logs]).toEqual([null, []]);
  const { logs } = await log.transaction(async (tx) => {
    if ((await tx.latest(key)) === null) tx.append(key, 'tea');
  });
  expect(logs).toMatchObject([{ index: 2 }]);
  const read = [(await followed).value, (await log.scan({ key }).next()).value, ...(await polled).logs];
  expect(read).toEqual([...logs, ...logs, ...logs]);
  await log.close();
});

test('without trimmedAsMissing, a program’s read fails, and names the option of connect', async () => {
  const log = connect({ endpoints, token });
  for (const { message } of await Promise.all([errorOf(log.latest('new')), errorOf(log.scan().next())]))
    expect(message).toContain('give connect the option trimmedAsMissing: true');
});

test.each(['get new', 'history new', 'add_log_if_key 0 new tea'])(
  'the command %s fails with TRIMMED, and names no option of the client',
  async (line) => {
    const { status, stdout, stderr } = await runToEnd(
      [process.execPath, ...MOKKA_CLUSTER, '--url', endpoints, ...line.split(' ')],
      { env: { ...process.env, MOKKA_TOKEN: token } },
    );
    expect(status).toBe(15);
    expect(stdout + stderr).not.toContain('trimmedAsMissing');
  },
);
