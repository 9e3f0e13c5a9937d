import { PassThrough, Readable } from 'node:stream';
import { startNode } from '../../../../src';
import { PipePrompt } from '../../../../src/prompt/lines/PipePrompt';
import type { LogEntry } from '../../../../src/entry/Entry';

let node: Awaited<ReturnType<typeof startNode>>;
beforeAll(async () => (node = await startNode({ memory: true, logLevel: 'error' })));
afterAll(() => node.stop());

/** Runs a line of a file, and returns the stored key and value, and the warning. */
async function stored(line: string): Promise<(string | undefined)[]> {
  const [input, output] = [Readable.from([Buffer.from(`${line}\r\n`)]), new PassThrough()];
  await new PipePrompt({ node: node.mokka.served }, { input, output, unexpected: () => undefined }).ended;
  const { result, warning } = JSON.parse(String(output.read())) as { result: LogEntry; warning?: string };
  return [result.log.key, result.log.value.value, warning];
}

describe.each(['kv put', 'add_log'])('%s in a file', (command) => {
  test.each([
    ['dark true ', 'dark', 'true ', 'at the end is part of the value'],
    ['dark true\t', 'dark', 'true\t', 'at the end is part of the value'],
    ['dark    true', 'dark', '   true', 'at the start is part of the value'],
    ["'my key' v", "'my", "key' v", 'quotation mark is part of the key'],
    ['“my key” v', '“my', 'key” v', 'quotation mark is part of the key'],
    ['k ""', 'k', '""', 'stores an empty one'],
    ["k 'a b'", 'k', "'a b'", 'quotes are part of the value'],
    ['k\u00a0dark blue', 'k\u00a0dark', 'blue', 'white space is part of the key'],
    ['k\tdark blue', 'k\tdark', 'blue', 'white space is part of the key'],
    ["'k' v ", "'k'", 'v ', 'quotes a key; the white space at the end'],
  ])('stores %j unchanged, with a warning', async (text, key, value, words) => {
    expect(await stored(`${command} ${text}`)).toEqual([key, value, expect.stringContaining(words)]);
  });

  test.each(['k two  words', '  k v', 'k "', '"my key" v', `"'k" v`, '"a\tb" v', 'it\'s {"a": "b"}'])(
    'has no warning for %j',
    async (text) => expect((await stored(`${command} ${text}`))[2]).toBeUndefined(),
  );
});

test('kv delete warns of a key in single quotes, which names another pair', async () => {
  expect(await stored("kv delete 'old' --if-index 0")).toEqual([
    "'old'",
    '',
    expect.stringContaining('part of the key'),
  ]);
});

test.each(['kv put --base64', 'add_base64'])(
  '%s has no warning, since its words are exact',
  async (command) => {
    for (const value of [' v ', 'v; info'])
      expect(await stored(`${command} ${btoa("'k")} ${btoa(value)}`)).toEqual(["'k", value, undefined]);
  },
);
