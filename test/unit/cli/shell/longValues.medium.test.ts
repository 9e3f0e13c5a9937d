import { servedNode, type ServedNode } from '../../../support/embedded/servedNode';
import { runInProcess } from '../../../support/processes/runInProcess';

const LONG = 'a line of a long value\n'.repeat(400);

let node: ServedNode;
let env: NodeJS.ProcessEnv;
beforeAll(async () => {
  node = await servedNode();
  env = { MOKKA_URL: node.url, MOKKA_TOKEN: node.token };
  for (const [key, value] of Object.entries({ long: LONG, longer: LONG, short: 'é \x1b', empty: '' }))
    await node.log.kv().put(key, value);
});
afterAll(() => node.stop());

test.each(['kv get long', 'kv list', 'get long', 'get_log 1', 'history long', 'list 1', 'tail'])(
  '%s says once on stderr that it has shortened a value, and with --json shortens none',
  async (line) => {
    const words = line.split(' ');
    const { status, stdout, stderr } = await runInProcess(words, { env });
    expect([status, stdout]).toEqual([0, expect.stringContaining('…')]);
    expect(stderr).toMatch(/^note: long keys and values are shortened.*--json.*$/);
    expect(await runInProcess(['--json', ...words], { env })).toEqual({
      status: 0,
      stdout: expect.stringContaining(JSON.stringify(LONG)) as string,
    });
  },
);

test('tail --follow says it once for all its logs', async () => {
  const end = new AbortController();
  const { stderr } = await runInProcess(['tail', '--follow', '--from', '1'], {
    env,
    out: (line) => {
      if (line.includes('short')) end.abort();
    },
    catchSignals: () => end.signal,
  });
  expect(stderr).toMatch(/^note: long keys and values are shortened.*$/);
});

test.each(['kv get short', 'get short', 'list 3'])('%s has no note if only the hash is cut', async (line) => {
  const style = { columns: 60, color: false };
  expect((await runInProcess(line.split(' '), { env, style })).stderr).toBeUndefined();
});

test.each([
  ['long', LONG],
  ['short', 'é \x1b'],
  ['empty', ''],
])('kv get --raw %s prints exactly the value, without a line end', async (key, value) => {
  const write = jest.fn();
  expect(await runInProcess(['kv', 'get', '--raw', key], { env, write })).toEqual({ status: 0 });
  expect(write.mock.calls).toEqual([[value]]);
});

test.each([
  ['kv get --raw none', 'NOT_FOUND'],
  ['kv get --raw --json long', 'either --raw or --json'],
  ['kv list --raw', '--raw only works with kv get'],
])('%s fails with %s', async (line, words) => {
  const { status, stdout, stderr } = await runInProcess(line.split(' '), { env });
  expect([status > 0, stderr ?? stdout]).toEqual([true, expect.stringContaining(words)]);
});
