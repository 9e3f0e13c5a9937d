import {
  createServer,
  request,
  type ClientRequest,
  type IncomingMessage,
  type Server,
  type ServerResponse,
} from 'node:http';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { RequestError } from '../../../../src/shared/requestErrors';
import {
  HTTP_BODY_BYTES_MAX,
  HTTP_BYTES_OWN,
  HTTP_IDLE_MS,
  NDJSON_WINDOW_BYTES_MAX,
} from '../../../../src/limits/http';
import { HTTP_UNREAD_STEP_BYTES } from '../../../../src/http/lines/UnreadAnswers';
import { NDJSON_LINE_BYTES_OWN, NdjsonAppends } from '../../../../src/http/lines/NdjsonAppends';
import { NDJSON_WINDOW_STEP_BYTES as STEP, LineWindow } from '../../../../src/http/lines/LineWindow';
import { HTTP_DETAIL_LENGTH_MAX } from '../../../../src/http/answers/problemAnswer';
import { MemoryBudget } from '../../../../src/http/answers/MemoryBudget';
import { HttpExchange } from '../../../../src/http/answers/HttpExchange';
import { FakeHttpNode } from '../../../support/fakes/FakeHttpNode';

/** Memory for one long line. */
const MAX = HTTP_BODY_BYTES_MAX;
/** Several times what the system keeps of a connection. */
const UNREAD_MAX = 32 * HTTP_UNREAD_STEP_BYTES;

