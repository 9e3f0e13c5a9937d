import { truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readTransaction } from '../../../../src/cli/shell/shellTransaction';
import { oneShotOf } from '../../../../src/cli/shell/shellWords';
import { runInProcess } from '../../../support/processes/runInProcess';
import { temporaryFolder } from '../../../support/temporaryFolder';

const CONTENT = { logs: [{ key: 'thé', value: '1\n"', kv: 'put' }], conditions: [{ key: 'é', ifIndex: 3 }] };
const TEXT = JSON.stringify(CONTENT, null, 2);
const MARK = '\uFEFF';

const folder = temporaryFolder();
const path = join(folder, 'order.json');

function fileWith(content: string | Buffer): string {
  writeFileSync(path, content);
  return path;
}

const read = (word: string) => readTransaction(oneShotOf({}, ['transaction', word]));
/** No node runs. */
const run = (...words: string[]) => runInProcess(['transaction', ...words], { env: { DATA_DIR: folder } });

test.each([
  ['LF', () => fileWith(TEXT)],
  ['a byte-order mark and CRLF', () => fileWith(`${MARK}${TEXT}\n`.replaceAll('\n', '\r\n'))],
  ['no file', () => TEXT],
])('a transaction with %s reaches the node unchanged', async (_, word) => {
  expect((await read(word())).given).toEqual({ transaction: CONTENT, options: {} });
});

test.each([
  ['is not UTF-8: see line 1', Buffer.from(MARK + TEXT, 'utf16le')],
  ['UTF-8', Buffer.from(TEXT, 'utf16le').swap16()],
  ['is not UTF-8: see line 4', Buffer.from(TEXT, 'latin1')],
  ['is empty', '\n'],
  ['line 3 column 1', '{\n"logs":[],\n}'],
  ['has "conditions" twice', '{"conditions":[{"key":"a","ifIndex":1}],"conditions":[]}'],
  ['more than 4096 fields, items or brackets', '['.repeat(5000)],
  ['must be a JSON object', '[]'],
  ['neither logs nor conditions', '{"logs":[]}'],
  ['cannot have the field condition', '{"logs":[{"key":"a","value":""}],"condition":[]}'],
  ['surrogate', '{"logs":[{"key":"a","value":"\\ud83c"}]}'],
  ['surrogate', '{"conditions":[{"key":"\\ud83c","ifIndex":1}]}'],
])('a wrong file has status 2, and the message says: %s', async (cause, content) => {
  expect(await run(fileWith(content))).toEqual({
    status: 2,
    stderr: expect.stringContaining(cause) as string,
  });
});

test('a file of 8 GiB is refused without being read', async () => {
  truncateSync(fileWith('{'), 2 ** 33);
  expect(await run(path)).toEqual({
    status: 2,
    stderr: expect.stringMatching(/^TOO_LARGE: the file/) as string,
  });
});

test.each([
  [['missing.json'], 11, 'ENOENT'],
  [[folder], 11, 'EISDIR'],
  [[], 2, 'expected one file name'],
  [['a', 'b'], 2, 'expected one file name'],
])('the arguments %j end with status %i, and name %s', async (words, status, cause) => {
  expect(await run(...words)).toEqual({ status, stderr: expect.stringContaining(cause) as string });
});
