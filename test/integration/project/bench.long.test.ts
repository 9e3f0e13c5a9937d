import { spawnSync } from 'node:child_process';
import { chmodSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { serverPath } from '../../../scripts/bench/peers/installed';
import { runningProcesses } from '../../../scripts/transcripts/processes';
import { unless, whyNoTrace } from '../../support/processes/disturbances';
import { until } from '../../support/until';
import { BY_TS_NODE, QUICK_START } from '../../support/processes/programs';
import { StartedProgram, type Ending } from '../../support/processes/StartedProgram';
import { temporaryFolder } from '../../support/temporaryFolder';

/** A run of a second or two, on a busy machine, ms. */
const RUN_MS_MAX = 120_000;

const runs = new Set<StartedProgram>();
let directory: string;

beforeEach(() => {
  directory = temporaryFolder();
});

afterEach(() => {
  for (const run of runs) run.child.kill('SIGTERM');
});

function startBench(...args: string[]): StartedProgram {
  const command = [process.execPath, ...BY_TS_NODE, 'scripts/bench.ts', '--dir', directory, ...args];
  const env = { ...process.env, NODE_OPTIONS: `--require ${JSON.stringify(QUICK_START)}` };
  const run = new StartedProgram(command, { env });
  runs.add(run);
  void run.ended.then(() => runs.delete(run));
  return run;
}

function bench(...args: string[]): Promise<Ending> {
  return startBench(...args).ended;
}

function rowsOf(stdout: string): Record<string, unknown>[] {
  return stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Record<string, unknown>);
}

/** The processes that were started by a process and run. */
function childrenOf(pid: number | undefined): number[] {
  return runningProcesses().flatMap((child) => (child.parent === pid ? [child.pid] : []));
}

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}

const TINY = ['--inflight', '8', '--seconds', '0.5', '--warmup', '0.1', '--json'];

/** Enough for the rows beside those of peers, and faster to start than three nodes. */
const ONE_NODE_ONCE = ['--size', '1', '--rounds', '1'];

/** What a bench says that it could not do. */
const errorsIn = (stderr: string): string[] => stderr.split('\n').filter((line) => line.includes('bench:'));

