/**
 * The timing rules of the client that the simulator reaches rarely or never. Each test fails without its
 * rule.
 */
import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { connect as connectTcp, createServer, type AddressInfo } from 'node:net';
import { connect, type LogClient } from '../../../src/client';
import { clientOf, errorOf, fake, inOrder, stopFakes } from '../../support/fakes/clientFixture';
import { entry, refuse, respond, type FakeNode } from '../../support/fakes/FakeNode';
import { until } from '../../support/until';
import { slowLink } from './proxies/slowLink';

const cleanUps: (() => void)[] = [];

afterEach(() => {
  for (const cleanUp of cleanUps.splice(0)) cleanUp();
  jest.useRealTimers();
  jest.restoreAllMocks();
  stopFakes();
});

const stored = (answer: ServerResponse): void => respond(answer, 201, entry(1));
const found = (answer: ServerResponse): void => respond(answer, 200, entry(1));
const unavailable = (answer: ServerResponse): void => refuse(answer, 503, 'NO_LEADER');
const silent = (): void => undefined;

/** With these options, only the rule under test ends a wait. */
const ENDLESS = { idle: Infinity, deadline: Infinity };

function after(ms: number, serve: (answer: ServerResponse) => void): (answer: ServerResponse) => void {
  return (answer) => {
    const timer = setTimeout(serve, ms, answer);
    answer.on('close', () => clearTimeout(timer));
  };
}

async function healthyNode(serve = found): Promise<FakeNode> {
  return Object.assign(await fake(inOrder(serve)), { probeStatus: 200 });
}

async function frozenNode(): Promise<FakeNode> {
  return Object.assign(await fake(silent), { probeStatus: null });
}

/** Sets the monotonic clock an hour ahead. Timers keep their real times. */
function skipAnHour(): void {
  const now = performance.now.bind(performance);
  jest.spyOn(performance, 'now').mockImplementation(() => now() + 3_600_000);
}

test('a long value whose answer is lost is sent again before its deadline, if an equal one was quick', async () => {
  const node = await fake(inOrder(stored, () => undefined, stored));
  node.probeStatus = 200;
  const log = clientOf([node]);
  const value = 'v'.repeat(2 ** 20);
  // The clock stands still, so the first one is quick on every machine.
  const clock = jest.spyOn(performance, 'now').mockReturnValue(performance.now());
  await log.append('key', value);
  clock.mockRestore();
  expect(await log.append('key', value, { deadline: 20_000 })).toMatchObject({ index: 1 });
});

test('a long poll and a quiet stream are sent once to a node without keep-alives', async () => {
  const node = await fake(({ url = '' }, answer) => {
    if (url.includes('follow')) answer.write('\n');
  });
  const log = clientOf([node], { idle: Infinity });
  const ending = new AbortController();
  const { signal } = ending;
  const stream = log.follow({ signal }).next();
  await until(60_000, 'the stream is open', () => node.requests.length > 0 || undefined);
  node.probeStatus = 200;
  const page = log.entries({ wait: 50_000, signal });
  // A lost request would be repeated after the fourth probe.
  const { probes } = node;
  await until(60_000, 'the node has passed many probes', () => node.probes > probes + 5 || undefined);
  ending.abort();
  await Promise.allSettled([stream, page]);
  expect(node.requests).toHaveLength(2);
});

test('appendMany succeeds on a link that cannot carry a whole batch within idle', async () => {
  const node = await fake((_, answer, body) => {
    const lines = body.split('\n').length - 1;
    answer.writeHead(200, { 'mokka-role': 'leader', 'mokka-since': 'mark' });
    answer.end(
      lines === 0
        ? JSON.stringify(entry(1))
        : '{"result":{"index":1,"term":1,"hash":"","createdAt":0}}\n'.repeat(lines),
    );
  });
  const link = await slowLink(Number(new URL(node.url).port), 2000);
  try {
    const log = connect({ endpoints: `http://127.0.0.1:${link.port}`, idle: 1000, deadline: 20_000 });
    const logs = Array.from({ length: 500 }, () => ({ key: 'key', value: 'v'.repeat(1000) }));
    expect(await log.appendMany(logs)).toMatchObject({ count: 500 });
  } finally {
    link.stop();
  }
});

