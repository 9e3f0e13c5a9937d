import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { connect, type NewLog } from '../../src/client';
import { HTTP_PORT_OFFSET, TOKENS_FILE_NAME } from '../../src/config/httpConfig';
import { CALM, Cluster } from '../support/cluster/Cluster';
import { logsIn } from '../support/cluster/transferShell';
import { MOKKA_CLUSTER } from '../support/processes/programs';
import { runToEnd } from '../support/processes/StartedProgram';
import { foundersOf, readJson, sample, unpack } from './samples';

/** Imports, an export and a backup of release 0.4.0, with today's nodes and command line. */

const { token, retries, directories, backup } = readJson('manifest.json', '0.4.0') as {
  token: string;
  retries: (NewLog & { index: number; hash: string })[];
  directories: { lastLog: number; lastLogHash: string };
  backup: { lastLog: number };
};
const MEMBERS = [0, 1, 2];

let cluster: Cluster;
beforeEach(async () => (cluster = await Cluster.createWithOwnKeys({}, CALM, foundersOf('0.4.0'))));
afterEach(() => cluster.end());

async function run(words: string[], env: NodeJS.ProcessEnv): Promise<string> {
  const ending = await runToEnd([process.execPath, ...MOKKA_CLUSTER, ...words], { env });
  expect(ending).toMatchObject({ status: 0 });
  return ending.stdout;
}

function copied(name: string): string {
  const path = join(cluster.dataDirectory, name.replace(/\.gz$/, ''));
  if (name.endsWith('.gz')) writeFileSync(path, gunzipSync(readFileSync(sample(name, '0.4.0'))));
  else copyFileSync(sample(name, '0.4.0'), path);
  return path;
}

test('an interrupted import of 0.4.0 continues, and no earlier line or named append is stored again', async () => {
  unpack('importing-killed.tar.gz', cluster.dataDirectory, '0.4.0');
  const tokens = readFileSync(sample('cluster/tokens.json', '0.4.0'));
  writeFileSync(join(cluster.configDirectory, TOKENS_FILE_NAME), tokens, { mode: 0o600 });
  const port = cluster.startPort + HTTP_PORT_OFFSET;
  for (const index of MEMBERS) cluster.start(index, { HTTP_PORT: String(port + index) });
  await cluster.leader();
  expect(await cluster.converged()).toEqual({ index: directories.lastLog, hash: directories.lastLogHash });

  const env = { ...process.env, MOKKA_URL: `http://127.0.0.1:${port}`, MOKKA_TOKEN: token };
  const log = connect({ endpoints: env.MOKKA_URL, token });
  for (const { key, value, index, hash, ...name } of retries)
    expect(await log.append(key, value, name)).toMatchObject({ index, hash });
  ['small.ndjson.progress', 'large.ndjson.progress'].forEach(copied);
  const [large, exported] = [copied('large.ndjson.gz'), copied('export.ndjson')];
  for (const file of [copied('small.ndjson'), large, exported]) await run(['import', file], env);

  const first = readFileSync(exported, 'utf8');
  expect(await run(['export', '--to', '10'], env)).toBe(first);
  const lines = readFileSync(large, 'utf8').trimEnd().split('\n');
  const given = lines.map((line) => JSON.parse(line) as NewLog).map(({ key, value }) => [key, value]);
  expect(logsIn(await run(['export', '--from', '11'], env))).toEqual([...given, ...logsIn(first)]);
});

test('a backup --all of 0.4.0 is restored with its uncommitted logs', async () => {
  const file = copied('all.backup.gz');
  for (const index of MEMBERS) await run(['restore', '--same-cluster', file], cluster.environmentOf(index));
  cluster.startAll();
  await cluster.leader();
  expect(await cluster.converged()).toMatchObject({ index: backup.lastLog });
  expect(await cluster.node(0).getLog(directories.lastLog)).toMatchObject({ hash: directories.lastLogHash });
});
