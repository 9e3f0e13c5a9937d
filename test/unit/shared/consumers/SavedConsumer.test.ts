import { describeFault } from '../../../../src/shared/consumers/consumerWords';
import { Readable } from 'node:stream';
import {
  BEHIND_KEYS_MAX,
  ERROR_LENGTH_MAX,
  INSTANCE_LENGTH_MAX,
} from '../../../../src/shared/consumers/recordLimits';
import { parseRecordKey, recordPrefixOf } from '../../../../src/shared/consumers/records';
import { SavedConsumer } from '../../../../src/shared/consumers/SavedConsumer';

const CONTROL = { keyPrefix: '', order: 'key' };
const FAILURE = { attempts: 2, error: 'down' };
const upTo = (length: number) => Array.from({ length }, (_, at) => at + 1);
const failing = (count: number) => Object.fromEntries(upTo(count).map((at) => [`failing/${at}`, FAILURE]));

/** A consumer with these records, whose keys are behind at these indexes. */
async function saved(
  firsts: number[],
  records: Record<string, object> = {},
  index = 20_000,
): Promise<SavedConsumer> {
  const progress = { next: 20_000, behind: Object.fromEntries(firsts.entries()), marksFrom: 1, needed: 1 };
  const pairs = Object.entries({ control: CONTROL, ...records, progress }).map(([kind, fields]) => ({
    key: recordPrefixOf('c') + kind,
    value: JSON.stringify({ version: 1, generation: 'g', ...fields }),
    index,
  }));
  return (await SavedConsumer.allOf(Readable.from(pairs)).next()).value as SavedConsumer;
}

test.each([
  [BEHIND_KEYS_MAX - 1, false],
  [BEHIND_KEYS_MAX, true],
])('a consumer with %i unfinished keys is at its limit: %s', async (behind, isAtLimit) => {
  expect((await saved(upTo(behind))).isAtLimit).toBe(isAtLimit);
});

test('the failures are those of waiting events in this generation, by rising index', async () => {
  const { failures } = await saved([10, 3, 2], {
    ...failing(10),
    'failing/3': { ...FAILURE, generation: 'old' },
  });
  expect([...failures.keys()]).toEqual([2, 10]);
});

test('failures beyond the limit of keys are dropped', async () => {
  const { failures } = await saved([1, BEHIND_KEYS_MAX + 1], failing(BEHIND_KEYS_MAX + 1));
  expect([...failures.keys()]).toEqual([1]);
});

test('long texts are cut, and count for the length together with the progress', async () => {
  const long = 'x'.repeat(ERROR_LENGTH_MAX + 1);
  const { failures, instance, length, progress } = await saved(upTo(100), {
    'failing/1': { ...FAILURE, error: long },
    lock: { instance: long },
  });
  expect([failures.get(1)?.error, instance]).toEqual([long.slice(1), 'x'.repeat(INSTANCE_LENGTH_MAX)]);
  expect(length).toBeGreaterThan(ERROR_LENGTH_MAX + JSON.stringify(progress).length);
});

test('a lock and a failure that cannot be parsed still count, and say why', async () => {
  const { failures, instance } = await saved([1], { 'failing/1': {}, lock: { version: 3 } });
  expect([failures.get(1)?.error, instance]).toEqual([
    '(the record is malformed)',
    '(the record is of a later version)',
  ]);
});

test.each([
  [30_000, { progress: { next: 30_001, needed: 30_001 } }],
  ['all', { fault: { record: 'control', flaw: 'malformed' }, needed: 1 }],
])('a consumer whose skippedTo is %j has %j', async (skippedTo, fields) => {
  expect(await saved([], { control: { ...CONTROL, skippedTo } })).toMatchObject(fields);
});

test.each([
  [19_999, 'progress is ahead of its own index, as if imported from another cluster'],
  [20_000, null],
  [20_001, null],
])('a progress with next 20000 at index %i has the fault %j, and holds trims back', async (index, fault) => {
  const consumer = await saved([], {}, index);
  expect([consumer.fault && describeFault(consumer.fault), consumer.needed]).toEqual([fault, 1]);
});

test('a key under another prefix of the same length is no record', () => {
  expect(parseRecordKey('_other/consumers/c#control')).toBeNull();
});
