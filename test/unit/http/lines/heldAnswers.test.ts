import { once } from 'node:events';
import { createServer, request, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { HttpExchange } from '../../../../src/http/answers/HttpExchange';
import { MemoryBudget } from '../../../../src/http/answers/MemoryBudget';
import { NdjsonAppends } from '../../../../src/http/lines/NdjsonAppends';
import { preferencesOf } from '../../../../src/http/requests/pushHeaders';
import { GO_DISCARD_BYTES } from '../../../../src/limits/earlyAnswers';
import { NDJSON_WINDOW_STEP_BYTES } from '../../../../src/limits/http';
import { until } from '../../../integration/cluster/until';
import { FakeHttpNode } from '../FakeHttpNode';

const MEMORY = NDJSON_WINDOW_STEP_BYTES;
/** The answers to this many lines are several times that. */
const MANY = 3000;
const CADDY = { via: '1.1 Caddy' };

let node: FakeHttpNode;
let unread: MemoryBudget;
let server: Server;
let answering: ServerResponse;
let served: Promise<void>;
beforeEach(async () => {
  node = new FakeHttpNode();
  unread = new MemoryBudget(MEMORY);
  server = createServer((incoming, outgoing) => {
    answering = outgoing;
    const lines = {
      ...preferencesOf(incoming.headers, false),
      api: node.logApi,
      session: undefined,
      since: undefined,
      headers: {},
    };
    const exchange = new HttpExchange(incoming, outgoing, {}, {}, node);
    served = new NdjsonAppends(exchange, { node, bytes: new MemoryBudget(), unread }, lines).run();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
});
afterEach(async () => {
  server.close();
  server.closeAllConnections();
  await served;
  await until(30_000, 'all memory is released', () => unread.tryTake(MEMORY) ?? undefined);
});

interface Answer {
  result?: object;
  error?: { code: string; message: string };
}

function post(headers: Record<string, string | number>) {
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

test.each([CADDY, { prefer: 'answers=last, answers=early' }])(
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
  const { body, answers } = post(CADDY);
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

test('when errors fill the memory behind Caddy, the rest of the request is refused at once', async () => {
  const { body, head, answers } = post(CADDY);
  body.write('no log\n'.repeat(MANY));
  await head;
  body.write(linesOf(1));
  expect((await answers()).at(-1)?.error?.message).toMatch(/later ones were not stored.*no memory/);
  expect(node.stored).toEqual([]);
});

test('when errors fill the memory behind nginx, the answer begins and the request goes on', async () => {
  const { body, head, answers } = post({ via: '1.1 nginx', 'user-agent': 'curl/8.5.0' });
  body.write('no log\n'.repeat(MANY));
  await head;
  body.end(linesOf(1));
  expect((await answers()).slice(MANY)).toMatchObject([{ result: { index: 1 } }]);
});

test('a body that stops within a line ends with its answers and an error', async () => {
  const { body, answers } = post(CADDY);
  body.write(`${linesOf(1)}{"key":`);
  await stored(1);
  answering.emit('timeout');
  expect(await answers()).toMatchObject([{ result: { index: 1 } }, { error: { code: 'BUSY' } }]);
});

test('held answers release their memory when the client is gone', async () => {
  const { body } = post(CADDY);
  body.write(linesOf(MANY));
  await stored(MANY);
  expect(unread.tryTake(MEMORY)).toBeNull();
  body.destroy();
  await served;
});

test('a slow batch of the client of 0.4.0 gets spaces, and its end is not stored if a part is missing', async () => {
  const start = `{"key":"k","value":"intact"}\n{"key":"k","value":"begins`;
  const client = { prefer: 'ordered, return=minimal', 'mokka-session': '00000000000000aa' };
  const { body, head } = post({ ...CADDY, ...client, 'content-length': start.length + GO_DISCARD_BYTES + 1 });
  body.write(start);
  const answer = await head;
  body.write('ends another value"}\n');
  for await (const piece of answer) if (String(piece).endsWith(' ')) break;
  await served;
  expect(node.log.map(({ log }) => log.value.value)).toEqual(['intact']);
});
