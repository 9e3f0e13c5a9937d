import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { join } from 'node:path';
import { StartedProgram } from '../support/processes/StartedProgram';
import { REPOSITORY } from '../support/repository';

/** A process of this run and of these others, once it runs. It ends with status 0 when its input ends. */
async function processOf(...runs: string[]): Promise<StartedProgram> {
  const TEST_RUNS = [process.env['TEST_RUNS'], ...runs].join(' ');
  const program = [process.execPath, '-e', 'process.stdin.resume(); console.log("runs")'];
  const started = new StartedProgram(program, { input: true, env: { ...process.env, TEST_RUNS } });
  if (started.child.stdout === null) throw new Error('no pipe');
  await once(started.child.stdout, 'data');
  return started;
}

test('end.sh, when its input ends, kills the processes of its run and of runs within it, and no others', async () => {
  const [run, other] = [randomUUID(), randomUUID()];
  const processes = await Promise.all([processOf(run), processOf(run, other), processOf(other)]);
  const guard = new StartedProgram(['sh', join(REPOSITORY, 'test/support/jest/end.sh'), run], {
    input: true,
  });
  guard.child.stdin?.end();
  expect(await guard.ended).toMatchObject({ status: 0, stderr: '' });
  for (const { child } of processes) child.stdin?.end();
  const endings = await Promise.all(processes.map(({ ended }) => ended));
  expect(endings.map(({ signal, status }) => signal ?? status)).toEqual(['SIGKILL', 'SIGKILL', 0]);
});
