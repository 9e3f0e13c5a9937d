import { once } from 'node:events';
import { connect } from 'node:net';
import { consume, listConsumers, resetConsumer, skipEvent, type LogEntry } from '../../../../src';
import { CONFLICTS_MAX } from '../../../../src/limits/work';
import { TTL_MS_MIN } from '../../../../src/shared/limits';
import { all } from '../../../support/all';
import { servedNode, type ServedNode } from '../../../support/embedded/servedNode';
import { until } from '../../../support/until';

/** `POST /v1/work`, as a worker in another language uses it. */

const BILLING = { scopes: ['read', 'append'], prefixes: ['billing/'] } as const;
const SHOP = { scopes: ['read'], prefixes: ['e/'] } as const;
const WITHIN_MS = 30_000;

let node: ServedNode;
beforeEach(async () => {
  node = await servedNode({ billing: BILLING, shop: SHOP, writer: { scopes: ['append'] } });
});
afterEach(() => node.stop());

interface Answer {
  readonly status: number;
  readonly code?: string;
  readonly detail?: string;
  readonly worker?: object;
  readonly events: LogEntry[];
  readonly attempts: number[];
  readonly abort: number[];
  readonly notices: { code: string; index?: number }[];
}

class PlainWorker {
  token = node.token;
  headers = {};
  worker: object | undefined;

  constructor(private readonly own: object = {}) {}

  /** Its answer is lost: the next request has the same `worker`. */
  async send(fields: object = {}): Promise<Answer> {
    const { own, worker, headers, token } = this;
    const defaults = { name: 'c', keyPrefix: 'e/', ttlMs: 300_000, waitMs: 0 };
    const body = JSON.stringify({ ...defaults, ...own, worker, ...fields });
    const answer = await node.fetch('/v1/work', { method: 'POST', body, headers }, token);
    return { ...((await answer.json()) as Answer), status: answer.status };
  }

  async work(fields: object = {}): Promise<Answer> {
    const answer = await this.send(fields);
    expect(answer).toMatchObject({ status: 200 });
    this.worker = answer.worker;
    return answer;
  }

  /** Waits for events, and returns their indexes. */
  async take(fields: object = {}): Promise<number[]> {
    return (await this.work({ waitMs: WITHIN_MS, ...fields })).events.map(({ index }) => index);
  }
}

const append = (...keys: string[]) =>
  node.log.appendMany(keys.map((key) => ({ key: `e/${key}`, value: '' })));
const status = async (name = 'c') => (await listConsumers(node.log, { name })).consumers[0];
const valuesOf = async (key: string) => (await all(node.log.scan({ key }))).map(({ log }) => log.value.value);

test('workers get one event for each key, and the next one after its result', async () => {
  await append('a', 'a', 'b', 'c');
  const [one, other] = [new PlainWorker({ instance: 'one' }), new PlainWorker({ instance: 'other' })];
  expect(await one.take({ limit: 2 })).toEqual([1, 3]);
  expect(await other.take({ limit: 5 })).toEqual([4]);
  expect((await status())?.workers).toEqual([
    { instance: 'one', events: 2, isStandby: false },
    { instance: 'other', events: 1, isStandby: false },
  ]);
  expect(await one.take({ results: [{ index: 1 }], running: [3] })).toEqual([2]);
  await one.work({ results: [{ index: 2 }, { index: 3 }], stop: true });
  expect(await status()).toMatchObject({ waiting: 1, needed: 4, workers: [{ instance: 'other' }] });
});

test('events that wait while no worker asks for any are a problem, until one does', async () => {
  await append('a');
  const worker = new PlainWorker();
  await worker.work({ limit: 0 });
  await worker.work({ limit: 0 });
  expect((await status())?.problems).toEqual([expect.stringContaining('no worker takes any')]);
  await worker.take();
  expect((await status())?.problems).toEqual([]);
});

test('an event that a request leaves out goes to another worker at once', async () => {
  await append('a');
  const [one, other] = [new PlainWorker(), new PlainWorker()];
  await one.take();
  const waiting = other.work({ waitMs: WITHIN_MS });
  await one.work({ limit: 0 });
  expect(await waiting).toMatchObject({ events: [{ index: 1 }], attempts: [1] });
});

test('a repeated request gets the same events, and its writes are stored once', async () => {
  await append('a', 'b', 'c');
  const worker = new PlainWorker();
  await worker.take();
  const request = { results: [{ index: 1, logs: [{ key: 'out', value: 'x' }] }], waitMs: WITHIN_MS };
  const answers = [await worker.send(request), await worker.send(request)];
  expect(answers).toMatchObject([{ events: [{ index: 2 }] }, { events: [{ index: 2 }] }]);
  expect(await valuesOf('out')).toEqual(['x']);
});

