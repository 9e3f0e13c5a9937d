import { runUnderLock } from '../../../../src/cli/hold/runUnderLock';
import type { ProcessGroup } from '../../../../src/system/ProcessGroup';

let sent: string[];
let exit: (status: number) => void;
let group: { isRunning: boolean };
let lost: AbortController;
let run: Promise<number | null>;
beforeEach(() => {
  jest.useFakeTimers();
  [sent, lost] = [[], new AbortController()];
  const fake = {
    isRunning: true,
    exited: new Promise<number>((resolve) => (exit = resolve)),
    send: (signal: string) => sent.push(signal),
    end: () => sent.push('end'),
  };
  group = fake;
  run = runUnderLock(() => fake as unknown as ProcessGroup, lost.signal, 10_000);
});
afterEach(() => jest.useRealTimers());

test('a lost lock of 10 s gives the group SIGTERM at once, and SIGKILL after 500 ms', async () => {
  lost.abort();
  await jest.advanceTimersByTimeAsync(499);
  expect(sent).toEqual(['SIGTERM']);
  await jest.advanceTimersByTimeAsync(1);
  expect(sent).toEqual(['SIGTERM', 'SIGKILL']);
  group.isRunning = false;
  exit(0);
  expect(await run).toBeNull();
});

test.each([
  ['end', 10, false],
  ['stay', 2000, true],
])('the run ends if processes that outlive the command %s, after %i ms', async (_, ms, isRunning) => {
  exit(3);
  await jest.advanceTimersByTimeAsync(ms - 1);
  expect(sent).toEqual(['SIGTERM']);
  group.isRunning = isRunning;
  await jest.advanceTimersByTimeAsync(1);
  expect(sent).toEqual(['SIGTERM', 'end']);
  expect(await run).toBe(3);
});

test('a lock that is lost after the command has ended keeps its status, sends one SIGTERM, and leaves no timer', async () => {
  exit(3);
  await jest.advanceTimersByTimeAsync(0);
  lost.abort();
  group.isRunning = false;
  await jest.advanceTimersByTimeAsync(10);
  expect([sent, jest.getTimerCount()]).toEqual([['SIGTERM', 'end'], 0]);
  expect(await run).toBe(3);
});

test('Ctrl-Z is ignored while the command runs, and no longer', async () => {
  const listeners = process.listenerCount('SIGTSTP');
  group.isRunning = false;
  exit(0);
  await run;
  expect(process.listenerCount('SIGTSTP')).toBe(listeners - 1);
});
