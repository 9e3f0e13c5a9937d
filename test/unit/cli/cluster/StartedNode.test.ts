import childProcess, { ChildProcess } from 'node:child_process';
import { StartedNode } from '../../../../src/cli/cluster/StartedNode';
import { CLUSTER_STOP_MS_MAX, STOP_MS_MAX } from '../../../../src/limits/process';

afterEach(() => {
  jest.useRealTimers();
  jest.restoreAllMocks();
});

test('a node that does not stop is killed after its own limit, and before that of npm start', async () => {
  jest.useFakeTimers();
  const child = Object.assign(new ChildProcess(), { stderr: null, kill: jest.fn(), send: jest.fn() });
  jest.spyOn(childProcess, 'spawn').mockReturnValue(child);
  const listeners = { onMessage: jest.fn(), onEnd: jest.fn(), onError: jest.fn(), onStderr: jest.fn() };
  const stopped = new StartedNode(0, { input: false, logLevel: 'warn' }, listeners).stop();
  jest.advanceTimersByTime(STOP_MS_MAX);
  expect(child.kill).not.toHaveBeenCalledWith('SIGKILL');
  jest.advanceTimersByTime(CLUSTER_STOP_MS_MAX - STOP_MS_MAX - 1);
  expect(child.kill).toHaveBeenCalledWith('SIGKILL');
  child.emit('close');
  await stopped;
});
