import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { TestServer } from '../../support/fakes/FakeHttpNode';
import { freePort } from '../../support/ports';
import { withLinuxFile } from '../../support/processes/linuxOnly';
import { childOf, isAlive } from '../../support/processes/linuxProcesses';
import { BY_SWC } from '../../support/processes/programs';
import type { StartedProgram } from '../../support/processes/StartedProgram';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';
import { until } from '../../support/until';
import { startShell } from './RemoteShell';

/** A held name hangs for 300 s, and keeps its process alive. */
const BEFORE_IT_ANSWERS_MS = 120_000;
const WAIT_MS = 60_000;

let http: TestServer;
let shell: StartedProgram | undefined;
beforeAll(async () => {
  const port = await freePort();
  http = await TestServer.open({ port, origins: [`http://well.test:${port}`] });
  http.node.add('color', 'blue');
});
afterEach(() => shell?.child.kill('SIGKILL'));
afterAll(() => http.close());

/** The first name of --url hangs. */
function start(...words: string[]): StartedProgram {
  const held = join(temporaryFolder(), 'held.json');
  writeFileSync(held, '["hangs.test"]');
  const urls = ['hangs.test', 'well.test'].map((name) => http.server.address.replace('127.0.0.1', name));
  const preloads = [BY_SWC[1], join(REPOSITORY, 'test/support/cluster/heldNames.ts')];
  const NODE_OPTIONS = preloads.map((file) => `--require ${JSON.stringify(file)}`).join(' ');
  shell = startShell(
    { NODE_OPTIONS, HELD_NAMES: held, MOKKA_TOKEN: 'token-of-read' },
    '--url',
    urls.join(),
    ...words,
  );
  return shell;
}

test(
  'a command ends with its usual status while a name of --url still hangs',
  async () => {
    expect(await start('get_log', '2').ended).toMatchObject({ status: 3, signal: null });
  },
  BEFORE_IT_ANSWERS_MS,
);

withLinuxFile('/proc/self/stat', 'the children of a command')(
  'tail --follow ends at SIGTERM while a name of --url hangs, and leaves no process',
  async () => {
    const tail = start('tail', '--follow');
    await until(WAIT_MS, 'the first log', () => tail.stdout.includes('blue') || undefined);
    const child = childOf(tail.child.pid ?? 0);
    tail.child.kill('SIGTERM');
    expect(await tail.ended).toMatchObject({ status: 0, stderr: '' });
    await until(WAIT_MS, 'the end of its child', () => child === null || !isAlive(child) || undefined);
  },
  BEFORE_IT_ANSWERS_MS,
);
