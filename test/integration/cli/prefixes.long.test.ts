import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startNode, type EmbeddedNode, type LogEntry } from '../../../src';
import { all } from '../../support/all';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { logsIn } from '../../support/cluster/transferShell';
import { loneMember } from '../../support/embedded/startedNodes';
import { freePort } from '../../support/ports';
import { unless } from '../../support/processes/disturbances';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { runInProcess } from '../../support/processes/runInProcess';
import { StartedProgram } from '../../support/processes/StartedProgram';
import { temporaryFolder } from '../../support/temporaryFolder';
import { until } from '../../support/until';
import { startShell } from './RemoteShell';

/** Commands that take a prefix, and all commands with a token for some prefixes. */

const TOKENS = {
  admin: ['--scope', 'admin'],
  billing: ['--scope', 'read,append', '--prefix', 'billing/', '--prefix', 'tax/'],
  writer: ['--scope', 'append', '--prefix', 'billing/'],
};

let node: EmbeddedNode;
const envs: Partial<Record<keyof typeof TOKENS | 'socket', NodeJS.ProcessEnv>> = {};
type Way = keyof typeof envs;

beforeAll(async () => {
  const [{ options }, httpPort] = [await loneMember(), await freePort()];
  const env = { INDEX: '0', CLUSTER_CONFIG: options.clusterConfig, DATA_DIR: options.dataDir };
  envs.socket = { ...env, HTTP_PORT: String(httpPort) };
  for (const [name, words] of Object.entries(TOKENS)) {
    const { stdout } = await runInProcess(['token', 'create', ...words], { env });
    envs[name as Way] = { MOKKA_URL: `http://127.0.0.1:${httpPort}`, MOKKA_TOKEN: stdout };
  }
  node = await startNode({ ...options, httpPort, env: {}, logLevel: 'fatal' });
  await put('billing/a', 'secret/a', 'billing/b', 'secret/b');
});
afterAll(() => node.stop());

async function put(...keys: string[]): Promise<number> {
  const { last } = await node.log.appendMany(keys.map((key) => ({ key, value: 'v', kv: 'put' as const })));
  return last?.index ?? 0;
}

function inProcess(way: Way, line: string) {
  return runInProcess(line.split(' '), { env: envs[way] ?? {} });
}

function run(way: Way, line: string) {
  return startShell(envs[way] ?? {}, ...line.split(' ')).ended;
}

async function keysOf(prefix: string): Promise<string[]> {
  return (await all(node.log.kv(prefix).list())).map(({ key }) => key);
}

function fileOf(text: string): string {
  const path = join(temporaryFolder(), 'logs');
  writeFileSync(path, text);
  return path;
}

function linesOf(...keys: string[]): string {
  return keys.map((key) => JSON.stringify({ key, value: 'v', kv: 'put' })).join('\n');
}

