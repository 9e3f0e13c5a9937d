/** Imports of files that have records of consumers. */
import { writeFileSync } from 'node:fs';
import { consume, removeConsumer, type LogClient } from '../../../src/client';
import { formatRecord, recordKeysOf } from '../../../src/shared/consumers/records';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { clientOf, fileOf, logsIn, start } from '../../support/cluster/transferShell';
import type { Ending } from '../../support/processes/StartedProgram';
import { until } from '../../support/until';

const CONTROL = { generation: 'old', keyPrefix: 'a/', order: 'log', skipped: [3], skippedTo: 2 };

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

const run = (args: string[], MOKKA_TOKEN = http.token): Promise<Ending> =>
  start(http, args, { MOKKA_TOKEN }).ended;
const textOf = (logs: object[]): string => logs.map((each) => JSON.stringify(each)).join('\n');
const fileWith = (text: string): string => fileOf(http, `input-${files++}`, text);
const control = (name: string, value = formatRecord(CONTROL)): object => ({
  key: recordKeysOf(name).control,
  value,
  kv: 'put',
});
const removal = (name: string): object => ({ key: recordKeysOf(name).control, kv: 'delete' });

/** Runs an import, and adds the keys of the logs that it has stored. */
async function imported(file: string, token?: string): Promise<Ending & { keys: string[] }> {
  const { index } = await log.append('before', '');
  const ending = await run(['import', file, '--json'], token);
  const pages = await Promise.all(
    ['', '_mokka/'].map((keyPrefix) => log.entries({ from: index + 1, keyPrefix })),
  );
  const logs = pages.flatMap((page) => page.logs).sort((one, other) => one.index - other.index);
  return { ...ending, keys: logs.map((entry) => entry.log.key.replace('_mokka/consumers/', '')) };
}

test('an imported export keeps the writes of handlers, and its consumer starts only after a reset', async () => {
  const seen: string[] = [];
  const mailer = (): ReturnType<typeof consume> =>
    consume(
      log,
      'mailer',
      { keyPrefix: 'order/', retryMs: [1500, 1500], onError: () => undefined },
      ({ key }, { tx, attempt }) => {
        if (key === 'order/1' && attempt === 1) throw new Error('once');
        seen.push(key);
        tx.kv().put('sent', key);
      },
    );
  const first = mailer();
  await first.handled((await log.append('order/1', '')).index);
  await first.stop();
  const [whole, pairs] = [(await run(['export'])).stdout, (await run(['export', '--pairs'])).stdout];
  expect((await imported(fileWith(whole))).keys).toEqual(['order/1', 'sent']);
  await removeConsumer(log, 'mailer');
  expect((await imported(fileWith(pairs))).keys).toEqual(['mailer#control', 'sent']);
  await removeConsumer(log, 'mailer');

  const { keys, stdout, stderr } = await imported(fileWith(whole));
  expect(keys).toEqual(['mailer#control', 'order/1', 'sent']);
  expect(JSON.parse(stdout)).toMatchObject({ result: { logs: 2, leftOut: logsIn(whole).length - 2 } });
  expect(stderr).toMatch(/^note: the consumer "mailer" refuses.*\nnote: 1 log left out.*partial export.*\n$/);
  await expect(mailer().done).rejects.toThrow(/reset/);
  const reset = await run(['consumers', 'reset', 'mailer', '--from', 'end', '--yes']);
  expect(reset.stdout).toContain('3 earlier events will not');
  const second = mailer();
  await second.handled((await log.append('order/2', '')).index);
  await second.stop();
  expect(seen).toEqual(['order/1', 'order/2']);
});

