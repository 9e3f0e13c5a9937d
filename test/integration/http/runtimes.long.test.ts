import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { runToEnd } from '../../support/processes/StartedProgram';
import { servedNode } from '../../support/embedded/servedNode';
import { fake, stopFakes } from '../../support/fakes/clientFixture';
import { entry, respond } from '../../support/fakes/FakeNode';
import { unless } from '../../support/processes/disturbances';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { freeStartPort } from '../../support/ports';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';

/** The client in other runtimes, each of which reports a lost connection in its own way. */

const RUNTIMES = [
  { name: 'Node.js', command: [process.execPath, 'main.mjs'] },
  { name: 'Bun', command: ['bun', 'main.mjs'] },
  { name: 'Deno', command: ['deno', 'run', '--allow-net=127.0.0.1', 'main.mjs'] },
  { name: 'workerd', command: ['workerd', 'test', 'worker.capnp'] },
];

const WORKER = `using Workerd = import "/workerd/workerd.capnp";
const config :Workerd.Config = (services = [
  (name = "main", worker = (modules = [(name = "main", esModule = embed "program.mjs")],
    compatibilityDate = "2025-10-01", compatibilityFlags = ["nodejs_compat"])),
  (name = "internet", network = (allow = ["127.0.0.1/32"])),
]);`;

const folder = temporaryFolder();
writeFileSync(join(folder, 'worker.capnp'), WORKER);
writeFileSync(join(folder, 'main.mjs'), `import program from './program.mjs'; await program.test();`);
afterEach(stopFakes);

/** Bundles a program with the client, runs it, and returns its output. */
async function outputOf(command: string[], contents: string): Promise<string> {
  const outfile = join(folder, 'program.mjs');
  buildSync({ stdin: { contents, resolveDir: REPOSITORY }, bundle: true, format: 'esm', outfile });
  const env = { PATH: process.env['PATH'], HOME: folder, DENO_NO_UPDATE_CHECK: '1' };
  const { stdout, stderr } = await runToEnd(command, { cwd: folder, env });
  return stdout + stderr;
}

for (const { name, command } of RUNTIMES) {
  const isInstalled = spawnSync(command[0] ?? '', ['--version']).status === 0;
  const inRuntime = unless(isInstalled ? null : `${name} is not installed`);
  inRuntime(`in ${name}, an append whose node dies before it answers ends with UNKNOWN_OUTCOME`, async () => {
    const node = await fake((_, answer, body) =>
      body.includes('lost') ? node.stop() : respond(answer, 201, entry(1)),
    );
    const contents = `import { connect } from './dist/client';
        export default { async test() {
          const log = connect({ endpoints: '${node.url}', token: 'secret' });
          // Some runtimes repeat a request only if its connection was used before.
          for (let count = 0; count < 10; count++) await log.append('key', 'answered');
          const { index } = await log.append('key', 'answered');
          const { code } = await log.append('key', 'lost', { deadline: 3000 }).catch((error) => error);
          console.log('result: ' + index + ' ' + code);
        } };`;
    expect(await outputOf(command, contents)).toContain('result: 1 UNKNOWN_OUTCOME');
  });

  inRuntime(
    `in ${name}, a transaction is stored after so many conflicts that its writes are traced`,
    async () => {
      const node = await servedNode();
      const contents = `import { connect } from './dist/client';
      export default { async test() {
        const log = connect({ endpoints: '${node.url}', token: '${node.token}' });
        let runs = 0;
        const { logs } = await log.transaction(async (tx) => {
          await tx.kv().get('key');
          if (++runs < 8) await log.kv().put('key', '', { idempotencyKey: 'run-' + runs });
          tx.append('done', '');
        });
        console.log('result: ' + runs + ' ' + logs[0].log.key);
        await log.close();
      } };`;
      expect(await outputOf(command, contents).finally(() => node.stop())).toContain('result: 8 done');
    },
  );
}

for (const [name, program, ...options] of [
  ['Bun', 'bun'],
  ['Deno', 'deno', 'run', '-A', '--unstable-detect-cjs'],
] as const)
  unless(spawnSync(program, ['--version']).status === 0 ? null : `${name} is not installed`)(
    `in ${name}, a node that cannot start says that it needs Node.js`,
    async () => {
      const node = { INDEX: '0', START_PORT: String(await freeStartPort()), HTTP_PORT: 'off' };
      const env = { PATH: process.env['PATH'], HOME: folder, DENO_NO_UPDATE_CHECK: '1', ...node };
      const { stderr } = await runToEnd([program, ...options, ...MOKKA_CLUSTER, 'node'], {
        cwd: folder,
        env,
      });
      expect(stderr).toContain(`this is ${name}, but a node and its tools need Node.js`);
    },
  );
