import { connect, type Socket, type AddressInfo } from 'node:net';
import { once } from 'node:events';
import { createServer, request } from 'node:https';
import {
  HTTP_BYTES_MAX,
  HTTP_CHANGES_MAX,
  HTTP_KEEP_OPEN_CHANGES_MAX,
  HTTP_REQUESTS_MAX,
} from '../../../src/limits/http';
import { HTTP_TURN_MS, RequestTurns } from '../../../src/http/RequestTurns';
import { HTTP_PIPELINED_MAX, Connections } from '../../../src/http/Connections';
import type { HttpExchange } from '../../../src/http/answers/HttpExchange';
import { MemoryBudget } from '../../../src/http/answers/MemoryBudget';
import { ReaderSlots, TlsHandshakes } from '../../../src/http/HttpServer';
import { generateKeyPair } from '../../../src/config/members/keyPair';
import { makeNodeCertificate } from '../../../src/transport/tls/NodeCertificate';
import { inBatches } from '../../support/inBatches';
import { until } from '../../support/until';
import { TestServer } from '../../support/fakes/FakeHttpNode';

describe('the slots for requests', () => {
  let opened: TestServer;
  let faults: Error[];
  let release: () => void;
  beforeEach(async () => {
    faults = [];
    opened = await TestServer.open({}, { unexpected: (error) => faults.push(error) });
    opened.node.held = new Promise((resolve) => (release = resolve));
  });
  afterEach(async () => {
    release();
    await opened.close();
  });

  const BODY = '{"key":"a","value":"1"}';

  function push(length = BODY.length): string {
    return `POST /v1/log HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer token-of-admin\r\nContent-Type: application/json\r\nContent-Length: ${length}\r\n\r\n${BODY}`;
  }

  function send(text: string): Socket {
    const socket = connect(Number(new URL(opened.server.address).port), '127.0.0.1');
    socket.on('error', () => undefined).resume();
    socket.write(text);
    return socket;
  }

  async function pushed(times: number): Promise<void> {
    while (opened.node.pushes.length < times) await new Promise(setImmediate);
  }

  /** Resolves when the node holds this many more pushes. */
  async function takeSlots(count: number): Promise<Socket[]> {
    const before = opened.node.pushes.length;
    const sockets = Array.from({ length: count / HTTP_PIPELINED_MAX }, () =>
      send(push().repeat(HTTP_PIPELINED_MAX)),
    );
    await pushed(before + count);
    return sockets;
  }

  async function expectAllStored(sockets: readonly Socket[]): Promise<void> {
    const statuses = sockets.map(async (socket) => {
      let text = '';
      for await (const piece of socket.end()) text += String(piece);
      return text.match(/(?<=HTTP\/1\.1 )[2-5]\d\d/g);
    });
    release();
    for (const each of await Promise.all(statuses))
      expect(each).toEqual(Array(HTTP_PIPELINED_MAX).fill('201'));
  }

  test('when appends fill all slots, one more is BUSY, while probes and reads are answered', async () => {
    const sockets = await takeSlots(HTTP_CHANGES_MAX);
    const more = await opened.post(BODY);
    expect([more.status, ((await more.json()) as { code: string }).code]).toEqual([503, 'BUSY']);
    for (const path of ['/livez', '/readyz', '/v1/info']) expect((await opened.fetch(path)).status).toBe(200);
    await expectAllStored(sockets);
  });

  function renew(key = 'a', count = 1): Promise<Response> {
    const body = JSON.stringify({ pairs: Array(count).fill({ key, index: 1 }) });
    return opened.fetch('/v1/renew', {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body,
    });
  }

  test('a renewal is answered while appends fill all slots', async () => {
    Object.assign(opened.node, { renewals: { renew: () => Promise.resolve(['renewed']) } });
    const add = jest.spyOn(RequestTurns.prototype, 'add');
    const sockets = await takeSlots(HTTP_CHANGES_MAX);
    expect((await renew()).status).toBe(200);
    expect(add).toHaveBeenLastCalledWith(expect.anything(), true);
    add.mockRestore();
    await expectAllStored(sockets);
  });

  test('a renewal in progress takes none of the 1,100 connections of others', async () => {
    const begin = jest.spyOn(Connections.prototype, 'begin');
    let max: number | undefined;
    const measure = (): Promise<string[]> => {
      max = (begin.mock.contexts[0] as Connections)['max']();
      return Promise.resolve([]);
    };
    Object.assign(opened.node, { renewals: { renew: measure } });
    await renew();
    begin.mockRestore();
    expect(max).toBe(1101);
  });

  test('a long renewal is answered while bodies hold all memory', async () => {
    Object.assign(opened.node, { renewals: { renew: () => Promise.resolve([]) } });
    const body = BODY.padEnd(2 ** 21);
    const posts = Array.from({ length: 7 }, () => opened.post(body));
    await pushed(6);
    expect((await renew('k'.repeat(1000), 1000)).status).toBe(200);
    expect(opened.node.pushes).toHaveLength(6);
    release();
    await Promise.all(posts);
  });

  test.each([
    ['2,048 renewals fill their slots', 64, 32, 0],
    ['two of the longest renewals hold their memory', 2, 1, 2 ** 21],
  ])(
    'when %s, one more does not reach the node, and an append does',
    async (_, connections, each, length) => {
      const held = jest.fn(() => Promise.resolve(opened.node.held).then(() => []));
      Object.assign(opened.node, { renewals: { renew: held } });
      const body = '{"pairs":[]}'.padEnd(length);
      const text = push(body.length).replace('/v1/log', '/v1/renew').replace(BODY, body);
      const sockets = Array.from({ length: connections }, () => send(text.repeat(each)));
      while (held.mock.calls.length < connections * each) await new Promise(setImmediate);
      const take = jest.spyOn(MemoryBudget.prototype, 'tryTake');
      const more = renew('k'.repeat(100), 1000);
      if (length === 0) expect((await more).status).toBe(503);
      else while (!take.mock.results.some(({ value }) => value === null)) await new Promise(setImmediate);
      take.mockRestore();
      const append = opened.post(BODY);
      await pushed(1);
      expect(held).toHaveBeenCalledTimes(connections * each);
      release();
      await Promise.all([more, append]);
      for (const socket of sockets) socket.destroy();
    },
  );

  test('a burst of slow requests leaves turns for timers, and keeps its order', async () => {
    let now = Math.floor(performance.now());
    const clock = jest.spyOn(performance, 'now').mockImplementation(() => (now += HTTP_TURN_MS));
    const keys = ['a', 'b', 'c', 'd'];
    const socket = send(keys.map((key) => push().replace('"a"', `"${key}"`)).join(''));
    await pushed(1);
    const atFirst = opened.node.pushes.length;
    await pushed(keys.length);
    clock.mockRestore();
    socket.destroy();
    expect([atFirst, opened.node.pushes.map(({ key }) => key)]).toEqual([1, keys]);
  });

  test('a new connection counts towards a burst of connections', async () => {
    const accepted = jest.spyOn(RequestTurns.prototype, 'accepted');
    await opened.fetch('/livez');
    expect(accepted).toHaveBeenCalledTimes(1);
    accepted.mockRestore();
  });

  test('a request is not served if its client has left before its turn', async () => {
    const arrivals = jest.spyOn(Connections.prototype, 'begin');
    const turns = jest.spyOn(RequestTurns.prototype, 'add');
    const reads = jest.spyOn(opened.node.storedLogs, 'get');
    const socket = send(
      'GET /v1/log/1 HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer token-of-admin\r\n\r\n',
    );
    const begin = await new Promise<() => void>((resolve) => turns.mockImplementationOnce(resolve));
    socket.resetAndDestroy();
    await Promise.all(arrivals.mock.calls.map(([, { outgoing }]) => once(outgoing, 'close')));
    for (const spy of [arrivals, turns]) spy.mockRestore();
    begin();
    await (await opened.fetch('/v1/log/2')).text();
    expect(reads.mock.calls.map(([index]) => index)).toEqual([2]);
  });

  test('a stop answers a request that still waits for its turn', async () => {
    const add = jest.spyOn(RequestTurns.prototype, 'add');
    const waiting = new Promise<() => void>((resolve) => add.mockImplementation(resolve));
    const answer = opened.post(BODY);
    const begin = await waiting;
    add.mockRestore();
    const stopped = opened.server.stop(60_000);
    setImmediate(begin);
    expect(await (await answer).json()).toMatchObject({ code: 'NODE_UNREACHABLE' });
    await stopped;
  });

  test('a node offers to keep requests open, until few slots are free', async () => {
    const offer = async () =>
      (await opened.post('', { 'content-type': 'application/x-ndjson' })).headers.get('mokka-keep-open');
    const most = await takeSlots(HTTP_KEEP_OPEN_CHANGES_MAX - HTTP_PIPELINED_MAX);
    expect(await offer()).toMatch(/^10000; port=[1-9]\d+$/);
    const rest = await takeSlots(HTTP_PIPELINED_MAX);
    expect(await offer()).toBeNull();
    await expectAllStored([...most, ...rest]);
  });

  test('a connection with more than HTTP_PIPELINED_MAX unanswered requests is closed', async () => {
    const socket = send(push().repeat(HTTP_PIPELINED_MAX));
    await pushed(HTTP_PIPELINED_MAX);
    expect((await opened.fetch('/v1/info')).status).toBe(200);
    expect(socket.closed).toBe(false);
    socket.write(push());
    await new Promise((resolve) => socket.once('close', resolve));
    expect(opened.node.pushes).toHaveLength(HTTP_PIPELINED_MAX);
  });

  test('a client that disconnects releases the slots of all its pipelined requests', async () => {
    const sockets = await takeSlots(HTTP_CHANGES_MAX);
    expect((await opened.post('no JSON')).status).toBe(503);
    for (const socket of sockets) socket.destroy();
    while ((await opened.post('no JSON')).status === 503);
    await expectAllStored(await takeSlots(HTTP_CHANGES_MAX));
    expect(opened.node.pushes).toHaveLength(2 * HTTP_CHANGES_MAX);
  });

  test('a client that disconnects releases the memory of its pipelined streams', async () => {
    const streams = 13;
    opened.node.add('key', 'v'.repeat(HTTP_BYTES_MAX / streams));
    const follow =
      'GET /v1/log?from=1&follow=ndjson HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer token-of-admin\r\n\r\n';
    const waits = jest.spyOn(MemoryBudget.prototype, 'takeWhile');
    // The first stream gets no log, and the pages of the others wait behind it.
    const socket = send(follow.replace('from=1', 'from=2') + follow.repeat(streams));
    await until(60_000, 'a stream waits for memory', () => waits.mock.calls[0]);
    waits.mockRestore();
    socket.resetAndDestroy();
    expect((await opened.fetch('/v1/log/1')).status).toBe(200);
  });

  test('a body that its client breaks off releases its slot, and is not reported as a fault', async () => {
    const taken = HTTP_CHANGES_MAX - HTTP_PIPELINED_MAX;
    const sockets = await takeSlots(taken);
    for (let client = 0; client < HTTP_PIPELINED_MAX + 1; client++) {
      const socket = send(push(100));
      await new Promise((resolve) => socket.once('connect', resolve));
      // The node reads what was sent before.
      await opened.fetch('/livez');
      socket.resetAndDestroy();
    }
    expect((await opened.post('no JSON')).status).toBe(400);
    expect(faults).toEqual([]);
    expect(opened.node.pushes).toHaveLength(taken);
    await expectAllStored(sockets);
  });

  test.each(['wait=50', 'follow=ndjson'])(
    'readers with %s take no slot of another request, even if they outnumber the slots',
    async (query) => {
      const readers = HTTP_REQUESTS_MAX + 1;
      opened.node.leaveSlots(readers);
      const head = `GET /v1/log?${query} HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer token-of-admin\r\n\r\n`;
      const sockets = await inBatches(
        readers,
        () => send(head),
        (count) => opened.followed(count),
      );
      expect((await opened.fetch(`/v1/log?${query}`)).status).toBe(503);
      expect((await opened.fetch('/v1/log?wait=0')).status).toBe(200);
      release();
      expect((await opened.post(BODY)).status).toBe(201);
      for (const socket of sockets) socket.destroy();
    },
  );
});

