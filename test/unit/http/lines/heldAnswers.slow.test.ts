import { once } from 'node:events';
import { createServer, request, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { RequestError } from '../../../../src/shared/requestErrors';
import { HttpExchange } from '../../../../src/http/answers/HttpExchange';
import { MemoryBudget } from '../../../../src/http/answers/MemoryBudget';
import { HeldAnswers, HELD_TEXT_LENGTH_MAX, HELD_PART_BYTES } from '../../../../src/http/lines/HeldAnswers';
import { minimalAnswer } from '../../../../src/http/lines/lineAnswers';
import { LineWindow, NDJSON_WINDOW_STEP_BYTES } from '../../../../src/http/lines/LineWindow';
import { NdjsonAppends } from '../../../../src/http/lines/NdjsonAppends';
import { preferencesOf } from '../../../../src/http/requests/pushHeaders';
import { HTTP_BYTES_MAX, HTTP_BYTES_OWN, NDJSON_WINDOW_BYTES_MAX } from '../../../../src/limits/http';
import { until } from '../../../support/until';
import { FakeHttpNode } from '../../../support/fakes/FakeHttpNode';
import { GO_DISCARD_BYTES, LATE_AFTER_SLOW_MS } from '../../../../src/http/lines/LinesBody';

const MEMORY = NDJSON_WINDOW_STEP_BYTES;
/** The answers to this many lines are several times that. */
const MANY = 3000;

let node: FakeHttpNode;
let bytes: MemoryBudget;
let unread: MemoryBudget;
let server: Server;
let exchange: HttpExchange;
let answering: ServerResponse;
let served: Promise<void>;
beforeEach(async () => {
  node = new FakeHttpNode();
  bytes = new MemoryBudget();
  unread = new MemoryBudget(MEMORY);
  server = createServer((incoming, outgoing) => {
    answering = outgoing;
    const lines = {
      ...preferencesOf(incoming.headers, false),
      api: node.logApi,
      transactions: node.transactions,
      session: undefined,
      since: undefined,
      headers: {},
    };
    exchange = new HttpExchange(incoming, outgoing, {}, {}, node);
    served = new NdjsonAppends(exchange, { node, writtenLogs: node.storedLogs, bytes, unread }, lines).run();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
});
afterEach(async () => {
  server.close();
  server.closeAllConnections();
  await served;
  jest.useRealTimers();
  jest.restoreAllMocks();
  await until(30_000, 'all memory is released', () => unread.tryTake(MEMORY) ?? undefined);
});

interface Answer {
  result?: object;
  error?: { code: string; message: string };
}

function post(headers: Record<string, string | number> = {}) {
  const { port } = server.address() as AddressInfo;
  const body = request({
    host: '127.0.0.1',
    port,
    method: 'POST',
    headers: { 'content-type': 'any', ...headers },
  });
  const head = new Promise<IncomingMessage>((resolve) =>
    body.on('error', () => undefined).on('response', resolve),
  );
  const answers = async () =>
    (await text(await head))
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as Answer);
  return { body, head, answers };
}

const linesOf = (count: number): string =>
  Array.from({ length: count }, (_, at) => `{"key":"k","value":"${at}"}\n`).join('');

async function stored(count: number): Promise<void> {
  await until(30_000, `${count} logs are stored`, () => node.stored.length >= count || undefined);
  await new Promise(setImmediate);
}

test.each([{}, { prefer: 'answers=last, answers=early' }])(
  'with %j lines are stored as they come, and all answers follow the body, also beyond the memory',
  async (headers) => {
    const { body, answers } = post(headers);
    body.write(linesOf(MANY));
    await stored(MANY);
    node.add('of', 'another program');
    body.write(`${linesOf(2)}{"key":"k","value":"named","idempotencyKey":"a"}\nno log\n${linesOf(1)}`);
    await stored(MANY + 5);
    expect(answering.socket?.bytesWritten).toBe(0);
    body.end();
    const all = await answers();
    const own = node.log.filter(({ log }) => log.key === 'k');
    expect(all.map(({ result, error }) => result ?? error?.code)).toEqual([
      ...own.slice(0, -1),
      'BAD_ARGUMENT',
      own.at(-1),
    ]);
    expect(all.filter((answer) => 'since' in answer)).toEqual([all.at(-3)]);
  },
);

test('a held answer whose log was trimmed meanwhile has only the index', async () => {
  const { body, answers } = post();
  body.write(linesOf(MANY));
  await stored(MANY);
  node.floor = MANY - 1;
  body.end();
  const results = (await answers()).map(({ result }) => result);
  expect([results[0], ...results.slice(MANY - 2)]).toEqual([
    node.log[0],
    { index: MANY - 1 },
    node.log.at(-1),
  ]);
});

test('when errors fill the memory, the rest of the request is refused at once', async () => {
  const { body, head, answers } = post();
  body.write('no log\n'.repeat(MANY));
  await head;
  body.write(linesOf(1));
  expect((await answers()).at(-1)?.error?.message).toMatch(/no memory.*later ones were not stored/);
  expect(node.stored).toEqual([]);
});

test('a body that stalls ends with its answers, and an error that names answers=early', async () => {
  const { body, answers } = post();
  body.write(linesOf(1));
  await stored(1);
  answering.emit('timeout');
  expect(await answers()).toMatchObject([
    { result: { index: 1 } },
    { error: { code: 'BUSY', message: expect.stringContaining('answers=early') as string } },
  ]);
});

test('held answers release their memory when the client is gone', async () => {
  const { body } = post();
  body.write(linesOf(MANY));
  await stored(MANY);
  expect(unread.tryTake(MEMORY)).toBeNull();
  body.destroy();
  await served;
});

test('a slow batch of the client gets spaces, and its end is not stored if a part is missing', async () => {
  jest.useFakeTimers({
    advanceTimers: true,
    doNotFake: [
      'nextTick',
      'queueMicrotask',
      'setImmediate',
      'setTimeout',
      'clearTimeout',
      'Date',
      'performance',
    ],
  });
  const start = `{"key":"k","value":"intact"}\n{"key":"k","value":"begins`;
  const client = { prefer: 'ordered, return=minimal, answers=late', 'mokka-session': '00000000000000aa' };
  const { body, head } = post({ ...client, 'content-length': start.length + GO_DISCARD_BYTES + 1 });
  body.write(start);
  await stored(1);
  jest.advanceTimersByTime(LATE_AFTER_SLOW_MS);
  const answer = await head;
  body.write('ends another value"}\n');
  for await (const piece of answer) if (String(piece).endsWith(' ')) break;
  await served;
  expect(node.log.map(({ log }) => log.value.value)).toEqual(['intact']);
});

test('a long line that waits for the window releases its memory when the request is refused', async () => {
  let commit = (): void => undefined;
  node.held = new Promise((resolve) => (commit = resolve));
  const tries = jest.spyOn(LineWindow.prototype, 'tryAdd').mock;
  const { body, answers } = post({ prefer: 'return=minimal' });
  body.end(`{"key":"k","value":"${'v'.repeat(NDJSON_WINDOW_BYTES_MAX / 5)}"}\n`.repeat(5));
  await until(30_000, 'a line waits', () => tries.results.find(({ value }) => value === false));
  exchange.refuse(new RequestError('FORBIDDEN', 'no'));
  commit();
  expect((await answers()).slice(4)).toMatchObject([{ error: { code: 'FORBIDDEN' } }]);
  await served;
  expect(bytes.tryTake(HTTP_BYTES_MAX)).not.toBeNull();
});

describe('HeldAnswers', () => {
  const heldIn = (memory: MemoryBudget) => new HeldAnswers(memory, node.storedLogs, minimalAnswer);
  const answerAt = (index: number, length = 1) => ({
    text: 'x'.repeat(length),
    index,
    size: null,
    isNamed: false,
  });

  test('refuses more text than its limit, though memory is free', () => {
    const held = heldIn(new MemoryBudget(Infinity));
    expect([1, 2].map((index) => held.addText(answerAt(index, HELD_TEXT_LENGTH_MAX / 2)))).toEqual([
      true,
      false,
    ]);
  });

  test('returns long answers one by one', async () => {
    const held = heldIn(new MemoryBudget());
    for (const index of [1, 2]) held.addText(answerAt(index, HTTP_BYTES_OWN));
    expect((await held.take()).length).toBe(HTTP_BYTES_OWN);
  });

  test('refuses scattered indexes beyond the memory, and releases that memory when it is cleared', () => {
    const memory = new MemoryBudget(MEMORY);
    const held = heldIn(memory);
    const fitting = (HTTP_BYTES_OWN + MEMORY) / HELD_PART_BYTES;
    const added = Array.from({ length: fitting + 1 }, (_, at) => held.addCompact(answerAt(2 * at + 1)));
    expect(added.indexOf(false)).toBe(fitting);
    held.clear();
    expect(memory.tryTake(MEMORY)).not.toBeNull();
  });

  test('answers with the index alone if a page lacks the log', async () => {
    const held = heldIn(new MemoryBudget());
    held.addCompact(minimalAnswer(node.add('k', 'v'), false));
    jest.spyOn(node.storedLogs, 'page').mockResolvedValueOnce({ entries: [], next: 1, upToDate: true });
    expect((JSON.parse(await held.take()) as Answer).result).toEqual({ index: 1 });
  });
});

test('when the node stops between two lines, held answers end with an error for the rest', async () => {
  const { body, answers } = post();
  body.write(linesOf(1));
  await stored(1);
  exchange.end();
  expect(await answers()).toMatchObject([{ result: { index: 1 } }, { error: { code: 'NODE_UNREACHABLE' } }]);
});

test('held texts leave memory for the indexes of other requests', async () => {
  unread = new MemoryBudget(4 * MEMORY);
  post().body.write(linesOf(MANY));
  await stored(MANY);
  expect(unread.tryTake(MEMORY)).not.toBeNull();
});
