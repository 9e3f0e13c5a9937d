import path from 'node:path';
import { bench, directory, rowsOf } from './benchRuns';

describe('npm run bench', () => {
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
});