describe('behind a TCP balancer', () => {
  /** @param route gets the number of each new connection, from 0 */
  async function clientBehind(route: (connection: number) => FakeNode): Promise<LogClient> {
    let connections = 0;
    const balancer = createServer((near) => {
      const far = connectTcp(Number(new URL(route(connections++).url).port), '127.0.0.1');
      far.on('error', () => near.destroy());
      near.on('error', () => far.destroy());
      near.pipe(far).pipe(near);
      cleanUps.push(() => near.destroy());
    });
    cleanUps.push(() => balancer.close());
    await once(balancer.listen(0, '127.0.0.1'), 'listening');
    const { port } = balancer.address() as AddressInfo;
    return connect({ endpoints: `http://127.0.0.1:${port}`, token: 'secret', ...ENDLESS });
  }

  const readMany = (log: LogClient, count: number): Promise<unknown> =>
    Promise.all(Array.from({ length: count }, () => log.latest('key')));

  test('a read that gets 503 is repeated on a new connection', async () => {
    const [cutOff, healthy] = [await fake(inOrder(unavailable)), await healthyNode()];
    const log = await clientBehind((connection) => (connection === 0 ? cutOff : healthy));
    expect(await log.latest('key', { deadline: 20_000 })).toEqual(entry(1));
    expect(cutOff.requests.length).toBe(1);
  });

  test('a late read does not probe each idle connection to a frozen node', async () => {
    let serve = found;
    const [first, healthy] = [await fake((_, answer) => serve(answer)), await healthyNode()];
    const log = await clientBehind(() => (serve === found ? first : healthy));
    await readMany(log, 24);
    serve = silent;
    Object.assign(first, { probeStatus: null, probes: 0 });
    expect(await log.latest('key')).toEqual(entry(1));
    expect(first.probes).toBeLessThan(5);
  });

  test('no second try of many late reads goes to the frozen node', async () => {
    const [frozen, healthy] = [await frozenNode(), await healthyNode()];
    const log = await clientBehind((connection) => (connection < 16 || connection % 2 ? frozen : healthy));
    await readMany(log, 16);
    expect(frozen.requests.length).toBe(16);
  });

  test('the first long poll leaves a frozen node before its wait is over', async () => {
    const page = { logs: [entry(1)], next: 2, lastIndex: 1 };
    const [frozen, healthy] = [await frozenNode(), await healthyNode((answer) => respond(answer, 200, page))];
    healthy.role = 'leader';
    const log = await clientBehind((connection) => (connection === 0 ? frozen : healthy));
    expect(await log.entries({ wait: 50_000 })).toMatchObject({ logs: [entry(1)] });
    // The whole wait would take a hundred.
    expect(healthy.probes).toBeLessThan(50);
  });
});

test('a read whose first try is lost needs few more at a node that takes 4 s for each answer', async () => {
  // Only three tries stay open. Unless the patience grows, each is given up before its answer.
  const node = await fake(inOrder(silent, after(4000, found)));
  node.probeStatus = 200;
  expect(await clientOf([node]).latest('key', { deadline: 60_000 })).toEqual(entry(1));
  expect(node.requests.length).toBeLessThan(8);
});

test('a lost read is repeated although its node keeps answering other clients late', async () => {
  const node = await fake(({ url = '' }, answer) => {
    const isLost = url.includes('lost') && node.requests.filter((each) => each.url === url).length === 1;
    if (!isLost) after(200, found)(answer);
  });
  node.probeStatus = 200;
  const others: Promise<unknown>[] = [];
  const readAsNewClient = (): Promise<unknown> => clientOf([node]).latest('other');
  const load = setInterval(() => others.push(readAsNewClient()), 100);
  cleanUps.push(() => clearInterval(load));
  await readAsNewClient();
  expect(await clientOf([node], ENDLESS).latest('lost')).toEqual(entry(1));
  clearInterval(load);
  await Promise.all(others);
});

test('a lost read is repeated at a node that takes 1.5 s for each probe', async () => {
  const node = await fake(inOrder(silent, found));
  node.probeStatus = null;
  node.onProbe = after(1500, found);
  expect(await clientOf([node], ENDLESS).latest('key')).toEqual(entry(1));
});

test('probes of a frozen node are closed while their call still waits', async () => {
  const node = await frozenNode();
  const closed = new Promise((resolve) => (node.onProbe = (answer) => answer.on('close', resolve)));
  const ending = new AbortController();
  const read = clientOf([node], ENDLESS).latest('key', { signal: ending.signal });
  await Promise.race([closed, read]);
  ending.abort(new Error('still waiting'));
  await expect(read).rejects.toThrow('still waiting');
});

