import { createHash } from 'node:crypto';
import type { ServerResponse } from 'node:http';
import type { NodeInfo as CoreInfo } from '../../../src/api';
import {
  ConditionFailedError,
  connect,
  type LogClient,
  type LogEntry,
  type NodeInfo,
  RequestError,
  type RequestErrorCode,
  TrimmedError,
} from '../../../src/client';
import { sinceIn } from '../../../src/client/answers/answers';
import type { LogEntry as CoreEntry } from '../../../src/entry/Entry';
import type { RequestErrorCode as CoreCode } from '../../../src/shared/requestErrors';
import { CALM_INFO } from '../../support/fakes/calmInfo';
import { clientOf, errorOf, fake, inOrder, stopFakes } from '../../support/fakes/clientFixture';
import { entry, FakeNode, refuse, respond } from '../../support/fakes/FakeNode';

afterEach(stopFakes);

/** A fetch whose request is sent, and never answered. */
const cutAfterSending: typeof fetch = () =>
  Promise.reject(
    new TypeError('fetch failed', { cause: Object.assign(new Error('cut'), { code: 'ECONNRESET' }) }),
  );

test('the client’s types accept the entries, info and error codes of a node', () => {
  const log = (value: CoreEntry): LogEntry => value;
  const info = (value: CoreInfo): NodeInfo => value;
  const code = (value: CoreCode): RequestErrorCode => value;
  const codeBack = (value: RequestErrorCode): CoreCode => value;
  expect([log, info, code, codeBack]).toHaveLength(4);
});

describe('a key', () => {
  test('is percent-encoded in the paths of latest and history', async () => {
    const node = await fake((request, answer) =>
      respond(
        answer,
        200,
        request.url?.includes('/log?') === true ? { logs: [entry(7)], next: 7 } : entry(9),
      ),
    );
    const log = clientOf([node]);
    expect((await log.latest('a/b ключ?'))?.index).toBe(9);
    expect(await log.history('a/b')).toEqual({ logs: [entry(7)], next: 7 });
    await log.history('a', { limit: 3, before: 8 });
    expect(node.requests.map(({ url }) => url)).toEqual([
      `/v1/keys/${encodeURIComponent('a/b ключ?')}`,
      '/v1/keys/a%2Fb/log?limit=100',
      '/v1/keys/a/log?limit=3&before=8',
    ]);
  });

  test.each(['', '\ud800'])('%p is refused by latest and history, without a request', async (key) => {
    const node = await fake((_, answer) => respond(answer, 200, entry(9)));
    const log = clientOf([node]);
    expect(await errorOf(log.latest(key))).toMatchObject({ code: 'BAD_ARGUMENT' });
    expect(await errorOf(log.history(key))).toMatchObject({ code: 'BAD_ARGUMENT' });
    expect(node.requests).toEqual([]);
  });

  test('without a log makes latest return null', async () => {
    const problem = { code: 'NOT_FOUND', detail: 'there is no log of this key yet', status: 404 };
    const node = await fake((_, answer) => respond(answer, 404, problem));
    expect(await clientOf([node]).latest('none')).toBeNull();
  });

  test('has its ifKeyLast sent as Mokka-If-Key-Last', async () => {
    const node = await fake((_, answer) => respond(answer, 201, entry(42)));
    await clientOf([node]).append('order', 'b', { ifKeyLast: 41 });
    expect(node.requests[0]?.headers).toMatchObject({ 'mokka-if-key-last': '41' });
  });
});

