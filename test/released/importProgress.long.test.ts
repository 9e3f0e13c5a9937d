/** The progress files that the last release's `import` leaves, with today's `import`. */
import { appendFileSync } from 'node:fs';
import { IMPORT_PART_LOGS_MAX } from '../../src/cli/transfer/FileImport';
import type { LogClient } from '../../src/client';
import { formatRecord, recordKeysOf } from '../../src/shared/consumers/records';
import { HttpCluster } from '../support/cluster/HttpCluster';
import { clientOf, fileOf, urlsOf } from '../support/cluster/transferShell';
import { runToEnd, type Ending } from '../support/processes/StartedProgram';
import { RELEASED, TODAY, type Release } from './Release';

const HOUR = 3_600_000;

let http: HttpCluster;
let log: LogClient;
beforeAll(async () => {
  http = await HttpCluster.calm();
  log = clientOf(http);
});
afterAll(async () => {
  await log.close();
  await http.cluster.end();
});

function importBy({ mokkaCluster }: Release, words: string[], MOKKA_TOKEN = http.token): Promise<Ending> {
  const env = { ...process.env, MOKKA_URL: urlsOf(http), MOKKA_TOKEN };
  return runToEnd([process.execPath, ...mokkaCluster, 'import', ...words], { env });
}

const textOf = (lines: object[]): string => lines.map((line) => `${JSON.stringify(line)}\n`).join('');
const oldPut = (key: string, ttlMs: number): object => ({
  createdAt: Date.now() - 2 * HOUR,
  log: { key, value: { value: '' } },
  kv: 'put',
  ttlMs,
});

test('an unfinished import of 0.8.0 stores no line twice, and the TTLs that it never sent count from their puts', async () => {
  const rows = Array.from({ length: IMPORT_PART_LOGS_MAX }, () => ({ key: 'b/row', value: '' }));
  const sent = [oldPut('a/live', 3 * HOUR), oldPut('a/expired', HOUR), oldPut('a/lock', 300_000)];
  const replaced = [oldPut('a/short', HOUR), oldPut('a/short', 300_000)];
  const lines = [...sent, ...replaced, ...rows, oldPut('b/expired', HOUR)];
  const file = fileOf(http, 'unfinished', textOf(lines));
  // Each run with this token stops at the first row.
  const token = await http.createToken('--scope', 'append', '--prefix', 'a/');
  for (const release of [RELEASED, TODAY])
    expect((await importBy(release, [file], token)).stderr).toContain('FORBIDDEN');
  expect((await log.info()).committedIndex).toBe(5);

  expect(await importBy(TODAY, [file])).toMatchObject({ status: 0 });
  expect(await log.latest('b/expired')).toMatchObject({ index: lines.length, kv: 'delete' });
});

test('a file that begins with a record, and has grown since 0.8.0 imported it, is refused until --anew', async () => {
  const value = formatRecord({ generation: 'old', keyPrefix: 'c/', order: 'log' });
  const control = { key: recordKeysOf('mailer').control, value, kv: 'put' };
  const file = fileOf(http, 'grown', textOf([control, { key: 'c/1', value: '' }]));
  await importBy(RELEASED, [file]);
  expect((await importBy(TODAY, [file])).stdout).toContain('imported already');
  appendFileSync(file, textOf([{ key: 'c/2', value: '' }]));
  expect(await importBy(TODAY, [file])).toMatchObject({
    status: 2,
    stderr: expect.stringMatching(/has changed .* --anew/) as string,
  });
  expect(await importBy(TODAY, ['--anew', file])).toMatchObject({ status: 0 });
  expect((await log.history('c/1')).logs).toHaveLength(2);
});
