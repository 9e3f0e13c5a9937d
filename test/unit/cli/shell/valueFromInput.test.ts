import { PassThrough } from 'node:stream';
import { VALUE_BYTES_MAX } from '../../../../src/limits/log';
import { valueFromInput } from '../../../../src/cli/shell/valueFromInput';

async function read(...chunks: (string | Buffer)[]): Promise<string> {
  const input = new PassThrough({ highWaterMark: 2 * VALUE_BYTES_MAX });
  for (const chunk of chunks) input.write(chunk);
  input.end();
  return valueFromInput(input, new AbortController().signal);
}

test('the whole input is the value, including its line ends', async () => {
  const umlaut = Buffer.from('ü');
  expect(await read('two\r\nlines', umlaut.subarray(0, 1), umlaut.subarray(1), '\n')).toBe('two\r\nlinesü\n');
  expect(await read()).toBe('');
});

test('an input of VALUE_BYTES_MAX is accepted, and a longer one is TOO_LARGE', async () => {
  expect(await read(Buffer.alloc(VALUE_BYTES_MAX, 'v'))).toHaveLength(VALUE_BYTES_MAX);
  await expect(read(Buffer.alloc(VALUE_BYTES_MAX, 'v'), 'v')).rejects.toMatchObject({ code: 'TOO_LARGE' });
});

test('an input that is not UTF-8 is refused', async () => {
  await expect(read(Buffer.from([0x61, 0xff]))).rejects.toMatchObject({ code: 'BAD_ARGUMENT' });
});

test('an aborted signal ends the reading, with an error that says nothing was stored', async () => {
  const end = new AbortController();
  const value = valueFromInput(new PassThrough(), end.signal);
  end.abort();
  await expect(value).rejects.toMatchObject({
    code: 'BAD_ARGUMENT',
    message: expect.stringContaining('nothing was stored') as string,
  });
});
