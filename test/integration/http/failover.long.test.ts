/** These clients never give up a silent connection, so only a failover ends their calls. The simulator checks the times. */
import { once } from 'node:events';
import { connect as connectTcp, createServer, type AddressInfo, type Socket } from 'node:net';
import { connect, type ConnectOptions, type LogClient } from '../../../src/client';
import { Cluster } from '../../support/cluster/Cluster';
import { HttpCluster } from '../../support/cluster/HttpCluster';

let http: HttpCluster;
const clients: LogClient[] = [];

beforeAll(async () => (http = await HttpCluster.of(await Cluster.createBehindProxies())));
afterEach(async () => {
  http.cluster.links.healAll();
  for (const node of http.cluster.running) node.signalGroup('SIGCONT');
  await Promise.all(clients.splice(0).map((client) => client.close()));
});
afterAll(() => http.cluster.end());

/** A client that begins at the first port. */
function clientOf(ports: number[], options: Partial<ConnectOptions> = {}) {
  const random = jest.spyOn(Math, 'random').mockReturnValue(0);
  const endpoints = ports.map((port) => `http://127.0.0.1:${port}`);
  const client = connect({ endpoints, token: http.token, idle: Infinity, deadline: Infinity, ...options });
  random.mockRestore();
  clients.push(client);
  return client;
}

const portsFrom = (first: number) => [0, 1, 2].map((step) => http.portOf((first + step) % 3));
const leader = async () => (await http.cluster.leader()).options.index;
const freeze = (node: number) => http.cluster.node(node).signalGroup('SIGSTOP');
const cutOff = (node: number) => http.cluster.links.isolate(node, 'silence');

/** Each kind of call has a client of its own, so that none profits from the failover of another. */
async function expectCallsSurvive(newClient: () => LogClient, fault: () => void) {
  const [writer, reader] = [newClient(), newClient()];
  const { index } = await writer.append('key', 'before');
  const page = newClient().entries({ from: index + 1, limit: 1, wait: 600_000 });
  const stream = newClient().follow({ from: index });
  await Promise.all([stream.next(), reader.latest('key')]);
  fault();
  const entries = await Promise.all(['a', 'b', 'c'].map((value) => writer.append('key', value)));
  expect(entries.map((entry) => entry.index - index)).toEqual([1, 2, 3]);
  expect(await reader.latest('key')).toEqual(entries[2]);
  expect((await page).logs).toEqual([entries[0]]);
  for (const entry of entries) expect((await stream.next()).value).toEqual(entry);
}

test.each([
  ['node:http', {}],
  ['fetch', { fetch }],
])('appends, reads, long polls and streams leave a frozen leader, by %s', async (_, options) => {
  const node = await leader();
  await expectCallsSurvive(
    () => clientOf(portsFrom(node), options),
    () => freeze(node),
  );
});

test.each([
  ['cut off', cutOff],
  ['frozen', freeze],
])('behind one address of a balancer, all calls leave a node that is %s', async (_, fault) => {
  let node = await leader();
  const sockets: Socket[] = [];
  const balancer = createServer((near) => {
    const far = connectTcp(http.portOf(node), '127.0.0.1').on('error', () => near.destroy());
    near.on('error', () => far.destroy());
    near.pipe(far).pipe(near);
    sockets.push(near, far);
  });
  await once(balancer.listen(0, '127.0.0.1'), 'listening');
  try {
    await expectCallsSurvive(
      () => clientOf([(balancer.address() as AddressInfo).port]),
      () => {
        fault(node);
        node = (node + 1) % 3;
      },
    );
  } finally {
    balancer.close();
    for (const socket of sockets) socket.destroy();
  }
});

test('the reader of a quiet key goes on after a trim and the kill of its node', async () => {
  const node = await leader();
  const writer = clientOf([http.portOf(node)]);
  const stream = clientOf(portsFrom(node)).follow({ key: 'quiet' });
  await Promise.all([stream.next(), writer.append('quiet', 'first')]);
  const next = stream.next();
  await writer.trim((await writer.append('other', 'value')).index);
  await http.cluster.node(node).kill();
  const second = await clientOf(portsFrom(node)).append('quiet', 'second');
  expect((await next).value).toEqual(second);
});
