import { startNode, type TCPMokka } from '../../../src';
import { consume, listConsumers, skipFailingEvents, type LogClient } from '../../../src/client';

/** Slips of a program that 0.8.0 took in silence. Each is refused, and stores nothing. */

let log: LogClient;
let mokka: TCPMokka;
let stop: () => Promise<void>;
beforeAll(async () => ({ log, mokka, stop } = await startNode({ memory: true })));
afterAll(() => stop());

const ignore = () => undefined;
const lastIndex = async () => (await log.info()).committedIndex;

/** The calls that take options, by their names. */
const CALLS: Record<string, (options: never) => unknown> = {
  append: (options) => log.append('k', 'v', options),
  put: (options) => log.kv().put('k', 'v', options),
  delete: (options) => log.kv().delete('k', options),
  row: (options: object) => log.appendMany([{ key: 'k', value: 'v', ...options }]),
  transaction: (options) => log.transaction((tx) => tx.append('k', 'v'), options),
  entries: (options) => log.entries(options),
  scan: (options) => log.scan(options).next(),
  follow: (options) => log.follow(options).next(),
  watch: (options) => log.kv().watch(options).next(),
  list: (options) => log.kv().list(options).next(),
  trim: (options) => log.trim(1, options),
  consume: (options) => consume(log, 'c', options, ignore),
  listConsumers: (options) => listConsumers(log, options),
  skipFailingEvents: (options) => skipFailingEvents(log, 'c', options),
};

async function expectRefused(call: () => unknown, code: string, words: string): Promise<void> {
  const before = await lastIndex();
  await expect(Promise.try(call)).rejects.toMatchObject({
    code,
    message: expect.stringContaining(words) as string,
  });
  expect(await lastIndex()).toBe(before);
}

test.each([
  ['append', 'ifLast'],
  ['append', 'ifKeyLast'],
  ['append', 'ifIndex'],
  ['put', 'ifIndex'],
  ['delete', 'ifIndex'],
  ['row', 'ifKeyLast'],
  ['transaction', 'holding'],
  ['entries', 'key'],
  ['scan', 'keyPrefix'],
  ['follow', 'key'],
  ['watch', 'key'],
  ['consume', 'keyPrefix'],
  ['listConsumers', 'name'],
  ['skipFailingEvents', 'only'],
])('%s refuses a %s that is undefined or null', async (call, name) => {
  for (const value of [undefined, null])
    await expectRefused(() => CALLS[call]?.({ [name]: value } as never), 'BAD_ARGUMENT', name);
});

test('kv refuses a prefix that is undefined', () =>
  expectRefused(() => log.kv(undefined as never), 'BAD_ARGUMENT', 'prefix'));

test.each<[string, object, string]>([
  ['put', { ifNotExists: true }, 'ifIndex: 0'],
  ['put', { ttl: 1000 }, 'ttlMs'],
  ['put', { ttlMS: 1000 }, 'write ttlMs'],
  ['put', { version: 1 }, 'version is not an option'],
  ['put', { identity: 7 }, 'identity'],
  ['append', { jobId: 'a' }, 'jobId is not an option'],
  ['append', { holding: {} }, 'transaction(fn, { holding: lock })'],
  ['append', { deadline: NaN }, 'deadline'],
  ['row', { ifIndex: 0 }, 'ifIndex is not an option'],
  ['row', { idempotency_key: 'a' }, 'write idempotencyKey'],
  ['follow', { prefix: 'a' }, 'write keyPrefix'],
  ['scan', { to: 'end' }, 'to must be'],
  ['list', { limit: 'all' }, 'limit must be'],
  ['list', { onInvalid: true }, 'onInvalid must be a function'],
  ['trim', { force: 'yes' }, 'force must be true or false'],
  ['consume', { delay: 1000 }, 'minAgeMs'],
  ['consume', { minAgeMs: '30m' }, 'minAgeMs'],
  ['consume', { from: new Date(Date.now() + 86_400_000) }, 'in the future'],
])('%s refuses %j', (call, options, words) =>
  expectRefused(() => CALLS[call]?.(options as never), 'BAD_ARGUMENT', words),
);

test('a name and an identity may be undefined, and a row may have further fields', async () => {
  await log.kv().put('k', 'v', { identity: undefined, idempotencyKey: undefined as never });
  await expect(CALLS['row']?.({ id: 7, customer: null } as never)).resolves.toMatchObject({ count: 1 });
});

describe('inside the function of a transaction', () => {
  const inside = (write: () => Promise<unknown>) =>
    log.transaction(async (tx) => {
      await tx.kv().get('k');
      await write();
    });

  test.each<[string, () => Promise<unknown>]>([
    ['append', () => log.append('k', 'v')],
    ['put', () => log.kv().put('k', 'v')],
    [
      'appendMany',
      () =>
        log
          .appendMany([{ key: 'k', value: 'v' }])
          .catch((error: unknown) => Promise.reject((error as Error).cause as Error)),
    ],
    ['transaction', () => log.transaction((tx) => tx.append('k', 'v'))],
  ])('%s through the client is refused', (_, write) =>
    expectRefused(() => inside(write), 'BAD_COMMAND', 'pass tx on'),
  );

  test('a write with a name, a transaction that reads, and the write of another task are taken', async () => {
    const before = await lastIndex();
    const begun = Promise.withResolvers<void>();
    const other = begun.promise.then(() => log.append('other', 'v'));
    await inside(async () => {
      begun.resolve();
      await log.append('audit', 'v', { idempotencyKey: 'audit-1' });
      await log.transaction((tx) => tx.latest('audit'));
      await other;
    });
    expect(await lastIndex()).toBe(before + 2);
  });
});

test.each([
  [{ ifLast: undefined }, 'ifLast must be'],
  [{ ifKeyLast: null }, 'ifKeyLast must be'],
  [{ ifNotExists: true }, 'ifNotExists is not an option'],
])('logApi.push refuses the options %p', (options, words) =>
  expectRefused(() => mokka.logApi.push('k', { value: 'v' }, options as never), 'BAD_ARGUMENT', words),
);

test.each<[string, unknown, string]>([
  ['put', Promise.resolve({ ifIndex: 0 }), 'not a promise'],
  ['scan', new Date(), 'not a Date'],
  ['row', { ifNoLogAfter: 0 }, 'ifNoLogAfter is not an option'],
  ['row', { if_version: 0 }, 'if_version is not an option'],
  ['row', { minAgeMs: 5 }, 'minAgeMs is not an option'],
])('%s refuses %p in place of its options', (call, options, words) =>
  expectRefused(() => CALLS[call]?.(options as never), 'BAD_ARGUMENT', words),
);
