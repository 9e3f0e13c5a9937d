import { type ChildProcess, spawn } from 'node:child_process';
import { LookupProcess, REMOTE_LOOKUP_START_MS_MAX } from '../../../../src/cli/remote/LookupProcess';

jest.mock('node:child_process', () => {
  const real = jest.requireActual<typeof import('node:child_process')>('node:child_process');
  return { ...real, spawn: jest.fn(real.spawn) };
});

const NAMED = ['http://127.0.0.1:2100', 'http://node.test:2100'];
const children = () => jest.mocked(spawn).mock.results.map(({ value }) => value as ChildProcess);

/** The next child never sends a message. */
function silenceNextChild(): void {
  const real = jest.requireActual<typeof import('node:child_process')>('node:child_process');
  jest
    .mocked(spawn)
    .mockImplementationOnce((_program, _words, options) => real.spawn('sleep', ['60'], options));
}

beforeEach(() => jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate'] }));
afterEach(() => {
  for (const child of children()) child.kill('SIGKILL');
  jest.mocked(spawn).mockClear();
  jest.useRealTimers();
});

test('IP addresses and localhost start no look-up process', async () => {
  await new LookupProcess().prepareFor(['http://127.0.0.1:2100', 'http://[::1]:2100', 'https://localhost']);
  expect(children()).toEqual([]);
});

test('a host name starts one look-up process, and the wait for it leaves no timer', async () => {
  const lookups = new LookupProcess();
  await lookups.prepareFor(NAMED);
  await lookups.prepareFor(NAMED);
  expect([children().length, jest.getTimerCount()]).toEqual([1, 0]);
});

test('the wait for a look-up process ends when that process is killed', async () => {
  silenceNextChild();
  const prepared = new LookupProcess().prepareFor(NAMED);
  children()[0]?.kill('SIGKILL');
  await expect(prepared).resolves.toBeUndefined();
});

test('the wait for a silent look-up process ends at its limit', async () => {
  silenceNextChild();
  const ended = jest.fn();
  const prepared = new LookupProcess().prepareFor(NAMED).then(ended);
  await jest.advanceTimersByTimeAsync(REMOTE_LOOKUP_START_MS_MAX - 1);
  expect(ended).not.toHaveBeenCalled();
  await jest.advanceTimersByTimeAsync(1);
  await prepared;
});
