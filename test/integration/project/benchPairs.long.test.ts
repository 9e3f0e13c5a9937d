import { readdirSync } from 'node:fs';
import { bench, directory, errorsIn, ONE_NODE_ONCE, rowsOf, TINY } from './benchRuns';

describe('npm run bench', () => {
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
});
