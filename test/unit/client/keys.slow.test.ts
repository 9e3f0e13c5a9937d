import { request } from 'node:http';
import { connect, type LogClient, type LogEntry } from '../../../src/client';
import type { KeyOptions } from '../../../src/client/contract';
import { FOLLOW_SKIPPED_MAX } from '../../../src/http/routes/FollowStream';
import { TestServer } from '../../support/fakes/FakeHttpNode';
import { clientOf, errorOf, fake, inOrder, stopFakes } from '../../support/fakes/clientFixture';
import { entry, respond } from '../../support/fakes/FakeNode';

/** `key` and `keyPrefix`, from the client through the HTTP server to a log in memory. */

let server: TestServer;
let log: LogClient;

beforeEach(async () => {
  server = await TestServer.open();
  log = connect({ endpoints: server.server.address, token: 'token-of-read' });
});
afterEach(async () => {
  stopFakes();
  await server.close();
});

const ODD_KEY = 'a b+c&d=%é/🗝#';

function add(...keys: string[]): void {
  for (const key of keys) server.node.add(key, 'value');
}

function addOthers(count: number): void {
  for (let at = 0; at < count; at++) add('other');
}

async function indexesOf(logs: AsyncIterable<LogEntry>, count = Infinity): Promise<number[]> {
  const indexes: number[] = [];
  for await (const { index } of logs) if (indexes.push(index) === count) break;
  return indexes;
}

/** The text of a stream, until it has this. */
async function textTo({ body }: Response, end: string): Promise<string> {
  let text = '';
  const decoder = new TextDecoder();
  for await (const piece of body ?? []) {
    text += decoder.decode(piece as Uint8Array, { stream: true });
    if (text.includes(end)) break;
  }
  return text;
}

describe.each(['applies', 'ignores'])('a node that %s the filter', (behaviour) => {
  beforeEach(() => {
    server.node.ignoresKeys = behaviour === 'ignores';
    add('order-1', 'order', 'order-17', ODD_KEY, 'order-1', 'orde', 'my-order-1');
  });

  test.each<[KeyOptions, number[]]>([
    [{ key: 'order-1' }, [1, 5]],
    [{ key: ODD_KEY }, [4]],
    [{ keyPrefix: 'order-' }, [1, 3, 5]],
    [{ keyPrefix: 'a b+' }, [4]],
    [{ keyPrefix: '' }, [1, 2, 3, 4, 5, 6, 7]],
  ])('entries, scan and follow with %p return only these logs', async (keys, indexes) => {
    const page = await log.entries(keys);
    expect(page).toEqual({
      logs: indexes.map((index) => server.node.log[index - 1]),
      next: 8,
      upToDate: true,
      identity: page.identity,
    });
    expect(await indexesOf(log.scan(keys))).toEqual(indexes);
    expect(await indexesOf(log.follow(keys), indexes.length)).toEqual(indexes);
  });

  test('scan reads page after page, and ends at the end of the log', async () => {
    for (let at = 0; at < 1500; at++) add('many', 'other');
    const indexes = Array.from({ length: 1500 }, (_, at) => 8 + 2 * at);
    expect(await indexesOf(log.scan({ key: 'many' }))).toEqual(indexes);
  });

  test('entries with wait goes on waiting over logs of other keys', async () => {
    const page = log.entries({ from: 8, key: 'late', wait: Infinity });
    await server.followed(1);
    add('other', 'other');
    await new Promise(setImmediate);
    add('late');
    expect((await page).logs.map(({ index }) => index)).toEqual([10]);
  });

  test('a read from a trimmed index is TRIMMED, although the key has later logs', async () => {
    server.node.floor = 2;
    const keys = { key: 'order-1' };
    for (const read of [log.entries(keys), log.scan(keys).next(), log.follow(keys).next()])
      expect(await errorOf(read)).toMatchObject({ code: 'TRIMMED', floor: 2 });
    expect(await indexesOf(log.scan({ ...keys, from: 3 }))).toEqual([5]);
  });
});

test('history has the floor only if the log is trimmed', async () => {
  add('account', 'account');
  expect(await log.history('account')).not.toHaveProperty('floor');
  server.node.floor = 1;
  expect(await log.history('account')).toMatchObject({ floor: 1 });
});

test('a wait that ends without a log returns the position after the skipped logs, and does not scan them again', async () => {
  addOthers(50);
  expect(await log.entries({ keyPrefix: 'none', wait: 1 })).toMatchObject({
    logs: [],
    next: 51,
    upToDate: true,
  });
  expect(server.node.pagesFrom).toEqual([51]);
});

test('a wait returns all logs of the key that are there, from the first one on', async () => {
  add('other', 'rare', 'other', 'rare');
  const { logs } = await log.entries({ key: 'rare', wait: 60_000 });
  expect([logs.map(({ index }) => index), server.node.pagesFrom]).toEqual([[2, 4], [2]]);
});

test('a wait that is longer than the deadline and the idle time is made of shorter requests', async () => {
  const empty = { logs: [], next: 5, upToDate: true };
  const node = await fake(
    inOrder(
      (answer) => respond(answer, 200, empty),
      (answer) => respond(answer, 200, { logs: [entry(7)], next: 8, upToDate: true }),
    ),
  );
  expect((await clientOf([node]).entries({ key: 'key', wait: 3_600_000 })).next).toBe(8);
  expect(node.requests.map(({ url }) => url)).toEqual([
    '/v1/log?from=1&limit=100&key=key&wait=10',
    '/v1/log?from=5&limit=100&key=key&wait=10',
  ]);
});