describe('append', () => {
  test('sends the token, its session, a new nonce, since and the condition', async () => {
    const node = await fake((_, answer) => respond(answer, 201, entry(42)));
    const log = clientOf([node]);
    expect((await log.append('order', '{"a":1}', { ifLast: 41 })).index).toBe(42);
    await log.append('order', 'b');
    const [first, second] = node.requests.map(({ headers }) => headers);
    expect(JSON.parse(node.requests[0]?.body ?? '')).toEqual({ key: 'order', value: '{"a":1}' });
    expect(first).toMatchObject({
      authorization: 'Bearer secret',
      'content-type': 'application/json',
      'mokka-session': expect.stringMatching(/^[0-9a-f]{16}$/) as string,
      'mokka-nonce': '1',
      'mokka-since': 'mark-1',
      'mokka-if-last': '41',
    });
    expect(second).toMatchObject({ 'mokka-session': first?.['mokka-session'], 'mokka-nonce': '2' });
    expect(second).toMatchObject({ 'mokka-since': 'mark-2' });
    expect(second).not.toHaveProperty('mokka-if-last');
  });

  test('is retried under the same name after 503, 504 and a cut connection, at any node', async () => {
    const serve = inOrder(
      (answer) => refuse(answer, 503, 'NO_LEADER'),
      (answer) => refuse(answer, 504, 'UNKNOWN_OUTCOME'),
      (answer) => answer.destroy(),
      (answer) => answer.writeHead(502).end('<h1>Bad gateway</h1>'),
      (answer) => respond(answer, 201, entry(7)),
    );
    const both = [await fake(serve), await fake(serve)];
    expect((await clientOf(both).append('key', 'value')).index).toBe(7);
    const tries = both.flatMap(({ requests }) => requests);
    const names = tries.map(({ headers }) =>
      ['mokka-session', 'mokka-nonce', 'mokka-since'].map((name) => headers[name]).join(),
    );
    expect(tries).toHaveLength(5);
    expect(new Set(names).size).toBe(1);
    for (const { requests } of both) expect(requests.length).toBeGreaterThan(1);
  });

  test('renews its since for a retry only while no try can have stored it', async () => {
    let marks = 0;
    const serve =
      (...codes: [number, string][]): Parameters<typeof FakeNode.start>[0] =>
      (_, answer) => {
        const [status, code] = codes.shift() ?? [201, ''];
        answer.setHeader('mokka-since', `mark of try ${++marks}`);
        if (status === 201) respond(answer, status, entry(marks));
        else refuse(answer, status, code);
      };
    const sinces = ({ requests }: FakeNode): unknown[] =>
      requests.map(({ headers }) => headers['mokka-since']);
    const refused = await fake(serve([503, 'NO_LEADER'], [503, 'BUSY']));
    await clientOf([refused]).append('key', 'value');
    expect(sinces(refused)).toEqual(['mark-1', 'mark of try 1', 'mark of try 2']);
    marks = 0;
    const lost = await fake(serve([503, 'NO_LEADER'], [504, 'UNKNOWN_OUTCOME'], [503, 'NO_LEADER']));
    await clientOf([lost]).append('key', 'value');
    expect(sinces(lost)).toEqual(['mark-1', 'mark of try 1', 'mark of try 1', 'mark of try 1']);
    marks = 0;
    const named = await fake(serve([503, 'NO_LEADER'], [503, 'NO_LEADER']));
    await clientOf([named], { session: 'billing' }).append('key', 'value', { nonce: 1, since: 'kept' });
    expect(sinces(named)).toEqual(['kept', 'kept', 'kept']);
  });

  test('and get fail with NODE_UNREACHABLE, not UNKNOWN_OUTCOME, if no log was sent', async () => {
    const silent = await fake((_, answer) => answer.writeHead(504).end());
    const log = clientOf([silent], { deadline: 100 });
    expect(await errorOf(log.get(1))).toMatchObject({ code: 'NODE_UNREACHABLE' });
    const dead = connect({ endpoints: [silent.url], fetch: cutAfterSending, deadline: 100 });
    expect(await errorOf(dead.append('key', 'value'))).toMatchObject({ code: 'NODE_UNREACHABLE' });
  });

  test.each([
    [400, 'BAD_ARGUMENT'],
    [401, 'UNAUTHENTICATED'],
    [422, 'NONCE_REUSED'],
    [500, 'INTERNAL'],
  ])('is not retried after %i', async (status, code) => {
    const node = await fake((_, answer) => refuse(answer, status, code));
    expect(await errorOf(clientOf([node]).append('key', 'value'))).toMatchObject({ code });
    expect(node.requests).toHaveLength(1);
  });

  test('throws a ConditionFailedError with the last index for 412', async () => {
    const node = await fake((_, answer) => refuse(answer, 412, 'CONDITION_FAILED', { lastIndex: 45 }));
    const error = await errorOf(clientOf([node]).append('key', 'value', { ifLast: 41 }));
    expect(error).toBeInstanceOf(ConditionFailedError);
    expect(error).toMatchObject({ code: 'CONDITION_FAILED', lastIndex: 45 });
  });

  test('has an unknown outcome if a lost try is followed by 412 for a shorter log', async () => {
    const shorter = (answer: ServerResponse): void =>
      refuse(answer, 412, 'CONDITION_FAILED', { lastIndex: 40 });
    const lost = await fake(inOrder((answer) => answer.destroy(), shorter));
    expect(await errorOf(clientOf([lost]).append('key', 'value', { ifLast: 41 }))).toMatchObject({
      code: 'UNKNOWN_OUTCOME',
    });
    const refused = await fake(inOrder((answer) => refuse(answer, 503, 'BUSY'), shorter));
    expect(await errorOf(clientOf([refused]).append('key', 'value', { ifLast: 41 }))).toMatchObject({
      code: 'CONDITION_FAILED',
    });
  });

  test('moves on to the next node when one is silent', async () => {
    const silent = await fake(() => undefined);
    const well = await fake((_, answer) => respond(answer, 201, entry(1)));
    const cut = await fake((_, answer) => void answer.writeHead(201).write('{'));
    // It begins with the first.
    const random = jest.spyOn(Math, 'random').mockReturnValue(0);
    for (const dead of [silent, cut]) {
      const log = clientOf([dead, well], { idle: 200 });
      expect((await log.append('key', 'value')).index).toBe(1);
      expect(dead.requests).toHaveLength(1);
      // It stays with the one that answered.
      await log.append('key', 'value');
      expect(dead.requests).toHaveLength(1);
    }
    random.mockRestore();
  });

  test('rejects with the reason of its signal, also while it is queued', async () => {
    const silent = await fake(() => undefined);
    const log = clientOf([silent], { underWay: 1 });
    const stop = new AbortController();
    const reason = new Error('enough');
    const both = [log.append('a', '', { signal: stop.signal }), log.append('b', '', { signal: stop.signal })];
    stop.abort(reason);
    for (const request of both) await expect(request).rejects.toBe(reason);
    await expect(log.append('c', '', { signal: stop.signal })).rejects.toBe(reason);
  });

  test('as many reads as underWay are in flight, and no more', async () => {
    const held: ServerResponse[] = [];
    let onRequest: () => void = () => undefined;
    const node = await fake((_, answer) => {
      held.push(answer);
      onRequest();
    });
    const log = clientOf([node], { underWay: 2 });
    const all = [1, 2, 3, 4, 5].map((index) => log.get(index));
    let most = 0;
    for (let answered = 0; answered < all.length; answered++) {
      while (held.length < Math.min(2, all.length - answered))
        await new Promise<void>((go) => (onRequest = go));
      most = Math.max(most, held.length);
      const answer = held.shift();
      if (answer !== undefined) respond(answer, 201, entry(answered + 1));
    }
    await Promise.all(all);
    expect(most).toBe(2);
  });

  test('in a named session sends the hash of the name, and requires nonce and since', async () => {
    const node = await fake((_, answer) => respond(answer, 201, entry(1)));
    const log = clientOf([node], { session: 'billing' });
    const since = await log.since();
    await log.append('key', 'value', { nonce: 17, since });
    expect(node.requests[0]?.headers).toMatchObject({
      'mokka-session': createHash('sha256').update('billing').digest('hex').slice(0, 16),
      'mokka-nonce': '17',
      'mokka-since': 'mark-1',
    });
    for (const options of [{}, { nonce: 1 }, { since }])
      expect(await errorOf(log.append('key', 'value', options))).toMatchObject({ code: 'BAD_ARGUMENT' });
    expect(await errorOf(clientOf([node]).append('key', 'value', { nonce: 1, since }))).toMatchObject({
      code: 'BAD_ARGUMENT',
    });
  });
});

