import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readConfig } from '../../../src/config/ClusterConfig';
import { clusterFingerprint, foundersOf } from '../../../src/config/members/clusterFingerprint';
import { formatKeyFile, keyFileName } from '../../../src/config/members/keyFile';
import { generateKeyPair } from '../../../src/config/members/keyPair';
import { updatedClusterFile } from '../../../src/config/updatedClusterFile';
import { StartError } from '../../../src/shared/errors';
import { MEMBER_NUMBER_MAX, MEMBERS_LISTED_MAX } from '../../../src/limits/config';
import { temporaryFolder } from '../../support/temporaryFolder';

/** A cluster.json that was written after the members have changed. */

const KEYS = Array.from({ length: MEMBERS_LISTED_MAX + 1 }, generateKeyPair);
const FINGERPRINT = clusterFingerprint(KEYS.slice(0, 3).map(({ publicKey }) => publicKey));
const cluster = { founders: 3, fingerprint: FINGERPRINT, version: 4 };

let directory: string;
let CLUSTER_CONFIG: string;
beforeEach(() => {
  directory = temporaryFolder();
  CLUSTER_CONFIG = join(directory, 'cluster.json');
});

function member(number: number, position = number): object {
  return { number, address: `tcp://127.0.0.1:${2000 + position}`, publicKey: KEYS[position]?.publicKey };
}

/** Writes the file, and the key of each node with a number up to 9 beside it. */
function write(content: unknown): void {
  writeFileSync(CLUSTER_CONFIG, typeof content === 'string' ? content : JSON.stringify(content));
  for (const [number, keys] of KEYS.slice(0, 10).entries())
    writeFileSync(join(directory, keyFileName(number)), formatKeyFile(keys), { mode: 0o600 });
}

function refusalOf(content: unknown, INDEX = '0'): string {
  write(content);
  try {
    readConfig({ INDEX, CLUSTER_CONFIG });
  } catch (error) {
    if (error instanceof StartError && error.code === 'BAD_CONFIG') return error.message;
    throw error;
  }
  throw new Error('it was accepted');
}

test.each([
  ['LF', (text: string) => text],
  ['CRLF', (text: string) => text.replaceAll('\n', '\r\n')],
  ['a byte-order mark', (text: string) => `\uFEFF${text}`],
])('INDEX is the number of a member, in a file with %s', (_form, form) => {
  const members = [member(0), { ...member(2), httpPort: 2177 }, member(5)];
  write(form(JSON.stringify({ cluster, members, settings: { http: { port: 2100 } } }, null, 2)));
  const config = readConfig({ INDEX: '2', CLUSTER_CONFIG, DATA_DIR: '/srv' });
  expect(config).toMatchObject({
    index: 2,
    address: `tcp://127.0.0.1:2002/${KEYS[2]?.publicKey}`,
    dataDirectory: '/srv/node-2',
    changed: { founders: { size: 3, fingerprint: FINGERPRINT }, version: 4, numbers: [0, 2, 5] },
  });
  expect(config.keys.publicKey).toBe(KEYS[2]?.publicKey);
  expect(config.http?.port).toBe(2177);
  const doors = ['http://127.0.0.1:2100', null, 'http://127.0.0.1:2177', null, null, 'http://127.0.0.1:2100'];
  expect(config.http?.doors).toEqual(doors);
  expect(readConfig({ INDEX: '5', CLUSTER_CONFIG }).http).toMatchObject({ port: 2100, doors });
});

test('the founders identify the cluster, whoever its current members are', () => {
  write({ cluster: { ...cluster, fingerprint: FINGERPRINT.toUpperCase() }, members: [member(3), member(4)] });
  const changed = readConfig({ INDEX: '3', CLUSTER_CONFIG });
  expect(foundersOf(changed)).toEqual({ size: 3, fingerprint: FINGERPRINT });
  write({ members: [0, 1, 2].map((position) => ({ ...member(position), number: undefined })) });
  const founded = readConfig({ INDEX: '0', CLUSTER_CONFIG });
  expect(founded.changed).toBeNull();
  expect(foundersOf(founded)).toEqual({ size: 3, fingerprint: FINGERPRINT });
});

