import { runsUsInForeground, stopWithNpm } from '../../../../src/cli/hold/stopWithNpm';
import { watchNpm } from '../../../../src/system/ProcessLife';
import { liveProcess } from '../../../../src/system/processes';

jest.mock('../../../../src/system/ProcessLife', () => ({
  chainToNpm: () => [3, 2],
  watchNpm: jest.fn(),
}));
jest.mock('../../../../src/system/processes');

test.each([
  ['"mokka-cluster"', true],
  ['tsc && mokka-cluster hold a -- sh -c "b & wait" 2>&1', true],
  ['mokka-cluster hold a -- b > log 2>&1 & sleep 5', false],
  ['./start-daemons.sh', false],
])('whether npm waits for hold in the script %s is %s', (script, expected) => {
  expect(runsUsInForeground(script)).toBe(expected);
});

test.each([
  ['in the session of npm', 1, false, false],
  ['in another session', 0, true, false],
  ['after Ctrl-C', 0, false, true],
])('%s, the end of npm gives hold %i SIGTERM', (_, count, isApart, isInterrupted) => {
  const onTerm = jest.fn();
  process.on('SIGTERM', onTerm);
  jest.mocked(watchNpm).mockClear();
  jest
    .mocked(liveProcess)
    .mockImplementation((pid) => ({ pid, name: '', group: 1, session: isApart ? pid : 1 }));
  stopWithNpm({ npm_lifecycle_script: 'mokka-cluster' });
  if (isInterrupted) process.emit('SIGINT', 'SIGINT');
  const onGone = jest.mocked(watchNpm).mock.lastCall?.[0];
  onGone?.();
  onGone?.();
  process.off('SIGTERM', onTerm);
  expect(onTerm).toHaveBeenCalledTimes(count);
});
