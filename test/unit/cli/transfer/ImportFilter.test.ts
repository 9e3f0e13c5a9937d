import { ImportFilter } from '../../../../src/cli/transfer/ImportFilter';
import type { InputLog } from '../../../../src/cli/transfer/logOfLine';
import { RENEWABLE_MS_MAX } from '../../../../src/shared/limits';

const WRITES: Record<string, Partial<InputLog>> = {
  append: {},
  put: { kv: 'put' },
  login: { kv: 'put', ttlMs: RENEWABLE_MS_MAX + 1 },
  lock: { kv: 'put', ttlMs: RENEWABLE_MS_MAX },
  delete: { kv: 'delete' },
};

const logsOf = (writes: string): InputLog[] =>
  writes.split(' ').map((write, at) => ({ key: 'k', value: '', line: at + 1, ...WRITES[write] }));

test.each([
  ['lock delete lock lock delete', []],
  ['lock delete delete', []],
  ['lock delete put delete', [3, 4]],
  ['lock append delete', [2]],
  ['login delete', [1, 2]],
  ['delete put delete', [1, 2, 3]],
  ['lock put delete', [2, 3]],
  ['put lock delete lock', [1, 2]],
  ['put delete lock delete', [1, 2]],
])('of the writes "%s" of one key, the lines %j pass, and the others are counted', (writes, lines) => {
  const [filter, logs] = [new ImportFilter(), logsOf(writes)];
  expect(logs.flatMap((log) => filter.pass([log])).map(({ line }) => line)).toEqual(lines);
  expect(filter.leftOut).toEqual({ records: 0, locks: logs.length - lines.length });
  expect(filter.releases.size).toBe(0);
});

test('a delete that follows no put is a release if a lock takes its key next', () => {
  const filter = new ImportFilter();
  filter.pass(logsOf('delete lock delete lock'));
  expect([...filter.releases]).toEqual([1]);
});

test('each log under the key of a record is left out, and a plain append is no control pair', () => {
  const logs = logsOf('put append').map((log) => ({ ...log, key: '_mokka/consumers/c#control' }));
  const filter = new ImportFilter();
  expect([filter.pass(logs), filter.leftOut.records]).toEqual([[], 2]);
  expect([...filter.controls]).toEqual([['c', logs[0]]]);
});
