import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { LIBRARY } from '../../support/processes/programs';
import { runToEnd } from '../../support/processes/StartedProgram';
import { freeStartPort } from '../../support/ports';
import { temporaryFolder } from '../../support/temporaryFolder';

/** The library in one minified file of another program, with no node_modules and none of its own files around it. */

/** Runs a node with metrics and HTTP, and prints what three routes answer. */
const NODE_PROGRAM = `
const { NodeMetrics, openHttp, openStore, readConfig, TCPMokka } = require(${JSON.stringify(LIBRARY)});
async function main() {
  const config = readConfig(process.env);
  const { address, heartbeat, electionTimeout, dataDirectory, keys } = config;
  const members = config.members.map((member) => member.address);
  const logger = { trace() {}, debug() {}, info() {}, warn() {}, error() {} };
  const store = await openStore(config);
  const secrets = { privateKey: keys.votingKey, secretKey: keys.secretKey };
  const node = new TCPMokka({ address, members, heartbeat, electionTimeout, logger, store, ...secrets });
  for (const member of members) node.nodeApi.join(member);
  node.connect();
  const http = await openHttp(node, config.http, { metrics: new NodeMetrics(node, { dataDirectory }) });
  const answers = {};
  for (const path of ['/metrics', '/openapi.json', '/']) {
    const answer = await fetch(http.address + path, { headers: { authorization: 'Bearer ' + http.token } });
    answers[path] = { status: answer.status, text: await answer.text() };
  }
  process.stdout.write(JSON.stringify(answers), () => process.exit(0));
}
main();`;

/** Runs the thread of watchedStore during a write that never ends, with limits of a few ms. */
const HANGING_PROGRAM = `
const { HANG_LOOP } = require(${JSON.stringify(join(dirname(LIBRARY), 'storage', 'watch', 'hangLoop.js'))});
const [calls, lateAppends, reported, answers] = [1, 0, 0, 0].map((count) => Int32Array.of(count));
const workerData = { calls, lateAppends, reported, answers, directory: 'data', pid: process.pid, pollMs: 1, slowMs: 2, hungMs: 5 };
new (require('node:worker_threads').Worker)(HANG_LOOP, { eval: true, workerData });`;

/** An ES module needs this code to run bundled CommonJS packages. */
const WITH_REQUIRE = `--banner:js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);`;

const ESBUILD = join(dirname(require.resolve('esbuild/package.json')), '..', '.bin', 'esbuild');

let home: string;
beforeEach(() => (home = temporaryFolder()));

async function bundle(program: string, format: 'cjs' | 'esm'): Promise<string> {
  const source = join(home, 'program.cjs');
  const made = join(home, 'out', format === 'cjs' ? 'program.cjs' : 'program.mjs');
  mkdirSync(dirname(made));
  writeFileSync(source, program);
  const options = ['--bundle', '--minify', '--platform=node', `--format=${format}`, `--outfile=${made}`];
  const built = await runToEnd([ESBUILD, source, ...options, ...(format === 'esm' ? [WITH_REQUIRE] : [])]);
  expect(built).toMatchObject({ status: 0 });
  return made;
}

test.each(['cjs', 'esm'] as const)(
  'a node in a bundle of format %s serves metrics and its OpenAPI document, and says that it lacks the page',
  async (format) => {
    const made = await bundle(NODE_PROGRAM, format);
    const env = { INDEX: '0', START_PORT: String(await freeStartPort()), DATA_DIR: join(home, 'data') };
    const ended = await runToEnd([process.execPath, made], { cwd: home, env });
    expect(ended).toMatchObject({ status: 0 });
    const containing = (text: string): unknown => expect.stringContaining(text);
    expect(JSON.parse(ended.stdout)).toEqual({
      '/metrics': { status: 200, text: containing('mokka_build_info{version="unknown"') },
      '/openapi.json': { status: 200, text: containing('"version":"unknown"') },
      '/': { status: 404, text: containing('the files of the page are missing') },
    });
  },
);

test('startNode in a bundle asks for a logger, and works with one', async () => {
  const program = `
    const { startNode } = require(${JSON.stringify(LIBRARY)});
    startNode({ memory: true }).catch(async ({ code }) => {
      const logger = { trace() {}, debug() {}, info() {}, warn() {}, error() {} };
      const { log, stop } = await startNode({ memory: true, logger });
      console.log(code, (await log.append('a', '').finally(stop)).index);
    });`;
  const ended = await runToEnd([process.execPath, await bundle(program, 'esm')]);
  expect(ended).toMatchObject({ status: 0, stdout: 'BAD_CONFIG 1\n' });
});

test('a process in a minified bundle still ends when its disk hangs', async () => {
  const ended = await runToEnd([process.execPath, await bundle(HANGING_PROGRAM, 'cjs')]);
  expect(ended.stderr).toContain('STORE_FAILED: cannot write to data');
  expect(ended.signal).toBe('SIGKILL');
});
