import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';
import { listConsumers, type LogClient } from '../../../src/client';
import { randomToken } from '../../../src/http/access/tokenFile';
import { all } from '../../support/all';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { runToEnd, StartedProgram } from '../../support/processes/StartedProgram';
import { until } from '../../support/until';
import { clientOf, commandsOf, environmentOf, exampleCommand, STEP_MS_MAX } from './examples';

/** scripts/examples/shop.mts as a process, at three real nodes, with a token for its own prefix. */

const TEA = '{"item":"tea","customer":7}';

let http: HttpCluster;
let log: LogClient;
let token: string;
const started: StartedProgram[] = [];
beforeAll(async () => {
  http = await HttpCluster.calm();
  log = clientOf(http);
  token = await http.createToken('--scope', 'read,append', '--prefix', 'shop/');
});
afterEach(async () => {
  for (const { child, ended } of started.splice(0)) {
    child.kill('SIGTERM');
    await ended;
  }
});
afterAll(() => http.cluster.end());

function eventually<T>(what: string, poll: () => Promise<T | undefined> | T | undefined): Promise<T> {
  return until(STEP_MS_MAX, what, poll, () => started.map(({ printed }) => printed).join('\n'));
}

async function startShop(variables: NodeJS.ProcessEnv = {}) {
  const env = { ...environmentOf(http), MOKKA_TOKEN: token, PORT: '0', ...variables };
  const program = new StartedProgram(exampleCommand('shop.mts'), { env });
  started.push(program);
  const host = `127.0.0.1:${await eventually('it listens', () => /port: (\d+) /.exec(program.stdout)?.[1])}`;
  const mails = (subject: string, id: string): string[] =>
    program.lines.filter((line) => line.startsWith(`${subject} for shop/orders/${id} `));
  return {
    program,
    host,
    mails,
    mailed: (subject: string, id: string) => eventually(`${subject} for ${id}`, () => mails(subject, id)[0]),
    async put(path: string, body?: RequestInit['body']): Promise<string> {
      const init = { method: 'PUT', body: body ?? null, duplex: 'half' } as const;
      const response = await fetch(`http://${host}/orders/${path}`, init);
      return `${response.status} ${(await response.text()).trim()}`;
    },
  };
}

const eventsOf = (id: string) => all(log.scan({ key: `shop/orders/${id}` }));

test('the commands of the page print the lines in their comments', async () => {
  const [start, ...commands] = commandsOf('A whole service');
  expect(start).toContain('scripts/examples/shop.mts');
  expect(commands).not.toEqual([]);
  const shop = await startShop();
  for (const line of commands)
    expect(await runToEnd(['sh', '-c', line.replace('127.0.0.1:8080', shop.host)])).toMatchObject({
      status: 0,
      stdout: `${line.split('# ')[1] ?? ''}\n`,
    });
});

test('a request that is repeated at two instances stores one order, and its id takes no other', async () => {
  const [a, b] = await Promise.all([startShop(), startShop()]);
  const replies = await Promise.all([a, b, a, b].map((shop) => shop.put('twice', TEA)));
  expect(replies).toEqual(Array<string>(4).fill('201 ordered'));
  expect(await a.put('twice', '{"item":"milk","customer":7}')).toBe('409 another order has this id');
  expect(await eventsOf('twice')).toMatchObject([{ log: { value: { value: TEA } } }]);
});

test('bad input gets its reason, and stores nothing', async () => {
  const shop = await startShop();
  for (const body of [
    '',
    'tea',
    'null',
    '{"item":"tea"}',
    '{"item":"","customer":7}',
    TEA.replace('7', '"7"'),
    TEA.replace('7', '7.5'),
    Buffer.from(TEA.replace('tea', 'café'), 'latin1'),
  ])
    expect(await shop.put('bad', body)).toBe(`400 send JSON in UTF-8, such as ${TEA}`);
  for (const body of [TEA.padEnd(1025), new Blob([TEA]).stream()])
    expect(await shop.put('bad', body)).toBe('400 send a Content-Length of at most 1024');
  expect(await shop.put('x'.repeat(65), TEA)).toMatch(/^404 use PUT/);
  expect(await shop.put('bad/payment')).toBe('404 there is no such order');
  expect(await eventsOf('bad')).toEqual([]);

  expect(await shop.put('bad', '{"item":"tea","customer":7,"email":"ann"}'.padEnd(1024))).toBe('201 ordered');
  expect(await eventsOf('bad')).toMatchObject([{ log: { value: { value: TEA } } }]);
});

test('an order needs no pair, and its payment needs PUT and can be repeated', async () => {
  const shop = await startShop();
  await shop.put('bill', TEA);
  const response = await fetch(`http://${shop.host}/orders/bill/payment`);
  expect(`${response.status} ${await response.text()}`).toMatch(/^404 use PUT/);
  expect([await shop.put('bill/payment'), await shop.put('bill/payment')]).toEqual(['200 paid', '200 paid']);
  expect(await all(log.scan({ key: 'shop/payments/bill' }))).toHaveLength(1);
  expect(await all(log.kv('shop/').list())).toEqual([]);
});