test('a failed condition stores nothing, is named, and the event comes again as the same attempt', async () => {
  await append('a');
  const { index } = await node.log.kv().put('stock', '1');
  const worker = new PlainWorker();
  await worker.take();
  const selling = (ifIndex: number) => ({
    results: [{ index: 1, logs: [{ key: 'sold', value: '' }], conditions: [{ key: 'stock', ifIndex }] }],
  });
  expect(await worker.work({ ...selling(index - 1), waitMs: WITHIN_MS })).toMatchObject({
    events: [{ index: 1 }],
    attempts: [1],
    notices: [{ code: 'CONDITION_FAILED', index: 1 }],
  });
  await worker.work({ ...selling(index), stop: true });
  expect([await valuesOf('sold'), (await status())?.waiting]).toEqual([[''], 0]);
});

test('a condition that stays false makes its event fail, and names its key', async () => {
  await append('a');
  await node.log.kv().put('stock', '1');
  const worker = new PlainWorker({ retryMs: [300_000, 300_000] });
  const results = [{ index: 1, logs: [], conditions: [{ key: 'stock', ifIndex: 1 }] }];
  await worker.take();
  for (let run = 1; run < CONFLICTS_MAX; run++) expect(await worker.take({ results })).toEqual([1]);
  await worker.work({ results, stop: true });
  expect((await status())?.failing).toMatchObject([
    { error: expect.stringMatching(/the key "stock"/) as unknown },
  ]);
});

test('a newer worker without minAgeMs keeps that of the consumer', async () => {
  await append('a');
  await new PlainWorker({ minAgeMs: 3_600_000 }).work({ stop: true });
  const worker = new PlainWorker();
  expect(await worker.take({ waitMs: 200 })).toEqual([]);
  expect(await worker.take({ minAgeMs: 0 })).toEqual([1]);
});

test('a worker whose report holds up the others is named as a problem', async () => {
  await append('a');
  const [silent, other] = [new PlainWorker({ instance: 'silent' }), new PlainWorker()];
  await silent.take();
  await other.work();
  await resetConsumer(node.log, 'c', { from: 1 });
  const problem = await until(WITHIN_MS, 'the problem', async () => {
    await other.work();
    return (await status())?.problems.find((each) => each.includes('reports to the leader'));
  });
  expect(problem).toContain('"silent"');
});

test('writes that are refused count as a failure of their event', async () => {
  await append('a');
  const worker = new PlainWorker();
  await worker.take();
  const { notices } = await worker.work({
    results: [{ index: 1, logs: [{ key: '', value: '' }] }],
    stop: true,
  });
  expect(notices).toMatchObject([{ code: 'BAD_ARGUMENT', index: 1 }]);
  expect((await status())?.failing).toMatchObject([{ index: 1, attempts: 1 }]);
});

test('an error is shown and counts as an attempt, and retryInMs does neither', async () => {
  await append('a', 'a');
  const worker = new PlainWorker({ retryMs: [1, 1] });
  await worker.take();
  const next = (result: object) =>
    until(WITHIN_MS, 'the event comes again', async () => {
      const answer = await worker.work({ results: [{ index: 1, ...result }], waitMs: WITHIN_MS });
      return answer.events.length > 0 ? answer : undefined;
    });
  expect(await next({ retryInMs: 1 })).toMatchObject({ events: [{ index: 1 }], attempts: [1] });
  expect(await next({ error: 'down' })).toMatchObject({ events: [{ index: 1 }], attempts: [2] });
  await worker.work({ stop: true });
  expect((await status())?.failing).toEqual([{ index: 1, key: 'e/a', attempts: 1, error: 'down' }]);
});

test('a silent worker loses its event, is told so, and its late writes are dropped', async () => {
  await append('a');
  const [silent, other] = [new PlainWorker({ ttlMs: TTL_MS_MIN }), new PlainWorker()];
  await until(WITHIN_MS, 'it has the event', async () => (await silent.take())[0]);
  expect(await other.take()).toEqual([1]);
  const writing = (value: string) => ({ results: [{ index: 1, logs: [{ key: 'out', value }] }] });
  expect(await silent.work({ running: [1], limit: 0, ttlMs: 300_000 })).toMatchObject({
    abort: [1],
    notices: [{ code: 'LOCK_LOST' }],
  });
  await silent.work({ ...writing('late'), stop: true });
  await other.work({ ...writing('in time'), stop: true });
  expect(await valuesOf('out')).toEqual(['in time']);
});

test('after a skip the key waits until its worker has let go', async () => {
  await append('a', 'a');
  const [one, other] = [new PlainWorker(), new PlainWorker()];
  await one.take();
  await skipEvent(node.log, 'c', 1);
  await until(WITHIN_MS, 'the abort', async () => (await one.work({ running: [1], limit: 0 })).abort[0]);
  expect((await other.work({ waitMs: 100 })).events).toEqual([]);
  await one.work({ limit: 0 });
  expect(await other.take()).toEqual([2]);
});