let node: FakeHttpNode;
let bytes: MemoryBudget;
let unread: MemoryBudget;
let server: Server;
let answering: ServerResponse;
beforeEach(async () => {
  node = new FakeHttpNode();
  bytes = new MemoryBudget(MAX);
  unread = new MemoryBudget(UNREAD_MAX);
  server = createServer((incoming, outgoing) => {
    answering = outgoing;
    const request = {
      api: node.logApi,
      transactions: node.transactions,
      minimal: false,
      ordered: false,
      skipsConflicts: false,
      answers: 'early' as const,
      session: undefined,
      since: undefined,
      headers: {},
    };
    void new NdjsonAppends(
      new HttpExchange(incoming, outgoing, {}, {}, node),
      { node, writtenLogs: node.storedLogs, bytes, unread },
      request,
    ).run();
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
});
afterEach(() => {
  server.close();
  server.closeAllConnections();
});

/** A request that has begun. */
async function begun(): Promise<{ lines: ClientRequest; answer: IncomingMessage }> {
  const { port } = server.address() as AddressInfo;
  const lines = request({ host: '127.0.0.1', port, method: 'POST' });
  lines.on('error', () => undefined).flushHeaders();
  const [answer] = (await once(lines, 'response')) as [IncomingMessage];
  return { lines, answer: answer.setEncoding('utf8') };
}

const isFree = (): boolean => {
  const release = bytes.tryTake(MAX);
  release?.();
  return release !== null;
};
const until = async (holds: () => boolean): Promise<void> => {
  while (!holds()) await new Promise(setImmediate);
};
const START = `{"key":"long","value":"${'v'.repeat(4 * HTTP_BYTES_OWN)}`;

test('a long line reserves memory while it is incomplete, and releases it when it is answered', async () => {
  const { lines, answer } = await begun();
  lines.write(START);
  await until(() => !isFree());
  expect(node.pushes).toEqual([]);
  lines.end('"}\n');
  const [text] = (await once(answer, 'data')) as [string];
  expect(text).toContain('"ok":true');
  await until(isFree);
});

test('long lines that together exceed the budget wait for each other, and all are stored', async () => {
  const all = await Promise.all(Array.from({ length: 4 }, begun));
  for (const { lines } of all) lines.write(START);
  await until(() => !isFree());
  for (const { lines } of all) lines.end('"}\n');
  await Promise.all(all.map(({ answer }) => once(answer, 'data')));
  expect(node.log).toHaveLength(4);
  await until(isFree);
});

test('a long line releases its memory when its client disconnects', async () => {
  const { lines } = await begun();
  lines.write(START);
  await until(() => !isFree());
  lines.destroy();
  await until(isFree);
});

describe('the window of unanswered lines', () => {
  const LINE = `{"key":"k","value":"${'v'.repeat(100)}"}`;
  const LINE_BYTES = LINE.length + NDJSON_LINE_BYTES_OWN;

  test.each([
    ['without shared memory holds a request’s own bytes', 0, HTTP_BYTES_OWN],
    ['with shared memory holds its maximum', 2 * NDJSON_WINDOW_BYTES_MAX, NDJSON_WINDOW_BYTES_MAX],
  ])('%s, and releases it afterwards', async (_, sharedBytes, windowBytes) => {
    bytes = new MemoryBudget(sharedBytes + MAX);
    const others = bytes.tryTake(MAX);
    let release: () => void = () => undefined;
    node.held = new Promise((resolve) => (release = resolve));
    const fitting = Math.floor(windowBytes / LINE_BYTES);
    const { lines, answer } = await begun();
    lines.end(`${LINE}\n`.repeat(fitting + 50));
    await until(() => node.pushes.length >= fitting);
    for (let turn = 0; turn < 20; turn++) await new Promise(setImmediate);
    expect(node.pushes).toHaveLength(fitting);
    release();
    await once(answer.resume(), 'end');
    expect(node.stored).toHaveLength(fitting + 50);
    others?.();
    expect(bytes.tryTake(sharedBytes + MAX)).not.toBeNull();
  });

  test('counts the refusal of a line if that is longer than the line, and releases it afterwards', async () => {
    const others = bytes.tryTake(MAX);
    const error = new RequestError('FORBIDDEN', 'e'.repeat(HTTP_DETAIL_LENGTH_MAX));
    let release: () => void = () => undefined;
    const held = new Promise<never>((_, reject) => (release = () => reject(error)));
    const push = jest.spyOn(node.logApi, 'push').mockReturnValueOnce(held);
    push.mockImplementation(() => {
      throw error;
    });
    const fitting = HTTP_BYTES_OWN / HTTP_DETAIL_LENGTH_MAX;
    const { lines, answer } = await begun();
    lines.end(`${LINE}\n`.repeat(5 * fitting));
    await until(() => push.mock.calls.length >= fitting);
    for (let turn = 0; turn < 20; turn++) await new Promise(setImmediate);
    expect(push).toHaveBeenCalledTimes(1 + fitting);
    others?.();
    release();
    await once(answer.resume(), 'end');
    expect(push).toHaveBeenCalledTimes(5 * fitting);
    await until(isFree);
  });
});

describe('a client that sends all before it reads', () => {
  const LINE = `{"key":"long","value":"${'v'.repeat(8 * HTTP_BYTES_OWN)}"}\n`;
  const linesOf = (bytes: number): number => Math.floor(bytes / LINE.length);
  const isWhole = (): boolean => {
    const release = unread.tryTake(UNREAD_MAX);
    release?.();
    return release !== null && isFree();
  };

  async function read(answer: IncomingMessage): Promise<string[]> {
    let text = '';
    for await (const piece of answer) text += piece as string;
    return text.trimEnd().split('\n');
  }

  test('gets all answers if they fit the budget for unread ones', async () => {
    const count = linesOf(0.9 * UNREAD_MAX);
    const { lines, answer } = await begun();
    lines.end(LINE.repeat(count));
    await until(() => node.stored.length === count);
    expect(await read(answer)).toHaveLength(count);
    await until(isWhole);
  });

  test('loses its connection and its memory if it goes silent before the end of its body', async () => {
    const count = linesOf(0.9 * UNREAD_MAX);
    const { lines, answer } = await begun();
    for (const stream of [lines, answer]) stream.on('error', () => undefined);
    lines.write(LINE.repeat(count));
    await until(() => node.stored.length === count && answering.writableLength > 0);
    const { socket } = answering.req;
    const setTimeout = socket.setTimeout.bind(socket);
    socket.setTimeout = () => setTimeout(200);
    socket.setTimeout(HTTP_IDLE_MS);
    await once(answering, 'close');
    await until(isWhole);
  }, 60_000);

  test('gets BUSY for the remaining lines when that budget is full and the connection times out', async () => {
    const count = linesOf(2 * UNREAD_MAX);
    const { lines, answer } = await begun();
    lines.end(LINE.repeat(count));
    // Until the budget for unread answers is used up.
    await until(() => {
      const release = unread.tryTake(HTTP_UNREAD_STEP_BYTES);
      release?.();
      return release === null;
    });
    answering.emit('timeout');
    const answers = await read(answer);
    expect(answers.pop()).toMatch(
      /"ok":false,"error":\{"code":"BUSY",.*"outcome":"this line and all later ones were not/,
    );
    expect(answers).toHaveLength(node.stored.length);
    expect(answers.length).toBeLessThan(count);
    await until(isWhole);
  });
});

test('a window keeps its reserved memory until the lines that need it are answered', () => {
  const shared = new MemoryBudget(STEP);
  const window = new LineWindow(shared);
  expect(window.tryAdd(STEP)).toBe(true);
  window.remove(1);
  expect(shared.tryTake(STEP)).toBeNull();
  window.remove(STEP - 1);
  expect(shared.tryTake(STEP)).not.toBeNull();
});
