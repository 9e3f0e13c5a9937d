import { getEventListeners, once } from 'node:events';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { LogClient, type ConnectOptions } from '../../../src/client';
import { CLIENT_IDLE_MS } from '../../../src/client/clientLimits';
import { CLIENT_RETRY_AFTER_MS_MAX } from '../../../src/client/answers/answers';
import { Endpoints } from '../../../src/client/nodes/Endpoints';
import { NodeRequests } from '../../../src/client/nodes/NodeRequests';
import { NodeTransfer } from '../../../src/client/transports/nodeTransport';
import type { OutgoingRequest, Transport } from '../../../src/client/transports/Transport';
import { entry, PROBE } from '../../support/fakes/FakeNode';

/** An answer after `ms`. With `every`, an empty line follows its text that often, `beats` times. */
interface Answer {
  ms?: number;
  status?: number;
  headers?: Record<string, string>;
  text?: string;
  every?: number;
  beats?: number;
}
type Sent = OutgoingRequest & { node: string; path: string; at: number; isAborted: boolean };
type Node = (request: Sent) => Answer;

const MiB = 'v'.repeat(2 ** 20);
const SILENT = { ms: Infinity };
const KEEPS_ALIVE = { headers: { 'mokka-keep-alive': '250' } };
const PAGE = { text: '{"logs":[],"next":1,"upToDate":true}' };
const problem = (status: number, code: string, more = {}) => ({
  status,
  text: JSON.stringify({ type: code, status, code, detail: code, ...more }),
});
const isCall = ({ path, body }: Sent) => !path.startsWith('/readyz') && body !== '';
const healthy: Node = (request) => ({ text: isCall(request) ? `${JSON.stringify(entry(1))}\n` : '' });
const frozen: Node = () => SILENT;
/** It still gives a since. */
const cutOff: Node = ({ body }) => (body === '' ? {} : SILENT);
/** A healthy node whose calls get these answers in turn, and then the last. */
const answering =
  (...answers: Answer[]): Node =>
  (request) => ({
    ...healthy(request),
    ...(isCall(request) && (answers.length > 1 ? answers.shift() : answers[0])),
  });
/** Its probes name its role, as those of a node with keep-alives do. */
const withRole =
  (node: Node): Node =>
  (request) =>
    request.path === PROBE ? { headers: { 'mokka-role': 'leader' } } : node(request);

let sent: Sent[];
const calls = () => sent.filter(isCall);

function clientOf(nodes: Record<string, Node>, options: Partial<ConnectOptions> = {}) {
  const transport: Transport = (url, outgoing) => {
    const { host, pathname, search } = new URL(url);
    const request = {
      ...outgoing,
      node: host,
      path: pathname + search,
      at: performance.now(),
      isAborted: false,
    };
    sent.push(request);
    const {
      ms = 1,
      status = 200,
      headers,
      text = '',
      every,
      beats = Infinity,
    } = nodes[host]?.(request) ?? {};
    const all: Record<string, string> = { 'mokka-since': `of-${host}`, ...headers };
    const pieces = text === '' ? [] : [text];
    let beat = 0;
    let timer: NodeJS.Timeout | undefined;
    const after = <T>(time: number, value: T) =>
      new Promise<T>((resolve) => time < Infinity && (timer = setTimeout(resolve, time, value)));
    return {
      head: after(ms, { status, localPort: 1, header: (name: string) => all[name] ?? null }),
      read: async () =>
        pieces.shift() ?? (every === undefined ? null : after(every, beat++ < beats ? '\n' : null)),
      abort: () => {
        clearTimeout(timer);
        request.isAborted = true;
      },
    };
  };
  const endpoints = new Endpoints(Object.keys(nodes).map((name) => `http://${name}`));
  endpoints.prefer('http://a');
  const requests = new NodeRequests(endpoints, 'secret', CLIENT_IDLE_MS, transport);
  return new LogClient({ endpoints: endpoints.urls, ...options }, requests);
}

/** The result or error of a call after this much simulated time. */
async function within(ms: number, call: Promise<unknown>) {
  let outcome: unknown = 'pending';
  const settle = (value: unknown) => (outcome = value);
  call.then(settle, settle);
  await jest.advanceTimersByTimeAsync(ms);
  return outcome;
}

