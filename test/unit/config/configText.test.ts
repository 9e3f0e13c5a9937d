import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { readClusterFile } from '../../../src/config/clusterFile';
import { demoMembers } from '../../../src/config/members/demoCluster';
import { readKeyFile } from '../../../src/config/members/keyFile';
import { findRepeatedName } from '../../../src/config/input/textFile';
import { readTokenFile } from '../../../src/http/access/tokenFile';
import { StartError } from '../../../src/shared/errors';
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
  ['text in UTF-16', Buffer.from('\ufeff{}', 'utf16le'), 'is not UTF-8: see line 1, and save it as UTF-8'],
  ['UTF-16 without a mark', Buffer.from('{}', 'utf16le'), 'is not valid JSON in UTF-8'],
  [
    'Windows-1252',
    Buffer.from('{"members": [],\n"settings": {"archive": "arch\xefve"}}', 'latin1'),
    'is not UTF-8: see line 2, and save it as UTF-8',
  ],
  ['a token in place of the file', 'ZqmCuMkNFn', /^is not valid JSON in UTF-8$/],
  ['an empty file', ' \n', 'is empty'],
  ['a comment', '{\n// mine\n}', /^is not valid JSON in UTF-8: .*line 2 column 1/],
  ['a word without quotes', '{\n"b": True\n}', /^is not valid JSON in UTF-8: .*"b": True/],
])('%s is refused with its cause', (_what, text, reason) => {
  expect(refusalOf(text).replace(`cluster file ${JSON.stringify(path)}: `, '')).toMatch(reason);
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

test.each([
  ['{"key": c0ffee}', 'is not valid JSON in UTF-8'],
  ['{"a":["c0ffee",]}', "is not valid JSON in UTF-8: Unexpected token ']'"],
  ['{"c0ffee":1,"c0ffee":2}', 'has a name twice in one object: see line 1, and remove one of them'],
  ['{"key": "c0ffee"\n"more": 1}', 'is not valid JSON in UTF-8: line 2 column 1'],
])('a key file or token file with %j is refused without its text', (text, reason) => {
  const secret = join(directory, 'secret');
  writeFileSync(secret, text, { mode: 0o600 });
  for (const read of [readKeyFile, readTokenFile])
    expect(() => read(secret)).toThrow(new RegExp(`" ${reason}$`));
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

test('findRepeatedName finds a name after a string of 20 million characters', () => {
  expect(findRepeatedName(`{"a":"${'v'.repeat(20_000_000)}","a":1}`)?.name).toBe('a');
});
