import { bench, ONE_NODE_ONCE, rowsOf, TINY } from './benchRuns';

describe('npm run bench', () => {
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
      { call: 'first logs of new keys', logs: 1000, rate: number },
    ]);
  });

  test('measures appends with an idempotency key beside plain ones, and after restarts, with --names 1000', async () => {
    const { status, stdout } = await bench(...TINY, ...ONE_NODE_ONCE, '--seconds', '0.1', '--names', '1000');
    expect(status).toBe(0);
    const number = expect.any(Number) as number;
    expect(rowsOf(stdout)).toMatchObject([
      { call: 'appends to one key', rate_ratio: number },
      { call: 'appends to new keys', rate_ratio: number },
      { call: 'first append after a restart', ms: number },
      { call: 'first append after a restart without files', ms: number },
    ]);
  });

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
});
