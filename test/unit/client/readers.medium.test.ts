import { getEventListeners, once } from 'node:events';
import { Readable } from 'node:stream';
import { connect, LogClient, type LogEntry } from '../../../src/client';
import { TestServer } from '../../support/fakes/FakeHttpNode';
import { clientOf, errorOf, fake, stopFakes } from '../../support/fakes/clientFixture';
import { entry, respond } from '../../support/fakes/FakeNode';

/** Where readers begin and end, and `close`. The node's `info` is always stale. */

const DONE = { done: true, value: undefined };

let server: TestServer;
let log: LogClient;

beforeEach(async () => {
  server = await TestServer.open();
  server.node.info = { ...server.node.info, committedIndex: 0 };
  log = connect({ endpoints: server.server.address, token: 'token-of-admin' });
});
afterEach(async () => {
  jest.restoreAllMocks();
  stopFakes();
  await server.close();
});

function add(count: number): void {
  for (let at = 0; at < count; at++) server.node.add('key', 'value');
  server.node.logApi.since = `${'a'.repeat(32)}-1`;
}

async function indexesOf(logs: AsyncIterable<LogEntry>, count = Infinity): Promise<number[]> {
  const indexes: number[] = [];
  for await (const { index } of logs) if (indexes.push(index) === count) break;
  return indexes;
}

test.each([999, 1000, 2500])(
  'a scan of %i logs yields them all, and none that its loop adds',
  async (count) => {
    add(count);
    let last = 0;
    for await (const { index } of log.scan()) {
      if ((last = index) > count) break;
      add(1);
    }
    expect(last).toBe(count);
  },
);

test('a paused follow leaves no listener on its signal when the client is closed', async () => {
  add(1);
  const { signal } = new AbortController();
  await log.follow({ signal }).next();
  await log.close();
  expect(getEventListeners(signal, 'abort')).toEqual([]);
});

test('a scan has no listener between two logs, and yields no more logs of its page after an abort', async () => {
  add(3);
  const stop = new AbortController();
  const scan = log.scan({ signal: stop.signal });
  await scan.next();
  expect(getEventListeners(stop.signal, 'abort')).toEqual([]);
  stop.abort('why');
  await expect(scan.next()).rejects.toBe('why');
});

test.each([
  [{ from: 2, to: 3 }, [2, 3], 4],
  [{ from: 4, to: 9 }, [4, 5], 6],
  [{ from: 4, to: 0 }, [], 4],
  [{ to: 3, key: 'other' }, [], 4],
  [{ from: 'end' as const }, [], 6],
  [{ from: new Date(1), to: 1 }, [1], 2],
  [{ from: new Date(2) }, [], 6],
])('scan and entries with %j return %j', async (options, indexes, next) => {
  add(4);
  server.node.add('other', 'value');
  expect(await indexesOf(log.scan(options))).toEqual(indexes);
  expect(await log.entries(options)).toMatchObject({
    logs: indexes.map((index) => ({ index })),
    next,
    upToDate: true,
  });
});

test('entries does not wait for a key if the log has passed to', async () => {
  add(3);
  expect(await log.entries({ key: 'other', to: 2, wait: Infinity })).toMatchObject({ next: 3 });
  expect(server.node.follows).toBe(0);
});

test.each([new Date(NaN), 'start' as never])('each reader refuses the from %p', async (from) => {
  const reads = [log.entries({ from }), log.scan({ from }).next(), log.follow({ from }).next()];
  for (const { code } of await Promise.all(reads.map(errorOf))) expect(code).toBe('BAD_ARGUMENT');
});

test('readers from the end get the appends that follow their call, in order', async () => {
  add(1000);
  const stream = log.follow({ from: 'end' });
  const page = log.entries({ from: 'end', wait: 60_000, limit: 1 });
  await Promise.all([log.append('a', ''), log.append('b', ''), log.appendMany([{ key: 'c', value: '' }])]);
  expect(await indexesOf(stream, 3)).toEqual([1001, 1002, 1003]);
  expect((await page).logs).toMatchObject([{ index: 1001 }]);
  expect(server.node.pushes.map(({ key }) => key)).toEqual(['a', 'b', 'c']);
});

