import { existsSync, readFileSync } from 'node:fs';
import type { Progress } from '../../../src/cli/transfer/ProgressFile';
import { IMPORT_PART_LOGS_MAX } from '../../../src/cli/transfer/FileImport';
import { REMEMBERED_PUSHES_MAX } from '../../../src/limits/log';
import type { StartedProgram } from '../../support/processes/StartedProgram';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { until } from '../../support/until';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { clientOf, fileOf, logsIn, start } from '../../support/cluster/transferShell';

/** Import and export with real nodes, each with a cluster of its own. */

let http: HttpCluster;
const started: StartedProgram[] = [];

afterEach(async () => {
  for (const { child } of started.splice(0)) child.kill('SIGKILL');
  await http.cluster.end();
});

function run(args: readonly string[], env?: NodeJS.ProcessEnv): StartedProgram {
  const program = start(http, args, env);
  started.push(program);
  return program;
}

const linesOf = (count: number): string =>
  Array.from({ length: count }, (_, at) => `{"key":"k","value":${at}}\n`).join('');

/** Waits until an import has begun to send the lines after this one, and a node has some of them. */
async function sendsAfter(file: string, line: number): Promise<void> {
  const path = `${file}.progress`;
  const lastIndex = async (): Promise<number> =>
    Math.max(...(await http.cluster.infos()).map(({ index }) => index));
  await until(5 * SERVES_WITHIN_MS, `the lines after ${line} are sent`, () =>
    existsSync(path) && (JSON.parse(readFileSync(path, 'utf8')) as Progress).sentTo > line ? true : undefined,
  );
  await until(SERVES_WITHIN_MS, 'a node has them', async () =>
    (await lastIndex()) > line ? true : undefined,
  );
}

/** The export has these lines once and in order, among other logs. */
async function expectOnce(count: number): Promise<void> {
  const { status, stdout } = await run(['export']).ended;
  const values = logsIn(stdout).flatMap(([, value]) => (value === 'other' ? [] : [Number(value)]));
  expect([status, values.length, values.findIndex((value, at) => value !== at)]).toEqual([0, count, -1]);
}

test('an import stores each line once after kill -9 of it and of all nodes, and more logs of its key than a leader remembers', async () => {
  http = await HttpCluster.started();
  const { cluster } = http;
  const count = 2 * IMPORT_PART_LOGS_MAX + 100;
  const file = fileOf(http, 'logs', linesOf(count));
  const first = run(['import', file]);
  await sendsAfter(file, IMPORT_PART_LOGS_MAX);
  first.child.kill('SIGKILL');
  await Promise.all([first.ended, ...cluster.running.map((node) => node.kill())]);
  cluster.startAll();
  await clientOf(http).appendMany(
    Array.from({ length: REMEMBERED_PUSHES_MAX + 1 }, () => ({ key: 'k', value: 'other' })),
  );
  expect(await run(['import', file]).ended).toMatchObject({ status: 0 });
  await expectOnce(count);
});

test('two imports of one file store each line once, after Ctrl-C of an earlier one and through kill -9 of the leader', async () => {
  http = await HttpCluster.started();
  const { cluster } = http;
  const count = 2 * IMPORT_PART_LOGS_MAX + 100;
  const file = fileOf(http, 'logs', linesOf(count));
  await clientOf(http).append('k', 'other');
  await cluster.converged();
  // Without a majority the import cannot end before the signal.
  await Promise.all([1, 2].map((node) => cluster.node(node).kill()));
  const first = run(['import', file]);
  await until(SERVES_WITHIN_MS, 'the import has begun', () =>
    existsSync(`${file}.progress`) ? true : undefined,
  );
  first.child.kill('SIGINT');
  expect(await first.ended).toMatchObject({
    status: 5,
    stderr: expect.stringMatching(/^UNKNOWN_OUTCOME: .* SIGINT; .* the same command continues/) as unknown,
  });
  for (const node of [1, 2]) cluster.start(node);
  await cluster.leader();
  const both = [run(['import', file]), run(['import', file])];
  await sendsAfter(file, IMPORT_PART_LOGS_MAX);
  await (await cluster.leader()).kill();
  expect(await Promise.all(both.map(({ ended }) => ended))).toMatchObject([{ status: 0 }, { status: 0 }]);
  await expectOnce(count);
});

test('with keys of their own the nodes are found, no token is needed, and stdin, trims and a closed stdout are handled', async () => {
  http = await HttpCluster.calm();
  expect(await run(['export']).ended).toMatchObject({ status: 0, stderr: '' });
  // A script of 0.8.0 had to give a token.
  const token = ['--token-file', fileOf(http, 'my-token', http.token)];

  // Its stdin stays open.
  const piped = run(['import', '-', ...token]);
  piped.child.stdin?.write(`${linesOf(5000)}bad\n${linesOf(1)}`);
  expect(await piped.ended).toMatchObject({
    status: 2,
    stderr: expect.stringMatching(
      /line 5001 of stdin: .*; the first 5,000 logs are stored, and no later one is\n$/,
    ) as unknown,
  });

  const closed = run(['export', ...token]);
  closed.child.stdout?.destroy();
  expect(await closed.ended).toMatchObject({ status: 0, stderr: '' });

  await clientOf(http).trim(4998);
  await until(SERVES_WITHIN_MS, 'all nodes have trimmed', async () =>
    (await http.cluster.infos()).every(({ floor }) => floor === 4998) ? true : undefined,
  );
  const rest = await run(['export', ...token]).ended;
  expect([rest.status, rest.stderr, logsIn(rest.stdout).length]).toEqual([
    0,
    'the logs up to 4998 are trimmed: the export has the later logs, and any pairs that were put before\n',
    2,
  ]);
  expect(await run(['export', '--from', '1', ...token]).ended).toMatchObject({ status: 15, stdout: '' });

  await Promise.all(http.cluster.running.map((node) => node.kill()));
  expect(await run(['export', ...token]).ended).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('no node runs on') as unknown,
  });
});
