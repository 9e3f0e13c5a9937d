import { Readable } from 'node:stream';
import { importStream } from '../../../../src/cli/transfer/importStream';
import { AppendManyError, RequestError, type LogClient } from '../../../../src/client';

const NO_ANSWER = new RequestError('UNKNOWN_OUTCOME', 'no answer came');

function run(client: Partial<Pick<LogClient, 'appendMany' | 'since'>>): Promise<unknown> {
  const all = { since: () => Promise.resolve(''), appendMany: jest.fn(), ...client };
  return importStream(Readable.from([]), all, new AbortController().signal, () => undefined);
}

test.each([
  [0, 0, 'nothing was stored'],
  [0, 3, 'up to 3 logs may be stored'],
  [1, 0, 'the first log is stored, and no later one is'],
  [2, 3, 'the first 2 logs are stored, and the next 3 may be'],
])(
  'an import of stdin that fails with %i stored and %i uncertain logs says: %s',
  async (stored, uncertain, words) => {
    const failure = new AppendManyError(NO_ANSWER.code, '', { stored, uncertain, last: null }, NO_ANSWER);
    await expect(run({ appendMany: () => Promise.reject(failure) })).rejects.toMatchObject({
      code: 'UNKNOWN_OUTCOME',
      message: `no answer came; ${words}`,
    });
  },
);

test('an import of stdin passes a control pair on once, however many lines follow it', async () => {
  const lines = ['{"key":"_mokka/consumers/c#control","value":"{}","kv":"put"}', '{"key":"k","value":""}'];
  const names: string[] = [];
  const appendMany: LogClient['appendMany'] = async (logs) => ({
    count: (await Array.fromAsync(logs)).length,
    last: null,
  });
  await importStream(
    Readable.from(lines.map((line) => Buffer.from(`${line}\n`))),
    { since: () => Promise.resolve(''), appendMany },
    new AbortController().signal,
    () => undefined,
    (controls) => Promise.resolve(void names.push(...controls.keys())),
  );
  expect(names).toEqual(['c']);
});

test('an import of stdin reports a wrong token before it waits for a line', async () => {
  const since = (): Promise<never> => Promise.reject(new RequestError('UNAUTHENTICATED', 'wrong token'));
  await expect(run({ since })).rejects.toThrow('wrong token; nothing was stored');
});

test('an import of stdin that has stored a log does not say that nothing was stored', async () => {
  const full = new RequestError('STORE_FULL', {
    cause: 'the store is full',
    outcome: 'nothing was stored',
    advice: 'trim the log',
  });
  const failure = new AppendManyError(full.code, '', { stored: 1, uncertain: 0, last: null }, full);
  await expect(run({ appendMany: () => Promise.reject(failure) })).rejects.toMatchObject({
    message: 'the store is full: trim the log; the first log is stored, and no later one is',
  });
});