test('an append behind a search for the end keeps its deadline and signal, and is sent when the search ends', async () => {
  const node = await fake(({ method }, answer) => {
    if (method === 'POST') respond(answer, 201, entry(1));
  });
  const client = clientOf([node]);
  const stream = client.follow({ from: 'end' });
  const patient = client.append('key', 'value 1');
  const { code, message } = await errorOf(client.append('key', '', { deadline: 200 }));
  expect([code, message]).toEqual(['BUSY', expect.stringMatching(/from: 'end'.*check the endpoints/)]);
  await expect(client.append('key', '', { signal: AbortSignal.timeout(1) })).rejects.toMatchObject({
    name: 'TimeoutError',
  });
  await stream.return();
  expect((await patient).index).toBe(1);
  await client.close();
});

test.each<[string, (logs: AsyncGenerator<LogEntry, void>) => unknown]>([
  ['return', (logs) => logs.return()],
  ['throw', (logs) => expect(logs.throw('why')).rejects.toBe('why')],
  ['the destroy of its Readable', (logs) => once(Readable.from(logs).destroy(), 'close')],
])('a quiet follow and its connection are ended by %s', async (_, end) => {
  let onOpen: (connection: { closed: Promise<unknown> }) => void = () => undefined;
  const opened = new Promise<{ closed: Promise<unknown> }>((resolve) => (onOpen = resolve));
  const node = await fake((_request, answer) => {
    answer.write('\n');
    onOpen({ closed: once(answer, 'close') });
  });
  const { signal } = new AbortController();
  const logs = clientOf([node]).follow({ signal });
  const next = logs.next();
  const { closed } = await opened;
  await end(logs);
  await closed;
  expect([await next, getEventListeners(signal, 'abort')]).toEqual([DONE, []]);
});

describe('close', () => {
  test('waits for all appends that were made, also if one is refused', async () => {
    const refused = errorOf(log.append('key', '', { ifLast: 9 }));
    const calls = [log.append('key', ''), log.appendMany(Array(20).fill({ key: 'key', value: '' }))];
    await Promise.race([log.close(), log.close()]);
    expect(server.node.stored).toHaveLength(21);
    await Promise.all([refused, ...calls]);
  });

  test('ends a follow without an error, and a scan and a long poll with one', async () => {
    add(2);
    const [scan, unread] = [log.scan(), log.follow({ from: 'end' })];
    await scan.next();
    const [next, poll] = [log.follow({ from: 3 }).next(), errorOf(log.entries({ from: 3, wait: Infinity }))];
    await server.followed(2);
    await log.close();
    expect([await next, await unread.next()]).toEqual([DONE, DONE]);
    expect([(await poll).code, (await errorOf(scan.next())).code]).toEqual(['BAD_COMMAND', 'BAD_COMMAND']);
  });

  test('refuses each later call', async () => {
    await log.close();
    const writes = [log.append('key', ''), log.appendMany([]), log.trim(1), log.since()];
    const reads = [log.get(1), log.latest('key'), log.history('key'), log.entries(), log.info()];
    const calls = [...writes, ...reads, log.scan().next(), log.follow().next()];
    for (const { code } of await Promise.all(calls.map(errorOf))) expect(code).toBe('BAD_COMMAND');
  });

  test('of a subclass is its own, and leaves the client open', async () => {
    class Shop extends LogClient {
      override async close(): Promise<void> {
        await this.append('shop', 'closed');
      }
    }
    const shop = new Shop({ endpoints: server.server.address, token: 'token-of-admin' });
    await shop.close();
    expect(await shop.latest('shop')).toMatchObject({ index: 1 });
  });
});