test('a worker shares a consumer with our client, and is a standby beside one that is not shared', async () => {
  await append('a', 'b');
  const plain = new PlainWorker({ instance: 'plain' });
  await plain.take();
  const seen: number[] = [];
  const shared = consume(node.log, 'c', { keyPrefix: 'e/', shared: true }, ({ index }) => seen.push(index));
  await until(WITHIN_MS, 'our client has the other key', () => seen[0]);
  await plain.work({ results: [{ index: 1 }], stop: true });
  await shared.stop();
  const sole = consume(node.log, 'c', { keyPrefix: 'e/' }, ({ index }) => seen.push(index));
  await sole.handled(2);
  await until(WITHIN_MS, 'it runs', async () => (await status())?.workers?.[0]);
  await new PlainWorker({ instance: 'later' }).work();
  expect((await status())?.workers?.[1]).toEqual({ instance: 'later', events: 0, isStandby: true });
  await sole.stop();
  expect(seen).toEqual([2]);
});

test('a worker is told of a result or a job whose event it does not have', async () => {
  await append('a', 'a', 'b');
  const worker = new PlainWorker();
  await worker.take();
  expect(await worker.work({ results: [{ index: 2 }], running: [1, 3], limit: 0 })).toMatchObject({
    abort: [3],
    notices: [{ code: 'LOCK_LOST', index: 2 }],
  });
});

test('a first request whose pair ends while it waits may be repeated', async () => {
  const answer = new PlainWorker().send({ waitMs: WITHIN_MS });
  const pairs = node.log.kv('_mokka/consumers/c#worker/');
  const { key } = await until(WITHIN_MS, 'its pair', async () => (await all(pairs.list()))[0]);
  await pairs.delete(key);
  expect(await answer).toMatchObject({ status: 503, code: 'BUSY' });
});

test('a notice comes again if its answer is lost, and otherwise not', async () => {
  const worker = new PlainWorker();
  await worker.work();
  await worker.send({ results: [{ index: 1 }] });
  expect((await worker.work()).notices).toMatchObject([{ index: 1 }]);
  expect((await worker.work()).notices).toEqual([]);
});

test('a result with escaped text as long as a value is stored, and results beyond a packet are refused', async () => {
  await append('a');
  const worker = new PlainWorker();
  await worker.take();
  const resultOf = (value: string) => ({ index: 1, logs: [{ key: 'out', value }] });
  const results = Array<object>(4).fill(resultOf('x'.repeat(1_000_000)));
  expect(await worker.send({ results })).toMatchObject({ status: 413 });
  await worker.work({ results: [resultOf('\u0001'.repeat(400_000))], stop: true });
  expect(await valuesOf('out')).toHaveLength(1);
});

