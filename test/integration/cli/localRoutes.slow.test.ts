/** The shell at a node of this machine: it uses the routes of HTTP, on a socket in the data directory. */
import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startNode, type EmbeddedNode } from '../../../src';
import { OWNER_PATHS } from '../../../src/http/contract/ownerContract';
import { ownerServer } from '../../../src/http/ownerServer';
import { ROUTE_SOCKET_NAME } from '../../../src/prompt/socket/socketNames';
import { servedNode, type ServedNode } from '../../support/embedded/servedNode';
import { loneMember } from '../../support/embedded/startedNodes';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { runToEnd } from '../../support/processes/StartedProgram';
import { temporaryFolder } from '../../support/temporaryFolder';
import { VALUE_BYTES_MAX } from '../../../src/limits/log';

/** A node of a cluster with its own keys, without HTTP and tokens. */
let local: EmbeddedNode;
let dataDir: string;
let remote: ServedNode;
beforeAll(async () => {
  const { options } = await loneMember();
  ({ dataDir } = options);
  local = await startNode({ ...options, env: {}, logLevel: 'fatal' });
  remote = await servedNode();
});
afterAll(() => Promise.all([local.stop(), remote.stop()]));

function run(words: string[], env: NodeJS.ProcessEnv = {}, options: string[] = []) {
  return runToEnd([process.execPath, ...options, ...MOKKA_CLUSTER, ...words], {
    env: { PATH: process.env['PATH'], DATA_DIR: dataDir, ...env },
  });
}

const printed = (text: string) => ({
  status: 0,
  stderr: '',
  stdout: expect.stringContaining(text) as string,
});

test('import, export, hold, consumers, members and health need neither a token nor a port', async () => {
  const file = join(temporaryFolder(), 'logs.ndjson');
  writeFileSync(file, '{"key":"order","value":"tea"}');
  expect(await run(['import', file])).toMatchObject(printed('1 log'));
  expect(await run(['export'])).toMatchObject(printed('"tea"'));
  expect(await run(['hold', 'lock', '--', 'echo', 'held'])).toMatchObject(printed('held'));
  expect(await run(['consumers', '--json'])).toMatchObject(printed('"consumers":[]'));
  expect(await run(['members'])).toMatchObject(printed('voter, leads'));
  expect(await run(['health'])).toMatchObject(printed('ok'));
});

test('only the owner may open the socket', () => {
  expect(statSync(join(dataDir, 'node-0', ROUTE_SOCKET_NAME)).mode & 0o777).toBe(0o600);
});

test.each(Object.values(OWNER_PATHS))('%s is not served on a port, even with a token', async (path) => {
  expect(await (await remote.fetch(path)).json()).toMatchObject({ code: 'BAD_COMMAND' });
});

test('a server without tokens refuses to listen on a port', async () => {
  const server = ownerServer(local.mokka.served, null, () => undefined);
  await expect(server.listen('127.0.0.1', 0)).rejects.toThrow('must not listen');
});

test.each(['.', '..'])('the key %s has its last log and its history, locally and with --url', async (key) => {
  for (const env of [{}, { MOKKA_URL: remote.url, MOKKA_TOKEN: remote.token }]) {
    await run(['add_log', key, `of ${key}!`], env);
    for (const words of [['get'], ['history'], ['tail', '--key']])
      expect(await run([...words, key], env)).toMatchObject(printed(`of ${key}!`));
  }
});

test('the largest value is put and imported, although JSON escapes each of its characters', async () => {
  const value = '\u0001'.repeat(VALUE_BYTES_MAX);
  const client = remote.connect();
  await client.kv().put('escaped', value);
  await client.close();
  const file = join(temporaryFolder(), 'logs.ndjson');
  const env = { MOKKA_URL: remote.url, MOKKA_TOKEN: remote.token };
  writeFileSync(file, (await run(['export', '--key', 'escaped'], env)).stdout);
  expect(await run(['import', file])).toMatchObject(printed('1 log'));
  expect((await local.log.kv().get('escaped'))?.value === value).toBe(true);
});

test('a pipe gets a long value whole', async () => {
  const value = 'a long value, '.repeat(2000);
  const { index } = await local.log.kv().put('long', value);
  for (const line of ['kv get long', 'kv list', 'get long', `list ${index}`])
    expect(await run(line.split(' '))).toMatchObject(printed(value));
});

test('backup copies the cluster of MOKKA_URL, but with --node, --all or --unconfirmed a local node', async () => {
  await Promise.all([local.log.append('k', 'v'), local.log.append('k', 'v'), remote.log.append('k', 'v')]);
  const [here, there] = [(await local.log.info()).index, (await remote.log.info()).index];
  expect(here).not.toBe(there);
  const copied = [];
  for (const options of [[], ['--node', '0'], ['--all'], ['--unconfirmed']]) {
    const words = ['backup', '--json', ...options, join(temporaryFolder(), 'backup')];
    const { stdout, stderr } = await run(words, { MOKKA_URL: remote.url, MOKKA_TOKEN: remote.token });
    copied.push([
      (JSON.parse(stdout) as { result: { logs: number } }).result.logs,
      stderr.includes('MOKKA_URL is ignored'),
    ]);
  }
  expect(copied).toEqual([
    [there, false],
    [here, false],
    [here, true],
    [here, true],
  ]);
});

test('kv get loads neither the schemas nor the code that runs consumers, which would double its time', async () => {
  const spy = join(temporaryFolder(), 'spy.cjs');
  writeFileSync(spy, "process.on('exit', () => console.error(Object.keys(require.cache).join('\\n')));");
  const { stderr } = await run(['kv', 'get', 'none'], {}, ['--require', spy]);
  expect(stderr).toContain('LogClient');
  expect(stderr).not.toMatch(/node_modules.zod|client.consumers|consumers.backlog/);
});