/** The clock jumps, and no timer runs meanwhile. */
function stopProcess(ms: number) {
  const now = performance.now.bind(performance);
  jest.spyOn(performance, 'now').mockImplementation(() => now() + ms);
}

beforeEach(() => {
  sent = [];
  jest.useFakeTimers();
});
afterEach(() => {
  jest.restoreAllMocks();
  jest.useRealTimers();
});

describe('a bad node', () => {
  test.each([
    ['append', (log: LogClient) => log.append('key', 'value')],
    ['latest', (log: LogClient) => log.latest('key')],
  ])('is left by %s within 0.5 s, and no timer or request stays', async (_, call) => {
    const log = clientOf({ a: cutOff, b: healthy });
    expect(await within(500, call(log))).toMatchObject({ index: 1 });
    expect(sent.filter(({ node, body, isAborted }) => node === 'a' && body !== '' && !isAborted)).toEqual([]);
    expect(jest.getTimerCount()).toBe(0);
    expect(await within(5, call(log))).toMatchObject({ index: 1 });
  });

  test('is left by a long value within 0.5 s', async () => {
    expect(await within(500, clientOf({ a: cutOff, b: healthy }).append('key', MiB))).toMatchObject({
      index: 1,
    });
  });

  test.each([
    ['a long value that was quick', {}, (log: LogClient) => log.append('key', MiB)],
    [
      'a long poll with keep-alives',
      { ...KEEPS_ALIVE, text: JSON.stringify({ logs: [entry(1)], next: 2, upToDate: true }) },
      (log: LogClient) => log.entries({ wait: 8000 }),
    ],
  ])('that passes probes is left within 2 s after %s', async (_, answer, call) => {
    const log = clientOf({ a: answering(answer, SILENT), b: answering(answer) });
    const first = await within(10, call(log));
    expect(await within(2000, call(log))).toEqual(first);
    expect(calls().map(({ node }) => node)).toEqual(['a', 'a', 'b']);
  });

  test.each([429, 502])(
    'that passes probes is left by a long poll within 3 s after a proxy’s %d',
    async (status) => {
      const page = { ...KEEPS_ALIVE, text: JSON.stringify({ logs: [entry(1)], next: 2, upToDate: true }) };
      const log = clientOf({ a: withRole(answering({ status }, SILENT, page)) });
      expect(await within(3000, log.entries({ wait: 8000 }))).toMatchObject({ next: 2 });
    },
  );

  test('is left within 1 s after one answer that waited for an election', async () => {
    const nodes: Record<string, Node> = { a: answering({ ms: 1000 }), b: healthy };
    const log = clientOf(nodes);
    await within(1000, log.latest('key'));
    nodes['a'] = frozen;
    expect(await within(1000, log.latest('key'))).toMatchObject({ index: 1 });
  });

  test('is left within 0.5 s after a long poll that has waited', async () => {
    const nodes: Record<string, Node> = { a: answering({ ms: 8000, ...PAGE }), b: healthy };
    const log = clientOf(nodes);
    await within(8010, log.entries({ wait: 8000 }));
    nodes['a'] = frozen;
    expect(await within(500, log.latest('key'))).toMatchObject({ index: 1 });
  });

  test('is left by a call whose search another call began and gave up', async () => {
    const log = clientOf({ a: frozen, b: healthy });
    const stop = new AbortController();
    setTimeout(() => stop.abort(), 200);
    const both = Promise.allSettled([log.latest('key', { signal: stop.signal }), log.latest('key')]);
    expect(await within(500, both)).toMatchObject([{ status: 'rejected' }, { value: { index: 1 } }]);
  });

  test('behind a balancer is left by a probe on a new connection', async () => {
    const log = clientOf({
      a: (request) => (sent.some(({ reconnects }) => reconnects) ? healthy(request) : SILENT),
    });
    expect(await within(2000, log.latest('key'))).toMatchObject({ index: 1 });
    expect(calls().at(-1)?.reconnects).toBe(false);
  });

  test('behind a balancer is left by the first long poll within 2 s', async () => {
    const page = { logs: [entry(1)], next: 2, upToDate: true };
    const log = clientOf({ a: withRole(answering(SILENT, { text: JSON.stringify(page) })) });
    expect(await within(2000, log.entries({ wait: 8000 }))).toMatchObject(page);
  });

  test('is left by a stream whose keep-alives stop', async () => {
    const stream = { ...KEEPS_ALIVE, text: '\n', every: Infinity };
    const log = clientOf({ a: (request) => (isCall(request) ? stream : SILENT), b: healthy });
    expect(await within(700, log.follow().next())).toMatchObject({ value: { index: 1 } });
  });

  test('is not asked again after a call that gave up before its answer was late', async () => {
    const log = clientOf({ a: frozen, b: healthy });
    const stop = new AbortController();
    setTimeout(() => stop.abort('late'), 50);
    expect(await within(50, log.latest('key', { signal: stop.signal }))).toBe('late');
    expect(await within(5, log.latest('key'))).toMatchObject({ index: 1 });
  });

  test('is probed once for all late calls, which share one listener of their signal', async () => {
    const log = clientOf({ a: frozen, b: healthy });
    const { signal } = new AbortController();
    const all = Promise.all(Array.from({ length: 50 }, () => log.latest('key', { signal })));
    await within(100, all);
    expect(getEventListeners(signal, 'abort')).toHaveLength(1);
    expect(await within(400, all)).toHaveLength(50);
    expect(sent.filter(({ path }) => path === PROBE).map(({ node }) => node)).toEqual(['a', 'b']);
    expect(getEventListeners(signal, 'abort')).toEqual([]);
  });

  test('behind a proxy that refuses probes is left within 2 s', async () => {
    const proxied =
      (node: Node): Node =>
      (request) =>
        request.path === PROBE ? { status: 404 } : node(request);
    const log = clientOf({ a: proxied(frozen), b: proxied(healthy) });
    expect(await within(2000, log.latest('key'))).toMatchObject({ index: 1 });
  });

  test.each([
    ['NO_LEADER', true],
    ['BUSY', false],
  ])('that answers %s gets a new connection: %s', async (code, reconnects) => {
    await within(100, clientOf({ a: answering(problem(503, code), {}) }).latest('key'));
    expect(sent.map((request) => request.reconnects)).toEqual([false, reconnects]);
  });
});