describe('reads', () => {
  test('get returns null for NOT_FOUND', async () => {
    const node = await fake(({ url }, answer) =>
      url === '/v1/log/1' ? respond(answer, 200, entry(1)) : refuse(answer, 404, 'NOT_FOUND'),
    );
    const log = clientOf([node]);
    expect(await log.get(1)).toEqual(entry(1));
    expect(await log.get(2)).toBeNull();
  });

  test('entries and info request their paths, and return the content', async () => {
    const page = { logs: [entry(5)], next: 6 };
    const node = await fake(({ url }, answer) =>
      respond(answer, 200, url === '/v1/info' ? { ...CALM_INFO, committedIndex: 9 } : page),
    );
    const log = clientOf([node]);
    expect(await log.entries({ from: 5, limit: 1 })).toMatchObject({ ...page, upToDate: false });
    expect((await log.info()).committedIndex).toBe(9);
    expect(node.requests.map(({ url }) => url)).toEqual(['/v1/log?from=5&limit=1', '/v1/info']);
  });

  test('a 404 from a server that is no node fails at once with BAD_ARGUMENT', async () => {
    const other = await fake((_, answer) => void answer.writeHead(404).end('<h1>Not here</h1>'));
    expect(await errorOf(clientOf([other]).info())).toMatchObject({
      code: 'BAD_ARGUMENT',
      message: expect.stringContaining('is not a mokka-cluster node') as string,
    });
  });

  test.each([[[]], [['nonsense']], [['ftp://host']]])('endpoints %j are refused', (endpoints) => {
    expect(() => connect({ endpoints })).toThrow(RequestError);
  });
});

