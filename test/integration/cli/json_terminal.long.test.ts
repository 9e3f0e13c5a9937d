import { spawnSync } from 'node:child_process';
import { MOKKA_CLUSTER, NODE } from '../../support/processes/programs';
import { runToEnd } from '../../support/processes/StartedProgram';
import { Cluster } from '../../support/cluster/Cluster';
import { unless } from '../../support/processes/disturbances';

const withScript = unless(
  spawnSync('script', ['--version']).status === 0
    ? null
    : 'JSON at a terminal, since util-linux’s script is not installed',
);

const RAW = 'a\u009b2J\u202eb';
const ESCAPED = String.raw`a\u009b2J\u202eb`;

let cluster: Cluster;
beforeAll(async () => (cluster = await Cluster.started()));
afterAll(() => cluster.end());

async function expectEscapedOnlyAtTerminal(line: string): Promise<void> {
  const env = {
    ...process.env,
    DATA_DIR: cluster.dataDirectory,
    START_PORT: String(cluster.startPort),
    INDEX: '0',
  };
  const { stdout: shown } = await runToEnd(['script', '-qec', line, '/dev/null'], { env });
  expect(shown).toContain(ESCAPED);
  expect(shown).not.toContain(RAW);
  expect((await runToEnd(['sh', '-c', line], { env })).stdout).toContain(RAW);
}

withScript('JSON has hidden characters escaped at a terminal, and raw in a pipe', async () => {
  await cluster.node(0).addLog('key', RAW);
  for (const words of ['export', 'get key --json', `export --json --url ${RAW}`])
    await expectEscapedOnlyAtTerminal(`'${process.execPath}' '${MOKKA_CLUSTER[0]}' ${words}`);
  await cluster.node(0).kill();
  await expectEscapedOnlyAtTerminal(`printf 'get_log 1\\nexit\\n' | '${process.execPath}' '${NODE[0]}'`);
});