describe('a second try', () => {
  test('has the name and the since of the first', async () => {
    await within(500, clientOf({ a: cutOff, b: healthy }).append('key', 'value'));
    const [first, second] = calls();
    expect(first?.headers).toMatchObject({ 'mokka-since': 'of-a', 'mokka-nonce': '1' });
    expect(second?.headers).toEqual(first?.headers);
  });

  test.each([
    ['an append', (log: LogClient) => log.append('key', 'value')],
    ['a trim', (log: LogClient) => log.trim(1)],
  ])('of %s that is refused ends with UNKNOWN_OUTCOME', async (_, call) => {
    const log = clientOf({ a: cutOff, b: answering(problem(403, 'FORBIDDEN')) });
    expect(await within(500, call(log))).toMatchObject({ code: 'UNKNOWN_OUTCOME' });
  });

  test.each([
    [problem(504, 'UNKNOWN_OUTCOME'), 'UNKNOWN_OUTCOME'],
    [problem(503, 'BUSY'), 'STORE_FULL'],
  ])('that fails with %j leaves the first open, whose refusal is %s', async (failure, code) => {
    const log = clientOf({
      a: answering({ ms: 2000, ...problem(507, 'STORE_FULL') }),
      b: answering(failure),
    });
    expect(await within(2100, log.append('key', 'value'))).toMatchObject({ code });
    expect(calls().map(({ node }) => node)).toEqual(['a', 'b']);
  });

  test('that gets STALE_NONCE is not repeated with a new since', async () => {
    const log = clientOf({ a: cutOff, b: answering(problem(409, 'STALE_NONCE'), {}) });
    expect(await within(5000, log.append('key', 'value'))).toMatchObject({ code: 'UNKNOWN_OUTCOME' });
    expect(calls()).toHaveLength(2);
  });

  test.each([503, 429])('does not begin while probes get %d', async (status) => {
    const log = clientOf({ a: cutOff, b: () => ({ status }) });
    expect(await within(10_000, log.append('key', 'value'))).toBe('pending');
    expect(calls()).toHaveLength(1);
    expect(sent.length).toBeLessThan(30);
  });

  test('that gets Retry-After delays the third', async () => {
    const log = clientOf({ a: cutOff, b: answering({ status: 429, headers: { 'retry-after': '5' } }, {}) });
    expect(await within(8000, log.latest('key'))).toMatchObject({ index: 1 });
    expect(calls()[2]?.at).toBeGreaterThan(5000);
  });

  test('behind one address has a probe of its own, whose connection it takes', async () => {
    const log = clientOf({ a: answering(SILENT, SILENT, SILENT, {}) });
    expect(await within(2000, Promise.all([1, 2, 3].map(() => log.get(1))))).toHaveLength(3);
    const at = (calls()[3]?.at ?? 0) - 1;
    expect(sent.filter((request) => request.path === PROBE && request.at === at)).toHaveLength(3);
  });

  test('follows a lost answer of a healthy node within 2 s', async () => {
    const log = clientOf({ a: answering(SILENT, {}) });
    expect(await within(2000, log.append('key', 'value'))).toMatchObject({ index: 1 });
  });
});

