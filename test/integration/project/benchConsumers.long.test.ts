import { chmodSync, existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { serverPath } from '../../../scripts/bench/peers/installed';
import { bench, directory, errorsIn, rowsOf, TINY } from './benchRuns';

describe('npm run bench', () => {
  test('measures all rows of --consumers, and says how to install JetStream', async () => {
    // Under root, PostgreSQL runs as another user.
    chmodSync(directory, 0o755);
    const hasPostgres = serverPath('postgres', directory) !== null;
    const sizes = [
      '--consumers-events',
      '1000',
      '--rounds',
      '1',
      '--peers-dir',
      path.join(directory, 'none'),
    ];
    const { status, stdout, stderr } = await bench(...TINY, '--consumers', ...sizes);
    expect({ status, errors: errorsIn(stderr) }).toEqual({ status: 0, errors: [] });
    expect(stderr).toMatch(/^nats is skipped: .*npm install/m);
    const number = expect.any(Number) as number;
    const loops = ['loop, a statement for each page', 'loop, a statement for each log'];
    const readModel = [
      ...['recipe', ...loops].map((of) => ({ row: 'read-model', of, rate: number })),
      ...loops.map((to) => ({ row: 'read-model', of: 'recipe', to, ratio: number })),
    ];
    expect(/^read-model is skipped: .*install/m.test(stderr)).toBe(!hasPostgres);
    const rows = rowsOf(stdout);
    expect(rows).toMatchObject([
      { measure: 'versions' },
      ...['backlog', 'batches'].map((row) => ({ row, of: 'mokka-cluster', rate: number })),
      ...(hasPostgres ? readModel : []),
      {
        row: 'rate-limit',
        mails: 30,
        least_seconds: 2,
        ratio: number,
        refused_calls: number,
        highest_attempt: 1,
      },
      ...['mokka-cluster', 'follow'].map((of) => ({ row: 'latency', of, p50_ms: number })),
      { row: 'latency', to: 'follow', ratio: number },
      ...[number, 3200].map((rate) => ({ row: 'failing', rate })),
      { row: 'failing', to: 'ideal', ratio: number },
      ...['tx', 'transactions'].map((of) => ({ row: 'tx, 8 at once', of, rate: number })),
      { of: 'tx', to: 'transactions', ratio: number },
      ...['deploy', 'kill -9'].map((after) => ({ row: 'pauses', after, all_ms: [number] })),
      ...[1000, 10_000].map((events) => ({
        row: 'memory',
        events,
        ratio: existsSync('/proc/self/status') ? number : null,
      })),
      ...['appends during the scan', 'without consumers'].map((of) => ({
        row: 'stopped',
        of,
        p99_ms: number,
      })),
      { row: 'stopped', to: 'without consumers', ratio: number },
      { row: 'stopped', consumers: 100, entries: 5000, scrape_max_ms: number, counted_ms: number },
      { row: 'waiting', keys: 1000, new_leader_ms: number, waiting_mb: number },
    ]);
    for (const { rate, p50_ms, p99_ms, median_ms, counted_ms, run_all_ms, ratio } of rows.slice(1))
      expect(rate ?? p50_ms ?? p99_ms ?? median_ms ?? counted_ms ?? run_all_ms ?? ratio).toBeGreaterThan(0);
    expect(readdirSync(directory)).toEqual([]);
  });
});