describe('npm run bench', () => {
  test('measures the shipped client without options, and says how to install each missing peer', async () => {
    const plot = path.join(directory, 'plot.svg');
    const none = path.join(directory, 'none');
    const { status, stdout, stderr } = await bench(...TINY, '--plot', plot, '--peers-dir', none);
    const skipped = [...stderr.matchAll(/^(\S+) is skipped: .*npm install --prefix .*$/gm)];
    expect(skipped.map(([, peer]) => peer)).toEqual(['etcd', 'nats-sync', 'nats', 'postgres']);
    expect(status).toBe(0);
    const [add, ...nodes] = rowsOf(stdout);
    expect(nodes.pop()).toMatchObject({ measure: 'versions', system: 'mokka-cluster' });
    expect(add).toMatchObject({
      measure: 'add',
      system: 'mokka-cluster',
      mode: 'client',
      node: 'leader',
      size: 3,
      inflight: 8,
      key_bytes: 16,
      value_bytes: 100,
    });
    expect(add?.['seconds']).toBeGreaterThanOrEqual(0.5);
    for (const column of ['operations', 'rate', 'p50_ms', 'p99_ms', 'max_ms', 'client_cores'])
      expect({ [column]: add?.[column] }).toEqual({ [column]: expect.any(Number) as number });
    expect(add?.['rate']).toBeGreaterThan(0);
    expect(nodes.map(({ measure, node }) => [measure, node])).toEqual([
      ['nodes', 0],
      ['nodes', 1],
      ['nodes', 2],
    ]);
    for (const node of nodes) {
      expect(node['idle_rss_mb']).toBeGreaterThan(10);
      expect(node['rss_mb']).toBeGreaterThan(10);
      // Warm-up and drained requests count too.
      expect(node['entries']).toBeGreaterThanOrEqual(Number(add?.['operations']));
      expect(node['disk_bytes_per_entry']).toBeGreaterThan(100);
    }
    expect(readFileSync(plot, 'utf8')).toContain('adds per second');
    expect(readdirSync(directory)).toEqual(['plot.svg']);
  });

  test('measures a rare append, an idle node and three clients with --clients 3', async () => {
    const { status, stdout } = await bench(...TINY.slice(2), ...ONE_NODE_ONCE, '--clients', '3');
    expect(status).toBe(0);
    const number = expect.any(Number) as number;
    expect(rowsOf(stdout)).toMatchObject([
      { measure: 'versions' },
      { measure: 'application', load: 'one every 20 ms', p50_ms: number },
      {
        measure: 'idle servers',
        cpu_ms_per_s: existsSync('/proc/self/stat') ? number : null,
        rss_mb: number,
      },
      { measure: 'application', load: '3 clients', rate: number },
    ]);
  });

  test('measures a reader at the leader, one at a follower, and the last of three with --readers 3', async () => {
    const { status, stdout } = await bench(...TINY, '--size', '2', '--rounds', '1', '--readers', '3');
    expect(status).toBe(0);
    const rss_mb = expect.any(Number) as number;
    expect(rowsOf(stdout)).toMatchObject([
      { measure: 'readers', node: 'leader', readers: 1 },
      { measure: 'readers', node: 'follower', readers: 1 },
      { measure: 'readers', node: 'leader', readers: 3, rss_mb },
      { measure: 'ratio', of: 'reader at a follower', rounds: 1 },
    ]);
  });

  unless(whyNoTrace())('measures a program and gets on a slow disk with --slow-disk 20', async () => {
    const { status, stdout } = await bench(...TINY, ...ONE_NODE_ONCE, '--inflight', '1', '--slow-disk', '20');
    expect(status).toBe(0);
    const rows = rowsOf(stdout);
    expect(rows).toMatchObject([
      { measure: 'slow disk', call: 'node.log.append', stalled_percent: expect.any(Number) as number },
      { call: 'get alone', p50_ms: expect.any(Number) as number },
      { call: 'get while 8 clients append', p50_ms: expect.any(Number) as number },
    ]);
    expect(rows[0]?.['p50_ms']).toBeGreaterThanOrEqual(20);
  });

  test('measures puts beside idle watches, at the leader and at all nodes, with --watches 3', async () => {
    const { status, stdout } = await bench(...TINY, ...ONE_NODE_ONCE, '--inflight', '1', '--watches', '3');
    expect(status).toBe(0);
    const row = { measure: 'watches', watches: 3, inflight: 1, rate_ratio: expect.any(Number) as number };
    expect(rowsOf(stdout)).toMatchObject(['leader', 'all nodes'].map((at) => ({ ...row, at })));
  });

  test('measures reads by key and by prefix, and appends beside scans, with --keys 1000', async () => {
    const { status, stdout } = await bench(...TINY, ...ONE_NODE_ONCE, '--seconds', '0.1', '--keys', '1000');
    expect(status).toBe(0);
    const number = expect.any(Number) as number;
    expect(rowsOf(stdout)).toMatchObject([
      { call: 'entries of a key', logs: 10, p50_ms: number },
      { call: 'history', logs: 10, p50_ms: number },
      ...[25, 50, 100].map((logs) => ({ call: 'scan of a key', logs, rate: number })),
      { call: 'scan of a prefix', entries: 1000, logs: 10, rate: number },
      { call: 'append', p50_ms: number },
      { call: 'append during scans', p50_ms: number },
      { call: 'append during follows', p50_ms: number },
    ]);
  });

  test('measures transactions, locks, expiry, puts, gets, copies, lists, starts and retention with --kv', async () => {
    const sizes = ['--seconds', '0.1', '--kv-pairs', '200', '--kv-logs', '1000', '--kv-holders', '4'];
    const { status, stdout, stderr } = await bench(...TINY, ...ONE_NODE_ONCE, '--kv', ...sizes);
    expect({ status, errors: errorsIn(stderr) }).toEqual({ status: 0, errors: [] });
    const number = expect.any(Number) as number;
    expect(rowsOf(stdout)).toMatchObject([
      ...['different keys', 'one key'].map((on) => ({ on, rate: number })),
      { on: 'one key', lowest_share: number },
      { ttl_ms: 2000, all_ms: [number] },
      { call: 'handover of mokka-cluster', p50_ms: number },
      { holders: 4, locks_lost: number, signals_aborted: number, logs_written: number },
      { expired_pairs: 200, gone_after_ms: number },
      ...['put', 'put again', 'replaced twice'].map((how) => ({ call: `sessions ${how}`, rss_mb: number })),
      ...['append', 'put', 'get'].map((system) => ({ system, rate: number })),
      { of: 'put', to: 'append', median_rate: number },
      ...['append', 'append during copies'].map((call) => ({ call, p99_ratio: number })),
      { call: 'trim', all_ms: [number], rss_mb: number },
      { call: 'first list in a long log', all_ms: [number] },
      ...['an empty', 'a long'].map((log) => ({ call: `list in ${log} log`, p50_ratio: number })),
      ...['without', 'with'].map((word) => ({ call: `start of all ${word} pairs`, p50_ms: number })),
      ...['without', 'with'].map((word) => ({ call: `puts ${word} retention`, rate: number })),
    ]);
    expect(readdirSync(directory)).toEqual([]);
  });

  test('measures import and export beside appendMany with --import 500', async () => {
    const { status, stdout, stderr } = await bench(...TINY, ...ONE_NODE_ONCE, '--import', '500');
    expect({ status, errors: errorsIn(stderr) }).toEqual({ status: 0, errors: [] });
    const number = expect.any(Number) as number;
    expect(rowsOf(stdout)).toMatchObject([
      ...['appendMany', 'import', 'export'].map((way) => ({ way, logs: 500, rate: number })),
      { measure: 'ratio', of: 'import', median_rate: number },
    ]);
    expect(readdirSync(directory)).toEqual([]);
  });

  unless(serverPath('postgres', '.') === null ? '--outbox needs PostgreSQL' : null)(
    'measures the relay with --outbox 500',
    async () => {
      // Under root, PostgreSQL runs as another user.
      chmodSync(directory, 0o755);
      const { status, stdout, stderr } = await bench(...TINY, ...ONE_NODE_ONCE, '--outbox', '500');
      expect({ status, errors: errorsIn(stderr) }).toEqual({ status: 0, errors: [] });
      expect(rowsOf(stdout)).toMatchObject([
        { measure: 'outbox', rows: 500, rate: expect.any(Number) as number },
      ]);
      expect(readdirSync(directory)).toEqual([]);
    },
  );

  test('measures gets inside a follower that is used as a library', async () => {
    const { status, stdout } = await bench(
      ...TINY,
      ...['--mode', 'library', '--node', 'follower', '--get', '--entries', '200'],
    );
    expect(status).toBe(0);
    const [get] = rowsOf(stdout);
    expect(get).toMatchObject({ measure: 'get', mode: 'library', node: 'follower', client_cores: null });
    expect(get?.['rate']).toBeGreaterThan(0);
  });

  test('measures a failover, a client’s pauses, a catch-up and a restart, and says why it skips a missing script', async () => {
    const { status, stdout, stderr } = await bench(
      ...['--json', '--failover', '1', '--catch-up', '500', '--restart', '500'],
      ...['--peers', path.join(directory, 'none')],
    );
    expect(stderr).toMatch(/^peers are skipped: .* is not there$/m);
    expect(status).toBe(0);
    const [failover, catchUp, restart, ...pauses] = rowsOf(stdout);
    expect(pauses).toMatchObject(
      [
        ...['killed', 'frozen'].map((leader) => ({ leader })),
        ...['killed', 'frozen'].map((follower) => ({ follower })),
        ...['SIGTERM', 'SIGKILL'].map((signal) => ({ rolling_restart: signal })),
      ].flatMap((fault) =>
        ['append', 'latest', 'follow'].map((call) => ({ measure: 'pause', ...fault, call })),
      ),
    );
    for (const pause of pauses) expect(pause['median_ms']).toBeGreaterThan(0);
    expect(failover).toMatchObject({ measure: 'failover', kills: 1 });
    expect(failover?.['median_ms']).toBeGreaterThan(0);
    expect(catchUp).toMatchObject({ measure: 'catch-up', entries: 500 });
    expect(catchUp?.['seconds_from_spawn']).toBeGreaterThan(0);
    expect(catchUp?.['longest_gap_ms']).toBeGreaterThan(0);
    expect(restart).toMatchObject({ measure: 'restart', entries: 500 });
    expect(restart?.['median_get_log_ms']).toBeGreaterThan(0);
  });

  test('compares its results with those of a peers script', async () => {
    const script = path.join(directory, 'peers.js');
    writeFileSync(
      script,
      `const level = { peer: process.argv[2], inflight: 8, rate: 0.001, p50_ms: 1e6, p99_ms: 1e6 };
       if (level.peer === 'ceiling') console.log(JSON.stringify(level));
       else { console.error('no such peer'); process.exitCode = 1; }`,
    );
    const { status, stdout, stderr } = await bench(...TINY, ...ONE_NODE_ONCE, '--peers', script);
    expect(status).toBe(0);
    for (const name of ['etcd', 'nats']) expect(stderr).toMatch(new RegExp(`^${name} is skipped: `, 'm'));
    const rows = rowsOf(stdout);
    expect(rows.filter(({ measure }) => measure === 'add').map(({ system }) => system)).toEqual([
      'mokka-cluster',
      'ceiling',
    ]);
    const ratio = rows.find(({ measure, to }) => measure === 'ratio' && to === 'ceiling');
    expect(ratio).toMatchObject({ inflight: 8, rounds: 1 });
    expect(ratio?.['median_rate']).toBeGreaterThan(1);
  });

  test('compares adds through the pipe with the rate of a single disk under --peers', async () => {
    const { status, stdout } = await bench(...TINY, ...ONE_NODE_ONCE, '--peers');
    expect(status).toBe(0);
    const rows = rowsOf(stdout);
    expect(rows[0]).toMatchObject({ measure: 'add', system: 'mokka-cluster', mode: 'pipe', inflight: 8 });
    expect(rows[0]?.['rate']).toBeGreaterThan(0);
    const disk = rows.find(({ measure, system }) => measure === 'add' && system === 'one-disk');
    expect(disk).toMatchObject({ size: 1, inflight: 8, key_bytes: 16, value_bytes: 100 });
    expect(disk?.['rate']).toBeGreaterThan(0);
    expect(disk?.['p50_ms']).toBeGreaterThan(0);
    const ratio = rows.find(({ measure, to }) => measure === 'ratio' && to === 'one-disk');
    expect(ratio).toMatchObject({ inflight: 8, rounds: 1 });
  });

  test('refuses a bad option in one line, with status 2', async () => {
    const { status, stdout, stderr } = await bench('--inflight', '0');
    expect([status, stdout]).toEqual([2, '']);
    expect(stderr).toMatch(/^bench: --inflight must be a whole number from 1 to 65536 \(it is "0"\).*\n$/);
  });

  test.each([
    ['SIGINT', 130],
    ['SIGKILL', null],
  ] as const)('stops its nodes and its client on %s', async (signal, status) => {
    const { child, ended } = startBench('--seconds', '300', '--peers-dir', path.join(directory, 'none'));
    const started = await until(RUN_MS_MAX, 'three nodes have data, and the client runs', () => {
      const [run] = readdirSync(directory);
      const all = [0, 1, 2].every((index) =>
        existsSync(path.join(directory, run ?? '', `node-${index}`, 'journal-0')),
      );
      const children = all ? childrenOf(child.pid) : [];
      return children.length > 3 ? children : undefined;
    });
    expect(started).toHaveLength(4);
    child.kill(signal);
    expect((await ended).status).toBe(status);
    await until(RUN_MS_MAX, 'they have ended', () => (started.some(isRunning) ? undefined : true));
    if (signal === 'SIGINT') expect(readdirSync(directory)).toEqual([]);
  });
});