describe('a slow cluster', () => {
  test('gets only the first append twice', async () => {
    const log = clientOf({ a: answering({ ms: 2500 }), b: answering({ ms: 2500 }) });
    for (let count = 0; count < 10; count++)
      expect(await within(2510, log.append('key', 'value'))).toMatchObject({ index: 1 });
    expect(calls()).toHaveLength(11);
  });

  test('has at most three open tries of a call, and the first is among them', async () => {
    await within(8000, clientOf({ a: answering(SILENT) }).latest('key'));
    expect(calls().map(({ isAborted }) => isAborted)).toEqual([false, true, false, false]);
  });

  test('behind a proxy that holds keep-alives back gets each long poll after the first once', async () => {
    const log = clientOf({ a: withRole(answering({ ms: 8000, ...PAGE, ...KEEPS_ALIVE })) });
    expect(await within(8010, log.entries({ wait: 8000 }))).toMatchObject({ logs: [] });
    expect(calls().length).toBeLessThanOrEqual(4);
    sent = [];
    for (let count = 0; count < 2; count++) await within(8010, log.entries({ wait: 8000 }));
    expect(calls()).toHaveLength(2);
  });

  test('gets a long value once, even if it takes longer than idle', async () => {
    const log = clientOf({ a: answering({ ms: 40_000 }), b: healthy });
    expect(await within(40_010, log.append('key', MiB))).toMatchObject({ index: 1 });
    expect(calls()).toHaveLength(1);
  });

  test('without keep-alives gets a silent long poll once', async () => {
    const page = { ms: 8000, ...PAGE };
    const log = clientOf({ a: answering(page), b: answering(page) });
    expect(await within(8010, log.entries({ wait: 8000 }))).toMatchObject({ logs: [] });
    expect(calls()).toHaveLength(1);
  });
});

describe('429', () => {
  test.each([
    [{ 'retry-after': '3' }, 3000],
    [{ 'retry-after': 'Sun, 27 Dec 2026 10:00:05 GMT', date: 'Sun, 27 Dec 2026 10:00:00 GMT' }, 5000],
    [{ 'retry-after': '86400' }, CLIENT_RETRY_AFTER_MS_MAX],
    [{ 'retry-after': 'soon' }, 0],
  ])('with %j is repeated after %d ms by appends, reads and streams', async (headers, ms) => {
    const client = () => clientOf({ a: answering({ status: 429, headers }, {}) }, { deadline: Infinity });
    const all = Promise.all([client().append('key', 'value'), client().get(1), client().follow().next()]);
    expect(await within(ms + 60, all)).toMatchObject([{ index: 1 }, { index: 1 }, { value: { index: 1 } }]);
    expect(calls()[3]?.at).toBeGreaterThanOrEqual(ms);
  });

  test('of one address does not hold a call back from another', async () => {
    const log = clientOf({
      a: answering({ status: 429, headers: { 'retry-after': '30' } }),
      b: answering(problem(503, 'BUSY'), {}),
    });
    expect(await within(200, log.get(1))).toMatchObject({ index: 1 });
    expect(calls().map(({ node }) => node)).toEqual(['a', 'b', 'b']);
  });

  test('until the deadline ends an append with BUSY', async () => {
    const log = clientOf(
      { a: answering({ status: 429, headers: { 'retry-after': '9' } }) },
      { deadline: 1000 },
    );
    expect(await within(1000, log.append('key', 'value'))).toMatchObject({ code: 'BUSY' });
  });
});

