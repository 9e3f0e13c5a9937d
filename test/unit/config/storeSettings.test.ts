import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readConfig, type NodeConfig } from '../../../src/config/ClusterConfig';
import { generateKeyPair } from '../../../src/config/members/keyPair';
import { temporaryFolder } from '../../support/temporaryFolder';

/** The settings of a cluster.json for the nodes' stores. */

const KEYS = generateKeyPair();
const RETAIN_BYTES_MIN = 67_108_864;

let directory: string;

beforeEach(() => {
  directory = temporaryFolder();
});

/** The configuration of the one node of a cluster with these settings. */
function configOf(settings: object): NodeConfig {
  const members = [{ address: 'tcp://10.0.0.1:2000', publicKey: KEYS.publicKey }];
  const path = join(directory, 'cluster.json');
  writeFileSync(path, JSON.stringify({ members, settings }));
  writeFileSync(join(directory, 'node-0.key'), JSON.stringify({ secretKey: KEYS.secretKey }), {
    mode: 0o600,
  });
  return readConfig({ INDEX: '0', CLUSTER_CONFIG: path });
}

test('without store settings, every log is kept as long as the disk has room', () => {
  expect(configOf({})).toMatchObject({ retain: null, storeBytesMax: null, archive: null });
});

test('retain and storeBytesMax are read unchanged', () => {
  const settings = {
    storeBytesMax: RETAIN_BYTES_MIN + 1,
    retain: { bytes: RETAIN_BYTES_MIN, days: 0.5, logs: 1 },
  };
  expect(configOf(settings)).toMatchObject(settings);
});

const withRules = (prefixes: string[]) => ({
  retain: { prefixes: Object.fromEntries(prefixes.map((prefix) => [prefix, { days: 0.5 }])) },
});

test('retain.prefixes takes the empty prefix, and the names of the members of an object', () => {
  const prefixes = ['', '__proto__', 'constructor', '_mokka'];
  const { retain } = configOf(withRules(prefixes));
  expect(Object.entries(retain?.prefixes ?? {})).toEqual(prefixes.map((prefix) => [prefix, { days: 0.5 }]));
});

test('retain.prefixes takes 100 prefixes, each of up to 1024 bytes', () => {
  const prefixes = Array.from({ length: 100 }, (_, at) => String(at).padEnd(at === 0 ? 1024 : 0, 'x'));
  expect(configOf(withRules(prefixes))).toMatchObject(withRules(prefixes));
  expect(() => configOf(withRules([...prefixes, 'a']))).toThrow('1 to 100 prefixes');
  expect(() => configOf(withRules(['é'.repeat(513)]))).toThrow('at most 1024 bytes');
});

test('a relative archive path is resolved from the directory of the cluster file', () => {
  expect(configOf({ archive: '../old' }).archive).toBe(join(directory, '..', 'old'));
  expect(configOf({ archive: '/mnt/old' }).archive).toBe('/mnt/old');
});

test.each([
  [{ storeBytesMax: RETAIN_BYTES_MIN - 1 }, 'settings.storeBytesMax must be a whole number of at least'],
  [{ storeBytesMax: null }, 'settings.storeBytesMax must be a whole number of at least'],
  [
    { storeBytesMax: RETAIN_BYTES_MIN, retain: { bytes: RETAIN_BYTES_MIN } },
    'settings.retain.bytes must be less than settings.storeBytesMax',
  ],
  [{ retain: {} }, 'settings.retain must have at least one of logs, bytes, days and prefixes'],
  [{ retain: { prefixes: {} } }, 'settings.retain.prefixes must be an object with 1 to 100 prefixes, like'],
  [{ retain: { prefixes: ['a/'] } }, 'settings.retain.prefixes must be an object with 1 to 100 prefixes'],
  [{ retain: { prefixes: { 'a/': 30 } } }, 'settings.retain.prefixes["a/"] must be an object with days'],
  [{ retain: { prefixes: { 'a/': { days: 0 } } } }, 'prefixes["a/"].days must be more than 0 days'],
  [{ retain: { prefixes: { a: { days: '3' } } } }, 'a.days must be a number of days: remove the quotes'],
  [{ retain: { prefixes: { a: { days: 1, logs: 1 } } } }, 'prefixes.a.logs is not a known field'],
  [{ retain: { prefixes: { '_mokka/e': { days: 1 } } } }, '["_mokka/e"] is not allowed: no rule erases'],
  [{ retain: { prefixes: { '\ud800': { days: 1 } } } }, 'must be the beginning of a key'],
  [{ retain: { bytes: RETAIN_BYTES_MIN - 1 } }, 'settings.retain.bytes must be a whole number of at least'],
  [{ retain: { logs: 0 } }, 'settings.retain.logs must be a whole number of at least 1'],
  [{ retain: { days: 0 } }, 'settings.retain.days must be more than 0 days'],
  [{ archive: '' }, 'settings.archive must be the name of a directory'],
])('%j is refused', (settings, message) => {
  expect(() => configOf(settings)).toThrow(message);
});