describe('follow', () => {
  const line = (index: number): string => `${JSON.stringify(entry(index))}\n`;
  const stream = (answer: ServerResponse, text: string): ServerResponse => {
    answer.writeHead(200, { 'content-type': 'application/x-ndjson' });
    answer.write(`\n${text}`);
    return answer;
  };

  async function take(log: LogClient, count: number, options: object = {}): Promise<number[]> {
    const seen: number[] = [];
    for await (const { index } of log.follow(options)) {
      seen.push(index);
      if (seen.length === count) break;
    }
    return seen;
  }

  test('resumes after the last log whatever ends a connection, without a gap or a repeat', async () => {
    const node = await fake(
      inOrder(
        (answer) => stream(answer, line(3) + line(4)).end(),
        (answer) => refuse(answer, 503, 'NODE_UNREACHABLE'),
        (answer) => stream(answer, line(5) + line(6).slice(0, 20)).end(),
        (answer) =>
          stream(answer, `${line(6)}{"error":{"code":"NODE_UNREACHABLE","message":"it stops"}}\n`).end(),
        // Not what comes next: a repeat, and a gap.
        (answer) => stream(answer, line(6)),
        (answer) => stream(answer, line(8)),
        (answer) => stream(answer, line(7)),
      ),
    );
    expect(await take(clientOf([node]), 5, { from: 3 })).toEqual([3, 4, 5, 6, 7]);
    const from = node.requests.map(({ url }) => Number(/from=(\d+)/.exec(url)?.[1]));
    expect(from).toEqual([3, 5, 5, 6, 7, 7, 7]);
  });

  test('gives up a silent connection, and keeps one that sends empty lines', async () => {
    const silent = await fake(
      inOrder(
        (answer) => stream(answer, line(1)),
        (answer) => {
          stream(answer, '');
          let comments = 0;
          const timer = setInterval(() => {
            answer.write(++comments < 25 ? '\n' : line(2));
            if (comments === 25) clearInterval(timer);
          }, 60);
        },
      ),
    );
    expect(await take(clientOf([silent], { idle: 1000 }), 2)).toEqual([1, 2]);
    expect(silent.requests).toHaveLength(2);
  });

  test('decodes characters that are split between chunks', async () => {
    const sent = { ...entry(1), log: { key: 'ключ', value: { value: '🙂\u2028', nonce: 1 } } };
    const node = await fake((_, answer) => {
      answer.writeHead(200);
      const bytes = Buffer.from(`\n${JSON.stringify(sent)}\n`);
      const send = (at: number): void => {
        if (at < bytes.length) answer.write(bytes.subarray(at, at + 1), () => setImmediate(send, at + 1));
      };
      send(0);
    });
    for await (const seen of clientOf([node]).follow()) {
      expect(seen).toEqual(sent);
      break;
    }
  });

  test('ends without an error when its signal is aborted', async () => {
    const node = await fake((_, answer) => stream(answer, line(1)));
    const stop = new AbortController();
    const seen: number[] = [];
    for await (const { index } of clientOf([node]).follow({ signal: stop.signal })) {
      seen.push(index);
      setImmediate(() => stop.abort());
    }
    expect(seen).toEqual([1]);
    expect(await take(clientOf([node]), 1, { signal: stop.signal })).toEqual([]);
  });

  test('throws a refusal at once, and NODE_UNREACHABLE if no log comes until the deadline', async () => {
    const refusing = await fake((_, answer) => refuse(answer, 403, 'FORBIDDEN'));
    expect(await errorOf(take(clientOf([refusing]), 1))).toMatchObject({ code: 'FORBIDDEN' });
    const ending = await fake((_, answer) => stream(answer, '').end());
    expect(await errorOf(take(clientOf([ending]), 1, { deadline: 300 }))).toMatchObject({
      code: 'NODE_UNREACHABLE',
    });
  });

  test('and other reads fail with NODE_UNREACHABLE, not UNKNOWN_OUTCOME, at a silent node', async () => {
    const silent = await fake(() => undefined);
    const deadline = 300;
    const log = clientOf([silent]);
    const reads = [take(log, 1, { deadline }), log.info({ deadline }), log.get(1, { deadline })];
    for (const error of await Promise.all(reads.map(errorOf)))
      expect(error).toMatchObject({ code: 'NODE_UNREACHABLE' });
  });
});