test('only the last control record of a name counts, and no write to the key of a record is imported', async () => {
  const file = fileWith(
    textOf([
      ...[control('gone'), removal('gone')],
      ...[control('foreign', 'text'), removal('foreign')],
      ...[control('anew'), control('anew', 'damaged'), removal('anew')],
      control('anew', formatRecord({ ...CONTROL, keyPrefix: 'b/' })),
      { key: recordKeysOf('anew').lock, kv: 'delete', expired: true },
      { key: recordKeysOf('anew').marks, value: 'text' },
    ]),
  );
  const { keys, stdout } = await imported(file);
  expect(keys).toEqual(['anew#control']);
  expect(JSON.parse(stdout)).toMatchObject({ result: { logs: 0, skipped: 0, leftOut: 10 } });
  expect((await log.kv('', JSON).get(recordKeysOf('anew').control))?.value).toEqual({
    version: 1,
    generation: expect.not.stringMatching(/^old$/) as string,
    keyPrefix: 'b/',
    order: 'log',
  });
  await removeConsumer(log, 'anew');
  expect(await imported(file)).toMatchObject({ status: 0, keys: [] });
});

test('a token with prefixes stores no event of a file whose consumer it cannot protect', async () => {
  for (const scope of ['read,append', 'append']) {
    const token = await http.createToken('--scope', scope, '--prefix', 'a/');
    const file = fileWith(textOf([{ key: 'a/1', value: '' }, control('b/mailer')]));
    const { keys, stdout } = await imported(file, token);
    expect([keys, stdout]).toEqual([[], expect.stringMatching(/FORBIDDEN.*b\/mailer#control/)]);
  }
});

test('a continued import stores each log and the control pair once', async () => {
  const token = await http.createToken('--scope', 'append', '--prefix', 'a/');
  const file = fileWith(textOf([{ key: 'a/1', value: '' }, control('a/mailer'), { key: 'b/1', value: '' }]));
  const [first, second] = [await imported(file, token), await imported(file)];
  expect([first.stdout, first.keys[0]]).toEqual([expect.stringContaining('FORBIDDEN'), 'a/mailer#control']);
  expect([second.status, ...first.keys, ...second.keys]).toEqual([0, 'a/mailer#control', 'a/1', 'b/1']);
});

test('an import of stdin guards a consumer before its events, and follows the later writes of its control pair', async () => {
  const piped = start(http, ['import', '-'], { MOKKA_TOKEN: http.token });
  const controlOf = (name: string) => log.kv('', JSON).get(recordKeysOf(name).control);
  await log.kv().put(recordKeysOf('present').control, formatRecord(CONTROL));
  const names = ['piped', 'dropped', 'present'];
  piped.child.stdin?.write(`${textOf([...names.map((name) => control(name)), { key: 'a/9', value: '' }])}\n`);
  const event = await until(
    SERVES_WITHIN_MS,
    'the event is stored',
    async () => (await log.latest('a/9')) ?? undefined,
  );
  expect((await controlOf('piped'))?.index).toBeLessThan(event.index);
  const changed = control('piped', formatRecord({ ...CONTROL, keyPrefix: 'b/' }));
  piped.child.stdin?.end(textOf([changed, removal('dropped'), removal('present')]));
  expect(await piped.ended).toMatchObject({
    stdout: '1 log imported\n',
    stderr: expect.stringContaining('"piped" refuses to start') as string,
  });
  expect([await controlOf('dropped'), await controlOf('present')]).toMatchObject([null, { value: CONTROL }]);
  await expect(
    consume(log, 'piped', { keyPrefix: 'b/', order: 'log' }, () => undefined).done,
  ).rejects.toThrow('progress is missing');
});

test('a file that has grown is recognised, although it now begins with a control pair', async () => {
  const logs = [{ key: 'grown/1', value: '' }];
  const file = fileWith(textOf(logs));
  await imported(file);
  writeFileSync(file, textOf([control('grown'), ...logs, { key: 'grown/2', value: '' }]));
  expect((await imported(file)).keys).not.toContain('grown/1');
});

test('an export up to an index has a later control pair, and one from a later index says that it lacks it', async () => {
  const { index } = await log.kv().put(recordKeysOf('late').control, formatRecord(CONTROL));
  await log.append('after', '');
  expect((await run(['export', '--to', String(index - 1)])).stdout).toContain('late#control');
  const { stdout, stderr } = await run(['export', '--from', String(index + 1)]);
  expect([stdout.includes('#control'), stderr]).toEqual([
    false,
    expect.stringContaining('lacks the control pair'),
  ]);
});