test('with a refused token, the shop ends and says why', async () => {
  const env = { ...environmentOf(http), PORT: '0', MOKKA_TOKEN: randomToken() };
  const { status, stderr } = await runToEnd(exampleCommand('shop.mts'), { env, timeout: STEP_MS_MAX });
  expect([status, stderr]).toEqual([1, expect.stringContaining('UNAUTHENTICATED')]);
});

test.each([
  ['MOKKA_URL', ''],
  ['MOKKA_TOKEN', ''],
  ['REMIND_MS', ''],
  ['REMIND_MS', '30m'],
])('with %s set to "%s", the shop names the variable and does not start', async (name, value) => {
  const env = { ...environmentOf(http), PORT: '0', [name]: value };
  const { status, stdout, stderr } = await runToEnd(exampleCommand('shop.mts'), {
    env,
    timeout: STEP_MS_MAX,
  });
  expect([status, stdout, /^Error: .*/m.exec(stderr)?.[0]]).toEqual([1, '', expect.stringContaining(name)]);
});

test('after kill -9, each order is stored once and mailed, and only the unpaid one gets a reminder', async () => {
  const first = await startShop();
  await first.put('paid', TEA);
  await first.mailed('thanks', 'paid');
  await first.put('paid/payment');
  await first.put('unpaid', TEA);
  first.program.child.kill('SIGKILL');
  await first.program.ended;
  expect(first.program.stdout).not.toContain('reminder');

  // The new age also applies to the orders that wait.
  const second = await startShop({ REMIND_MS: '1' });
  for (const id of ['paid', 'unpaid']) expect(await second.put(id, TEA)).toBe('201 ordered');
  const [last] = await eventsOf('unpaid');
  await eventually('both consumers have passed the orders', async () => {
    const { consumers } = await listConsumers(log);
    return consumers.every(({ needed }) => (needed ?? 0) > (last?.index ?? 0)) || undefined;
  });
  second.program.child.kill('SIGTERM');
  await second.program.ended;

  for (const id of ['paid', 'unpaid']) {
    const events = await eventsOf(id);
    expect(events).toHaveLength(1);
    // A mail may be repeated, but only with the same id.
    expect(new Set([first, second].flatMap((shop) => shop.mails('thanks', id)))).toEqual(
      new Set([`thanks for shop/orders/${id} to customer 7, id thanks-${events[0]?.hash}`]),
    );
  }
  expect(second.mails('reminder', 'unpaid')).toHaveLength(1);
  expect(second.mails('reminder', 'paid')).toEqual([]);
});

test('SIGTERM ends the request in flight and frees the consumers, and no mail is repeated', async () => {
  const first = await startShop();
  await first.put('before', TEA);
  await first.mailed('thanks', 'before');
  const headers = { expect: '100-continue', 'content-length': TEA.length, connection: 'keep-alive' };
  const inFlight = request(`http://${first.host}/orders/during`, { method: 'PUT', headers, agent: false });
  const responded = once(inFlight, 'response') as Promise<[IncomingMessage]>;
  await once(inFlight, 'continue');
  first.program.child.kill('SIGTERM');
  await eventually('it takes no new request', () =>
    first.put('none/payment').then(
      () => undefined,
      () => true,
    ),
  );
  inFlight.end(TEA);
  const [response] = await responded;
  expect(response.resume().statusCode).toBe(201);
  expect(response.headers.connection).toBe('close');
  expect(await first.program.ended).toMatchObject({ status: 0, stderr: '' });
  expect((await listConsumers(log)).consumers).toMatchObject([{ instance: null }, { instance: null }]);

  const second = await startShop();
  await second.mailed('thanks', 'during');
  expect(second.mails('thanks', 'before')).toEqual([]);
});

test('a request whose body never comes does not hold up the stop by Ctrl-C', async () => {
  const { host, program } = await startShop();
  const headers = { expect: '100-continue', 'content-length': TEA.length };
  const silent = request(`http://${host}/orders/silent`, { method: 'PUT', headers, agent: false });
  await once(silent, 'continue');
  program.child.kill('SIGINT');
  await once(silent, 'error');
  expect(await program.ended).toMatchObject({ status: 0, stderr: '' });
});

test('without a quorum an order gets 503, and its repeat then stores it once', async () => {
  const shop = await startShop();
  for (const index of [1, 2]) await http.cluster.node(index).kill();
  expect(await shop.put('outage', TEA)).toMatch(/^503 .*send it again$/);
  for (const index of [1, 2]) http.start(index);
  await eventually('it is ordered', async () => /^20[01] /.exec(await shop.put('outage', TEA)) ?? undefined);
  expect(await eventsOf('outage')).toHaveLength(1);
});
