import { runUnderLock } from '../../../../src/cli/hold/runUnderLock';
import type { CommandSession } from '../../../../src/system/CommandSession';

let sent: string[];
let exit: (status: number) => void;
let session: { isRunning: boolean; wasKilled: boolean };
let warnings: string[];
let lost: AbortController;
let run: Promise<number | null>;
beforeEach(() => {
  jest.useFakeTimers();
  [sent, warnings, lost] = [[], [], new AbortController()];
  const fake = {
    isRunning: true,
    wasKilled: false,
    remaining: () => (session.isRunning ? ['gzip'] : []),
    exited: new Promise<number>((resolve) => (exit = resolve)),
    send: (signal: string) => sent.push(signal),
    end: () => sent.push('end'),
  };
  session = fake;
  run = runUnderLock(
    () => fake as unknown as CommandSession,
    lost.signal,
    10_000,
    (line) => warnings.push(line),
  );
});
afterEach(() => jest.useRealTimers());

test('a lost lock of 10 s gives the session SIGTERM at once, and SIGKILL after 500 ms', async () => {
  lost.abort();
  await jest.advanceTimersByTimeAsync(499);
  expect(sent).toEqual(['SIGTERM']);
  await jest.advanceTimersByTimeAsync(1);
  expect(sent).toEqual(['SIGTERM', 'SIGKILL']);
  session.isRunning = false;
  exit(0);
  expect(await run).toBeNull();
});

test.each([
  [4990, [], /^$/],
  [5000, ['SIGTERM'], /^gzip outlived the command, and was stopped[^|]*$/],
  [6990, ['SIGTERM'], /was stopped/],
  [7000, ['SIGTERM', 'SIGKILL'], /was stopped[^|]*$/],
  [7990, ['SIGTERM', 'SIGKILL'], /was stopped/],
  [8000, ['SIGTERM', 'SIGKILL'], /^gzip could not be stopped[^|]*$/],
])('a process that outlives the command by %i ms gets %j, and the warning %s', async (ms, signals, text) => {
  exit(3);
  await jest.advanceTimersByTimeAsync(ms);
  session.isRunning = false;
  await jest.advanceTimersByTimeAsync(10);
  expect([await run, ...new Set(sent)]).toEqual([3, ...signals, 'end']);
  expect(warnings.join('|')).toMatch(text);
});

test.each([
  ['a loss', ['SIGTERM'], () => lost.abort()],
  ['SIGHUP', ['SIGHUP', 'SIGTERM'], () => process.emit('SIGHUP', 'SIGHUP')],
  ['a kill of the command', ['SIGTERM'], () => (session.wasKilled = true)],
  ['a resize of the terminal', ['SIGWINCH'], () => process.emit('SIGWINCH', 'SIGWINCH')],
])('after %s, processes that outlive the command get %j at once', async (_, signals, happen) => {
  happen();
  exit(0);
  await jest.advanceTimersByTimeAsync(0);
  expect(sent).toEqual(signals);
  await jest.runAllTimersAsync();
});

test('a lock that is lost after the command has ended keeps its status, sends one SIGTERM, and leaves no timer', async () => {
  exit(3);
  await jest.advanceTimersByTimeAsync(0);
  lost.abort();
  session.isRunning = false;
  await jest.advanceTimersByTimeAsync(10);
  expect([sent, jest.getTimerCount()]).toEqual([['SIGTERM', 'end'], 0]);
  expect([await run, warnings[0]]).toEqual([3, 'the lock was lost after the command had ended']);
});

test('Ctrl-Z is ignored while the command runs, and no longer', async () => {
  const listeners = process.listenerCount('SIGTSTP');
  session.isRunning = false;
  exit(0);
  await run;
  expect(process.listenerCount('SIGTSTP')).toBe(listeners - 1);
});

test('a process that outlives the command and ends by itself gets no warning after a resize', async () => {
  exit(0);
  await jest.advanceTimersByTimeAsync(0);
  process.emit('SIGWINCH', 'SIGWINCH');
  session.isRunning = false;
  await jest.advanceTimersByTimeAsync(10);
  expect([await run, warnings]).toEqual([0, []]);
});

test('a process that survives the SIGKILL after a loss is reported a second after the command ends', async () => {
  lost.abort();
  await jest.advanceTimersByTimeAsync(500);
  exit(137);
  await jest.advanceTimersByTimeAsync(1000);
  expect(warnings).toEqual([expect.stringMatching(/^gzip could not be stopped/)]);
});
