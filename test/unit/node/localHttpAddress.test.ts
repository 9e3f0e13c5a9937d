import { localHttpAddress } from '../../../src/node/localHttpAddress';

const tls = { cert: 'cert.pem', key: 'key.pem' };
const doors = ['https://host-a:7', 'https://host-b:7'];

test.each([
  [{}, 'http://127.0.0.1:7'],
  [{ host: '10.0.0.2', tls, doors }, 'https://10.0.0.2:7'],
  [{ host: '0.0.0.0', doors }, 'http://127.0.0.1:7'],
  [{ host: '::' }, 'http://[::1]:7'],
  [{ host: '0.0.0.0', tls, doors }, 'https://host-b:7'],
])('node 1 with the HTTP settings %j is reached at %s', (settings, address) => {
  expect(localHttpAddress({ port: 7, ...settings }, 1)).toBe(address);
});
