import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { entryJson } from '../../../../src/prompt/commands/entryJson';
import type { InputLog } from '../../../../src/cli/transfer/logOfLine';
import { readLogs } from '../../../../src/cli/transfer/readLogs';
import { KEY_BYTES_MAX } from '../../../../src/shared/limits';
import { IMPORT_LINE_BYTES_MAX } from '../../../../src/limits/transfer';
import { VALUE_BYTES_MAX } from '../../../../src/limits/log';

const SEED = 20_261_226;
const GOOD = '{"key":"a","value":"1"}';

async function logsIn(chunks: Iterable<Buffer>): Promise<InputLog[]> {
  const all: InputLog[] = [];
  for await (const logs of readLogs(Readable.from(chunks), 'F')) all.push(...logs);
  return all;
}

const logsOf = (input: string | Buffer): Promise<InputLog[]> => logsIn([Buffer.from(input)]);
const refusal = (code: string, words: string): object => ({
  code,
  message: expect.stringContaining(words) as unknown,
});

describe('a good input', () => {
  test('has the same logs with a byte-order mark, CRLF, blank lines and no last line end, whole or byte by byte', async () => {
    const bytes = Buffer.from(`\uFEFF{"key":"ä","value":"€\u2028"}\r\n\r\n \t\n\uFEFF${GOOD}`);
    const logs = [
      { key: 'ä', value: '€\u2028', line: 1 },
      { key: 'a', value: '1', line: 4 },
    ];
    expect(await logsOf(bytes)).toEqual(logs);
    expect(await logsIn([...bytes].map((byte) => Buffer.of(byte)))).toEqual(logs);
  });

  test.each(['', '\uFEFF', '\n\r\n'])('%j has no logs', async (text) => {
    expect(await logsOf(text)).toEqual([]);
  });

  test.each([
    '12345678901234567890',
    '1.10',
    '1e400',
    '-0',
    'null',
    'true',
    '[]',
    '{ "a": [1.0, "}\\\\", "\\",]"], "a": "\\ud800", "key": {"value":1,"nonce":2} }',
  ])('keeps the text of the value %s in each form of a line', async (value) => {
    const lines = [
      `{"key":"k","value":${value}}`,
      `{"key": "k", "value": ${value} }`,
      `{ "value"\t: ${value} , "k\\u0065y" : "\\u006b" }`,
      `{"log":{"value":{"nonce":1,"value":${value}},"key":"k"}}`,
      `{"index":1,"term":1,"hash":"00","createdAt":1,"log":{"key":"k","value":{"value":${value},"nonce":0}}}`,
    ];
    expect(await logsOf(lines.join('\n'))).toEqual(lines.map((_, at) => ({ key: 'k', value, line: at + 1 })));
  });

  test('has the key and value of any line that JSON.stringify or a node writes', async () => {
    const text = fc.oneof(
      fc.string({ unit: 'binary' }),
      fc.string({ unit: fc.constantFrom(...Array.from('"\\{}[],: ')) }),
    );
    const json = fc.jsonValue().filter((value) => typeof value !== 'string');
    const property = fc.property(text.filter(Boolean), fc.oneof(text, json), async (key, given) => {
      const value = typeof given === 'string' ? given : JSON.stringify(given);
      const entry = { index: 1, term: 1, hash: 'ab', createdAt: 1, log: { key, value: { value, nonce: 1 } } };
      const lines = [{ key, value: given }, { value: given, key }, { log: entry.log }].map((line) =>
        JSON.stringify(line),
      );
      lines.push(Array.from(entryJson(entry)).join(''));
      expect(await logsOf(lines.join('\n'))).toEqual(lines.map((_, at) => ({ key, value, line: at + 1 })));
    });
    await fc.assert(property, { seed: SEED, numRuns: 300 });
  });

  test('may have the largest key and value, with each character escaped', async () => {
    const line = `{"key":"${'\\u006b'.repeat(KEY_BYTES_MAX)}","value":"${'\\u0076'.repeat(VALUE_BYTES_MAX)}"}`;
    const [log] = await logsOf(line);
    expect([log?.key.length, log?.value.length]).toEqual([KEY_BYTES_MAX, VALUE_BYTES_MAX]);
  });
});

