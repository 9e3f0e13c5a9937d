import { readdirSync, statSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { clusterFingerprint } from '../../../src/config/members/clusterFingerprint';
import { demoMembers } from '../../../src/config/members/demoCluster';
import { readKeyFile } from '../../../src/config/members/keyFile';
import { generateKeyPair } from '../../../src/config/members/keyPair';
import { makeNewMember } from '../../../src/config/newMember';
import { StartError, toError } from '../../../src/shared/errors';
import { temporaryFolder } from '../../support/temporaryFolder';

const [{ publicKey: first }, { publicKey: second }] = [generateKeyPair(), generateKeyPair()];
const members = [
  { address: 'tcp://host-a:2000', publicKey: first },
  { address: 'tcp://[2001:db8::1]:2001', publicKey: second },
];

let directory: string;
let clusterFile: string;
beforeEach(() => {
  directory = temporaryFolder();
  clusterFile = join(directory, 'cluster.json');
  writeFileSync(clusterFile, JSON.stringify({ members }));
});

/** The refusal of a new member. It leaves no file. */
function refusalOf(address: string): string {
  try {
    makeNewMember(clusterFile, address);
  } catch (thrown) {
    expect(thrown).toBeInstanceOf(StartError);
    expect(thrown).toMatchObject({ code: 'BAD_CONFIG' });
    expect(readdirSync(directory)).toEqual(['cluster.json']);
    return toError(thrown).message;
  }
  throw new Error('it was accepted');
}

test.each([
  ['LF', (text: string) => text],
  ['CRLF', (text: string) => text.replaceAll('\n', '\r\n')],
  ['a byte-order mark', (text: string) => `\uFEFF${text}`],
])('each new member gets its own key file, next to a cluster.json with %s', (_form, form) => {
  writeFileSync(clusterFile, form(JSON.stringify({ members }, null, 2)));
  const made = [
    makeNewMember(clusterFile, 'tcp://HOST-C:2000'),
    makeNewMember(clusterFile, 'tcp://[::0:1]:1'),
  ];
  const keys = made.map(({ keyFile }) => readKeyFile(keyFile).publicKey);
  expect(made.map(({ address }) => address)).toEqual([
    `tcp://host-c:2000/${keys[0]}`,
    `tcp://[::1]:1/${keys[1]}`,
  ]);
  const names = made.map(({ keyFile }) => basename(keyFile));
  expect(readdirSync(directory).sort()).toEqual(['cluster.json', ...names].sort());
  for (const { keyFile } of made) expect(statSync(keyFile).mode & 0o777).toBe(0o600);
});

test.each(['host-c', 'host-c:2000', 'tcp://host-c', 'tcp://0.0.0.0:1', 'tcp://a:65536', 'tcp://::1:1', ''])(
  'the address %j is refused',
  (address) => expect(refusalOf(address)).toContain('--address must be tcp://HOST:PORT'),
);

test('a new member with the address of an existing one replaces it', () => {
  expect(makeNewMember(clusterFile, 'tcp://host-c:2000').replaces).toBeNull();
  expect(makeNewMember(clusterFile, 'tcp://[2001:DB8:0::1]:2001').replaces).toBe(1);
  const cluster = { founders: 2, fingerprint: clusterFingerprint([first, second]), version: 1 };
  const numbered = members.map((member, position) => ({ ...member, number: position + 4 }));
  writeFileSync(clusterFile, JSON.stringify({ cluster, members: numbered }));
  expect(makeNewMember(clusterFile, 'tcp://host-a:2000').replaces).toBe(4);
});

test('a cluster with a demo key gets no member on another machine', () => {
  const demo = demoMembers(2000).map(({ host, port, publicKey }) => ({
    address: `tcp://${host}:${port}`,
    publicKey,
  }));
  writeFileSync(clusterFile, JSON.stringify({ members: demo }));
  expect(refusalOf('tcp://host-c:2000')).toContain('the cluster has a demo key, whose secret is public');
  expect(makeNewMember(clusterFile, 'tcp://127.0.0.1:2003').address).toMatch(/^tcp:\/\/127\.0\.0\.1:2003\//);
});

test('a file with faults is refused', () => {
  writeFileSync(clusterFile, JSON.stringify({ members, other: 1 }));
  expect(refusalOf('tcp://host-c:2000')).toContain('other is not a known field');
});
