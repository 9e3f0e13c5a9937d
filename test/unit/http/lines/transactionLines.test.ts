import { once } from 'node:events';
import { createServer, request, type IncomingMessage, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { TRANSACTION_LOGS_MAX } from '../../../../src/shared/limits';
import type { LogEntry } from '../../../../src/entry/Entry';
import { HttpExchange } from '../../../../src/http/answers/HttpExchange';
import { MemoryBudget } from '../../../../src/http/answers/MemoryBudget';
import { HeldAnswers } from '../../../../src/http/lines/HeldAnswers';
import { wholeAnswer } from '../../../../src/http/lines/lineAnswers';
import { NdjsonAppends, NDJSON_LINE_BYTES_OWN } from '../../../../src/http/lines/NdjsonAppends';
import { preferencesOf } from '../../../../src/http/requests/pushHeaders';
import { HTTP_BODY_BYTES_MAX, HTTP_BYTES_MAX, NDJSON_WINDOW_BYTES_MAX } from '../../../../src/limits/http';
import { FakeHttpNode } from '../../../support/fakes/FakeHttpNode';
import { until } from '../../../support/until';

const logsOf = (length: number, value = '') => Array.from({ length }, () => ({ key: 'k', value }));

let node: FakeHttpNode;
beforeEach(() => {
  node = new FakeHttpNode();
});

describe('compact held answers', () => {
  /** Holds the answers to these lines. Returns their whole texts, and a function that takes what is held. */
  function hold(lines: readonly (LogEntry | LogEntry[])[]): [string[], () => Promise<string[]>] {
    const answerOf = wholeAnswer(node.logApi);
    const held = new HeldAnswers(new MemoryBudget(), node.storedLogs, answerOf);
    const answers = lines.map((stored) => answerOf(stored, false));
    for (const answer of answers) expect(held.addCompact(answer)).toBe(true);
    const takeAll = async (): Promise<string[]> => {
      let taken = '';
      while (!held.isEmpty) taken += await held.take();
      return taken.split(/(?<=\n)/);
    };
    return [answers.map((answer) => answer.text), takeAll];
  }

  test.each([1000, 2])('to appends and transactions are read again from pages of %i logs', async (limit) => {
    const page = node.storedLogs.page;
    node.storedLogs.page = (options) => page({ ...options, limit: Math.min(limit, options?.limit ?? limit) });
    const sizes = [null, 1, 1, null, 3, 3, 3, 2, null];
    const [texts, takeAll] = hold(
      sizes.map((size) => (size === null ? node.add('k', '') : node.addTransaction(logsOf(size)))),
    );
    expect(await takeAll()).toEqual(texts);
  });

  test('to a transaction that is partly trimmed have only its indexes', async () => {
    const [texts, takeAll] = hold([node.addTransaction(logsOf(2)), node.addTransaction(logsOf(2))]);
    node.floor = 1;
    expect(await takeAll()).toEqual([
      '{"command":"transaction","ok":true,"result":{"logs":[{"index":1},{"index":2}]}}\n',
      texts[1],
    ]);
  });
});

describe('the memory of a request', () => {
  let bytes: MemoryBudget;
  let server: Server;
  beforeEach(async () => {
    bytes = new MemoryBudget();
    server = createServer((incoming, outgoing) => {
      const lines = { api: node.logApi, transactions: node.logApi, session: undefined, since: undefined };
      void new NdjsonAppends(
        new HttpExchange(incoming, outgoing, {}, {}, node),
        { node, writtenLogs: node.storedLogs, bytes, unread: new MemoryBudget() },
        { ...preferencesOf({ prefer: 'return=minimal' }, false), ...lines, headers: {} },
      ).run();
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
  });
  afterEach(() => {
    server.close();
    server.closeAllConnections();
  });

  async function post(body: string): Promise<string> {
    const { port } = server.address() as AddressInfo;
    const sent = request({ host: '127.0.0.1', port, method: 'POST' }).end(body);
    const [answer] = (await once(sent, 'response')) as [IncomingMessage];
    return text(answer);
  }

  test('counts each log of a short transaction as a line', async () => {
    let release = (): void => undefined;
    const held = new Promise<LogEntry[]>((resolve) => (release = () => resolve([node.add('k', '')])));
    const transact = jest.spyOn(node.logApi, 'transact').mockReturnValue(held);
    const line = JSON.stringify({ logs: logsOf(TRANSACTION_LOGS_MAX) });
    const fitting = Math.floor(
      NDJSON_WINDOW_BYTES_MAX / (line.length + TRANSACTION_LOGS_MAX * NDJSON_LINE_BYTES_OWN),
    );
    const answers = post(`${line}\n`.repeat(2 * fitting));
    await until(30_000, 'the window is full', () => transact.mock.calls.length >= fitting || undefined);
    for (let turn = 0; turn < 20; turn++) await new Promise(setImmediate);
    expect(transact.mock.calls.length).toBeLessThanOrEqual(fitting + 1);
    release();
    expect((await answers).match(/"ok":true/g)).toHaveLength(2 * fitting);
    expect(bytes.tryTake(HTTP_BYTES_MAX)).not.toBeNull();
  });

  test('grows for a line that is longer than an append, and waits for that while appends go on', async () => {
    const release = bytes.extra.tryTake(HTTP_BYTES_MAX);
    const waits = jest.spyOn(bytes.extra, 'takeWhile');
    const long = JSON.stringify({ logs: logsOf(1, '\u0001'.repeat(HTTP_BODY_BYTES_MAX / 5)) });
    const answers = Promise.all([post(long), post(long)]);
    await until(30_000, 'both wait', () => waits.mock.calls.length === 2 || undefined);
    expect(await post(JSON.stringify(logsOf(1, 'v'.repeat(500_000))[0]))).toContain('"index":1,');
    release?.();
    expect((await answers).join('').match(/"ok":true/g)).toHaveLength(2);
    for (const budget of [bytes, bytes.extra]) expect(budget.tryTake(HTTP_BYTES_MAX)).not.toBeNull();
  });
});
