import { connect } from '../../../../src/client';
import type { LogEntry } from '../../../../src/entry/Entry';
import { SERVES_WITHIN_MS } from '../../../support/cluster/Cluster';
import { HttpCluster } from '../../../support/cluster/HttpCluster';
import type { NodeProcess } from '../../../support/cluster/NodeProcess';
import { unless } from '../../../support/processes/disturbances';
import { until } from '../../../support/until';
import { missing, ReverseProxy, type ProxyName } from './ReverseProxy';
import { WatchedLink } from './WatchedLink';

/** Real nodes that freeze or die behind our two proxy files. */

const NODES = [0, 1, 2];
const METHODS = ['PUT', 'DELETE'] as const;
/** Of this many requests, some meet each node, also if the proxy chooses at random. */
const MANY = 60;

let http: HttpCluster;
let links: WatchedLink[];
let proxy: ReverseProxy | undefined;
let keys = 0;
beforeAll(async () => {
  http = await HttpCluster.calm();
});
beforeEach(async () => {
  links = await Promise.all(NODES.map((index) => WatchedLink.to(http.portOf(index))));
});
afterEach(async () => {
  await proxy?.stop();
  proxy = undefined;
  for (const link of links) link.stop();
  await recover();
});
afterAll(() => http.cluster.end());

async function recover(): Promise<void> {
  for (const index of NODES)
    if (http.cluster.node(index).hasEnded) http.start(index);
    else http.cluster.node(index).signalGroup('SIGCONT');
  await http.cluster.leader();
}

/** Returns its address. */
async function startProxy(name: ProxyName, to = links, edit?: (file: string) => string): Promise<string> {
  proxy = await ReverseProxy.start(
    name,
    to.map(({ port }) => port),
    edit,
  );
  return `http://127.0.0.1:${proxy.port}`;
}

async function freezeFollower(): Promise<NodeProcess> {
  const follower = await http.cluster.follower();
  follower.signalGroup('SIGSTOP');
  return follower;
}

const linksOf = ({ options }: NodeProcess): WatchedLink[] => links.filter((_, at) => at === options.index);

/** nginx takes such a key for a path outside /v1/kv. */
const newKey = (): string => `../../${++keys}`;

function ask(url: string, path: string, init: RequestInit = {}, headers = {}): Promise<Response> {
  const all = { authorization: `Bearer ${http.token}`, 'content-type': 'application/json', ...headers };
  return fetch(`${url}${path}`, { ...init, headers: all });
}

function write(url: string, method: string, key: string, headers = {}, value = 'v'): Promise<Response> {
  const body = method === 'PUT' ? JSON.stringify({ value }) : null;
  return ask(url, `/v1/kv/${encodeURIComponent(key)}`, { method, body }, headers);
}

async function valuesOf(key: string): Promise<string[]> {
  const endpoints = NODES.map((index) => `http://127.0.0.1:${http.portOf(index)}`);
  const { logs } = await connect({ endpoints, token: http.token }).history(key);
  return logs.map(({ log }) => log.value.value);
}

for (const name of ['nginx with our file', 'Caddy with our file'] as const)
  describe(`behind ${name}`, () => {
    const withProxy = unless(missing(name));

    withProxy.each([
      ['PUT', { 'mokka-if-index': '0' }],
      ['DELETE', {}],
    ])(
      'a %s %j whose node dies between commit and answer is stored once, and gets 502',
      async (method, headers) => {
        const [url, key] = [await startProxy(name), newKey()];
        const kills: Promise<void>[] = [];
        for (const [index, link] of links.entries())
          link.onStored = async () => {
            for (const each of links) each.onStored = null;
            kills.push(http.cluster.node(index).kill());
            await Promise.all(kills);
          };
        const { status } = await write(url, method, key, headers);
        await Promise.all(kills);
        await recover();
        expect({ status, logs: (await valuesOf(key)).length }).toEqual({ status: 502, logs: 1 });
      },
    );

    withProxy.each(METHODS)('a %s skips dead nodes, and keeps its name and its body', async (method) => {
      const [url, key] = [await startProxy(name), newKey()];
      await Promise.all(links.slice(1).map((link) => link.refuse()));
      const value = method === 'PUT' ? ''.padEnd(100_000, key) : '';
      const answers = new Set<string>();
      for (let count = 0; count < MANY; count++) {
        const answer = await write(url, method, key, { 'idempotency-key': key }, value);
        answers.add(`${answer.status} ${answer.ok ? ((await answer.json()) as LogEntry).log.key : ''}`);
      }
      expect([...answers]).toEqual([`201 ${key}`]);
      expect(await valuesOf(key)).toEqual([value]);
    });

    withProxy('a PUT gets 502 or 503 if all nodes are dead', async () => {
      const url = await startProxy(name);
      await Promise.all(links.map((link) => link.refuse()));
      expect([502, 503]).toContain((await write(url, 'PUT', newKey())).status);
    });

    withProxy('few appends of a client meet a frozen follower', async () => {
      const client = connect({ endpoints: await startProxy(name), token: http.token });
      const frozen = linksOf(await freezeFollower());
      const met = () =>
        frozen.flatMap(({ requests }) => requests).filter((line) => line.startsWith('POST')).length;
      for (let count = 0; count < 3 * MANY; count++) {
        await client.append('key', 'value', { deadline: SERVES_WITHIN_MS });
        expect(met()).toBeLessThan(MANY / 6);
      }
    });

    withProxy('info and a read by index pass without a quorum', async () => {
      const last = await http.cluster.leader();
      const { index } = await last.addLog('key', 'value');
      for (const node of http.cluster.running) if (node !== last) node.signalGroup('SIGSTOP');
      const url = await startProxy(name, linksOf(last));
      // A proxy's check of readiness would have failed by now, and so would this request.
      await until(
        SERVES_WITHIN_MS,
        'the node says that it is not ready',
        async () => (await (await ask(url, '/readyz')).text()).includes('not ready') || undefined,
      );
      for (const path of ['/readyz?quorum', '/v1/info', `/v1/log/${index}`])
        expect([path, (await ask(url, path)).status]).toEqual([path, path.includes('quorum') ? 503 : 200]);
    });
  });

const withNginx = unless(missing('nginx'));

withNginx.each(METHODS)(
  'nginx with our file answers a %s at a frozen node with 504, and sends it to no other',
  async (method) => {
    const url = await startProxy('nginx with our file', links, (file) =>
      file.replace('read_timeout 75s', 'read_timeout 3s'),
    );
    await freezeFollower();
    const answers = await Promise.all(Array.from({ length: MANY }, () => write(url, method, newKey())));
    const sent = links.flatMap(({ requests }) => requests).filter((line) => line.startsWith(method));
    expect(sent).toEqual([...new Set(sent)]);
    expect(answers.map(({ status }) => status)).toContain(504);
  },
);

withNginx('nginx with our file leaves out a frozen node after a probe has met it', async () => {
  const url = await startProxy('nginx with our file', links, (file) =>
    file.replace(/server 127[^;]+/g, '$& fail_timeout=1h'),
  );
  const frozen = linksOf(await freezeFollower());
  const probes = await Promise.all(Array.from({ length: MANY }, () => ask(url, '/readyz')));
  expect(probes.map(({ status }) => status)).toContain(504);
  const met = frozen.flatMap(({ requests }) => requests);
  await Promise.all(Array.from({ length: MANY }, () => ask(url, '/v1/info')));
  expect(frozen.flatMap(({ requests }) => requests)).toEqual(met);
});