test('bench --http reports the HTTP measurements beside their baselines', async () => {
  const { status, stdout, stderr } = await bench('--http', '--rounds', '1', ...TINY);
  expect({ status, errors: errorsIn(stderr) }).toEqual({ status: 0, errors: [] });
  const rows = rowsOf(stdout);
  const shown = rows.map(({ measure, system, way, of, http }) =>
    [measure, system === 'etcd' ? system : null, way, of, http]
      .filter((word) => (word ?? null) !== null)
      .join(' '),
  );
  const withoutEtcd = shown.filter((row) => !row.includes('etcd') && row !== 'ratio post');
  expect(withoutEtcd).toEqual([
    ...['idle false', 'idle true', 'http pipe', 'http ndjson', 'ratio ndjson', 'http post', 'http get'],
    'followers',
  ]);
  for (const { measure, operations, logs } of rows)
    if (measure === 'http' && operations !== undefined) expect(operations).toBeGreaterThan(0);
    else if (measure === 'followers') expect(logs).toBeGreaterThan(0);
});

test('bench --embedded reports node.log beside the client, with medians and ratios', async () => {
  const { status, stdout, stderr } = await bench('--embedded', '--rounds', '1', ...TINY);
  expect({ status, errors: errorsIn(stderr) }).toEqual({ status: 0, errors: [] });
  const embedded = ['node.log, leader', 'node.log, follower'];
  const clients = ['connect, startNode', 'connect, cluster_node'];
  const rows = rowsOf(stdout);
  expect(rows).toMatchObject([
    ...['add', 'median'].flatMap((measure) =>
      [...embedded, ...clients].map((system) => ({ measure, system })),
    ),
    ...embedded.flatMap((of) => clients.map((to) => ({ measure: 'ratio', of, to }))),
  ]);
  for (const { rate, median_rate } of rows) expect(rate ?? median_rate).toBeGreaterThan(0);
  expect(readdirSync(directory)).toEqual([]);
});