test.each([
  ['follow=ndjson&key=rare', /^\n\{"next":10001\}\n\{"index":10501,/],
  ['follow=ndjson&keyPrefix=ra', /^\n\{"next":10\d\d\d\}\n\{"index":10501,/],
  ['follow=sse&key=rare', /^:\n\nid: 10000\n\nid: 10501\ndata: /],
])('the stream %s sends its position after many skipped logs', async (query, expected) => {
  const answer = await server.fetch(`/v1/log?${query}`);
  addOthers(FOLLOW_SKIPPED_MAX + 500);
  add('rare');
  expect(await textTo(answer, '"index"')).toMatch(expected);
});

test('a stream that its node ends sends its position before the error', async () => {
  add('rare', 'other', 'other');
  const answer = await server.fetch('/v1/log?follow=ndjson&key=rare');
  await server.server.stop(0);
  expect(await answer.text()).toMatch(/"index":1,.*\n\{"next":4\}\n\{"error":\{"code":"NODE_UNREACHABLE"/);
});

describe('follow after a position line', () => {
  const since = (identity: string): Record<string, string> => ({ 'mokka-since': `${identity.repeat(32)}-1` });
  const lines = (...contents: object[]): string =>
    contents.map((each) => `${JSON.stringify(each)}\n`).join('');

  test('continues from that position at the next node', async () => {
    const node = await fake(
      inOrder(
        (answer) => answer.writeHead(200, since('a')).end(lines(entry(3), { next: 900 })),
        (answer) => answer.writeHead(200, since('a')).write(lines(entry(950))),
      ),
    );
    expect(await indexesOf(clientOf([node]).follow({ key: 'key' }), 2)).toEqual([3, 950]);
    expect(node.requests[1]).toMatchObject({
      url: '/v1/log?follow=ndjson&from=900&key=key',
      headers: { 'last-event-id': '899' },
    });
  });

  test('ends with POSITION_FOREIGN in a restored cluster, where other logs may have been skipped', async () => {
    const node = await fake(({ url = '' }, answer) => {
      if (url.includes('from=1&')) answer.writeHead(200, since('a')).end(lines(entry(3), { next: 900 }));
      else if (url.includes('follow')) answer.writeHead(200, since('b')).write(lines(entry(950)));
      else respond(answer, 200, entry(3));
    });
    const error = await errorOf(indexesOf(clientOf([node]).follow({ key: 'key' }), 2));
    expect(error.code).toBe('POSITION_FOREIGN');
  });

  test.each([[entry(3)], [{ next: 2 }], [{ next: 'x' }], [{ index: 9 }]])(
    'leaves a node that sends %j, and returns no log twice',
    async (wrong) => {
      const node = await fake(
        inOrder(
          (answer) => answer.write(lines(entry(3), wrong)),
          (answer) => answer.write(lines(entry(5))),
        ),
      );
      expect(await indexesOf(clientOf([node]).follow({ key: 'key' }), 2)).toEqual([3, 5]);
      expect(node.requests[1]?.url).toContain('from=4&');
    },
  );
});

test('a page has the identity of its own answer', async () => {
  const identity = 'a'.repeat(32);
  const page = { logs: [], next: 1, upToDate: true };
  const node = await fake((_, answer) =>
    answer.writeHead(200, { 'mokka-since': `${identity}-1` }).end(JSON.stringify(page)),
  );
  expect(await clientOf([node]).entries()).toEqual({ ...page, identity });
  for (const given of [undefined, null, identity])
    expect(await clientOf([node]).entries({ identity: given })).toEqual({ ...page, identity });
});

test('scan ends with POSITION_FOREIGN if the cluster is restored between two pages', async () => {
  const node = await fake(({ url = '' }, answer) => {
    const isFirst = url.includes('from=1&');
    answer.writeHead(200, { 'mokka-since': `${(isFirst ? 'a' : 'b').repeat(32)}-1` });
    answer.end(JSON.stringify({ logs: [entry(isFirst ? 1 : 2)], next: 2, upToDate: !isFirst }));
  });
  expect((await errorOf(indexesOf(clientOf([node]).scan()))).code).toBe('POSITION_FOREIGN');
});

test.each<object>([
  { key: '' },
  { key: null },
  { key: ['a'] },
  { key: '\ud800' },
  { keyPrefix: '🗝'.slice(0, 1) },
  { key: 'a', keyPrefix: 'a' },
  { keyprefix: 'a' },
])('the client refuses %j', async (options) => {
  for (const read of [log.entries(options), log.scan(options).next(), log.follow(options).next()])
    expect((await errorOf(read)).code).toBe('BAD_ARGUMENT');
});

test('scan refuses prefix, which would select all logs', async () => {
  expect((await errorOf(log.scan({ prefix: 'a' } as KeyOptions).next())).code).toBe('BAD_ARGUMENT');
});

test.each([-1, NaN, '5'])('entries refuses the wait %p', async (wait) => {
  expect((await errorOf(log.entries({ wait: wait as number }))).code).toBe('BAD_ARGUMENT');
});

test.each([
  ['key=', 400],
  ['key=a&key=b', 400],
  ['keyPrefix=a&keyPrefix=b', 400],
  ['key=a&keyPrefix=a', 400],
  ['key=caf%E9', 400],
  ['key=100%', 400],
  ['key=café', 400],
  [`key=${'k'.repeat(1025)}`, 413],
])('the server refuses %s, for pages, waits and streams', async (query, status) => {
  for (const kind of ['', '&wait=1', '&follow=sse', '&follow=ndjson']) {
    // `fetch` would encode the query.
    const options = { path: `/v1/log?${query}${kind}`, headers: { authorization: 'Bearer token-of-read' } };
    const answered = await new Promise((resolve, reject) => {
      const sent = request(server.server.address, options, (answer) => resolve(answer.resume().statusCode));
      sent.on('error', reject).end();
    });
    expect([kind, answered]).toEqual([kind, status]);
  }
});