describe('a token with prefixes', () => {
  test.each([
    ['info', /prefixes +"billing\/", "tax\/"/],
    ['status', /leader/],
    ['add_log tax/a 1', /tax\/a/],
    ['add_log_if_key 0 tax/b 1', /tax\/b/],
    ['get_log 1', /billing\/a/],
    ['get billing/a', /billing\/a/],
    ['history billing/a', /billing\/a/],
    ['tail --key billing/a', /billing\/a/],
    ['kv put tax/c 1', /tax\/c/],
    ['kv get billing/a', /billing\/a/],
    ['kv list billing/', /billing\/b/],
    ['kv delete tax/d', /tax\/d/],
    ['kv delete --yes --prefix tax/', /^1 pair /],
    ['transaction {"logs":[{"key":"tax/e","value":"1"}]}', /tax\/e/],
    ['hold tax/lock -- true', /^$/],
    ['export --key billing/a', /billing\/a/],
    ['export --prefix billing/ --from 1d', /billing\/a.*\n.*billing\/b/],
    ['export --pairs --prefix billing/', /billing\/a.*\n.*billing\/b/],
  ])('runs %s, while the last log is another’s', async (line, shown) => {
    await put('secret/last');
    const { status, stdout, stderr } = await run('billing', line);
    expect({ status, stdout, stderr }).toMatchObject({
      status: 0,
      stdout: expect.stringMatching(shown) as string,
    });
    expect(stdout + stderr).not.toContain('secret');
  });

  test('is told that kv delete of its prefix as a key deletes no other', async () => {
    for (const [key, notes] of [
      ['tax/', true],
      ['tax/*', true],
      ['tax/a', false],
    ] as const)
      expect((await run('billing', `kv delete ${key}`)).stderr.includes('use --prefix')).toBe(notes);
  });

  test.each([
    ['add_log other 1', ''],
    ['get_log 2', ''],
    ['get other', ''],
    ['history other', ''],
    ['list 1', 'use export --prefix P'],
    ['tail', 'use tail --key KEY'],
    ['tail --follow', 'use tail --key KEY'],
    ['tail --follow --from 1d', 'use tail --key KEY'],
    ['tail --follow --prefix bill', ''],
    ['tail --key other', ''],
    ['kv put other 1', ''],
    ['kv get other', ''],
    ['kv list', 'use kv list PREFIX'],
    ['kv delete other', ''],
    ['kv delete --yes --prefix bill', 'nothing was deleted'],
    ['transaction {"conditions":[{"key":"other","ifIndex":2}]}', ''],
    ['trim 1 --yes', 'token create --scope admin makes one'],
    ['hold other -- true', 'the command was not run'],
    ['export', 'add --prefix P'],
    ['export --pairs', 'add --prefix P'],
    ['export --pairs --prefix bill', 'nothing was exported'],
  ])('fails %s with FORBIDDEN, which names the prefixes', async (line, advice) => {
    const {
      status,
      stdout = '',
      stderr = '',
    } = await (/^(hold|export)/.test(line) ? run : inProcess)('billing', line);
    expect([status, stdout, stderr]).toEqual([
      1,
      '',
      expect.stringMatching(/^FORBIDDEN: .*"billing\/" or "tax\/"/),
    ]);
    expect(stderr).toContain(advice);
    expect(/; (use|add) /.test(stderr)).toBe(/^(use|add) /.test(advice));
    expect(stderr).not.toContain('secret');
  });

  test.each(['export', 'kv list', 'kv delete --prefix b'])(
    'gets the prefixes in the JSON of %s',
    async (line) => {
      const { stdout } = await run('billing', `${line} --json`);
      expect(JSON.parse(stdout)).toMatchObject({
        error: { code: 'FORBIDDEN', prefixes: ['billing/', 'tax/'] },
      });
    },
  );

  test('imports nothing of a file with another key, and leaves no progress that would refuse the mended file', async () => {
    const file = fileOf(linesOf('tax/in/1', 'other/tax/'));
    expect((await run('billing', `import ${file}`)).stderr).toMatch(
      /^FORBIDDEN: line 2 .*"tax\/"; this run has stored nothing/,
    );
    expect([await keysOf('tax/in/'), existsSync(`${file}.progress`)]).toEqual([[], false]);
    writeFileSync(file, linesOf('tax/in/1', 'tax/in/2'));
    expect(await run('billing', `import ${file}`)).toMatchObject({ status: 0 });
    expect(await keysOf('tax/in/')).toEqual(['1', '2']);
  });

  test('continues an import whose other keys are stored, and stores no line twice', async () => {
    const file = fileOf(linesOf('other', 'tax/again'));
    await run('admin', `import ${file}`);
    const progress = JSON.parse(readFileSync(`${file}.progress`, 'utf8')) as object;
    writeFileSync(`${file}.progress`, JSON.stringify({ ...progress, storedTo: 0, isComplete: false }));
    expect((await run('billing', `import ${file}`)).stderr).toMatch(/^FORBIDDEN: line 1 of /);
    writeFileSync(`${file}.progress`, JSON.stringify({ ...progress, storedTo: 1, isComplete: false }));
    expect(await run('billing', `import ${file}`)).toMatchObject({ status: 0 });
    expect((await node.log.history('tax/again')).logs).toHaveLength(1);
  });

  test('and only append stores no line from another key on, and a wider token finishes that import', async () => {
    const file = fileOf(linesOf('billing/w/1', 'other/w', 'billing/w/2'));
    expect((await run('writer', `import ${file}`)).stderr).toMatch(/^FORBIDDEN: .*"billing\/"/);
    expect(await keysOf('billing/w/')).not.toContain('2');
    expect(await run('admin', `import ${file}`)).toMatchObject({ status: 0 });
    expect((await node.log.history('billing/w/1')).logs).toHaveLength(1);
  });
});

