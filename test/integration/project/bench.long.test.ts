import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { runningProcesses } from '../../../scripts/transcripts/processes';
import { until } from '../../support/until';
import { bench, directory, ONE_NODE_ONCE, rowsOf, startBench, TINY } from './benchRuns';

/** A run of a second or two, on a busy machine, ms. */
const RUN_MS_MAX = 120_000;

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
