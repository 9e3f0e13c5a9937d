/** Imports of pairs with a TTL, from a file and from stdin. */
import { readFileSync, writeFileSync } from 'node:fs';
import type { Progress } from '../../../src/cli/transfer/ProgressFile';
import type { LogClient } from '../../../src/client';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { clientOf, fileOf, start } from '../../support/cluster/transferShell';
import type { Ending } from '../../support/processes/StartedProgram';

const HOUR = 3_600_000;

let http: HttpCluster;
let log: LogClient;
let files = 0;

beforeAll(async () => {
  http = await HttpCluster.calm();
  log = clientOf(http);
});
afterAll(async () => {
  await log.close();
  await http.cluster.end();
});

function run(args: string[], input = ''): Promise<Ending> {
  const { child, ended } = start(http, args, { MOKKA_TOKEN: http.token });
  child.stdin?.end(input);
  return ended;
}

const fileWith = (text: string): string => fileOf(http, `input-${files++}`, text);
const exportedPut = (key: string, ageMs: number, ttlMs: number): string =>
  `${JSON.stringify({ index: 1, createdAt: Date.now() - ageMs, log: { key, value: { value: 'v' } }, kv: 'put', ttlMs })}\n`;

describe.each(['file', 'stdin'])('an import by %s', (way) => {
  const imported = (text: string): Promise<Ending> =>
    way === 'file' ? run(['import', '--json', fileWith(text)]) : run(['import', '--json', '-'], text);

  test('gives a login what is left of its last TTL, and deletes one that has expired', async () => {
    await log.kv().put(`${way}/ann`, 'older');
    const puts = [
      exportedPut(`${way}/ann`, 2 * HOUR, HOUR),
      exportedPut(`${way}/bob`, 4 * HOUR, 3 * HOUR),
      exportedPut(`${way}/bob`, 2 * HOUR, 3 * HOUR),
    ];
    expect(await imported(puts.join(''))).toMatchObject({ status: 0, stderr: '' });
    expect(await log.kv().get(`${way}/ann`)).toBeNull();
    const { ttlMs = 0 } = (await log.kv().get(`${way}/bob`)) ?? {};
    expect(Math.ceil(ttlMs / HOUR)).toBe(1);
  });

  test('leaves a lock to its holder, and stores the writes of its earlier transactions', async () => {
    const keyPrefix = `${way}-billing/`;
    const hold = (holder: string) => log.kv(keyPrefix).hold('lock', holder, { ttlMs: 300_000 });
    const first = await hold('a');
    await log.transaction(
      (tx) => {
        tx.kv(keyPrefix).put('total', '1');
        tx.append(`${keyPrefix}invoice`, '');
      },
      { holding: first },
    );
    const pairs = await run(['export', '--pairs', '--prefix', keyPrefix]);
    await first.release();
    const logs = await run(['export', '--prefix', keyPrefix]);
    await using second = await hold('b');
    const { stdout, stderr } = await imported(logs.stdout + pairs.stdout);
    expect(JSON.parse(stdout)).toMatchObject({ result: { logs: 3, leftOut: 3 } });
    expect(stderr).toMatch(/^note: 3 logs left out, .* may be a lock/);
    expect(await log.kv(keyPrefix).get('lock')).toMatchObject({ value: 'b', index: second.index });
  });

  test('leaves no pair whose last put had a short TTL', async () => {
    const key = `${way}/ended`;
    await imported(exportedPut(key, 0, HOUR) + exportedPut(key, 0, 60_000));
    expect(await log.kv().get(key)).toBeNull();
  });
});

test('an import of a file leaves out the release of a lock whose put is trimmed', async () => {
  await using lock = await log.kv().hold('held', 'b', { ttlMs: 300_000 });
  const file = fileWith(`{"key":"held","kv":"delete"}\n${exportedPut('held', 0, 10_000)}`);
  expect(JSON.parse((await run(['import', '--json', file])).stdout)).toMatchObject({
    result: { logs: 0, leftOut: 2 },
  });
  expect(await log.kv().get('held')).toMatchObject({ index: lock.index });
});

test('a continued import sends the TTLs of its first start, and so stores no put twice', async () => {
  const file = fileWith(exportedPut('continued', HOUR, 3 * HOUR));
  await run(['import', file]);
  const progress = JSON.parse(readFileSync(`${file}.progress`, 'utf8')) as Progress;
  writeFileSync(`${file}.progress`, JSON.stringify({ ...progress, storedTo: 0, isComplete: false }));
  expect(await run(['import', file])).toMatchObject({
    status: 0,
    stderr: expect.stringContaining('continuing') as string,
  });
  expect((await log.history('continued')).logs).toHaveLength(1);
});
