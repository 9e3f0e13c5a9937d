import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startNode, type EmbeddedNode } from '../../../src';
import { clusterTarget } from '../../../src/cli/cluster/clusterCommands';
import { PromptNode } from '../../../src/cli/cluster/PromptNode';
import { toBase64 } from '../../../src/prompt/commands/addWords';
import type { Command } from '../../../src/prompt/commands/Command';
import { kvDelete, kvGet, kvList, kvPut } from '../../../src/prompt/commands/pairCommands';
import { sendLines } from '../../support/cluster/sendLines';
import type { Progress } from '../../../src/cli/transfer/ProgressFile';
import { NodeMetrics } from '../../../src/metrics/NodeMetrics';
import { loneMember } from '../../support/embedded/startedNodes';
import { freePort } from '../../support/ports';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { StartedProgram } from '../../support/processes/StartedProgram';
import { temporaryFolder } from '../../support/temporaryFolder';
import { runInProcess } from '../../support/processes/runInProcess';

/** Pairs through commands, exports and backups, on nodes with a disk. */

const ODD_KEYS = ['a b', '"q"\\', '--json', '-', 'two\nlines', '\0', '..', 'a//b?c#%2F+', '\ufeff🗝'];

const started: EmbeddedNode[] = [];
afterAll(() => Promise.all(started.map((node) => node.stop())));

/** A cluster of one. `socket` and `http` are the variables by which a shell reaches it. */
async function newCluster(backup?: string) {
  const { options } = await loneMember();
  const socket = { INDEX: '0', CLUSTER_CONFIG: options.clusterConfig, DATA_DIR: options.dataDir };
  if (backup !== undefined) await run(socket, 'restore', backup);
  const { stdout = '' } = await runInProcess(['token', 'create', '--scope', 'admin'], { env: socket });
  const httpPort = await freePort();
  const node = await startNode({ ...options, httpPort, env: {}, logLevel: 'fatal' });
  started.push(node);
  const http = { MOKKA_URL: `http://127.0.0.1:${httpPort}`, MOKKA_TOKEN: stdout };
  return { ...node, socket, http, directory: join(options.dataDir, 'node-0') };
}

async function run(env: NodeJS.ProcessEnv, ...words: string[]): Promise<string> {
  const { stdout = '', ...rest } = await runInProcess(words, { env });
  expect(rest).toEqual({ status: 0 });
  return stdout;
}

function spawn(env: NodeJS.ProcessEnv, words: string[], input = '') {
  const { child, ended } = new StartedProgram([process.execPath, ...MOKKA_CLUSTER, ...words], {
    env,
    input: true,
  });
  child.stdin?.end(input);
  return ended;
}

async function pairsOf({ log }: Pick<EmbeddedNode, 'log'>): Promise<[string, string][]> {
  const pairs: [string, string][] = [];
  for await (const { key, value } of log.kv().list()) pairs.push([key, value]);
  return pairs;
}

let cluster: Awaited<ReturnType<typeof newCluster>>;
beforeAll(async () => {
  cluster = await newCluster();
  const keys = [
    ...Array.from({ length: 1100 }, (_, at) => `many/${1000 + at}`),
    ...ODD_KEYS.map((key) => `${key}!`),
  ];
  const { last } = await cluster.log.appendMany(keys.map((key) => ({ key, value: key, kv: 'put' as const })));
  await cluster.log.trim(last?.index ?? 0);
});

describe.each(['socket', 'http'] as const)('a shell, by %s,', (way) => {
  const kv = (...words: string[]) => run(cluster[way], 'kv', ...words);
  const statusOf = async (...words: string[]) =>
    (await runInProcess(['kv', ...words], { env: cluster[way] })).status;

  test.each(ODD_KEYS)('puts, reads, lists and deletes the key %j with an empty value', async (key) => {
    const words = key === '\0' ? ['--base64', toBase64(key)] : ['--', key];
    await kv('put', ...words, '');
    const pair = { key, value: '' };
    expect(JSON.parse(await kv('get', '--json', ...words))).toMatchObject({
      command: 'kv get',
      result: pair,
    });
    expect(JSON.parse(await kv('list', '--json', '--limit=1', ...words))).toMatchObject({
      result: { pairs: [pair], next: key },
    });
    await kv('delete', ...words);
    expect(await statusOf('get', ...words)).toBe(3);
  });

  test('applies --if-index, and shows puts and deletes as such', async () => {
    const [index = ''] = /\d+/.exec(await kv('put', 'job', 'is', 'mine', '--if-index', '0')) ?? [];
    expect(await statusOf('put', '--if-index=0', 'job', 'yours')).toBe(14);
    expect(await statusOf('delete', '--if-index=1', 'job')).toBe(14);
    await kv('delete', 'job', '--if-index', index);
    expect(await run(cluster[way], 'get_log', index)).toMatch(/^kv +put$/m);
    expect(await run(cluster[way], 'tail', '2')).toMatch(/\[put\] job {2}is mine\n.*\[delete\] job/);
  });

  test('lists all pages, or names the next one', async () => {
    expect((await kv('list', 'many/')).split('\n')).toHaveLength(1100);
    expect((await kv('list', 'many/', '--json')).split('\n')).toHaveLength(2);
    const { stderr } = await runInProcess(['kv', 'list', '--after=many/1005', '--limit=2'], {
      env: cluster[way],
    });
    expect(stderr).toBe('more pairs follow: --after=many/1007');
  });
});

