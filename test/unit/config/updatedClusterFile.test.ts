import type { ClusterMember, ClusterMembers } from '../../../src/api';
import { parseClusterFile } from '../../../src/config/clusterFile';
import { clusterFingerprint } from '../../../src/config/members/clusterFingerprint';
import { generateKeyPair } from '../../../src/config/members/keyPair';
import { updatedClusterFile } from '../../../src/config/updatedClusterFile';

const KEYS = Array.from({ length: 4 }, () => generateKeyPair().publicKey);
const FOUNDERS = { size: 3, fingerprint: clusterFingerprint(KEYS.slice(0, 3)) };

const addressOf = (node: number): string => `tcp://10.0.0.${node + 1}:2000`;
const keyOf = (node: number): string => KEYS[node] ?? '';

function membersOf(version: number, ...nodes: number[]): ClusterMembers {
  const members = nodes.map((node): ClusterMember => ({
    node,
    address: `${addressOf(node)}/${keyOf(node)}`,
    role: 'voter',
    replaces: null,
    leads: false,
    reachable: true,
    behind: 0,
  }));
  return { members, version, waitsFor: null, founders: FOUNDERS };
}

/** A cluster.json of the founders, as a person has written it. */
const settings = { electionTimeout: 400, http: { port: 2100 }, archive: 'old' };
const written = {
  settings,
  members: [0, 1, 2].map((node) => ({
    publicKey: keyOf(node).toUpperCase(),
    address: addressOf(node),
    ...(node === 2 ? { httpPort: 2177 } : {}),
  })),
};

test('the updated file lists the current members by number, and names the founders', () => {
  const text = updatedClusterFile(null, membersOf(4, 3, 0));
  expect(JSON.parse(text)).toEqual({
    cluster: { founders: 3, fingerprint: FOUNDERS.fingerprint, version: 4 },
    members: [0, 3].map((number) => ({ number, address: addressOf(number), publicKey: keyOf(number) })),
  });
  expect(text).toMatch(/^\{\n {2}"cluster": [^]*\n\}\n$/);
});

test.each([
  ['LF', (text: string) => text],
  ['CRLF', (text: string) => text.replaceAll('\n', '\r\n')],
  ['a byte-order mark', (text: string) => `\uFEFF${text}`],
])('the updated file keeps the settings and a member’s httpPort, from a file with %s', (_form, form) => {
  const previous = form(JSON.stringify(written, null, 2));
  const updated = JSON.parse(updatedClusterFile(previous, membersOf(1, 1, 2, 3))) as typeof written;
  expect(updated.settings).toEqual(settings);
  expect(updated.members).toEqual([
    { number: 1, address: addressOf(1), publicKey: keyOf(1) },
    { number: 2, address: addressOf(2), publicKey: keyOf(2), httpPort: 2177 },
    { number: 3, address: addressOf(3), publicKey: keyOf(3) },
  ]);
});

test('the updated file lists only founders while the members have never changed', () => {
  const updated = updatedClusterFile(JSON.stringify(written), membersOf(0, 0, 1, 2));
  expect(Object.keys(JSON.parse(updated) as object)).toEqual(['members', 'settings']);
  expect(parseClusterFile(updated, 'it')).toEqual(parseClusterFile(JSON.stringify(written), 'it'));
});

test('a file of another cluster, or one with faults, is not updated', () => {
  const other = JSON.stringify({ members: written.members.slice(1) });
  expect(() => updatedClusterFile(other, membersOf(1, 0, 1))).toThrow(
    'the cluster.json in use: is of another cluster: name the file of this one',
  );
  const faulty = JSON.stringify({ ...written, settings: { heartbeat: 1 } });
  expect(() => updatedClusterFile(faulty, membersOf(1, 0, 1))).toThrow(
    'the cluster.json in use: settings.heartbeat must be',
  );
});
