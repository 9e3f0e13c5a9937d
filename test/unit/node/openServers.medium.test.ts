import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import type Logger from 'bunyan';
import type { NodeConfig } from '../../../src/config/ClusterConfig';
import type { HttpSettings } from '../../../src/config/HttpSettings';
import { generateKeyPair } from '../../../src/config/members/keyPair';
import { LoneMokka } from '../../../src/embedded/LoneMokka';
import { NodeMetrics } from '../../../src/metrics/NodeMetrics';
import { openServers, type OpenServers } from '../../../src/node/openServers';
import { MemoryLogStore } from '../../../src/storage/MemoryLogStore';
import { Listener } from '../../../src/transport/Listener';
import { makeNodeCertificate } from '../../../src/transport/tls/NodeCertificate';
import { freePort } from '../../support/ports';
import { temporaryFolder } from '../../support/temporaryFolder';

const warn = jest.fn();
const logger = { info: () => undefined, warn } as unknown as Logger;
const opened: OpenServers[] = [];
beforeEach(() => warn.mockClear());
afterEach(async () => {
  for (const deadline of [0, 0]) await Promise.all(opened.map((servers) => servers.stop(deadline)));
  opened.length = 0;
});

/** The servers of a node with a directory of its own. */
async function open(http: HttpSettings | null, more: Partial<NodeConfig> = {}): Promise<OpenServers> {
  const dataDirectory = temporaryFolder();
  const config = { dataDirectory, http, ...more } as unknown as NodeConfig;
  const servers = await openServers(new LoneMokka(new MemoryLogStore(), logger), config, logger, {});
  opened.push(servers);
  return servers;
}

/** The logged warnings. */
function notices(): unknown[] {
  return warn.mock.calls.map(([{ event }, text]: [{ event: string }, string]) => `${event}: ${text}`);
}

test('stopping the servers closes the node’s metrics', async () => {
  const close = jest.spyOn(NodeMetrics.prototype, 'close');
  const servers = await open({ port: 0 });
  expect(close).not.toHaveBeenCalled();
  for (const deadline of [0, 0]) await servers.stop(deadline);
  expect(close).toHaveBeenCalled();
});

test('a taken HTTP port fails the start if it was configured, and only logs a warning if it is the default', async () => {
  const other = createServer().listen(0, '127.0.0.1');
  await once(other, 'listening');
  const { port } = other.address() as AddressInfo;
  await expect(open({ port })).rejects.toMatchObject({ code: 'PORT_TAKEN' });
  expect(notices()).toEqual([]);
  expect(await open({ port, isDefaultPort: true })).toMatchObject({ page: null });
  expect(notices()).toEqual([
    expect.stringMatching(new RegExp(`^no_http: no HTTP: cannot listen .*:${port}: .*HTTP_PORT`)),
  ]);
  other.close();
});

test('a node for which there is no default HTTP port logs why it serves no HTTP', async () => {
  expect(await open(null, { whyNoHttp: 'there is no port' })).toMatchObject({ page: null });
  expect(notices()).toEqual(['no_http: no HTTP: there is no port; HTTP_PORT chooses other ports']);
  await open(null);
  expect(notices()).toHaveLength(1);
});

test('a default HTTP port is given up to a server that was configured with it, but not to another default', async () => {
  const port = await freePort();
  expect((await open({ port, isDefaultPort: true })).page).toContain(`:${port}/`);
  expect(await open({ port, isDefaultPort: true })).toMatchObject({ page: null });
  expect(notices()).toHaveLength(1);
  expect((await open({ port })).page).toContain(`:${port}/`);
  expect(notices()[1]).toBe(
    `no_http: no HTTP: another process was given port ${port}; HTTP_PORT chooses other ports`,
  );
  expect(await open({ port, isDefaultPort: true })).toMatchObject({ page: null });
  await expect(open({ port })).rejects.toMatchObject({ code: 'PORT_TAKEN' });
});

test('a default HTTP port is given up to a node that listens there for its peers', async () => {
  const port = await freePort();
  await open({ port, isDefaultPort: true });
  const { publicKey, secretKey } = generateKeyPair();
  const { tlsOptions } = makeNodeCertificate(secretKey);
  const hello = { protocolVersion: 4, lowestVersion: 4, clusterSize: 3, fingerprint: '', identity: null };
  const listener = new Listener(
    tlsOptions,
    () => hello,
    () => null,
  );
  const bound = once(listener, 'bound');
  listener.bind(`tcp://127.0.0.1:${port}/${publicKey}`);
  await bound;
  expect(listener.port).toBe(port);
  expect(notices()).toHaveLength(1);
  await listener.close();
});