test.each([
  ['by its status', (_: unknown, answer: ServerResponse) => refuse(answer, 410, 'TRIMMED', { floor: 40 })],
  [
    'by its last line',
    (_: unknown, answer: ServerResponse) =>
      answer.writeHead(200).end('{"error":{"code":"TRIMMED","message":"TRIMMED it is","floor":40}}\n'),
  ],
])('follow from a trimmed log throws a TrimmedError with the floor, reported %s', async (_name, serve) => {
  const following = clientOf([await fake(serve)]).follow({ from: 7 });
  const thrown = await following.next().catch((error: unknown) => error);
  expect(thrown).toBeInstanceOf(TrimmedError);
  expect(thrown).toMatchObject({ code: 'TRIMMED', floor: 40, message: 'TRIMMED it is' });
});

test('get and entries of a trimmed log throw a TrimmedError with the floor', async () => {
  const log = clientOf([await fake((_, answer) => refuse(answer, 410, 'TRIMMED', { floor: 40 }))]);
  await expect(log.get(7)).rejects.toBeInstanceOf(TrimmedError);
  await expect(log.entries()).rejects.toMatchObject({ floor: 40 });
});

test('since names a server that answers with a page as no node, and not as one without a cluster', () => {
  const answer = { status: 200, text: '<html>', since: null, url: 'http://web' };
  expect(() => sinceIn(answer)).toThrow(
    expect.objectContaining({
      error: expect.objectContaining({ code: 'NODE_UNREACHABLE' }) as Error,
    }) as Error,
  );
});
