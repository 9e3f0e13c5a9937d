import { chmodSync, readdirSync } from 'node:fs';
import { serverPath } from '../../../scripts/bench/peers/installed';
import { unless } from '../../support/processes/disturbances';
import { bench, directory, errorsIn, ONE_NODE_ONCE, rowsOf, TINY } from './benchRuns';

describe('npm run bench', () => {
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

  test('measures a series and its restore with --backup 500', async () => {
    const { status, stdout, stderr } = await bench(...TINY, ...ONE_NODE_ONCE, '--backup', '500');
    expect({ status, errors: errorsIn(stderr) }).toEqual({ status: 0, errors: [] });
    const logsByWay = { whole: 500, increment: 1000, verify: 1500, restore: 1500 };
    expect(rowsOf(stdout)).toMatchObject(Object.entries(logsByWay).map(([way, logs]) => ({ way, logs })));
    expect(readdirSync(directory)).toEqual([]);
  });

  test('measures erasures with --erase 500', async () => {
    const { status, stdout, stderr } = await bench(...TINY, ...ONE_NODE_ONCE, '--erase', '500');
    expect({ status, errors: errorsIn(stderr) }).toEqual({ status: 0, errors: [] });
    expect(rowsOf(stdout)).toMatchObject([
      { measure: 'erase', logs: 500, tenth_ms: expect.any(Number) as number },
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
});
