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

/** The run keeps about 100 bytes of memory for each. */
const LOGS_MAX = 10_000_000;

/** Takes `--logs N` out of the arguments, because `runTrial` knows only the options that all trials have. */
function takeLogs(args: string[]): number {
  const at = args.indexOf('--logs');
  if (at < 0) return 0;
  const [, text = ''] = args.splice(at, 2);
  if (/^\d+$/.test(text) && Number(text) <= LOGS_MAX && args.includes('--application')) return Number(text);
  console.error(`torture: --logs needs --application, and a whole number up to ${LOGS_MAX}`);
  process.exit(2);
}

const logs = takeLogs(process.argv);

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
    run: async ({ amount, ...options }) => {
      // These nodes and programs do not start by an npm script, which would compile the package.
      execFileSync(process.execPath, [join(__dirname, 'build')], { stdio: 'inherit' });
      const result = await tortureApplication({ seconds: amount, logs, ...options });
      if (result.fault === null || logs === 0) return result;
      return { ...result, fault: `${result.fault}\nadd --logs ${logs} to the next command` };
    },
  },
});
