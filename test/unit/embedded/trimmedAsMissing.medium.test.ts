import { runInThisContext } from 'node:vm';
import { consume, type LogClient, type LogEntry } from '../../../src/client';
import { nodesOfEachTest, outcomeOf } from '../../support/embedded/startedNodes';
import { errorOf } from '../../support/fakes/clientFixture';
import { section } from '../../support/pages';

const start = nodesOfEachTest();

const WARNING = 'a key’s events may lack their beginning';

/** A log whose floor is 2. The key `old` is trimmed, and `order/1` has lost its first event. */
async function trimmedLog(trimmedAsMissing = true): Promise<LogClient> {
  const { log } = await start({ memory: true, client: { trimmedAsMissing } });
  await log.appendMany(['old', 'order/1', 'other', 'order/1'].map((key) => ({ key, value: '' })));
  await log.trim(2);
  return log;
}

async function indexesOf(logs: AsyncIterable<LogEntry> | Iterable<LogEntry>, last = 4): Promise<number[]> {
  const indexes: number[] = [];
  for await (const { index } of logs) {
    indexes.push(index);
    if (index === last) break;
  }
  return indexes;
}

describe('with trimmedAsMissing', () => {
  test.each([
    [{}, [3, 4]],
    [{ key: 'order/1' }, [4]],
    [{ keyPrefix: 'order/' }, [4]],
  ])('reads of %j without from begin at the first log that exists', async (keys, indexes) => {
    const log = await trimmedLog();
    for (const options of [keys, { ...keys, identity: await log.clusterIdentity() }]) {
      expect(await indexesOf(log.scan(options))).toEqual(indexes);
      expect(await indexesOf(log.follow(options))).toEqual(indexes);
      expect(await indexesOf((await log.entries(options)).logs)).toEqual(indexes);
      expect(await indexesOf((await log.entries({ ...options, wait: 60_000 })).logs)).toEqual(indexes);
    }
  });

  test('reads of a log that is all trimmed are empty, or wait for the next log', async () => {
    const log = await trimmedLog();
    await log.trim(4);
    expect(await log.entries()).toMatchObject({ logs: [], next: 5, upToDate: true });
    expect(await indexesOf(log.scan())).toEqual([]);
    const [followed, page] = [indexesOf(log.follow(), 5), log.entries({ wait: 60_000 })];
    const next = await log.append('next', '');
    expect([await followed, (await page).logs]).toEqual([[5], [next]]);
  });

  test.each(['old', 'new'])('the key %s has no latest log, and an empty history', async (key) => {
    const log = await trimmedLog();
    expect(await log.latest(key)).toBeNull();
    expect(await log.history(key)).toEqual({ logs: [], next: null, floor: 2 });
    expect((await log.transaction((tx) => tx.latest(key))).result).toBeNull();
  });

  test.each([
    [false, [null]],
    [true, [null, 5]],
  ])('a transaction that read a trimmed key commits, and reruns if it gets a log: %s', async (gets, runs) => {
    const log = await trimmedLog();
    const seen: (number | null)[] = [];
    const { logs } = await log.transaction(async (tx) => {
      seen.push((await tx.latest('old'))?.index ?? null);
      if (gets && seen.length === 1) await log.append('old', 'meanwhile', { idempotencyKey: 'meanwhile' });
      tx.append('result', '');
    });
    expect([seen, logs.length]).toEqual([runs, 1]);
  });

  test('a scan that a trim overtakes fails with TRIMMED', async () => {
    const log = await trimmedLog();
    await log.appendMany(Array.from({ length: 1500 }, () => ({ key: 'more', value: '' })));
    const scan = log.scan();
    await scan.next();
    await log.trim(1400);
    expect(await errorOf(indexesOf(scan, Infinity))).toMatchObject({ code: 'TRIMMED', floor: 1400 });
  });

  test('a consumer whose events are trimmed still fails with TRIMMED', async () => {
    const log = await trimmedLog();
    const first = consume(log, 'mailer', { keyPrefix: 'order/' }, () => undefined);
    await first.handled(4);
    await first.stop();
    await log.trim((await log.append('order/2', '')).index, { force: true });
    const error = await errorOf(consume(log, 'mailer', { keyPrefix: 'order/' }, () => undefined).done);
    expect(error.code).toBe('TRIMMED');
    expect(error.message).not.toContain('trimmedAsMissing');
  });

  test('tx.latest in a handler returns null for a new key', async () => {
    const log = await trimmedLog();
    const seen: unknown[] = [];
    const consumer = consume(log, 'mailer', { keyPrefix: 'order/' }, async (_, { tx }) => {
      seen.push(await tx.latest('new'));
    });
    await consumer.handled(4);
    expect(seen).toEqual([null]);
  });

  test('a watch and a lock still see a pair whose put is trimmed', async () => {
    const log = await trimmedLog();
    const pairs = log.kv('locks/');
    await log.trim((await pairs.put('job', 'other', { ttlMs: 600_000 })).index);
    expect((await pairs.watch().next()).value).toMatchObject({ key: 'job', value: 'other' });
    const held = pairs.hold('job', 'mine', { ttlMs: 10_000, deadline: 300 });
    expect(await outcomeOf(held)).toBe('CONDITION_FAILED');
  });
});

