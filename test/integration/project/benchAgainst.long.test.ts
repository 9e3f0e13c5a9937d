import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { unless } from '../../support/processes/disturbances';
import { bench, directory, errorsIn, rowsOf, TINY } from './benchRuns';

describe('bench --against', () => {
  /** Release 0.8.0. */
  const commit = '6d329c9a';
  const whyNoCommit =
    spawnSync('git', ['cat-file', '-e', commit]).status === 0 ? null : `git does not have ${commit} here`;

  unless(whyNoCommit)('compares appends, gets and transactions with 0.8.0', async () => {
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
    const loads = [
      'appends: 1 in flight, new nodes',
      'appends: 8 in flight',
      'gets: 8 in flight',
      ...['1 caller', '64 callers, different keys', '32 callers, one key', '16 clients, one key'].map(
        (each) => `transactions: ${each}`,
      ),
    ];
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
