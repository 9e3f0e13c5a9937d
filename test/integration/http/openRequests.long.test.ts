/** A client keeps its request open between appends. These tests act in such a pause. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { ClientRequest, IncomingMessage } from 'node:http';
import { connect, type LogClient } from '../../../src/client';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { runToEnd } from '../../support/processes/StartedProgram';
import { until } from '../../support/until';
import { ANSWERS, rareCalls } from './rareCalls';

/** More than the 256 requests that a node serves at once. */
const CLIENTS = 300;

interface Answer {
  readonly request: ClientRequest;
  readonly response: IncomingMessage;
}

let http: HttpCluster;
const clients: LogClient[] = [];
/** The heads that this process has got. A client hides them, and repeats a refused request. */
const answers: Answer[] = [];
const record = (answer: unknown): void => void answers.push(answer as Answer);

beforeAll(async () => {
  subscribe(ANSWERS, record);
  http = await HttpCluster.calm();
});
afterEach(async () => {
  await Promise.all(clients.splice(0).map((client) => client.close()));
  answers.length = 0;
});
afterAll(() => {
  unsubscribe(ANSWERS, record);
  return http.cluster.end();
});

const urlOf = (node: number) => `http://127.0.0.1:${http.portOf(node)}`;
const leader = async () => (await http.cluster.leader()).options.index;

function clientOf(nodes: readonly number[]): LogClient {
  const client = connect({ endpoints: nodes.map(urlOf), token: http.token });
  clients.push(client);
  return client;
}

async function valuesOf(key: string): Promise<string[]> {
  const values: string[] = [];
  for await (const { log } of clientOf([0, 1, 2]).scan({ key })) values.push(log.value.value);
  return values;
}

function nodeWithOpenRequest(): number | undefined {
  const open = answers.find(({ request }) => !request.writableEnded && !request.destroyed);
  return [0, 1, 2].find((node) => http.portOf(node) === open?.request.socket?.remotePort);
}

test('a program with rare appends sends them in one request, and exits while that is open', async () => {
  const env = { ENDPOINT: urlOf(await leader()), TOKEN: http.token };
  const { status, stdout, stderr } = await runToEnd(
    [process.execPath, '-e', rareCalls("log.append('rare', String(count))")],
    { env },
  );
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
  expect(JSON.parse(stdout)).toEqual({ shared: 3, isOpen: true });
});

test.each([
  ['SIGTERM', 'before'],
  ['SIGTERM', 'after'],
  ['SIGKILL', 'before'],
  ['SIGKILL', 'after'],
] as const)(
  'when the node gets %s in a pause, appends %s the client sees its end are stored once and in order',
  async (signal, when) => {
    const key = `${signal}-${when}`;
    const log = clientOf([0, 1, 2]);
    const sent: string[] = [];
    const append = () => {
      const value = String(sent.length);
      sent.push(value);
      return log.append(key, value);
    };
    const index = await until(SERVES_WITHIN_MS, 'a request stays open in a pause', async () => {
      const open = nodeWithOpenRequest();
      if (open === undefined) await append();
      return open;
    });
    const node = http.cluster.node(index);
    const ended = () => until(SERVES_WITHIN_MS, 'the node ends', () => node.hasEnded || undefined);

    node.signalGroup(signal);
    if (when === 'after') await ended();
    await Promise.all([append(), append(), append()]);
    await append();

    await ended();
    http.start(index);
    await leader();
    expect(await valuesOf(key)).toEqual(sent);
  },
);

test(`${CLIENTS} clients that append at one node at once get no BUSY, and keep their order`, async () => {
  const node = await leader();
  const logs = Array.from({ length: CLIENTS }, () => clientOf([node]));
  const rounds = [0, 1, 2, 3, 4, 5];
  for (const round of rounds) await Promise.all(logs.map((log, at) => log.append('many', `${at}-${round}`)));

  const posts = answers.filter(({ request }) => request.method === 'POST');
  expect(new Set(posts.map(({ response }) => response.statusCode))).toEqual(new Set([200, 201]));
  const values = await valuesOf('many');
  for (const at of logs.keys())
    expect(values.filter((value) => value.startsWith(`${at}-`))).toEqual(
      rounds.map((round) => `${at}-${round}`),
    );
});