describe('a deadline', () => {
  test.each([
    ['this release', { ...KEEPS_ALIVE, every: 250 }],
    ['slow keep-alives', { every: 10_000 }],
  ])('does not end a quiet stream of %s', async (_, stream) => {
    const log = clientOf({ a: answering({ text: '\n', ...stream }) }, { deadline: 200 });
    expect(await within(60_000, log.follow().next())).toBe('pending');
    expect(sent).toHaveLength(1);
  });

  test('that passed while the process was stopped lets a stream reconnect', async () => {
    const stream = { ...KEEPS_ALIVE, text: '\n', every: 250, beats: 1 };
    const next = clientOf({ a: answering(stream, { status: 429, headers: { 'retry-after': '2' } }, {}) })
      .follow()
      .next();
    await within(400, next);
    stopProcess(65_000);
    expect(await within(3000, next)).toMatchObject({ value: { index: 1 } });
  });

  test.each([
    ['ends', 'no', 0, expect.objectContaining({ code: 'NODE_UNREACHABLE' })],
    ['does not end', 'one', 1, 'pending'],
  ])('%s a stream whose connections each bring %s keep-alive', async (_, __, beats, outcome) => {
    const log = clientOf(
      { a: answering({ ...KEEPS_ALIVE, text: '\n', every: 250, beats }) },
      { deadline: 2000 },
    );
    expect(await within(5000, log.follow().next())).toEqual(outcome);
  });

  test('that passed while the process was stopped lets a read try again', async () => {
    const result = clientOf({ a: answering({ ms: 100, ...problem(503, 'NO_LEADER') }, {}) }).latest('key');
    await within(99, result);
    stopProcess(65_000);
    expect(await within(100, result)).toMatchObject({ index: 1 });
  });

  test('ends a stream of which a proxy passes only the head', async () => {
    const log = clientOf({
      a: answering({ headers: { 'mokka-keep-alive': '250' }, text: '', every: Infinity }),
    });
    expect(await within(6000, log.follow({ deadline: 3000 }).next())).toMatchObject({
      code: 'NODE_UNREACHABLE',
    });
  });

  test('ends a stream whose only node has frozen', async () => {
    const stream = { ...KEEPS_ALIVE, text: '\n', every: Infinity };
    const next = clientOf({ a: () => (sent.length === 1 ? stream : SILENT) }, { deadline: 5000 })
      .follow()
      .next();
    expect(await within(5000, next)).toBe('pending');
    expect(await within(300, next)).toMatchObject({ code: 'NODE_UNREACHABLE' });
  });

  test.each([
    ['append', (log: LogClient) => log.append('key', 'value')],
    ['latest', (log: LogClient) => log.latest('key')],
  ])('that passed while the process was stopped lets %s read its answer', async (_, call) => {
    const result = call(clientOf({ a: answering({ ms: 110 }) }, { deadline: 100 }));
    await within(99, result);
    stopProcess(65_000);
    expect(await within(20, result)).toMatchObject({ index: 1 });
  });
});

test('a problem after the early head of a long poll has its own status', async () => {
  const late = ({ text }: Answer) => ({ ...KEEPS_ALIVE, text: `\n\n${text}` });
  const log = clientOf({
    a: answering(late(problem(503, 'NO_LEADER')), late(problem(410, 'TRIMMED', { floor: 7 }))),
  });
  expect(await within(100, log.entries({ wait: 1000 }))).toMatchObject({ code: 'TRIMMED', floor: 7 });
});

