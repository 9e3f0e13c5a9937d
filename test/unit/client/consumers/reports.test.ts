import { RequestError, type FailedEvent } from '../../../../src/client';
import { describeError, reportOf } from '../../../../src/client/consumers/reports';

const EVENT = { index: 7, key: 'a', attempt: 2 } as FailedEvent;
let lines: string[];

beforeEach(() => {
  lines = [];
  jest
    .useFakeTimers()
    .spyOn(console, 'warn')
    .mockImplementation((line: string) => lines.push(line));
});
afterEach(() => jest.useRealTimers().restoreAllMocks());

test('a failure without onError is printed as one line, with the program’s first frame', () => {
  const stack = 'Error\n    at Socket.emit (node:events:1:2)\n    at send (mail.js:3:4)\n    at main.js:5:6';
  reportOf({ name: 'c', onError: undefined, onTrouble: undefined })(
    Object.assign(new Error('no\n\x1broute'), { stack }),
    EVENT,
  );
  expect(lines).toEqual([
    'mokka-cluster: consumer "c": event 7 of "a" has failed at attempt 2, and will be tried again: Error: no route, at send (mail.js:3:4)',
  ]);
});

test('a flood of failures is printed at a bounded rate, is counted, and hides no other trouble', () => {
  const report = reportOf({ name: 'c', onError: undefined, onTrouble: undefined });
  for (let n = 0; n < 500; n++) report('down', EVENT);
  report('lock lost');
  jest.advanceTimersByTime(60_000);
  report('still down', EVENT);
  expect(lines.slice(10).join('\n')).toMatch(
    /^.*are left out.*\n.*lock lost\n.*left out: 490\n.*still down$/,
  );
});

test.each([() => JSON.parse('{') as unknown, () => Promise.reject(new SyntaxError())])(
  'an onError that fails has both errors printed',
  async (onError) => {
    reportOf({ name: 'c', onError, onTrouble: undefined })('down', undefined, 'a batch');
    await jest.advanceTimersByTimeAsync(0);
    expect(lines).toEqual([expect.stringContaining('down; onError has failed too: SyntaxError')]);
  },
);

test('a flood of failed batches hides no other trouble', () => {
  const report = reportOf({ name: 'c', onError: undefined, onTrouble: undefined });
  for (let n = 0; n < 500; n++) report('down', undefined, 'a batch has failed');
  report('lock lost');
  expect(lines.at(-1)).toContain('lock lost');
});

test('an onError that fails for a batch has that batch named in the line', async () => {
  const onError = () => Promise.reject(new SyntaxError());
  reportOf({ name: 'c', onError, onTrouble: undefined })('down', undefined, 'a batch has failed');
  await jest.advanceTimersByTimeAsync(0);
  expect(lines).toEqual([expect.stringContaining('a batch has failed: down; onError has failed too')]);
});

test('any thrown value has a short text', () => {
  const thrown = [
    undefined,
    new RequestError('BUSY', 'wait'),
    Symbol('s'),
    { status: 503 },
    Object.create(null),
    { id: 1n },
    { id: 1n, message: 'down' },
    new AggregateError([new Error('refused')]),
    'x'.repeat(5000),
    new TypeError('fetch failed', { cause: new Error('refused') }),
  ];
  const none = 'a value that has no text';
  expect(thrown.map(describeError)).toEqual([
    'undefined',
    'BUSY: wait',
    'Symbol(s)',
    '{"status":503}',
    none,
    none,
    'down',
    'AggregateError (refused)',
    'x'.repeat(1000),
    'TypeError: fetch failed (refused)',
  ]);
});

test('the consumer’s own trouble is printed although onError silences all', () => {
  const onError = jest.fn();
  const report = reportOf({ name: 'c', onError, onTrouble: undefined });
  report('of a batch', undefined, 'a batch has failed');
  report('the lock is lost');
  expect([lines, onError.mock.calls.flat()]).toEqual([
    [expect.stringContaining('the lock is lost')],
    ['of a batch', 'the lock is lost'],
  ]);
});

test('onTrouble gets the consumer’s own trouble, and no other does', () => {
  const [onError, onTrouble] = [jest.fn(), jest.fn()];
  const report = reportOf({ name: 'c', onError, onTrouble });
  report('of a batch', undefined, 'a batch has failed');
  report('the lock is lost');
  expect([lines, onError.mock.calls, onTrouble.mock.calls]).toEqual([
    [],
    [['of a batch']],
    [['the lock is lost']],
  ]);
});