describe('a request that waits while its sender hangs up', () => {
  async function hangUp(fields: object, isWaiting: () => Promise<unknown>): Promise<void> {
    const body = JSON.stringify({ name: 'c', keyPrefix: 'e/', ttlMs: 300_000, ...fields });
    const socket = connect(Number(new URL(node.url).port), '127.0.0.1').resume();
    const head = `Host: 127.0.0.1\r\nAuthorization: Bearer ${node.token}\r\nContent-Type: application/json`;
    socket.write(`POST /v1/work HTTP/1.1\r\n${head}\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
    await until(WITHIN_MS, 'the request waits', isWaiting);
    await once(socket.end(), 'close');
  }

  test('gets no later event', async () => {
    await append('a');
    const dead = new PlainWorker();
    await dead.take();
    const isDone = async () => (await status())?.waiting === 0 || undefined;
    await hangUp({ worker: dead.worker, results: [{ index: 1 }] }, isDone);
    await append('b');
    expect(await new PlainWorker().take()).toHaveLength(1);
  });

  test('leaves no pair, if it is the first one', async () => {
    await new PlainWorker().work({ stop: true });
    await hangUp({}, async () => (await status())?.workers?.[0]);
    expect((await status())?.workers).toEqual([]);
  });
});

describe('a new leader', () => {
  /** Another put of the lock ends the leader's hold, as an election does. */
  async function beginEpoch(): Promise<void> {
    const [pairs, key] = [node.log.kv(), '_mokka/consumers/c#lock'];
    await pairs.put(key, (await pairs.get(key))?.value ?? '');
    const hasEnded = async () => (await status())?.workers?.[0]?.events === 0 || undefined;
    await until(WITHIN_MS, 'the leader forgets who has the event', hasEnded);
  }

  test('stores the writes of a stop, once the other workers have reported', async () => {
    await append('a');
    const [one, other] = [new PlainWorker(), new PlainWorker()];
    await one.take();
    await other.work();
    await beginEpoch();
    const stop = { results: [{ index: 1, logs: [{ key: 'out', value: 'x' }] }], stop: true };
    expect(await one.send(stop)).toMatchObject({ status: 503, code: 'BUSY' });
    await other.work({ stop: true });
    await one.work(stop);
    expect([await valuesOf('out'), await new PlainWorker().take({ waitMs: 200 })]).toEqual([['x'], []]);
  });

  test('hands out no key that two workers have reported, until both have let go', async () => {
    await append('a', 'a');
    const [holder, late] = [new PlainWorker(), new PlainWorker()];
    await holder.take();
    await holder.take({ results: [{ index: 1 }] });
    await late.work();
    await beginEpoch();
    const report = (worker: PlainWorker, index: number) => worker.work({ running: [index], limit: 0 });
    await report(late, 1).then(() => report(late, 1));
    expect(await report(holder, 2).then(() => report(holder, 2))).toMatchObject({ abort: [2] });
    expect(await late.take({ results: [{ index: 1 }], waitMs: 200 })).toEqual([]);
    await holder.work({ limit: 0 });
    expect(await late.take()).toEqual([2]);
  });

  test('reads a long report without a colon at once', async () => {
    const { index } = await node.log.kv().put('_mokka/consumers/c#worker/own', '{}', { ttlMs: 300_000 });
    const { identity } = await node.log.info();
    const own = new PlainWorker({ from: 'first' });
    own.worker = { id: 'own', index, identity, generation: '', epoch: 0, number: 1 };
    await own.work();
    await own.work({ unsaved: 'a'.repeat(1_000_000) });
  });
});

describe('a token', () => {
  test('without the scope read gets no events, and leaves no worker', async () => {
    const worker = new PlainWorker();
    worker.token = 'writer';
    expect(await worker.send()).toMatchObject({ status: 403, code: 'FORBIDDEN' });
    expect((await listConsumers(node.log)).consumers).toEqual([]);
  });

  test('gets the events of another service only with its token, and writes only its own keys', async () => {
    await append('a');
    const worker = new PlainWorker({ name: 'billing/c' });
    worker.token = 'billing';
    expect(await worker.send()).toMatchObject({ status: 403 });
    worker.headers = { 'mokka-source-authorization': 'Bearer shop' };
    expect(await worker.take()).toEqual([1]);
    const results = [{ index: 1, logs: [{ key: 'e/b', value: '' }] }];
    expect(await worker.send({ results })).toMatchObject({ status: 403 });
  });

  test.each([
    ['own', { shop: SHOP }],
    ['second', { billing: BILLING }],
  ])('that is removed while its worker waits gets no event: the %s one', async (_, kept) => {
    const worker = new PlainWorker({ name: 'billing/c' });
    Object.assign(worker, { token: 'billing', headers: { 'mokka-source-authorization': 'Bearer shop' } });
    await worker.work();
    const waiting = worker.send({ waitMs: WITHIN_MS });
    node.writeTokens(kept);
    const removed = 'shop' in kept ? 'billing' : 'shop';
    await until(WITHIN_MS, 'the token is refused', async () =>
      (await node.fetch('/v1/info', {}, removed)).status === 401 ? true : undefined,
    );
    await append('a');
    const { status: refusal, detail } = await waiting;
    expect([refusal, detail?.includes('second token')]).toEqual([401, removed === 'shop']);
  });
});

test.each([
  [{ name: 'a#b' }, /name/],
  [{ keyPrefix: '_mokka/' }, /keyPrefix/],
  [{ ttlMs: 1 }, /ttlMs/],
  [{ limit: -1 }, /limit/],
  [{ retryMs: [2, 1] }, /retryMs/],
  [{ worker: { id: 'x' } }, /worker/],
  [{ result: [] }, /result/],
  [{ results: [{ index: 1 }] }, /need the field worker/],
  [{ ahead: 5 }, /only for our client/],
  [{ unsaved: 'a' }, /only for our client/],
  [{ results: [{ index: 1, allKeys: true }] }, /retryInMs/],
  [{ results: [{ index: 1, logs: [{ key: '_mokka/x', value: '' }] }] }, /_mokka/],
  [{ results: [{ index: '1' }] }, /index/],
  [{ results: [{ index: 1, error: 'e', logs: [] }] }, /only one of/],
])('a request with %j is refused, and stores nothing', async (fields, detail) => {
  const answer = await new PlainWorker().send(fields);
  expect([answer.status, (await node.log.info()).index]).toEqual([400, 0]);
  expect(answer.detail).toMatch(detail);
});

test('a worker with another keyPrefix is refused, and leaves no pair', async () => {
  await new PlainWorker().work({ stop: true });
  expect(await new PlainWorker({ keyPrefix: 'other/' }).send()).toMatchObject({ code: 'BAD_ARGUMENT' });
  expect((await status())?.workers).toEqual([]);
});
