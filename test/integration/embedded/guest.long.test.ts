/** Programs with `startNode`, each in its own process. They import the built package. */
import { readdirSync } from 'node:fs';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { loneMember } from '../../support/embedded/startedNodes';
import { section } from '../../support/pages';
import { freePort, freeStartPort } from '../../support/ports';
import { runToEnd, StartedProgram } from '../../support/processes/StartedProgram';
import { temporaryFolder } from '../../support/temporaryFolder';
import { until } from '../../support/until';

const running: StartedProgram[] = [];
afterEach(() => running.splice(0).forEach(({ child }) => child.kill('SIGKILL')));

function run(code: string, env: NodeJS.ProcessEnv = {}): StartedProgram {
  const command = [process.execPath, '--input-type=module', '-e', code];
  const program = new StartedProgram(command, { env: { ...process.env, ...env }, input: true });
  running.push(program);
  return program;
}

async function prints(program: StartedProgram, text: string): Promise<void> {
  await until(
    SERVES_WITHIN_MS,
    text,
    () => program.stdout.includes(text) || undefined,
    () => program.printed,
  );
}

test.each(['in memory', 'on disk'])(
  'a node %s changes nothing in its process but a flag of V8, and leaves nothing',
  async (kind) => {
    const options =
      kind === 'in memory'
        ? { memory: true }
        : { ...(await loneMember()).options, httpPort: await freePort() };
    const folder = temporaryFolder();
    const program = run(`
    import assert from 'node:assert/strict';
    import { createHook } from 'node:async_hooks';
    import { cachedDataVersionTag, setFlagsFromString } from 'node:v8';
    setFlagsFromString('--no-turbo-fast-api-calls');
    const settings = () => ({
      listeners: [process, process.stdin, process.stdout, process.stderr].map((each) => each.eventNames().map((name) => [name, each.listenerCount(name)])),
      flagsOfV8: cachedDataVersionTag(),
      poolSize: Buffer.poolSize,
      env: { ...process.env },
    });
    const before = settings();
    const { startNode } = await import('mokka-cluster');
    process.chdir(${JSON.stringify(folder)});
    const made = [];
    createHook({ init: (id, type, trigger, resource) => made.push({ type, resource }) }).enable();
    const node = await startNode(${JSON.stringify(options)});
    await node.log.append('a', '1');
    await node.log.follow().next();
    assert.deepEqual(settings(), before);
    await node.stop();
    const timers = made.filter(({ type, resource }) => type === 'Timeout' && !resource._destroyed);
    assert.deepEqual(timers.map(({ resource }) => resource._idleTimeout), []);
    assert.deepEqual(made.filter(({ type }) => ${kind === 'in memory' ? '/WORKER|TCP|PIPE/' : '/WORKER/'}.test(type)), []);`);
    expect(await program.ended).toMatchObject({ status: 0, stdout: '', stderr: '' });
    expect(readdirSync(folder)).toEqual([]);
  },
);

test('after a failed sync the program that handles closed goes on, and can start its node again', async () => {
  const program = run(`
    import fs from 'node:fs';
    import { startNode } from 'mokka-cluster';
    const options = ${JSON.stringify((await loneMember()).options)};
    const node = await startNode(options);
    node.closed.catch(() => {});
    await node.log.append('a', 'kept');
    const { fdatasyncSync } = fs;
    fs.fdatasyncSync = () => { throw Object.assign(new Error('EIO: i/o error'), { code: 'EIO' }); };
    await node.log.append('b', '').catch(() => console.log('failed'));
    process.once('beforeExit', async () => {
      fs.fdatasyncSync = fdatasyncSync;
      const { log, stop } = await startNode(options);
      console.log((await log.latest('a')).log.value.value);
      await stop();
    });`);
  expect(await program.ended).toMatchObject({ status: 0, stdout: 'failed\nkept\n' });
  expect(program.stderr).toMatch(/"event":"failed".*STORE_FAILED/);
});

test('a closed stderr does not end the program', async () => {
  const program = run(`
    import { startNode } from 'mokka-cluster';
    const { log, stop } = await startNode({ ...${JSON.stringify((await loneMember()).options)}, logLevel: 'trace' });
    console.log((await log.append('a', '1')).index);
    await stop();`);
  program.child.stderr?.destroy();
  expect(await program.ended).toMatchObject({ status: 0, stdout: '1\n' });
});

test('the first program of docs/library.md runs as three members, survives kill -9, and stops on SIGTERM', async () => {
  const code = /```ts\n([^]*?)```/.exec(section('docs/library.md', 'Run a node'))?.[1] ?? '';
  const env = { START_PORT: String(await freeStartPort()), DATA_DIR: temporaryFolder() };
  const startAll = () => ['0', '1', '2'].map((INDEX) => run(code, { ...env, INDEX }));
  const first = startAll();
  for (const member of first) await prints(member, '3 greeting hello');
  for (const { child } of first) child.kill('SIGKILL');
  for (const { ended } of first) await ended;
  const second = startAll();
  for (const member of second) await prints(member, '6 greeting hello');
  const command = [process.execPath, 'dist/bin/mokkaCluster.js', 'add_log', 'color', 'blue'];
  expect(await runToEnd(command, { env: { ...process.env, ...env } })).toMatchObject({ status: 0 });
  for (const member of second) await prints(member, '7 color blue');
  for (const { child, ended } of second) {
    child.kill('SIGTERM');
    expect(await ended).toMatchObject({ status: 0 });
  }
});
