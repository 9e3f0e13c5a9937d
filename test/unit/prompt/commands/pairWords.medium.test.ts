import * as fc from 'fast-check';
import { findCommand, helpOf, splitLine } from '../../../../src/prompt/commands/CommandTable';
import { complete, RecentKeys } from '../../../../src/prompt/terminal/completion';
import { keyWarning } from '../../../../src/prompt/terminal/warningsBeforeRun';
import { runInProcess } from '../../../support/processes/runInProcess';
import { toBase64 } from '../../../../src/prompt/commands/addWords';

function parse(line: string): unknown {
  const { name = '', text = '' } = splitLine(line) ?? {};
  return findCommand(name).parse(text);
}

test.each([
  [' kv  put k  "a" --b ', { key: 'k', value: ' "a" --b ' }],
  ['kv put --if-index 0 "a \\" b" v', { key: 'a " b', value: 'v', ifIndex: 0 }],
  ['kv put -- --k --if-index 1', { key: '--k', value: '--if-index 1' }],
  ['kv put --empty k', { key: 'k' }],
  ['kv put --ttl 30s k v', { key: 'k', value: 'v', ttlMs: 30_000 }],
  ['kv put --ttl=7d --if-index 0 k v', { key: 'k', value: 'v', ttlMs: 604_800_000, ifIndex: 0 }],
  ['kv put "--ttl" 30s v', { key: '--ttl', value: '30s v' }],
  ['kv get "--base64"', { key: '--base64' }],
  ['kv delete -k --if-index=7', { key: '-k', ifIndex: 7 }],
  ['kv list', { key: '' }],
  ['kv list a --after "a b" --limit 2', { key: 'a', after: 'a b', limit: 2 }],
])('the line %j means %j', (line, words) => expect(parse(line)).toEqual(words));

test.each([
  ['kv', 'use one of kv put, kv get, kv delete, kv list'],
  ['kv set k v', 'use one of kv put,'],
  ['kv get', 'a key is missing'],
  ['kv put k ', 'a value is missing'],
  ['kv put k v --if-index 3', 'would be stored'],
  ['kv put --ifindex 3 k v', 'no such option'],
  ['kv put --if-index -1 k v', 'the index of the pair'],
  ['kv put --empty k v', 'either'],
  ['kv put --ttl 30 k v', 'with a unit, such as 1500ms, 30s'],
  ['kv put --ttl 1.5s k v', 'a whole number'],
  ['kv put --ttl 1w k v', 'with a unit'],
  ['kv put --ttl 999ms k v', 'from 1s to 3653d'],
  ['kv put --ttl 3654d k v', 'from 1s to 3653d'],
  ['kv delete k --ttl 30s', 'only works with kv put'],
  ['kv delete a b', 'too many words'],
  ['kv delete "a"b', 'put a space'],
  ['kv delete a --if-index', 'needs a value'],
  ['kv get a --if-index 1', 'only works with kv put, kv delete'],
  ['kv get --base64 /w==', 'UTF-8 in base64'],
  ['kv get --base64=no a', 'does not take a value'],
  ['kv list --limit 1001', 'from 1 to 1000'],
  ['kv list --limit 1 --limit 2', 'twice'],
])('the line %j is refused: %s', (line, message) => expect(() => parse(line)).toThrow(message));

test('a line in base64 carries any key and value', async () => {
  const text = fc.string({ unit: 'binary', minLength: 1 });
  await fc.assert(
    fc.property(text, text, fc.nat(), (key, value, ifIndex) => {
      expect(parse(`kv put --base64 --if-index ${ifIndex} ${toBase64(key)} ${toBase64(value)}`)).toEqual({
        key,
        value,
        ifIndex,
      });
      expect(parse(`kv list --base64 --after ${toBase64(key)}`)).toEqual({ key: '', after: key });
    }),
  );
});

test('a prompt completes and explains kv, and warns of a key in single quotes', () => {
  const keys = new RecentKeys();
  keys.note('kv put theme dark');
  expect(complete('kv d', keys)).toEqual([['kv delete '], 'kv d']);
  expect(complete('kv get t', keys)).toEqual([['theme '], 't']);
  expect(helpOf('kv').commands).toHaveLength(4);
  expect(keyWarning("kv put --ttl 5m 'a b' c")).toContain('kv put --ttl 5m "a b" c');
  expect(keyWarning("kv put --if-index 2 'a b' c")).toContain('kv put --if-index 2 "a b" c');
});

test.each([
  ['kv --help', 0, '--limit COUNT'],
  ['help kv', 0, 'from stdin'],
  ['kv delete -h', 0, '--if-index INDEX'],
  ['kv', 2, 'use one of kv put'],
  ['kv put n -5', 2, "after '--'"],
  ['kv --json get', 2, '{"command":"kv get","ok":false'],
  ['--if-index 1 add_log k v', 2, 'only works with kv put'],
])('at a shell, %s needs no node for the status %i and %j', async (words, status, text) => {
  const printed = await runInProcess(words.split(' '));
  expect([printed.status, printed.stdout ?? printed.stderr]).toEqual([status, expect.stringContaining(text)]);
});
