import { ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { LookupProcess } from '../../../src/cli/remote/LookupProcess';
import { CommandSession } from '../../../src/system/CommandSession';
import { liveProcess, processesOfSession, processFile } from '../../../src/system/processes';
import { SessionGuard } from '../../../src/system/SessionGuard';
import { withLinuxFile } from '../../support/processes/linuxOnly';
import { StartedProgram } from '../../support/processes/StartedProgram';
import { until } from '../../support/until';

jest.mock('node:child_process', () => {
  const real = jest.requireActual<typeof import('node:child_process')>('node:child_process');
  return { ...real, spawn: jest.fn(real.spawn) };
});

const WITHIN_MS = 20_000;
const withProc = withLinuxFile('/proc/self', 'listing a session');
const lastChild = (): ChildProcess => jest.mocked(spawn).mock.results.at(-1)?.value as ChildProcess;
afterEach(() => {
  for (const { value } of jest.mocked(spawn).mock.results) (value as ChildProcess).kill('SIGKILL');
});

/** Starts a script in a new session, and waits for its first line. */
async function sessionOf(script: string): Promise<StartedProgram> {
  const program = new StartedProgram(['bash', '-c', script], { detached: true });
  await until(WITHIN_MS, 'the script runs', () => program.lines[0]);
  return program;
}

withProc('a zombie is not among the processes of its session', async () => {
  const { child, lines } = await sessionOf('sleep 60 & echo $!; exec sleep 60');
  const [leader, zombie] = [Number(child.pid), Number(lines[0])];
  await until(WITHIN_MS, 'the shell is replaced', () => liveProcess(leader)?.name === 'sleep' || undefined);
  process.kill(zombie, 'SIGKILL');
  await until(WITHIN_MS, 'a zombie', () => processFile(zombie, 'stat')?.match(/\) Z /) ?? undefined);
  expect(processesOfSession(leader)?.map(({ pid }) => pid)).toEqual([leader]);
});

test('a session that has reused the pid of the ended command gets no signal', async () => {
  const other = await sessionOf('echo; exec sleep 60');
  const session = new CommandSession('true', [], process.env);
  await session.exited;
  Object.assign(lastChild(), { pid: other.child.pid });
  session.end();
  other.child.kill('SIGTERM');
  expect((await other.ended).signal).toBe('SIGTERM');
});

test.each([
  ['kills the session of a running command', false, 'SIGKILL'],
  ['spares a session that has reused the pid of the ended command', true, 'SIGTERM'],
])('at the end of its stdin, the guard %s', async (_, hasExited, signal) => {
  const { child, ended } = await sessionOf('echo; exec sleep 60');
  const leader = Object.assign(new ChildProcess(), { pid: child.pid });
  new SessionGuard().watch(leader);
  if (hasExited) leader.emit('exit');
  lastChild().stdin?.end();
  await once(lastChild(), 'exit');
  child.kill('SIGTERM');
  expect((await ended).signal).toBe(signal);
});

withProc('the look-up process has its own session, where Ctrl-Z does not reach it', async () => {
  await new Promise((resolve) => new LookupProcess().lookup('127.0.0.1', {}, resolve));
  const { pid } = lastChild();
  expect(liveProcess(Number(pid))?.session).toBe(pid);
});
