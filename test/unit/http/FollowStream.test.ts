import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { EventEmitter, once } from 'node:events';
import { connect, type AddressInfo } from 'node:net';
import { FOLLOW_COMMENT_MS, HTTP_BYTES_OWN } from '../../../src/limits/http';
import { FOLLOW_SKIPPED_MAX, FollowStream, NDJSON, SSE } from '../../../src/http/routes/FollowStream';
import { KeepAlives } from '../../../src/http/answers/KeepAlives';
import { MemoryBudget } from '../../../src/http/answers/MemoryBudget';
import { HttpExchange } from '../../../src/http/answers/HttpExchange';
import { FakeHttpNode } from '../../support/fakes/FakeHttpNode';

const MAX = 4 * HTTP_BYTES_OWN;

test('a log waits for memory, is sent once, and then releases the memory', async () => {
  const node = new FakeHttpNode();
  const bytes = new MemoryBudget(MAX);
  for (const length of [1, 2 * HTTP_BYTES_OWN, 1]) node.add('key', 'v'.repeat(length));
  const server = createServer((incoming, outgoing) => {
    const exchange = new HttpExchange(incoming, outgoing, {}, {}, node);
    void new FollowStream(exchange, { node, keepAlives: new KeepAlives(node), readBytes: bytes }, NDJSON).run(
      1,
    );
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const release = bytes.tryTake(MAX);
  const answer = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
  const reader = answer.body?.getReader();
  const decoder = new TextDecoder();
  let text = '';
  const lines = (): string[] => text.split('\n').filter((line) => line !== '');
  const readTo = async (count: number): Promise<void> => {
    while (lines().length < count || !text.endsWith('\n'))
      text += decoder.decode((await reader?.read())?.value as Uint8Array, { stream: true });
  };
  await readTo(1);
  for (let turn = 0; turn < 20; turn++) await new Promise(setImmediate);
  expect(node.follows).toBe(1);
  release?.();
  await readTo(3);
  expect(lines().map((line) => (JSON.parse(line) as { index: number }).index)).toEqual([1, 2, 3]);
  await reader?.cancel();
  while (bytes.tryTake(MAX) === null) await new Promise(setImmediate);
  server.close();
  server.closeAllConnections();
});

test('a page that is sent while its connection closes releases its memory', async () => {
  const node = new FakeHttpNode();
  node.add('key', 'v'.repeat(2 * HTTP_BYTES_OWN));
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const reader = connect((server.address() as AddressInfo).port, '127.0.0.1');
  reader
    .on('error', () => undefined)
    .resume()
    .write('GET / HTTP/1.1\r\nHost: node\r\n\r\n');
  const [incoming, outgoing] = (await once(server, 'request')) as [IncomingMessage, ServerResponse];
  const readBytes = new MemoryBudget(MAX);
  jest.spyOn(readBytes, 'tryTake').mockImplementationOnce((bytes) => {
    incoming.socket.destroy();
    return readBytes.tryTake(bytes);
  });
  const exchange = new HttpExchange(incoming, outgoing, {}, {}, node);
  await new FollowStream(exchange, { node, keepAlives: new KeepAlives(node), readBytes }, NDJSON).run(1);
  server.close();
  expect(readBytes.tryTake(MAX)).not.toBeNull();
});

test.each([
  ['SSE', SSE, ':\n\n', ': no leader\n\n', /^event: problem\ndata: \{.*"code":"NO_LEADER".*\}\n\n$/],
  ['NDJSON', NDJSON, '\n', '\n', /^\{"error":\{"code":"NO_LEADER",.*\}\}\n$/],
])(
  'an idle %s stream gets keep-alives, and ends with NO_LEADER if its node stays without a leader',
  async (_, format, whole, noLeader, end) => {
    const node = new FakeHttpNode();
    let tick: () => void = () => undefined;
    const every = jest.spyOn(globalThis, 'setInterval');
    every.mockImplementation((call) => {
      tick = call;
      return setTimeout(() => undefined, 0);
    });
    const parts = { node, keepAlives: new KeepAlives(node), readBytes: new MemoryBudget(MAX) };
    const server = createServer((incoming, outgoing) => {
      void new FollowStream(new HttpExchange(incoming, outgoing, {}, {}, node), parts, format).run(1);
      every.mockRestore();
    });
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const answer = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
    const reader = answer.body?.getReader();
    const next = async (): Promise<string> =>
      new TextDecoder().decode((await reader?.read())?.value as Uint8Array);
    expect(await next()).toBe(whole);
    const later = performance.now() + FOLLOW_COMMENT_MS;
    const clock = jest.spyOn(performance, 'now').mockReturnValue(later);
    const tickWith = async (leader: number | null): Promise<string> => {
      node.info = { ...node.info, leader };
      tick();
      return next();
    };
    expect(await tickWith(0)).toBe(whole);
    expect(await tickWith(null)).toBe(noLeader);
    expect(await tickWith(0)).toBe(whole);
    expect(await tickWith(null)).toBe(noLeader);
    expect(await tickWith(null)).toMatch(end);
    expect((await reader?.read())?.done).toBe(true);
    clock.mockRestore();
    server.close();
    server.closeAllConnections();
  },
);

describe('a stream of one key', () => {
  let node: FakeHttpNode;
  let outgoing: FakeAnswer;
  let tick: () => void;
  let stop: () => Promise<void>;

  /** Collects what a stream sends. */
  class FakeAnswer extends EventEmitter {
    headersSent = false;
    writableNeedDrain = false;
    text = '';

    writeHead(): void {
      this.headersSent = true;
    }

    write(piece: string | Buffer, written?: () => void): void {
      this.text += piece.toString();
      written?.();
    }

    end(): void {
      // Nobody reads.
    }
  }

  /** Adds logs, and lets the stream read them. It needs a turn of the event loop for each step. */
  async function add(...keys: string[]): Promise<void> {
    for (const key of keys) node.add(key, 'value');
    for (let turn = 0; turn < 20 + keys.length / 100; turn++) await new Promise(setImmediate);
  }

  async function keepAlive(): Promise<void> {
    jest.spyOn(performance, 'now').mockReturnValue(performance.now() + FOLLOW_COMMENT_MS);
    tick();
    await add();
  }

  /** The logs as their indexes, and the other lines as they are. */
  const sent = (): string[] =>
    outgoing.text
      .split('\n')
      .slice(1, -1)
      .map((line) => /^\{"index":(\d+)/.exec(line)?.[1] ?? line);

  beforeEach(async () => {
    node = new FakeHttpNode();
    outgoing = new FakeAnswer();
    const ending = new AbortController();
    const exchange = {
      incoming: { headers: {} },
      outgoing,
      signal: ending.signal,
      holdUntilClosed: () => undefined,
      throwIfRefused: () => undefined,
      sinceHeader: () => ({}),
    } as unknown as HttpExchange;
    const every = jest.spyOn(globalThis, 'setInterval').mockImplementation((call) => {
      tick = call;
      return setTimeout(() => undefined, 0);
    });
    const parts = { node, keepAlives: new KeepAlives(node), readBytes: new MemoryBudget(MAX) };
    const running = new FollowStream(exchange, parts, NDJSON, { key: 'rare' }).run(1);
    every.mockRestore();
    stop = () => (ending.abort(), running);
    await add();
  });
  afterEach(() => {
    jest.restoreAllMocks();
    return stop();
  });

  test('sends its position as a keep-alive, but only after skipped logs, and once', async () => {
    await add('other', 'rare');
    await keepAlive();
    await add('other', 'other');
    await keepAlive();
    await keepAlive();
    expect(sent()).toEqual(['2', '', '{"next":5}', '']);
  });

  test('continues after the last log that it sent when a slow reader has caught up', async () => {
    outgoing.writableNeedDrain = true;
    await add('other', 'other', 'rare', 'rare');
    outgoing.writableNeedDrain = false;
    outgoing.emit('drain');
    await add('rare');
    expect(sent()).toEqual(['3', '4', '5']);
  });

  test.each([
    [
      ['rare', 'other', 'other'],
      ['1', '{"next":4}'],
    ],
    [
      ['rare', 'other', 'rare'],
      ['1', '3'],
    ],
    [['other', 'other'], []],
  ])('after a transaction of %j sends at once %j', async (keys, lines) => {
    node.addTransaction(keys.map((key) => ({ key, value: '' })));
    await add();
    await add('other');
    expect(sent()).toEqual(lines);
  });

  test('sends the position after a transaction when a slow reader has caught up', async () => {
    outgoing.writableNeedDrain = true;
    node.addTransaction(['rare', 'other'].map((key) => ({ key, value: '' })));
    await add();
    outgoing.writableNeedDrain = false;
    outgoing.emit('drain');
    await add();
    expect(sent()).toEqual(['1', '{"next":3}']);
  });

  test('sends no position to a reader that has stopped reading', async () => {
    outgoing.writableNeedDrain = true;
    await add(...Array<string>(FOLLOW_SKIPPED_MAX).fill('other'));
    expect(sent()).toEqual([]);
  });
});
