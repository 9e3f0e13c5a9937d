import { ServerResponse } from 'node:http';
import { connect } from '../../../src/client';
import { AppendStream } from '../../../src/client/appends/AppendStream';
import { CLIENT_SINCE_MS, CLIENT_STREAM_LOG_GROWTH_MAX } from '../../../src/client/clientLimits';
import { NodeTransfer } from '../../../src/client/transports/nodeTransport';
import { fake, stopFakes } from '../../support/fakes/clientFixture';
import { TestServer } from '../../support/fakes/FakeHttpNode';
import { entry } from '../../support/fakes/FakeNode';
import { HTTP_KEEP_OPEN_MS } from '../../../src/http/routes/answerHeaders';

/** Appends that follow each other closely share a request. */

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
      transact: () => Promise.reject(new Error('these tests send no transaction')),
    };
  };
  opened.node.orderedApi = { leads: true, sequence };
});
afterEach(async () => {
  jest.restoreAllMocks();
  stopFakes();
  await opened.close();
});

/** Appends until one has gone in a stream, and continues without a pause. */
async function inStream(more: (log: ReturnType<typeof connect>) => Promise<unknown>): Promise<void> {
  const log = connect({ endpoints: opened.server.address, token: 'token-of-admin' });
  while (streams.length === 0) await log.append('k', 'v');
  await more(log);
  await log.close();
}

/** The node sends no Mokka-Keep-Open, or this other one. */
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

describe('a stream of appends', () => {
  test.each([
    ['stays open over a short pause', CLIENT_SINCE_MS - 1, 5],
    ['ends in a long pause', CLIENT_SINCE_MS, 4],
  ])('takes one batch after the other, and %s', async (_, pauseMs, count) => {
    await inStream(async (log) => {
      await Promise.all([log.append('k', 'a'), log.append('k', 'b')]);
      expect(await log.append('k', 'ü €')).toEqual(opened.node.log.at(-1));
      await new Promise(setImmediate);
      now += pauseMs;
      await log.append('k', 'later');
    });
    expect(streams).toEqual([count]);
  });

  test.each([
    ['makes no offer', undefined],
    ['sees another port, which is a proxy’s', '10000; port=1'],
  ])('is not used if the node %s', async (_, offer) => {
    hideOffer(offer);
    const log = connect({ endpoints: opened.server.address, token: 'token-of-admin' });
    for (let at = 0; at < 20; at++) await log.append('k', 'v');
    expect([streams, opened.node.log.length]).toEqual([[], 20]);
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

  test('does not pass the since of a caller on to later appends', async () => {
    await inStream(async (log) => {
      jest.spyOn(NodeTransfer.prototype, 'isReadable').mockReturnValueOnce(true);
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

  test('is left if a proxy with the client’s port holds it back, and its append is sent again', async () => {
    const proxy = await fake((_, answer) => {
      const offer = `10000; port=${proxy.requests.length <= 1 ? answer.socket?.remotePort : 1}`;
      answer
        .writeHead(201, { 'mokka-role': 'leader', 'mokka-since': 'mark', 'mokka-keep-open': offer })
        .end(JSON.stringify(entry(1)));
    });
    proxy.probeStatus = 200;
    const begun = jest.spyOn(AppendStream.prototype, 'send');
    const log = connect({ endpoints: proxy.url });
    for (let at = 0; at < 5; at++) await log.append('k', 'v');
    expect(begun).toHaveBeenCalledTimes(1);
    expect(proxy.requests.map(({ headers }) => headers['mokka-nonce']).join()).toBe('1,2,3,4,5');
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
      const cleared = jest.spyOn(globalThis, 'clearTimeout');
      const pause = async () => {
        timers.mockClear();
        await new Promise(setImmediate);
        const at = timers.mock.calls.findIndex(([, ms]) => ms === CLIENT_SINCE_MS);
        return { fire: timers.mock.calls[at]?.[0], timer: timers.mock.results[at]?.value as unknown };
      };
      const first = await pause();
      expect(unref).toHaveBeenCalledTimes(1);
      await log.append('k', 'a');
      expect(cleared.mock.calls.some(([timer]) => timer === first.timer)).toBe(true);
      expect(close).not.toHaveBeenCalled();
      (await pause()).fire?.();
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
