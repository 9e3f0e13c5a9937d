import { once } from 'node:events';
import * as http from 'node:http';
import type { AddressInfo } from 'node:net';
import { HttpRequest } from '../../../src/client/transports/HttpRequest';
import { NodeTransfer } from '../../../src/client/transports/nodeTransport';

let proxy: http.Server;
let agent: http.Agent;
beforeEach(async () => {
  proxy = http.createServer((_, response) => response.writeHead(429).end('Too Many Requests'));
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  agent = new http.Agent({ keepAlive: true });
});
afterEach(() => {
  agent.destroy();
  proxy.close();
});

test.each([
  ['closes its connection if its body is still open', false],
  ['keeps its connection if its body has ended', true],
])('a request that is closed after its whole answer %s', async (_, endsBody) => {
  const request = new HttpRequest(
    (url, outgoing) => new NodeTransfer(http, agent, url, outgoing),
    `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`,
    undefined,
  );
  await request.open('/v1/log', { method: 'POST', headers: {}, body: '{}\n', staysOpen: true }, Infinity);
  const [socket] = Object.values(agent.sockets).flat();
  expect(await request.readAll(() => Infinity)).toBe('Too Many Requests');
  request.write(endsBody ? null : '{}\n');
  request.close();
  expect(socket?.destroyed).toBe(!endsBody);
});
