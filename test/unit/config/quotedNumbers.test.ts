import { parseClusterFile } from '../../../src/config/clusterFile';
import { generateKeyPair } from '../../../src/config/members/keyPair';

const FILE = JSON.stringify({
  members: [
    { address: 'tcp://127.0.0.1:2000', publicKey: generateKeyPair().publicKey, httpPort: 2101, number: 0 },
  ],
  cluster: { founders: 1, fingerprint: 'a'.repeat(64), version: 1 },
  settings: {
    heartbeat: 50,
    electionTimeout: 200,
    http: { port: 2100, plain: true },
    retain: { logs: 1, bytes: 1e8, days: 0.5 },
    storeBytesMax: 1e9,
  },
});

const FIELDS = Array.from(FILE.matchAll(/"(\w+)":([\d.]+|true)/g), ([, name = '', value = '']) => ({
  name,
  value,
}));

test.each(FIELDS)('$name in quotes is refused with that cause alone', ({ name, value }) => {
  const text = FILE.replace(`"${name}":${value}`, `"${name}":"${value}"`);
  expect(() => parseClusterFile(text, 'file')).toThrow(
    new RegExp(`^[^;]*${name} must [^;]*: remove the quotes around it$`),
  );
});

test('a port that is no number gets no advice about quotes', () => {
  expect(() => parseClusterFile(FILE.replace(':2100', ':"http"'), 'file')).toThrow(/65535$/);
});

test.each([
  [':2100', ':" "'],
  [':true', ':"yes"'],
])('a field with %s changed to %s is refused without advice about quotes', (right, wrong) => {
  expect(() => parseClusterFile(FILE.replace(right, wrong), 'file')).toThrow(/must (?!.*quotes)/);
});