describe.each([true, false])('with trimmedAsMissing: %s', (option) => {
  test('a given position that is trimmed fails, and its error does not advise the option', async () => {
    const log = await trimmedLog(option);
    const calls = [1, 2, new Date(0)].flatMap((from): Promise<unknown>[] => [
      log.entries({ from }),
      log.scan({ from }).next(),
      log.follow({ from }).next(),
    ]);
    calls.push(log.get(2), log.history('order/1', { before: 3 }), log.scan({ to: 2 }).next());
    for (const error of await Promise.all(calls.map(errorOf))) {
      expect(error).toMatchObject({ code: 'TRIMMED', floor: 2 });
      expect(error.message).not.toContain('trimmedAsMissing');
    }
  });

  test('ifKeyLast: 0 fails, and its error says that the option does not help', async () => {
    const log = await trimmedLog(option);
    const error = await errorOf(log.append('new', '', { ifKeyLast: 0 }));
    expect(error).toMatchObject({ name: 'TrimmedError', floor: 2 });
    const ofMany = await errorOf(log.appendMany([{ key: 'new', value: '', ifKeyLast: 0 }]));
    for (const { message } of [error, ofMany])
      expect(message).toContain(
        `give 2 as the index in the condition; the option trimmedAsMissing does not apply to a condition, because ${WARNING}; only a pair`,
      );
  });
});

test('without trimmedAsMissing, each error that it would prevent names it, with its warning', async () => {
  const log = await trimmedLog(false);
  const calls: Promise<unknown>[] = [
    log.entries(),
    log.scan({ key: 'new' }).next(),
    log.follow().next(),
    log.latest('new'),
    log.history('new'),
    log.transaction((tx) => tx.latest('new')),
  ];
  for (const error of await Promise.all(calls.map(errorOf))) {
    expect(error).toMatchObject({ name: 'TrimmedError', code: 'TRIMMED', floor: 2 });
    expect(error.message).toContain(
      `give startNode the option client: { trimmedAsMissing: true }, but then ${WARNING}`,
    );
  }
});

test('the manual’s repeat with the floor stores one of two first logs of a key, also of a trimmed key', async () => {
  const code = /```js\n([^]*?)```/.exec(section('docs/client.md', 'Trimmed logs'))?.[1];
  const appendFirst = runInThisContext(`(${code})`) as (...args: unknown[]) => Promise<LogEntry>;
  const log = await trimmedLog();
  for (const key of ['new', 'old']) {
    const outcomes = await Promise.all(['a', 'b'].map((value) => outcomeOf(appendFirst(log, key, value))));
    expect(outcomes).toEqual(['ok', 'CONDITION_FAILED']);
  }
});
