import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { remoteClusterOf } from '../../../../src/cli/remote/remoteCluster';
import { connectTo } from '../../../../src/cli/remote/ShellRequests';
import { temporaryFolder } from '../../../support/temporaryFolder';

test.each(['\r', ' ', '\n    '])(
  'a file of --ca with %j as its line ends gives the same certificate',
  (end) => {
    const directory = temporaryFolder();
    const caOf = (pem: string): string | undefined => {
      writeFileSync(join(directory, 'ca'), pem);
      return remoteClusterOf({ url: 'https://a', ca: join(directory, 'ca') }, {})?.ca;
    };
    const [pem = ''] = rootCertificates;
    expect(caOf(pem.replaceAll('\n', end))).toBe(caOf(pem));
  },
);

test('an address that ends with /v1/log is refused with the advice to leave the path out', async () => {
  const node = createServer((_request, response) =>
    response.writeHead(401, { connection: 'close' }).end('{"code":"UNAUTHENTICATED"}'),
  );
  await once(node.listen(0, '127.0.0.1'), 'listening');
  const endpoints = [`http://127.0.0.1:${(node.address() as AddressInfo).port}/v1/log`];
  try {
    const client = connectTo({ endpoints, token: 'a', ca: undefined }, { deadline: 10_000 });
    await expect(client.info()).rejects.toThrow('leave the path out');
  } finally {
    node.close();
  }
});
