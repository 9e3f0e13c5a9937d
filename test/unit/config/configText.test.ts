import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { readClusterFile } from '../../../src/config/clusterFile';
import { demoMembers } from '../../../src/config/members/demoCluster';
import { findRepeatedName, describeSyntaxFault } from '../../../src/config/input/textFile';
import { StartError } from '../../../src/errors';
import { temporaryFolder } from '../../support/temporaryFolder';

/** A cluster.json as editors and people write it. */

const directory = temporaryFolder();
const path = join(directory, 'cluster.json');

const members = demoMembers(2000).map(({ host, port, publicKey }) => ({
  address: `tcp://${host}:${port}`,
  publicKey,
}));

function refusalOf(text: string | Buffer): string {
  writeFileSync(path, text);
  try {
    readClusterFile(path);
  } catch (error) {
    if (error instanceof StartError && error.code === 'BAD_CONFIG') return error.message;
    throw error;
  }
  throw new Error('it was taken');
}

test('a byte order mark at the beginning of a cluster.json is accepted', () => {
  writeFileSync(
    path,
    `\uFEFF${JSON.stringify({ members, settings: { heartbeat: 70, electionTimeout: 300 } })}`,
  );
  expect(readClusterFile(path).settings).toEqual({ heartbeat: 70, electionTimeout: 300 });
});

test.each([
  ['text in UTF-16', Buffer.from('\ufeff{}', 'utf16le'), 'is text in UTF-16: save it as UTF-8'],
  ['UTF-16 without a mark', Buffer.from('{}', 'utf16le'), 'is text in UTF-16: save it as UTF-8'],
  [
    'Windows-1252',
    Buffer.from('{"members": [],\n"settings": {"archive": "arch\xefve"}}', 'latin1'),
    'is not UTF-8: see line 2, and save it as UTF-8',
  ],
  ['an empty file', ' \n', 'is empty'],
  ['a comment', '{\n// mine\n}', 'is not valid JSON: see line 2, JSON has no comments'],
  [
    'a comment after a text with //',
    '{"a": "//",\n# mine\n}',
    'is not valid JSON: see line 2, JSON has no comments',
  ],
  [
    'a last comma',
    '{"a": [1,\n2,\n]}',
    'is not valid JSON: see line 2, which has a comma before the closing bracket',
  ],
  [
    'other quotes',
    '{“a”: 1}',
    'is not valid JSON: see line 1, names and strings need straight double quotes',
  ],
  ['a missing bracket', '{\n"a": 1\n\n', 'is not valid JSON: see line 2, where the text ends too early'],
  ['a missing value', '{\n"a":', 'is not valid JSON: see line 2, where the text ends too early'],
  ['a word without quotes', '{\n"a": 1,\n"b": True\n}', 'is not valid JSON: see line 3'],
  ['an address without quotes', '{\n"a": tcp://a:1\n}', 'is not valid JSON: see line 2'],
  ['a missing quote before an address', '{\n"a: "tcp://a:1"\n}', 'is not valid JSON: see line 2'],
  ['a fault before a comment', '{\n"a": x,\n// mine\n}', 'is not valid JSON: see line 2'],
  ['a fault after CRs', '{\r"a": 1,\r\n"b": x\r}', 'is not valid JSON: see line 3'],
  ['a no-break space', '{\n"a":\u00a01}', 'is not valid JSON: see line 2'],
  ['a text that quotes a position', '[\n\nx JSON at position 99', 'is not valid JSON: see line 3'],
])('%s is refused with its cause', (_what, text, reason) => {
  expect(refusalOf(text)).toBe(`cluster file ${JSON.stringify(path)}: ${reason}`);
});

test.each([
  ['settings', `"settings":\n{"heartbeat":70},"settings"\n:{"heartbeat":90}`, 3],
  ['heartbeat', `"settings":{"heartbeat":70,\n\n"electionTimeout":300,"heart\\u0062eat":90}`, 4],
])('a duplicate field is refused with its name, %s, and its line', (name, fields, line) => {
  const refusal = refusalOf(`{"members":${JSON.stringify(members)},\n${fields}}`);
  expect(refusal).toBe(
    `cluster file ${JSON.stringify(path)}: has "${name}" twice in one object: see line ${line}, and remove one of them`,
  );
});

test('findRepeatedName finds nothing in JSON without duplicates, and finds an added duplicate', async () => {
  await fc.assert(
    fc.property(fc.json(), (text) => {
      expect(findRepeatedName(text)).toBeNull();
    }),
  );
  await fc.assert(
    fc.property(fc.dictionary(fc.string(), fc.json(), { minKeys: 1 }), fc.json(), (fields, value) => {
      const pairs = Object.entries(fields).map(([name, json]) => `${JSON.stringify(name)}:${json}`);
      const [name = ''] = Object.keys(fields);
      const text = `[{${pairs.join(',')}},{${pairs.join(',')},${JSON.stringify(name)} : ${value}}]`;
      expect(findRepeatedName(text)?.name).toBe(name);
    }),
  );
});

test('a stray character at the beginning or end of any line of any JSON is refused with that line', async () => {
  await fc.assert(
    fc.property(
      fc.jsonValue(),
      fc.nat(),
      fc.boolean(),
      fc.constantFrom('x', ';', '=', '\\', '<'),
      (value, position, first, stray) => {
        const lines = JSON.stringify(value, null, 2).split('\n');
        const wrong = position % lines.length;
        const text = lines
          .map((line, at) => (at !== wrong ? line : first ? stray + line : line + stray))
          .join('\n');
        expect(describeSyntaxFault(text)).toBe(`see line ${wrong + 1}`);
      },
    ),
  );
});

test('findRepeatedName finds a name after a string of 20 million characters', () => {
  expect(findRepeatedName(`{"a":"${'v'.repeat(20_000_000)}","a":1}`)?.name).toBe('a');
});
