import { readdirSync } from 'node:fs';
import { unless, whyNoTrace } from '../../support/processes/disturbances';
import { bench, directory, errorsIn, ONE_NODE_ONCE, rowsOf, TINY } from './benchRuns';

describe('npm run bench', () => {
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