describe('ReaderSlots', () => {
  function reader() {
    const socket = { readable: true, destroy: jest.fn() };
    const holdUntilClosed = jest.fn<undefined, [() => void]>();
    const close = () => {
      socket.readable = false;
      holdUntilClosed.mock.lastCall?.[0]();
    };
    return { socket, close, exchange: { incoming: { socket }, holdUntilClosed } as unknown as HttpExchange };
  }

  test('a new reader gets the slot of a half-closed one, also after an earlier reader has left', () => {
    let holder: object | null = null;
    const slots = new ReaderSlots({
      takePlace: () => {
        if (holder !== null) throw new Error('busy');
        const slot = (holder = {});
        return () => {
          if (holder === slot) holder = null;
        };
      },
    });
    const [gone, halfClosed, next] = [reader(), reader(), reader()];
    slots.take(gone.exchange);
    gone.close();
    slots.take(halfClosed.exchange);
    halfClosed.socket.readable = false;
    slots.take(next.exchange);
    expect(halfClosed.socket.destroy).toHaveBeenCalledTimes(1);
  });
});

describe('TlsHandshakes', () => {
  const MAX = 3;

  test('one handshake too many closes the oldest unfinished one, and no established connection', async () => {
    const { tlsOptions } = makeNodeCertificate(generateKeyPair().secretKey);
    const { cert, key } = tlsOptions;
    const server = createServer({ cert, key }, (_request, answer) => answer.write('begun'));
    new TlsHandshakes(MAX).watch(server);
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const outgoing = request({ port, host: '127.0.0.1', rejectUnauthorized: false, agent: false }).end();
    const [answer] = (await once(outgoing, 'response')) as [Socket];
    const silent: Socket[] = [];
    for (let count = 0; count <= MAX; count++) {
      const socket = connect(port, '127.0.0.1').on('error', () => undefined);
      socket.resume();
      silent.push(socket);
      await once(server, 'connection');
    }
    const [oldest, ...others] = silent;
    if (oldest?.closed === false) await once(oldest, 'close');
    expect(others.map(({ closed }) => closed)).toEqual(others.map(() => false));
    expect(answer.destroyed).toBe(false);
    for (const socket of silent) socket.destroy();
    outgoing.destroy();
    server.close();
  });
});
