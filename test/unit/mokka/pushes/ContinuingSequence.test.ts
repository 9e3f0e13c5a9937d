import { setImmediate as turn } from 'node:timers/promises';
import type { PushApi, PushOptions, TransactionApi } from '../../../../src/api';
import type { LogEntry } from '../../../../src/entry/Entry';
import {
  ConditionFailedError,
  RequestError,
  TransactionRefusedError,
  TrimmedError,
} from '../../../../src/shared/requestErrors';
import { PUSHES_AFTER_CONFLICT, ContinuingSequence } from '../../../../src/mokka/pushes/ContinuingSequence';

const CONFLICT = new ConditionFailedError(5, 'no');
const BUSY = new RequestError('BUSY', 'no');

/**
 * Pushes that end when the test says so. A try is named by its value, and the number of its sequence or
 * `alone`.
 */
function begun() {
  const tries = new Map<string, (error: Error | null) => void>();
  const apiOf = (name: string): PushApi & TransactionApi => ({
    transact: async ({ logs }) => [await apiOf(name).push('', { value: logs[0]?.value ?? '' })],
    push: (_key, { value }) =>
      new Promise((resolve, reject) =>
        tries.set(`${value} ${name}`, (error) => (error === null ? resolve({} as LogEntry) : reject(error))),
      ),
  });
  let sequences = 0;
  const sequence = new ContinuingSequence({ ...apiOf('alone'), sequence: () => apiOf(String(++sequences)) });
  return {
    push: (value: string, options: PushOptions = {}, key = 'k') =>
      sequence.push(key, { value }, options).then(
        () => 'stored',
        (error: unknown) => (error as RequestError).code,
      ),
    transact: (value: string) =>
      sequence.transact({ logs: [{ key: 'k', value }], conditions: [] }).catch(() => null),
    /** Returns the tries that follow from it. */
    end: async (name: string, error: Error | null) => {
      const { size } = tries;
      expect(tries.has(name)).toBe(true);
      tries.get(name)?.(error);
      await turn();
      return [...tries.keys()].slice(size);
    },
  };
}

test('after a conflict, the pushes that its log has passed too are tried together, and the others in a new sequence', async () => {
  const { push, end } = begun();
  const passed = [
    push('a', { ifKeyLast: 0 }),
    push('b', { ifKeyLast: 4 }),
    push('c', { ifLast: 4 }, 'other'),
  ];
  void push('d', { ifKeyLast: 5 });
  void push('e', { ifKeyLast: 0 }, 'other');
  expect(await end('a 1', CONFLICT)).toEqual(['b alone', 'c alone']);
  await end('d 1', BUSY);
  void push('f');
  expect(await end('b alone', null)).toEqual([]);
  expect(await end('c alone', CONFLICT)).toEqual(['d 2', 'e 2', 'f 2']);
  expect(await Promise.all(passed)).toEqual(['CONDITION_FAILED', 'stored', 'CONDITION_FAILED']);
});

test('a conflict of ifLast says nothing about the last log of a key', async () => {
  const { push, end } = begun();
  void push('a', { ifLast: 0 });
  void push('b', { ifKeyLast: 0 });
  expect(await end('a 1', CONFLICT)).toEqual(['b 2']);
});

test('after the conflict of a transaction, all later calls keep their order in a new sequence', async () => {
  const { push, transact, end } = begun();
  void Promise.all([transact('a'), push('b', { ifLast: 0 }), transact('c'), push('d')]);
  const conflict = new TransactionRefusedError({ condition: 0, key: 'k', final: true }, 5, 'no');
  expect(await end('a 1', conflict)).toEqual(['b 2', 'c 2', 'd 2']);
});

test.each([
  ['is stored', ['c 2'], null],
  ['fails', [], BUSY],
])('a conflict waits for an earlier push; if that %s, the next tries are %j', async (_, next, error) => {
  const { push, end } = begun();
  void Promise.all([push('a'), push('b', { ifLast: 0 }), push('c')]);
  expect(await end('b 1', CONFLICT)).toEqual([]);
  expect(await end('a 1', error)).toEqual(next);
});

test.each([
  ['a condition that the log has not reached', new ConditionFailedError(1, 'no')],
  ['TRIMMED', new TrimmedError(9)],
  ['UNKNOWN_OUTCOME', new RequestError('UNKNOWN_OUTCOME', 'no')],
])('after %s no later push is tried', async (_, error) => {
  const { push, end } = begun();
  void Promise.all([push('a', { ifKeyLast: 2 }), push('b')]);
  expect([await end('a 1', error), await push('c')]).toEqual([[], 'BUSY']);
});

test('a passed push that fails otherwise keeps its turn, and its failure there refuses those that were not tried', async () => {
  const { push, end } = begun();
  void Promise.all([push('a', { ifLast: 0 }), push('b', { ifLast: 0 })]);
  const later = Array.from({ length: 100 }, (_, at) => push(`later${at}`));
  await end('a 1', CONFLICT);
  expect(await end('b alone', BUSY)).toHaveLength(PUSHES_AFTER_CONFLICT);
  expect([await end('b 2', BUSY), await later.at(-1)]).toEqual([[], 'BUSY']);
});
