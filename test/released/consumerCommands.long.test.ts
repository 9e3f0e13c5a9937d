/** Today's `consumers` and `trim --force` at nodes of release 0.6.0. */
import { consume } from '../../src/client';
import { HttpCluster } from '../support/cluster/HttpCluster';
import { clientOf, start, urlsOf } from '../support/cluster/transferShell';
import type { Ending } from '../support/processes/StartedProgram';
import { unpackRelease } from './Release';

let http: HttpCluster;

beforeAll(async () => {
  http = await HttpCluster.calm({}, unpackRelease('0.6.0').node);
});
afterAll(() => http.cluster.end());

const run = (line: string): Promise<Ending> =>
  start(http, line.split(' '), { MOKKA_TOKEN: http.token }).ended;

test('at nodes of 0.6.0, consumers asks for an upgrade, but its changes and trim --force work', async () => {
  const log = clientOf(http);
  await consume(log, 'mailer', {}, () => undefined).handled((await log.append('order', '')).index);
  await log.close();
  expect((await run('consumers')).stderr).toMatch(/^BAD_COMMAND: .*upgrade/);
  for (const line of [
    'consumers reset mailer --from 1 --yes',
    'trim 1 --yes --force',
    `trim 2 --yes --force --url ${urlsOf(http)}`,
    'consumers skip mailer --trimmed --yes',
    'consumers remove mailer --yes',
  ])
    expect([line, await run(line)]).toMatchObject([line, { status: 0, stderr: '' }]);
});