describe.each(['socket', 'billing'] as const)('a shell, by %s,', (way) => {
  test('deletes more than a page by prefix, only with --yes, and after a trim', async () => {
    await node.log.kv().put('tax/old/lock', '', { ttlMs: 3_600_000 });
    await node.log.trim(
      await put('tax/older', ...Array.from({ length: 1100 }, (_, at) => `tax/old/${at}\n`)),
    );
    expect(await run(way, 'kv delete --prefix tax/old/')).toMatchObject({
      status: 2,
      stderr: expect.stringMatching(/would delete 1,101 pairs[^]*locks[^]*--yes/) as string,
    });
    const { stdout, stderr } = await run(way, `kv delete --yes --json --base64 --prefix ${btoa('tax/old/')}`);
    expect([JSON.parse(stdout), stderr]).toMatchObject([
      { command: 'kv delete', result: { deleted: 1101, kept: 0 } },
      '',
    ]);
    expect(await keysOf('tax/old')).toEqual(['er']);
  });

  test('writes a pair with --identity only in that cluster', async () => {
    for (const line of ['kv put tax/id 1', 'kv delete tax/id', 'kv delete --yes --prefix tax/id']) {
      expect(await inProcess(way, `${line} --identity ${'0'.repeat(32)}`)).toMatchObject({ status: 17 });
      expect(await inProcess(way, `${line} --identity ${await node.log.clusterIdentity()}`)).toMatchObject({
        status: 0,
      });
    }
  });

  test.each(['', 'from'])('follows a prefix from the end, or from an index: %j', async (from) => {
    const index = await put('tax/f/early');
    const [stop, keys] = [new AbortController(), new Set<string>()];
    const tail = runInProcess(
      ['tail', '--follow', '--json', '--prefix=tax/f/', ...(from ? [`--from=${index}`] : [])],
      {
        env: envs[way] ?? {},
        out: (line) => keys.add((JSON.parse(line) as LogEntry).log.key),
        catchSignals: () => stop.signal,
      },
    );
    await until(SERVES_WITHIN_MS, 'a new log is shown', async () => {
      await put('tax/other', 'tax/f/new');
      return keys.has('tax/f/new') || undefined;
    });
    stop.abort();
    expect([await tail, [...keys]]).toEqual([{ status: 0 }, [...(from ? ['tax/f/early'] : []), 'tax/f/new']]);
  });
});

test('kv delete -- --prefix deletes that key', async () => {
  await put('--prefix', '--prefix2');
  await inProcess('socket', 'kv delete -- --prefix');
  expect(await keysOf('--')).toEqual(['prefix2']);
});

test('an export of pairs has only their present values, and an import puts each once with its time', async () => {
  await node.log.trim(await put('tax/x/trimmed', 'tax/x/gone', 'tax/x/new'));
  const pairs = node.log.kv('tax/x/');
  await pairs.delete('gone');
  await pairs.put('new', 'w', { ttlMs: 3_600_000 });
  const { index } = await node.log.append('tax/x/plain', '');
  const { stdout, stderr } = await run('billing', 'export --pairs --prefix tax/x/');
  expect(stderr).toMatch(`2 pairs exported, as of log ${index}`);
  expect(
    logsIn((await run('billing', 'export --prefix tax/x/')).stdout).map(([key]) => key.slice(6)),
  ).toEqual(['trimmed', 'gone', 'new', 'plain']);
  await run('billing', `import ${fileOf(stdout)}`);
  expect((await node.log.entries({ from: index + 1 })).logs).toMatchObject([
    {
      kv: 'put',
      log: { key: 'tax/x/new', value: { value: 'w' } },
      ttlMs: expect.closeTo(3_600_000, -6) as number,
    },
    { kv: 'put', log: { key: 'tax/x/trimmed' } },
  ]);
});

const withScript = unless(
  spawnSync('script', ['--version']).status === 0
    ? null
    : 'a question at a terminal, since util-linux’s script is not installed',
);

withScript('at a terminal, a delete by prefix asks, and deletes after y but not after Ctrl-C', async () => {
  await put('asked/1');
  const line = `'${process.execPath}' '${MOKKA_CLUSTER[0]}' kv delete --prefix asked/`;
  for (const [typed, left] of [
    ['\x03', ['1']],
    ['y\n', []],
  ] as const) {
    const env = { ...process.env, ...envs.socket };
    const { child, ended } = new StartedProgram(['script', '-qec', `exec ${line}`, '/dev/null'], {
      env,
      input: true,
    });
    let shown = '';
    child.stdout?.on('data', (text) => (shown += String(text)));
    await until(SERVES_WITHIN_MS, 'the question', () => shown.includes('[y/N]') || undefined);
    child.stdin?.write(typed);
    expect([(await ended).status, await keysOf('asked/')]).toEqual([2 * left.length, left]);
  }
});
