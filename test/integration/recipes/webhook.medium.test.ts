import { once } from 'node:events';
import { createServer, type OutgoingHttpHeaders, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { StartedProgram } from '../../support/processes/StartedProgram';
import { until } from '../../support/until';
import { STEP_MS_MAX } from './examples';
import { example } from '../../support/pages';

/** The webhook of docs/consumers.md, in a process east of UTC, against a real server. */

const CODE = example('consumers', 'A target with a rate limit', 'js').replace(/^import .*/, '');
const ORDER = { item: 'tea', customer: 7 };
const DELIVERY = { method: 'POST', url: '/hook', body: JSON.stringify(ORDER) };
const PAUSE_MS_MAX = 600_000;

/** The example's time: 90 s before the near dates in the tests. */
const NOW = Date.parse('2027-03-07T08:48:07Z');

/** Appends each line of its input as an order, and prints what the example did. Pauses are cut short. */
const programFor = (url: string) => `
  import { createInterface } from 'node:readline';
  import { startNode } from 'mokka-cluster';
  import * as client from 'mokka-cluster/client';

  const { log, stop } = await startNode({ memory: true, logLevel: 'error' });
  const url = '${url}';
  const [pauses, failures, answers] = [[], [], []];
  class Date extends globalThis.Date {
    static now = () => ${NOW};
  }
  class RetryLater extends client.RetryLater {
    constructor(ms, options) {
      super(1, options);
      pauses.push({ ms: ms > 0 ? ms : 'default', ...options });
    }
  }
  async function fetch(...given) {
    answers.push(await globalThis.fetch(...given));
    return answers.at(-1);
  }
  let consumer;
  const onError = (error, event) => event && failures.push((error.cause ?? error).message);
  const consume = (log, name, options, handler) =>
    (consumer = client.consume(log, name, { ...options, retryMs: 1, onError }, handler));
  ${CODE}
  for await (const line of createInterface(process.stdin)) {
    const { index } = await log.append('order/1', line);
    await consumer.handled(index, { deadline: ${STEP_MS_MAX} });
    const heldBodies = answers.splice(0).filter((each) => !each.bodyUsed).length;
    console.log(JSON.stringify({ pauses: pauses.splice(0), failures: failures.splice(0), heldBodies }));
  }
  await stop();`;

type Answer = (response: ServerResponse) => unknown;

const answerWith =
  (status: number, headers: OutgoingHttpHeaders = {}): Answer =>
  (response) =>
    response.writeHead(status, headers).end('some text');

let program: StartedProgram;
let requests: Record<string, unknown>[];
let firstAnswer: Answer;

const server = createServer((request, response) => {
  void text(request).then((body) => {
    const { method, url, headers } = request;
    const count = requests.push({ method, url, body, traceparent: headers['traceparent'] });
    (count === 1 ? firstAnswer : answerWith(200))(response);
  });
});
// Closing an idle connection could cross a request, which would then fail.
server.keepAliveTimeout = 0;

beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const code = programFor(`http://127.0.0.1:${(server.address() as AddressInfo).port}/hook`);
  program = new StartedProgram([process.execPath, '--input-type=module', '--eval', code], {
    env: { ...process.env, TZ: 'Asia/Tokyo' },
    input: true,
  });
});
afterAll(async () => {
  program.child.kill('SIGKILL');
  await program.ended;
  server.closeAllConnections();
  await once(server.close(), 'close');
});

/** Delivers one order, and returns the pauses and failures. The server accepts each request after the first. */
async function deliver(first: Answer, order: object = ORDER) {
  [requests, firstAnswer] = [[], first];
  const next = program.lines.length;
  program.child.stdin?.write(`${JSON.stringify(order)}\n`);
  const line = await until(
    STEP_MS_MAX,
    'the order is done',
    () => program.lines[next],
    () => program.stderr,
  );
  const { heldBodies, ...outcome } = JSON.parse(line) as Record<string, unknown>;
  expect(heldBodies).toBe(0);
  return outcome;
}

test.each([301, 302, 303, 307, 308])(
  'the webhook that gets the redirect %d fails, and posts the order to its own URL again',
  async (status) => {
    const outcome = await deliver(answerWith(status, { location: '/moved' }));
    expect(outcome).toEqual({ pauses: [], failures: ['unexpected redirect'] });
    expect(requests).toEqual([DELIVERY, DELIVERY]);
  },
);

describe.each([429, 503])('the webhook that gets %d', (status) => {
  test.each([
    ['90', 90_000],
    ['Sun, 07 Mar 2027 08:49:37 GMT', 90_000],
    ['Sunday, 07-Mar-27 08:49:37 GMT', 90_000],
    ['Sun Mar  7 08:49:37 2027', 90_000],
    ['1800000000', PAUSE_MS_MAX], // 57 years: a time since 1970 in place of seconds
    ['Tue, 07 Mar 2084 08:49:37 GMT', PAUSE_MS_MAX],
  ])('with Retry-After "%s" pauses all keys for %d ms, and posts again', async (after, ms) => {
    const outcome = await deliver(answerWith(status, { 'retry-after': after }));
    expect(outcome).toEqual({ pauses: [{ ms, allKeys: true }], failures: [] });
    expect(requests).toEqual([DELIVERY, DELIVERY]);
  });
});

describe.each([
  ['no Retry-After', {}],
  ['nonsense in Retry-After', { 'retry-after': 'soon' }],
  ['a negative Retry-After', { 'retry-after': '-5' }],
  ['a past date in Retry-After', { 'retry-after': 'Sun, 06 Nov 1994 08:49:37 GMT' }],
])('the webhook that gets %s', (_, headers) => {
  test('with 429 takes the default pause, and posts again', async () => {
    const outcome = await deliver(answerWith(429, headers));
    expect(outcome).toEqual({ pauses: [{ ms: 'default', allKeys: true }], failures: [] });
    expect(requests).toEqual([DELIVERY, DELIVERY]);
  });

  test('with 503 fails, and posts again', async () => {
    expect(await deliver(answerWith(503, headers))).toEqual({ pauses: [], failures: ['status 503'] });
    expect(requests).toEqual([DELIVERY, DELIVERY]);
  });
});

test('the webhook that gets 200 with an endless body releases it, and is done', async () => {
  expect(await deliver((response) => response.write('and so on'))).toEqual({ pauses: [], failures: [] });
  expect(requests).toEqual([DELIVERY]);
});

test('the webhook of an order with a trace’s id sends that as a header, and not in the body', async () => {
  const traceparent = '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01';
  await deliver(answerWith(200), { ...ORDER, traceparent });
  expect(requests).toEqual([{ ...DELIVERY, traceparent }]);
});