test('a node that answers 503 for 2 s gets few tries of a read', async () => {
  const node = await fake(inOrder(unavailable));
  await errorOf(clientOf([node]).latest('key', { deadline: 2000 }));
  expect(node.requests.length).toBeLessThan(40);
});

test('appends move to the new leader after each election', async () => {
  // A search ends with the last append, so appends must take longer than probes, as they do with disks.
  const nodes = [await fake(inOrder(after(100, stored))), await fake(inOrder(after(100, stored)))];
  const log = clientOf(nodes);
  for (const leader of [...nodes, ...nodes.slice(0, 1)]) {
    for (const node of nodes) node.role = node === leader ? 'leader' : 'follower';
    const before = leader.requests.length;
    await until(60_000, 'the leader gets an append', async () => {
      await log.append('key', 'value');
      return leader.requests.length > before || undefined;
    });
  }
});

test('an append after a long pause and a trim succeeds although its first try is cut', async () => {
  // The answer to the first append has this since. The node has trimmed past it.
  const node = await fake(({ headers }, answer) => {
    if (node.requests.length === 2) answer.destroy();
    else if (headers['mokka-since'] === 'mark-2') refuse(answer, 409, 'STALE_NONCE');
    else stored(answer);
  });
  const log = clientOf([node]);
  await log.append('key', 'value');
  skipAnHour();
  expect(await log.append('key', 'value')).toMatchObject({ index: 1 });
});

test('200 long polls all reach a node that answers none', async () => {
  const node = await fake(silent);
  const log = clientOf([node], ENDLESS);
  const ending = new AbortController();
  const polls = Array.from({ length: 200 }, () => log.entries({ wait: 600_000, signal: ending.signal }));
  await until(60_000, 'all polls have come', () => node.requests.length >= 200 || undefined);
  ending.abort();
  await Promise.allSettled(polls);
  expect(node.requests.length).toBe(200);
});

describe('a process that is stopped past the deadline of a read', () => {
  test('gets the answer that has arrived meanwhile', async () => {
    const node = await fake((_, answer) => {
      found(answer);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 4000);
    });
    expect(await clientOf([node]).latest('key', { deadline: 3000 })).toEqual(entry(1));
  });

  test('for an hour does not wait another hour for a silent node', async () => {
    const node = await fake(inOrder(skipAnHour, silent));
    const error = await errorOf(clientOf([node]).latest('key', { deadline: 1000 }));
    expect(error.code).toBe('NODE_UNREACHABLE');
  });
});

describe('within five minutes', () => {
  /** The sockets are real, and the timers are not. */
  async function outcomeOf(call: () => Promise<unknown>): Promise<unknown> {
    jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate', 'queueMicrotask'] });
    const outcomes: unknown[] = [];
    const end = (outcome: unknown): number => outcomes.push(outcome);
    call().then(end, end);
    for (let ms = 0; ms < 300_000 && outcomes.length === 0; ms += 100)
      await jest.advanceTimersByTimeAsync(100);
    return outcomes[0];
  }

  test('a read without a deadline of its own fails at a node that answers only 503', async () => {
    const node = await fake(inOrder(unavailable));
    const outcome = await outcomeOf(() => clientOf([node]).latest('key'));
    expect(String(outcome)).toContain('tried for 60000 ms');
  });

  test('a read gives up a silent connection although no probe passes', async () => {
    const node = await fake(inOrder(silent, found));
    expect(await outcomeOf(() => clientOf([node], { deadline: Infinity }).latest('key'))).toEqual(entry(1));
  });

  test('a read is repeated after a Retry-After of a day', async () => {
    const node = await fake(
      inOrder((answer) => answer.writeHead(429, { 'retry-after': '86400' }).end(), found),
    );
    expect(await outcomeOf(() => clientOf([node], ENDLESS).latest('key'))).toEqual(entry(1));
  });
});

test('a read with time limits beyond the range of timers is sent once to a slow node', async () => {
  const node = await fake(inOrder(after(100, found), unavailable));
  expect(await clientOf([node], { idle: 2 ** 32, deadline: 2 ** 32 }).latest('key')).toEqual(entry(1));
  expect(node.requests.length).toBe(1);
});
