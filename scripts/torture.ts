/**
 * `npm run torture -- --seconds 120 --seed S`: real nodes under kill -9, pauses, cut links and bad disks.
 * With `--application`, a shop's programs run on them, through crashes, deploys and upgrades.
 * `--application --logs N` begins with a history of N logs, which nodes of the last release write.
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { tortureApplication } from '../test/torture/application/tortureApplication';
import { torture } from '../test/torture/torture';
import { runTrial } from './trial';

/** The run keeps about 100 bytes of memory for each log of the history. */
const LOGS_MAX = 10_000_000;

runTrial({
  name: 'torture',
  unit: 'seconds',
  least: 1,
  most: 1_000_000,
  usual: 120,
  run: async ({ amount, ...options }) => {
    const { fault, folder, faults, ...found } = await torture({ seconds: amount, ...options });
    const words =
      `${found.operations} operations, ${found.acknowledged} adds acknowledged, ${found.logs} logs, ` +
      `${found.leaderChanges} changes of leader, longest without a commit ` +
      `${Math.round(found.longestWithoutCommitMs)} ms, slowest answer ${Math.round(found.slowestAnswerMs)} ms`;
    return { fault, folder, counts: faults, words };
  },
  mode: {
    option: '--application',
    size: { option: '--logs', most: LOGS_MAX },
    run: ({ amount, ...options }, logs) => {
      // These nodes and programs do not start by an npm script, which would compile the package.
      execFileSync(process.execPath, [join(__dirname, 'build')], { stdio: 'inherit' });
      return tortureApplication({ seconds: amount, logs, ...options });
    },
  },
});