describe('a bad line', () => {
  test.each([
    ['{"key":"a","value":"1"', 'it is not JSON'],
    ['{"key":"a","value":01}', 'it is not JSON'],
    ['{"key":"a\tb","value":1}', 'it is not JSON'],
    [GOOD + GOOD, 'it is not JSON'],
    ['[1]', 'it is not a JSON object'],
    ['null', 'it is not a JSON object'],
    ['{}', 'it has no "key"'],
    ['{"key":"a"}', 'it has no "value"'],
    ['{"key":17,"value":"1"}', 'the key is not a string'],
    ['{"key":"","value":"1"}', 'the key is empty'],
    ['{"key":"a","value":"1","value":"2"}', 'it has "value" twice'],
    ['{"key":"a","value":"1","ifLast":0}', 'import does not apply "ifLast"'],
    ['{"key":"a","value":"1","idempotencyKey":"x"}', 'import does not apply "idempotencyKey"'],
    ['{"key":"a","value":"1","time":5}', 'the field "time" would not be stored'],
    ['{"key":"a","value":"1","log":"x"}', 'the field "log" would not be stored'],
    ['{"log":{"key":"a","value":"1"}}', 'in an export, "value" of "log" is'],
    ['{"log":{"key":"a","value":{"value":"1","more":2}}}', 'the field "more" would not be stored'],
    ['{"key":"\\ud800","value":"1"}', 'the key has half a surrogate pair'],
    ['{"key":"a","value":"x\\udc00"}', 'the value has half a surrogate pair'],
  ])('%s is refused with its number: %s', async (line, words) => {
    await expect(logsOf(`${GOOD}\n\n${line}\n${GOOD}`)).rejects.toMatchObject(
      refusal('BAD_ARGUMENT', `line 3 of F: ${words}`),
    );
  });

  test('in Latin-1 is refused as not UTF-8', async () => {
    await expect(logsOf(Buffer.from('{"key":"a","value":"ä"}', 'latin1'))).rejects.toMatchObject(
      refusal('BAD_ARGUMENT', 'line 1 of F: it is not UTF-8'),
    );
  });

  test.each([
    ['the key has 1026 bytes', { key: '€'.repeat(342), value: '' }],
    ['the value has 1048577 bytes', { key: 'k', value: 'v'.repeat(VALUE_BYTES_MAX + 1) }],
  ])('is TOO_LARGE if a node would refuse it: %s', async (words, log) => {
    await expect(logsOf(JSON.stringify(log))).rejects.toMatchObject(refusal('TOO_LARGE', words));
  });

  test('that ends beyond the limit is TOO_LARGE', async () => {
    await expect(logsOf(`${'x'.repeat(IMPORT_LINE_BYTES_MAX + 1)}\n`)).rejects.toMatchObject({
      code: 'TOO_LARGE',
    });
  });

  test('that never ends is refused at the limit', async () => {
    function* endless(): Generator<Buffer> {
      for (;;) yield Buffer.alloc(65_536, 'x');
    }
    await expect(logsIn(endless())).rejects.toMatchObject(
      refusal('TOO_LARGE', `line 1 of F: it has more than ${IMPORT_LINE_BYTES_MAX} bytes`),
    );
  });

  test('comes after the logs before it in the same chunk', async () => {
    const logs = readLogs(Readable.from([Buffer.from(`${GOOD}\nbad\n${GOOD}\n`)]), 'F');
    expect((await logs.next()).value).toEqual([{ key: 'a', value: '1', line: 1 }]);
    await expect(logs.next()).rejects.toThrow('line 2 of F');
  });
});

describe('an input in another format', () => {
  const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

  test.each<[string, string | Buffer, string]>([
    ['gzip', gzipSync(GOOD), 'line 1 of F: it is not UTF-8'],
    ['UTF-16', utf16(`\uFEFF${GOOD}\r\n`), 'line 1 of F: it is not UTF-8'],
    ['UTF-16 without a mark', utf16(GOOD), 'line 1 of F: it is not JSON'],
    [
      'UTF-16 after UTF-8',
      Buffer.concat([Buffer.from(`${GOOD}\n`), utf16(GOOD)]),
      'line 2 of F: it is not JSON',
    ],
    ['CSV, which is not quoted', 'key,value\na,1\n', 'line 1 of F: it is not JSON: the file'],
    ['JSON on several lines', '{"key":"a",\n "value":1}', 'line 1 of F: it is not JSON'],
    ['lines that end with CR', `${GOOD}\r${GOOD}\r`, 'line 1 of F: it is not JSON'],
    ['a long JSON array', `[${`${GOOD},`.repeat(400_000)}${GOOD}]`, 'line 1 of F: it has more than'],
  ])('is refused with its line, and with the format that an import needs: %s', async (_, input, words) => {
    await expect(logsOf(input)).rejects.toThrow(words);
    await expect(logsOf(input)).rejects.toThrow('in UTF-8, with one JSON object on each line');
  });
});