test('an INDEX that is no member’s number is refused, and so is the key of another member', () => {
  const members = [member(0), member(3)];
  expect(refusalOf({ cluster, members }, '1')).toBe(
    'environment: INDEX must be the number of a member in cluster.json, 0, 3 (it is 1)',
  );
  expect(refusalOf({ cluster, members: [member(0), member(3, 4), member(4, 3)] }, '3')).toContain(
    'holds the secret of member 4 of cluster file',
  );
});

test('a file may list the members of the largest cluster, and as many that replace them', () => {
  const members = Array.from({ length: MEMBERS_LISTED_MAX }, (_, position) => member(position));
  write({ cluster, members });
  expect(readConfig({ INDEX: '9', CLUSTER_CONFIG }).members).toHaveLength(MEMBERS_LISTED_MAX);
  expect(refusalOf({ cluster, members: [...members, member(MEMBERS_LISTED_MAX)] })).toContain(
    'members must have at most 14 members, those being added included',
  );
});

test.each<[string, object, string]>([
  [
    'a number without cluster',
    { members: [member(0)] },
    'members[0].number needs cluster: copy the whole file that npx mokka-cluster members --write has written',
  ],
  [
    'a member without a number',
    { cluster, members: [member(0), { ...member(1), number: undefined }] },
    `members[1].number must be the member's number, 0 to ${MEMBER_NUMBER_MAX}`,
  ],
  ['half a number', { cluster, members: [member(0.5, 0)] }, 'members[0].number must be'],
  ['a number below 0', { cluster, members: [member(-1, 0)] }, 'members[0].number must be'],
  [
    'too high a number',
    { cluster, members: [member(MEMBER_NUMBER_MAX + 1, 0)] },
    'members[0].number must be',
  ],
  ['a number twice', { cluster, members: [member(1), member(1, 2)] }, 'members[1].number must be more than'],
  [
    'numbers that fall',
    { cluster, members: [member(2), member(1)] },
    'members[1].number must be more than members[0].number: list the members by rising number, each once',
  ],
  [
    'cluster null',
    { cluster: null, members: [member(0)] },
    'cluster must be an object with founders, fingerprint, version',
  ],
  [
    'no founders',
    { cluster: { ...cluster, founders: 0 }, members: [member(0)] },
    'cluster.founders must be the number of members that founded the cluster, 1 to 7',
  ],
  [
    'a short fingerprint',
    { cluster: { ...cluster, fingerprint: 'ab' }, members: [member(0)] },
    'cluster.fingerprint must be the fingerprint of the founders, 64 hex digits',
  ],
  [
    'version 0',
    { cluster: { ...cluster, version: 0 }, members: [member(0)] },
    'cluster.version must be a whole number of at least 1',
  ],
  [
    'an unknown field',
    { cluster: { ...cluster, size: 3 }, members: [member(0)] },
    'cluster.size is not a known field: expected one of founders, fingerprint, version',
  ],
])('%s is refused', (_what, content, message) => {
  expect(refusalOf(content)).toContain(message);
});

test('all faults are reported in one message', () => {
  const content = { cluster: {}, members: [{ ...member(4), address: 'x' }, member(4, 5)], other: 1 };
  const refusal = refusalOf(content);
  for (const fault of [
    'cluster.founders must',
    'members[0].address must',
    'members[1].number must be more',
    'other is not a known field: expected one of members, settings, cluster',
  ])
    expect(refusal).toContain(fault);
});

test('a file that was written by members --write is read, and is the base of the next one', () => {
  const [first, second] = [0, 3].map((node) => ({
    node,
    address: `tcp://127.0.0.1:${2000 + node}/${KEYS[node]?.publicKey}`,
    role: 'voter' as const,
    replaces: null,
    leads: false,
    reachable: true,
    behind: 0,
  }));
  const members = [first, second].flatMap((each) => each ?? []);
  const founders = { size: 3, fingerprint: FINGERPRINT };
  const base = { cluster, members: [{ ...member(3), httpPort: 2177 }], settings: { heartbeat: 60 } };
  const text = updatedClusterFile(JSON.stringify(base), { members, version: 5, waitsFor: null, founders });
  write(text);
  expect(readConfig({ INDEX: '3', CLUSTER_CONFIG })).toMatchObject({
    heartbeat: 60,
    changed: { founders, version: 5, numbers: [0, 3] },
  });
  expect(text).toContain('"httpPort": 2177');
});
