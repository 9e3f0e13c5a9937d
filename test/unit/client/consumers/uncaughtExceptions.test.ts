import { onUncaught } from '../../../../src/client/consumers/uncaughtExceptions';

afterEach(() =>
  Reflect.deleteProperty(globalThis, Symbol.for('mokka-cluster:listeners for uncaught exceptions')),
);

describe('the monitor of uncaught exceptions', () => {
  test('is added once for three listeners, and calls those that are not cancelled', () => {
    const before = process.listenerCount('uncaughtExceptionMonitor');
    const called: number[] = [];
    const cancels = [1, 2, 3].map((each) => onUncaught(() => called.push(each)));
    expect(process.listenerCount('uncaughtExceptionMonitor')).toBe(before + 1);
    cancels[1]?.();
    process.emit('uncaughtExceptionMonitor', new Error('in a callback'));
    expect(called).toEqual([1, 3]);
  });

  test('does not fail in a browser, which has no process', () => {
    const replaced = jest.replaceProperty<{ process: unknown }, 'process'>(globalThis, 'process', undefined);
    try {
      expect(onUncaught(jest.fn())).not.toThrow();
    } finally {
      replaced.restore();
    }
  });
});
