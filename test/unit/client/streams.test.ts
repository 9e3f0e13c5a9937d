import { ServerResponse } from 'node:http';
import { connect } from '../../../src/client';
import { AppendStream } from '../../../src/client/appends/AppendStream';
import {
  CLIENT_PROBE_MS,
  CLIENT_SINCE_MS,
  CLIENT_STREAM_AFTER_BATCHES,
  CLIENT_STREAM_LENGTH_MAX,
  CLIENT_STREAM_LOG_GROWTH_MAX,
  CLIENT_STREAM_MS_MAX,
} from '../../../src/client/clientLimits';
import { NodeRequests } from '../../../src/client/nodes/NodeRequests';
import { NodeTransfer } from '../../../src/client/transports/nodeTransport';
import { HTTP_KEEP_OPEN_MS } from '../../../src/limits/http';
import { fake, stopFakes } from '../../support/fakes/clientFixture';
import { TestServer } from '../../support/fakes/FakeHttpNode';
import { entry } from '../../support/fakes/FakeNode';

/** Appends that follow each other closely share a request. Before Node.js 20.16 the client cannot do that. */

let opened: TestServer;
/** The number of pushes in each ordered request. */
let streams: number[];
let now: number;
beforeEach(async () => {
  opened = await TestServer.open();
  streams = [];
  now = Math.floor(performance.now());
  jest.spyOn(performance, 'now').mockImplementation(() => now);
  const { logApi } = opened.node;
  const sequence = () => {
    const at = streams.push(0) - 1;
    return {
      push: (...push: Parameters<typeof logApi.push>) => (
        (streams[at] = (streams[at] ?? 0) + 1),
        logApi.push(...push)
      ),
    };
  };
  opened.node.orderedApi = { leads: true, sequence };
});
afterEach(async () => {
  jest.restoreAllMocks();
  stopFakes();
  await opened.close();
});

const withStreams = 'getBuiltinModule' in process ? describe : describe.skip;

/** Appends until one has gone in a stream, and continues without a pause. */
async function inStream(more: (log: ReturnType<typeof connect>) => Promise<unknown>): Promise<void> {
  const log = connect({ endpoints: opened.server.address, token: 'token-of-admin' });
  while (streams.length === 0) await log.append('k', 'v');
  await more(log);
  await log.close();
}

/** The node sends no Mokka-Keep-Open, like one of 0.4.0, or this other one. */
function hideOffer(other?: string): void {
  const writeHead = Reflect.get(ServerResponse.prototype, 'writeHead');
  jest.spyOn(ServerResponse.prototype, 'writeHead').mockImplementation(function (
    this: ServerResponse,
    status,
    headers = {},
  ) {
    Reflect.deleteProperty(headers, 'mokka-keep-open');
    if (other !== undefined) this.setHeader('mokka-keep-open', other);
    return writeHead.call(this, status, headers);
  });
}

