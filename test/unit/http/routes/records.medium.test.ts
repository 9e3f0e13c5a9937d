import { consume, type EventHandler, type LogClient } from '../../../../src/client';
import { servedNode, type ServedNode } from '../../../support/embedded/servedNode';
import { all } from '../../../support/all';

/** The records of consumers are not the user's data. */

const MARKS = '_mokka/consumers/c#marks';

let node: ServedNode;
let log: LogClient;
beforeEach(async () => {
  node = await servedNode();
  log = node.connect();
});
afterEach(async () => {
  await log.close();
  await node.stop();
});

type Keyed = { readonly log?: { readonly key: string }; readonly key?: string };
type Page = { logs: Keyed[]; pairs: Keyed[]; next: unknown };

const keysOf = (logs: readonly Keyed[]) => logs.map((entry) => entry.log?.key ?? entry.key ?? entry);
const json = async (path: string, headers = {}) =>
  (await (await node.fetch(path, { headers })).json()) as Page;
const appendMarks = (length: number) =>
  log.appendMany(Array.from({ length }, () => ({ key: MARKS, value: '{}' })));

async function* linesOf(headers = {}) {
  const { body } = await node.fetch('/v1/log?follow=ndjson', { headers });
  for await (const text of body?.pipeThrough(new TextDecoderStream()) ?? [])
    for (const line of text.split('\n')) if (line !== '') yield JSON.parse(line) as Keyed;
}

/** Runs a consumer until it has handled a log. */
async function runConsumer(index: number, handler: EventHandler = () => undefined) {
  const consumer = consume(log, 'c', { keyPrefix: 'order/' }, handler);
  await consumer.handled(index);
  await consumer.stop();
}

test('a page is filled with other logs, and its next counts the records', async () => {
  await log.append('a', '');
  await appendMarks(3000);
  await log.append('_b', '');
  await appendMarks(2);
  const [full, rest] = [await json('/v1/log?limit=2'), await json('/v1/log?from=3003')];
  expect([keysOf(full.logs), full.next]).toEqual([['a', '_b'], 3003]);
  expect(rest).toEqual({ logs: [], next: 3005, upToDate: true });
  expect(keysOf((await json('/v1/log?keyPrefix=_')).logs)).toEqual(['_b']);
  expect(keysOf((await json('/v1/log?keyPrefix=_mokka/&limit=1')).logs)).toEqual([MARKS]);
  expect([(await log.get(2))?.log.key, (await log.info()).index]).toEqual([MARKS, 3004]);
});

test('a page that waits is not ended by a record', async () => {
  await appendMarks(1);
  const page = json('/v1/log?wait=30');
  await appendMarks(1);
  await log.append('a', '');
  expect(keysOf((await page).logs)).toEqual(['a']);
});

test('a list passes the records, and ends if only they follow', async () => {
  for (const key of ['A', '_mokka/a', '_mokka/\u{10ffff}']) await log.kv().put(key, '');
  expect(await json('/v1/kv?limit=1')).toMatchObject({ pairs: [{ key: 'A' }], next: null });
  for (const key of ['_mokka0', 'a']) await log.kv().put(key, '');
  expect(keysOf((await json('/v1/kv?limit=2')).pairs)).toEqual(['A', '_mokka0']);
  expect(keysOf((await json('/v1/kv?after=_mokka/a')).pairs)).toEqual(['_mokka0', 'a']);
  expect(keysOf((await json('/v1/kv?keyPrefix=_')).pairs)).toEqual(['_mokka0']);
  expect((await json('/v1/kv?keyPrefix=_mokka/')).pairs).toHaveLength(2);
});

test('a stream of all keys has a position only where a transaction ends with a record', async () => {
  await appendMarks(11_000);
  await log.append('a', '');
  await appendMarks(1);
  await log.transaction((tx) => ['b', MARKS].forEach((key) => tx.append(key, '')));
  expect(keysOf(await all(linesOf(), 3))).toEqual(['a', 'b', { next: 11_005 }]);
});

test('a stream with fast keep-alives has no gap, and the client of 0.8.0 gets whole pages', async () => {
  await log.kv().put(MARKS, '');
  expect(keysOf(await all(linesOf({ accept: '*/*; keep-alive=fast' }), 1))).toEqual([MARKS]);
  const earlier = { 'user-agent': 'mokka-cluster' };
  expect(keysOf((await json('/v1/log', earlier)).logs)).toEqual([MARKS]);
  expect(keysOf((await json('/v1/kv', earlier)).pairs)).toEqual([MARKS]);
});

test('the held answers of an upload include those of records', async () => {
  const body = ['a', MARKS, 'b'].map((key) => `${JSON.stringify({ key, value: '' })}\n`).join('');
  const headers = { 'content-type': 'application/x-ndjson' };
  const text = await (await node.fetch('/v1/log', { method: 'POST', body, headers })).text();
  expect(text.match(/(?<="key":")[^"]+/g)).toEqual(['a', MARKS, 'b']);
});

test('a program reads the same after a consumer has run, and a handler’s transaction ends', async () => {
  const changes = all(log.kv().watch(), 2);
  const { index } = await log.append('order/1', '');
  await runConsumer(index, (_, { tx }) => tx.kv().put('mailed', 'yes'));
  await log.append('order/2', '');
  expect((await changes).find(({ type }) => type === 'put')).not.toHaveProperty('more');
  const logs = ['order/1', 'mailed', 'order/2'];
  expect(keysOf(await Array.fromAsync(log.scan()))).toEqual(logs);
  const followed = await all(log.follow(), 3);
  expect([keysOf(followed), followed[1]?.transaction?.last]).toEqual([logs, followed[1]?.index]);
  expect(keysOf(await Array.fromAsync(log.kv().list()))).toEqual(['mailed']);
});

test('ifLast of the only writer holds beside a consumer, and fails after another log', async () => {
  const { index } = await log.append('order/1', '');
  await runConsumer(index);
  const second = await log.append('order/2', '', { ifLast: index });
  await runConsumer(second.index);
  await expect(log.append('late', '', { ifLast: index })).rejects.toMatchObject({ lastIndex: second.index });
  const { index: last, level } = await log.info();
  await expect(log.append('early', '', { ifLast: last + 1 })).rejects.toMatchObject({ lastIndex: last });
  expect(level).toBe(4);
});
