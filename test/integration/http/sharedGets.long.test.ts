/** Gets that share requests, at real nodes that fail, behind a proxy, and in a browser. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type ClientRequest } from 'node:http';
import net, { type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { CHROMIUM, startBrowser } from '../../../scripts/transcripts/chromium';
import { openHttp, startNode } from '../../../src';
import { connect, type LogClient } from '../../../src/client';
import { formatTokenFile, hashToken } from '../../../src/http/access/tokenFile';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { unless } from '../../support/processes/disturbances';
import { runToEnd } from '../../support/processes/StartedProgram';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';
import { until } from '../../support/until';
import { ANSWERS, rareCalls } from './rareCalls';

const urlAt = (server: net.Server) => `http://127.0.0.1:${(server.address() as AddressInfo).port}`;

describe('at three nodes', () => {
  let http: HttpCluster;
  /** The requests of this process that have an answer. */
  const requests: ClientRequest[] = [];
  const record = (answer: unknown): void =>
    void requests.push((answer as { request: ClientRequest }).request);

  beforeAll(async () => {
    subscribe(ANSWERS, record);
    http = await HttpCluster.calm();
  });
  beforeEach(() => (requests.length = 0));
  afterAll(() => {
    unsubscribe(ANSWERS, record);
    return http.cluster.end();
  });

  const urlOf = (node: number) => `http://127.0.0.1:${http.portOf(node)}`;
  const leader = async () => (await http.cluster.leader()).options.index;
  const clientOf = (...endpoints: string[]) => connect({ endpoints, token: http.token });
  const openReads = () =>
    requests.filter(
      ({ path, writableEnded, destroyed }) => path === '/v1/read' && !writableEnded && !destroyed,
    );

  /** Gets until the client has an open request at this node. */
  const streamAt = (log: LogClient, node: number) =>
    until(SERVES_WITHIN_MS, `a request stays open at node ${node}`, async () => {
      for (let count = 0; count < 10; count++) await log.kv().get('key');
      return openReads().find(({ socket }) => socket?.remotePort === http.portOf(node));
    });

  test('a program with rare gets sends them in one request, and exits while that is open', async () => {
    const env = { ENDPOINT: urlOf(await leader()), TOKEN: http.token };
    const { status, stdout, stderr } = await runToEnd(
      [process.execPath, '-e', rareCalls("log.kv().get('rare')")],
      { env },
    );
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
    expect(JSON.parse(stdout)).toEqual({ shared: 3, isOpen: true });
  });

  test('close ends the open request of gets', async () => {
    const log = clientOf(urlOf(0));
    const request = await streamAt(log, 0);
    await log.close();
    expect(request.writableEnded).toBe(true);
  });

  test('behind a proxy of TCP, gets share requests, but none stays open', async () => {
    const sockets: net.Socket[] = [];
    const proxy = net.createServer((near) => {
      const far = net.connect(http.portOf(0), '127.0.0.1');
      for (const socket of [near, far]) sockets.push(socket.on('error', () => undefined));
      near.pipe(far).pipe(near);
    });
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    const pairs = clientOf(urlAt(proxy)).kv();
    for (let count = 0; count < 5; count++) await Promise.all(['a', 'b'].map((key) => pairs.get(key)));
    proxy.close();
    for (const socket of sockets) socket.destroy();
    const types = requests
      .filter(({ path }) => path === '/v1/read')
      .map((each) => each.getHeader('content-type'));
    expect(new Set(types)).toEqual(new Set(['application/json']));
  });

  test.each(['SIGTERM', 'SIGKILL', 'SIGSTOP'] as const)(
    'a client with all addresses reads at the leader, and when that gets %s, no get fails or is stale',
    async (signal) => {
      const [reader, writer] = [clientOf(...[0, 1, 2].map(urlOf)), clientOf(...[0, 1, 2].map(urlOf))];
      const index = await leader();
      await streamAt(reader, index);
      const node = http.cluster.node(index);
      let known = 0;
      let isWriting = true;
      const read = async () => {
        while (isWriting) {
          const before = known;
          expect((await reader.kv().get(signal))?.index ?? 0).toBeGreaterThanOrEqual(before);
        }
      };
      const write = async () => {
        for (let count = 0; count < 40; count++) {
          if (count === 10) node.signalGroup(signal);
          known = (await writer.kv().put(signal, String(count))).index;
        }
      };
      await Promise.all([write().finally(() => (isWriting = false)), ...Array.from({ length: 20 }, read)]);
      await Promise.all([reader.close(), writer.close(), node.kill()]);
      http.start(index);
      await http.cluster.converged();
    },
  );
});

unless(CHROMIUM === null ? 'Chromium is not installed' : null)(
  'in a page of another origin, gets with a token for reads share a request',
  async () => {
    const { outputFiles } = buildSync({
      stdin: { contents: `export { connect } from './dist/client';`, resolveDir: REPOSITORY },
      bundle: true,
      globalName: 'mokka',
      write: false,
    });
    const site = createServer((_, answer) => answer.setHeader('content-type', 'text/html').end());
    await once(site.listen(0, '127.0.0.1'), 'listening');
    const tokensFile = join(temporaryFolder(), 'tokens.json');
    const tokens = [{ sha256: hashToken('reader').toString('hex'), scopes: ['read' as const] }];
    writeFileSync(tokensFile, formatTokenFile(tokens), { mode: 0o600 });
    const node = await startNode({ memory: true, logLevel: 'error' });
    const served = await openHttp(node.mokka, { port: 0, tokensFile, origins: [urlAt(site)] });
    const browser = await startBrowser();
    try {
      await Promise.all(['a', 'b'].map((key) => node.log.kv().put(key, key.toUpperCase())));
      const page = await browser.newPage();
      await page.goto(urlAt(site));
      await page.addScriptTag({ content: outputFiles[0]?.text ?? '' });
      const result: unknown = await page.evaluate(`(async () => {
      const paths = new Set();
      const counting = (url, init) => (paths.add(new URL(url).pathname), fetch(url, init));
      const pairs = mokka.connect({ endpoints: '${served.address}', token: 'reader', fetch: counting }).kv();
      await pairs.get('a');
      paths.clear();
      const found = await Promise.all(['a', 'b', 'c'].map((key) => pairs.get(key)));
      return { values: found.map((pair) => pair && pair.value), single: paths.has('/v1/kv') };
    })()`);
      expect(result).toEqual({ values: ['A', 'B', null], single: false });
    } finally {
      await browser.close();
      site.close();
      await served.stop(0);
      await node.stop();
      await served.stop(0);
    }
  },
);