describe('the search for the leader', () => {
  const follower: Node = (request) => ({ ...healthy(request), headers: { 'mokka-role': 'follower' } });
  const searches = () => sent.filter(({ node }) => node === 'b');

  test('ends with the last append', async () => {
    await within(50, clientOf({ a: follower, b: frozen }).append('key', 'value'));
    expect(searches()).toMatchObject([{ isAborted: true }]);
    expect(jest.getTimerCount()).toBe(0);
  });

  test('is repeated every 2 s while it finds none', async () => {
    const log = clientOf({ a: follower, b: follower });
    for (let count = 0; count < 20; count++) await within(1000, log.append('key', 'value'));
    expect(searches()).toHaveLength(10);
  });
});

test('a stream that its caller ends leaves the client at its node', async () => {
  const log = clientOf({ a: answering({ text: '\n', every: 250 }, {}), b: healthy });
  const stop = new AbortController();
  setTimeout(() => stop.abort(), 50);
  await within(60, log.follow({ signal: stop.signal }).next());
  await within(5, log.latest('key'));
  expect(sent.at(-1)).toMatchObject({ node: 'a', reconnects: false });
});

test('a request by node:http that reconnects takes no idle connection', async () => {
  jest.useRealTimers();
  let connections = 0;
  const server = http.createServer((_, answer) => answer.end()).on('connection', () => connections++);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const agent = new http.Agent({ keepAlive: true });
  const request = { method: 'GET', headers: {}, body: undefined, staysOpen: false } as const;
  try {
    for (const reconnects of [false, false, true]) {
      await Promise.all([
        once(agent, 'free'),
        new NodeTransfer(http, agent, url, { ...request, reconnects }).head,
      ]);
      expect(connections).toBe(reconnects ? 2 : 1);
    }
  } finally {
    agent.destroy();
    server.close();
  }
});

test('200 long polls all begin, but only 64 at once', async () => {
  const log = clientOf({ a: answering({ headers: { 'mokka-keep-alive': '250' }, every: 250 }) });
  const all = Promise.all(Array.from({ length: 200 }, () => log.entries({ wait: 10_000 })));
  await within(50, all);
  expect(calls()).toHaveLength(64);
  await within(300, all);
  expect(calls()).toHaveLength(200);
});

describe('a new client at a node that offers streams', () => {
  /** It answers everything after 10 ms. */
  const offering =
    (role: string): Node =>
    (request) => ({
      ...healthy(request),
      ...(request.staysOpen && { text: `${JSON.stringify({ result: entry(1) })}\n` }),
      ms: 10,
      headers: { 'mokka-role': role, 'mokka-keep-open': '10000; port=1' },
    });
  const appends = () =>
    sent.filter(({ body }) => body?.includes('value')).map(({ node, staysOpen }) => [node, staysOpen]);

  test('sends its first append to the leader, and its second in a stream', async () => {
    const log = clientOf({ a: offering('follower'), b: frozen, c: offering('leader') });
    expect(await within(30, log.append('key', 'value'))).toMatchObject({ index: 1 });
    expect(await within(20, log.append('key', 'value'))).toMatchObject({ index: 1 });
    expect(appends()).toEqual([
      ['c', false],
      ['c', true],
    ]);
  });

  test('waits for a silent leader no longer than twice the time of its first request', async () => {
    const log = clientOf({ a: offering('follower'), b: frozen });
    expect(await within(40, log.append('key', 'value'))).toMatchObject({ index: 1 });
    expect(appends()).toEqual([['a', false]]);
  });

  test('does not wait for a search for the leader if its node becomes a follower later', async () => {
    let role = 'leader';
    const log = clientOf({ a: (request) => offering(role)(request), b: frozen });
    const first = log.append('key', 'value');
    await within(5, first);
    role = 'follower';
    expect(await within(15, first)).toMatchObject({ index: 1 });
    expect(await within(20, log.append('key', 'value'))).toMatchObject({ index: 1 });
  });

  test('sends nothing and leaves no timer if its append is aborted during that wait', async () => {
    const stop = new AbortController();
    const append = clientOf({ a: offering('follower'), b: frozen }).append('key', 'value', {
      signal: stop.signal,
    });
    await within(15, append);
    stop.abort('enough');
    expect([await within(0, append), appends(), jest.getTimerCount()]).toEqual(['enough', [], 0]);
  });
});