test('a list reads no further page while stdout is full, and Ctrl-C ends it', async () => {
  const stop = new AbortController();
  const drained = () => new Promise<void>(() => stop.abort());
  const { status, stdout } = await runInProcess(['kv', 'list'], {
    env: cluster.socket,
    drained,
    catchSignals: () => stop.signal,
  });
  expect([status, stdout?.split('\n').length]).toEqual([1, 1000]);
});

test('a put takes its value from stdin unchanged', async () => {
  await spawn(cluster.socket, ['kv', 'put', 'file', '-'], ' a\0\r\n');
  expect(await cluster.log.kv().get('file')).toMatchObject({ value: ' a\0\r\n' });
});

test('a piped get sees the lines before it, and none after it', async () => {
  const lines = ['put p 1', 'get p', 'put p 2', 'list p', 'delete p', 'get p'];
  const answers = await sendLines(cluster.directory, ...lines.map((line) => `kv ${line}`));
  expect(answers.filter((_, at) => at % 2 === 1)).toMatchObject([
    { result: { value: '1' } },
    { result: { pairs: [{ value: '2' }] } },
    { error: { code: 'NOT_FOUND' } },
  ]);
});

test('the prompt of npm start passes pairs and conditions on to its node', async () => {
  const socket = new PromptNode(cluster.directory, { isRunning: () => true, isServing: () => true });
  const target = clusterTarget([], () => socket);
  const pair = { key: '\n"', value: '' };
  const type = (command: Command, options = '') => {
    const text = `${options} --base64 ${toBase64(pair.key)}`;
    return target.run(command, command.parse(text));
  };
  await type(kvPut, '--empty');
  expect(await type(kvList)).toMatchObject({ pairs: [pair] });
  await expect(type(kvDelete, '--if-index 1')).rejects.toMatchObject({ code: 'CONDITION_FAILED' });
  await type(kvDelete);
  await expect(type(kvGet)).rejects.toMatchObject({ code: 'NOT_FOUND' });
  socket.close();
});

test('info and the metrics show the number and the bytes of the pairs', async () => {
  const pairs = await pairsOf(cluster);
  const bytes = Buffer.byteLength(pairs.flat().join(''));
  expect(await run(cluster.http, 'info')).toContain(` ${pairs.length} (${bytes} bytes)`);
  const metrics = new NodeMetrics(cluster.mokka, { dataDirectory: null });
  const text = await metrics.text();
  metrics.close();
  expect(text.match(/^mokka_pair.*/gm)).toEqual([`mokka_pairs ${pairs.length}`, `mokka_pair_bytes ${bytes}`]);
});

test('an export after a trim is imported with the same pairs, and a resumed import stores nothing twice', async () => {
  await cluster.log.kv().delete('many/2098');
  await cluster.log.append('many/2099', 'no put');
  const [file, copy] = [join(temporaryFolder(), 'logs'), await newCluster()];
  writeFileSync(file, (await spawn(cluster.http, ['export'])).stdout);
  await spawn(copy.http, ['import', file]);
  const { index } = await copy.log.info();
  const progress = JSON.parse(readFileSync(`${file}.progress`, 'utf8')) as Progress;
  writeFileSync(`${file}.progress`, JSON.stringify({ ...progress, storedTo: 0, isComplete: false }));
  expect(await spawn(copy.http, ['import', file])).toMatchObject({ status: 0 });
  expect(await copy.log.info()).toMatchObject({ index });
  expect(await pairsOf(copy)).toEqual(await pairsOf(cluster));
});

test('an export of one key has only its pair, which an import from stdin puts', async () => {
  const copy = await newCluster();
  await spawn(copy.http, ['import', '-'], (await spawn(cluster.http, ['export', '--key', '..!'])).stdout);
  expect(await pairsOf(copy)).toEqual([['..!', '..!']]);
});

test.each([[[]], [['--all']]])(
  'a backup %j after a trim is restored with all pairs, which survive the next trim',
  async (options) => {
    const file = join(temporaryFolder(), 'backup');
    expect(await spawn(cluster.socket, ['backup', ...options, file])).toMatchObject({
      status: 0,
      stderr: '',
    });
    expect(readFileSync(file).toString('latin1', 8, 15)).toBe('\x00\x040.5.0');
    const copy = await newCluster(file);
    await copy.log.trim((await copy.log.append('event', 'later')).index);
    expect(await pairsOf(copy)).toEqual(await pairsOf(cluster));
    expect(await run(copy.socket, 'kv', 'get', '..!')).toBe(await run(cluster.socket, 'kv', 'get', '..!'));
  },
);
