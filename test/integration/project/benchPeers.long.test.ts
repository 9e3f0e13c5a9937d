import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { bench, directory, errorsIn, ONE_NODE_ONCE, rowsOf, TINY } from './benchRuns';

describe('npm run bench', () => {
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
