import { KEEP_ALIVE } from '../../../../src/client/nodes/NodeRequests';
import { RequestError } from '../../../../src/shared/requestErrors';
import type { HttpExchange } from '../../../../src/http/answers/HttpExchange';
import { KeepAlives, KEEP_ALIVE_MS_MIN } from '../../../../src/http/answers/KeepAlives';
import { UNCONFIRMED_TICKS_MIN, UNCONFIRMED_TICKS_MAX } from '../../../../src/http/answers/QuorumWatch';
import { FakeHttpNode, TestServer } from '../../../support/fakes/FakeHttpNode';

function loseQuorum(node: FakeHttpNode, info: object = { leader: null }) {
  node.info = { ...node.info, ...info };
  return jest.spyOn(node.storedLogs, 'get').mockRejectedValue(new RequestError('NO_LEADER', 'no quorum'));
}

describe('KeepAlives', () => {
  const exchange = { incoming: { headers: KEEP_ALIVE } } as unknown as HttpExchange;
  const ticks = (count: number) => jest.advanceTimersByTimeAsync(count * KEEP_ALIVE_MS_MIN);
  beforeEach(() => void jest.useFakeTimers());
  afterEach(() => void jest.useRealTimers());

  test.each([
    [{ leader: null }, UNCONFIRMED_TICKS_MIN],
    [{ problem: 'The store is full.' }, UNCONFIRMED_TICKS_MIN],
    [{}, UNCONFIRMED_TICKS_MAX],
  ])('a node with %j and no quorum serves for %d ticks, and again with a quorum', async (info, count) => {
    const node = new FakeHttpNode();
    const lost = loseQuorum(node, info);
    const serving: boolean[] = [];
    const reader = new KeepAlives(node).start(exchange, (isServing) => serving.push(isServing));
    await ticks(10);
    expect(serving.indexOf(false)).toBe(count);
    lost.mockRestore();
    await ticks(10);
    expect(serving.slice(11)).not.toContain(false);
    reader?.stop();
    await ticks(1);
    expect(jest.getTimerCount()).toBe(0);
  });

  test('10,000 readers cost under 5,000 writes and 5 checks a second', async () => {
    const node = new FakeHttpNode();
    const checks = jest.spyOn(node.storedLogs, 'get');
    const keepAlives = new KeepAlives(node);
    let writes = 0;
    const readers = Array.from({ length: 10_000 }, () => keepAlives.start(exchange, () => writes++));
    await ticks(40);
    expect(writes).toBeLessThan(50_000);
    expect(checks).toHaveBeenCalledTimes(41);
    expect([0, 999, 9999].map((at) => readers[at]?.headers['mokka-keep-alive'])).toEqual([
      '250',
      '1000',
      '10000',
    ]);
  });
});

describe('over HTTP', () => {
  let server: TestServer;
  const read = (query: string) => server.fetch(`/v1/log?${query}`, { headers: KEEP_ALIVE });
  beforeEach(async () => (server = await TestServer.open()));
  afterEach(() => server.close());

  async function textUntil(answer: Response, wanted: string) {
    let text = '';
    for await (const chunk of answer.body ?? [])
      if ((text += Buffer.from(chunk as Uint8Array).toString()).includes(wanted)) break;
    return text;
  }

  test('a node without a quorum sends its logs, and then ends only the stream that asks for it', async () => {
    server.node.add('key', 'first');
    loseQuorum(server.node);
    const plain = await server.fetch('/v1/log?follow=ndjson');
    expect(plain.headers.get('mokka-keep-alive')).toBeNull();
    expect(await (await read('follow=ndjson')).text()).toMatch(
      /"first".*\n\n+\{"error":\{"code":"NO_LEADER"/,
    );
    server.node.add('key', 'second');
    expect(await textUntil(plain, 'second')).toContain('second');
  });

  test('a long poll gets its head at once, and its page after empty lines', async () => {
    const answer = await read('wait=50');
    expect(answer.headers.get('mokka-keep-alive')).toBe('250');
    server.node.add('key', 'value');
    expect(await answer.text()).toMatch(/^\n+\{"logs":\[\{"index":1,/);
  });

  test('a long poll at a node without a quorum ends with the problem in its body', async () => {
    loseQuorum(server.node);
    expect(await (await read('wait=50')).json()).toMatchObject({ status: 503, code: 'NO_LEADER' });
  });

  test('/readyz?quorum passes only with a quorum, and otherwise closes its connection, as NO_LEADER does', async () => {
    const ask = async (path: string) => {
      const { status, headers } = await server.fetch(path);
      return [status, headers.get('connection')];
    };
    expect(await ask('/readyz?quorum')).toEqual([200, 'keep-alive']);
    loseQuorum(server.node, {});
    expect(await ask('/readyz?quorum')).toEqual([503, 'close']);
    expect(await ask('/v1/log/1')).toEqual([503, 'close']);
    expect(await ask('/readyz')).toEqual([200, 'keep-alive']);
  });
});