describe('bench --against', () => {
  /** Release 0.5.0 has pairs, but no transactions. */
  const commit = 'd0b29513';
  const whyNoCommit =
    spawnSync('git', ['cat-file', '-e', commit]).status === 0 ? null : `git does not have ${commit} here`;

  unless(whyNoCommit)('compares appends and gets with 0.5.0, and skips its transactions', async () => {
    const { status, stdout, stderr } = await bench(
      '--against',
      commit,
      '--size',
      '1',
      '--rounds',
      '2',
      ...TINY,
    );
    expect({ status, errors: errorsIn(stderr) }).toEqual({ status: 0, errors: [] });
    expect(stderr).toContain(`transactions is skipped: ${commit} has no log.transaction`);
    const loads = ['appends: 1 in flight, new nodes', 'appends: 8 in flight', 'gets: 8 in flight'];
    const rows = rowsOf(stdout);
    expect(rows).toMatchObject(loads.map((load) => ({ measure: 'against', commit, load, rounds: 2 })));
    for (const { min_ratio } of rows) expect(min_ratio).toBeGreaterThan(0);
    expect(readdirSync(directory)).toEqual([]);
  });

  test('ends with status 2 for an unknown commit', async () => {
    const { status, stderr } = await bench('--against', 'no-such-commit');
    expect(stderr).toContain('bench: --against "no-such-commit": ');
    expect(status).toBe(2);
  });
});