withStreams('a stream of appends', () => {
  test.each([
    ['stays open over a short pause', true, CLIENT_SINCE_MS - 1, 5],
    ['ends in a long pause', true, CLIENT_SINCE_MS, 4],
    ['ends in any pause if the node does not offer more', false, 0, 4],
  ])('takes one batch after the other, and %s', async (_, isOffered, pauseMs, count) => {
    if (!isOffered) hideOffer();
    await inStream(async (log) => {
      await Promise.all([log.append('k', 'a'), log.append('k', 'b')]);
      expect(await log.append('k', 'ü €')).toEqual(opened.node.log.at(-1));
      await new Promise(setImmediate);
      now += pauseMs;
      await log.append('k', 'later');
    });
    expect(streams).toEqual([count]);
  });

  test('ends in any pause if the node sees another port, which is a proxy’s', async () => {
    hideOffer('10000; port=1');
    await inStream(async (log) => {
      await new Promise(setImmediate);
      await log.append('k', 'later');
    });
    expect(streams).toEqual([1]);
  });

  test('is used for as long as the node offers, while answers keep coming', async () => {
    await inStream(async (log) => {
      for (let at = 0; at < 20; at++) {
        now += HTTP_KEEP_OPEN_MS / 20;
        await log.append('k', 'a');
      }
    });
    expect(streams).toEqual([20, 1]);
  });

  test.each([
    ['another term', { term: 99 }],
    ['that the log has grown much', { index: CLIENT_STREAM_LOG_GROWTH_MAX + 1000 }],
  ])('is replaced when an answer shows %s', async (_, fields) => {
    await inStream(async (log) => {
      jest
        .spyOn(opened.node.logApi, 'push')
        .mockResolvedValueOnce(Object.assign({}, opened.node.log[0], fields));
      await log.append('k', 'a');
      await log.append('k', 'b');
    });
    expect(streams).toEqual([2, 1]);
  });

  test('is replaced by a new one when it is too old, or too long', async () => {
    hideOffer();
    await inStream(async (log) => {
      now += CLIENT_STREAM_MS_MAX;
      await log.append('k', 'a');
      await log.append('k', 'b'.repeat(CLIENT_STREAM_LENGTH_MAX));
      await log.append('k', 'c');
    });
    expect(streams).toEqual([1, 2, 1]);
  });

  test('may be of any length if the node offers it', async () => {
    await inStream(async (log) => {
      await log.append('k', 'b'.repeat(CLIENT_STREAM_LENGTH_MAX));
      await log.append('k', 'c');
    });
    expect(streams).toEqual([3]);
  });

  test('does not pass the since of a caller on to later appends', async () => {
    hideOffer();
    await inStream(async (log) => {
      now += CLIENT_STREAM_MS_MAX;
      await log.append('k', 'a', { idempotencyKey: 'a', since: 'old' });
      await log.append('k', 'b');
    });
    expect(opened.node.pushes.slice(-2).map(({ options }) => options.since === 'old')).toEqual([true, false]);
  });

  test('ends at a refusal, and the next append is stored', async () => {
    await inStream(async (log) => {
      const both = await Promise.allSettled([log.append('k', 'a', { ifLast: 0 })]);
      expect(both).toMatchObject([{ reason: { code: 'CONDITION_FAILED' } }]);
      await log.append('k', 'b');
    });
    expect([streams, opened.node.log.at(-1)?.log.value.value]).toEqual([[2], 'b']);
  });

  test('is given up when its append is aborted, and the next append is stored', async () => {
    await inStream(async (log) => {
      const stop = new AbortController();
      opened.node.held = new Promise(() => undefined);
      const held = log.append('k', 'a', { signal: stop.signal }).catch((reason: unknown) => reason);
      while (streams[0] !== 2) await new Promise(setImmediate);
      opened.node.held = null;
      stop.abort('enough');
      expect([await held, (await log.append('k', 'b')).log.value.value]).toEqual(['enough', 'b']);
    });
  });

  test('is not used behind a proxy that holds requests back until their end', async () => {
    const node = await fake((_, answer) =>
      answer.writeHead(201, { 'mokka-role': 'leader' }).end(JSON.stringify(entry(1))),
    );
    const log = connect({ endpoints: node.url });
    for (let at = 0; at < 5 * CLIENT_STREAM_AFTER_BATCHES; at++) await log.append('k', 'v');
    expect(new Set(node.requests.map(({ headers }) => headers['content-type']))).toEqual(
      new Set(['application/json']),
    );
  });

  test('is probed for less and less often if pauses end the probes', async () => {
    const headers = { 'mokka-role': 'leader', 'mokka-since': 'mark' };
    const node = await fake((_, answer) =>
      answer
        .writeHead(201, { ...headers, 'mokka-keep-open': `10000; port=${answer.socket?.remotePort}` })
        .end(JSON.stringify(entry(1))),
    );
    const log = connect({ endpoints: node.url });
    const begin = jest.spyOn(NodeRequests.prototype, 'begin');
    const probedAt: number[] = [];
    for (let step = 0; step <= 16; step++, now += CLIENT_PROBE_MS / 2) {
      await log.append('k', 'v');
      await new Promise(setImmediate);
      if (begin.mock.calls.some(([, { staysOpen }]) => staysOpen === true)) probedAt.push(step);
      begin.mockClear();
    }
    expect(probedAt).toEqual([1, 3, 7, 15]);
  });

  test('is replaced if its node has sent something between two batches', async () => {
    await inStream(async (log) => {
      jest.spyOn(NodeTransfer.prototype, 'isReadable').mockReturnValueOnce(true);
      await log.append('k', 'a');
    });
    expect(streams).toEqual([1, 1]);
  });

  test('keeps no process alive in a pause, and its timer ends it only while the pause lasts', async () => {
    await inStream(async (log) => {
      const unref = jest.spyOn(NodeTransfer.prototype, 'unref');
      const close = jest.spyOn(AppendStream.prototype, 'close');
      const timers = jest.spyOn(globalThis, 'setTimeout');
      const pause = async () => {
        timers.mockClear();
        await new Promise(setImmediate);
        return timers.mock.calls.find(([, ms]) => ms === CLIENT_SINCE_MS)?.[0];
      };
      const firstTimer = await pause();
      expect(unref).toHaveBeenCalledTimes(1);
      await log.append('k', 'a');
      firstTimer?.();
      expect(close).not.toHaveBeenCalled();
      (await pause())?.();
      expect(close).toHaveBeenCalledTimes(1);
    });
  });

  test.each(['before', 'during'])('ends if its client is closed %s a pause', async (when) => {
    const close = jest.spyOn(AppendStream.prototype, 'close');
    await inStream(async () => {
      if (when === 'during') await new Promise(setImmediate);
    });
    await new Promise(setImmediate);
    expect(close).toHaveBeenCalledTimes(1);
  });
});
