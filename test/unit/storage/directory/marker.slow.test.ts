import { createHash } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { clusterFingerprint } from '../../../../src/config/members/clusterFingerprint';
import { readConfig } from '../../../../src/config/ClusterConfig';
import { InvariantError } from '../../../../src/shared/errors';
import { readStoreOwner } from '../../../../src/storage/directory/MarkerFile';
import { CrashingDisk } from '../../../support/storage/CrashingDisk';
import { OWNER } from '../../../support/storage/owner';
import {
  newDirectory,
  open,
  filledDirectory,
  refusal,
  expectRefused,
  thrownBy,
} from '../durable/directories';

/** The messages for earlier formats. */
const WAYS: Readonly<Record<number, string>> = {
  1: 'has format 1, which no release wrote: back it up with the build that wrote it',
  2: 'has format 2, which no release wrote: back it up with the build that wrote it',
  3: 'has format 3, which is from before release 0.2.0: start its node once with this version',
  4: 'has format 4, which is from before release 0.2.0: start its node once with this version',
  5: 'has format 5, which no release wrote: back it up with the build that wrote it',
};

describe('the marker', () => {
  test('of another cluster or node is refused', async () => {
    const directory = await filledDirectory();
    const marker = join(directory, 'marker.json');
    const cluster = await refusal(open(directory, { ...OWNER, clusterId: 'other' }));
    expect(cluster).toMatchObject({ code: 'DATA_FOREIGN', exitStatus: 1 });
    expect(cluster.message).toContain(
      `${marker} belongs to cluster ${OWNER.clusterId}, and this node belongs to cluster other: check that CLUSTER_CONFIG`,
    );
    const node = await refusal(open(directory, { ...OWNER, publicKey: 'other' }));
    expect(node.code).toBe('DATA_FOREIGN');
    expect(node.message).toContain(
      `${marker} belongs to node ${OWNER.publicKey}, and this node is node other: check INDEX`,
    );
    for (const { message } of [cluster, node]) expect(message).not.toContain('remove');
    (await open(directory)).close();
  });

  test('of another member is refused with its INDEX, where the members are known', async () => {
    const directory = await filledDirectory();
    const members = ['first', 'second', OWNER.publicKey];
    const { message } = await refusal(open(directory, { ...OWNER, publicKey: 'first', members }));
    expect(message).toContain('marker.json belongs to node 2, and this node is node 0: check INDEX');
    (await open(directory, { ...OWNER, members })).close();
  });

  test('of a user’s cluster is refused by a node of the demo cluster, with the cluster’s name', async () => {
    const directory = await filledDirectory();
    const { members, keys } = readConfig({ INDEX: '0' });
    const clusterId = clusterFingerprint(members.map(({ publicKey }) => publicKey));
    const { message } = await refusal(open(directory, { clusterId, publicKey: keys.publicKey }));
    expect(message).toContain(
      `belongs to cluster ${OWNER.clusterId}, and this node belongs to the demo cluster: check`,
    );
  });

  test.each([
    { format: 1, ...OWNER, membership: 'voter' },
    { format: 2, ...OWNER, membership: 'rejoining' },
    { format: 3, ...OWNER, membership: 'rejoining' },
    { format: 4, ...OWNER, membership: 'voter', identity: null },
    { format: 4, ...OWNER, membership: 'voter', identity: '0123456789abcdef'.repeat(2) },
  ])('of format $format is refused, with advice on how to keep its log', (content) => {
    const disk = new CrashingDisk();
    disk.replace('marker.json', Buffer.from(`${JSON.stringify(content, null, 2)}\n`));
    const { code, message } = thrownBy(() => readStoreOwner(disk));
    expect([code, message]).toEqual(['DATA_FOREIGN', expect.stringContaining(WAYS[content.format] ?? '?')]);
  });

  test.each([
    { format: 3, ...OWNER, membership: 'rejoining' },
    { format: 4, ...OWNER, membership: 'voter', identity: null },
    { format: 4, ...OWNER, membership: 'voter', identity: '0123456789abcdef'.repeat(2) },
  ])('of format $format without its log is damage', async (content) => {
    const directory = await filledDirectory();
    writeFileSync(join(directory, 'marker.json'), `${JSON.stringify(content, null, 2)}\n`);
    await expectRefused(directory, 'DATA_DAMAGED', 'data.mdb is missing', `Keep ${directory}`);
  });

  test('of format 5 is refused, with advice on how to keep its log', async () => {
    const directory = await filledDirectory();
    writeFileSync(join(directory, 'marker.json'), signed({ format: 5, anything: 'else' }));
    await expectRefused(directory, 'DATA_FOREIGN', WAYS[5] ?? '?', 'restore');
  });

  test('of a cluster with a level has a format that 0.2.0 refuses, and names the release that reads it', async () => {
    const directory = newDirectory();
    const store = await open(directory);
    store.setMembership('voter');
    store.setLevel(1);
    store.close();
    const marker = { format: 7, needs: '0.3.0', ...OWNER, membership: 'voter', identity: null, level: 1 };
    expect(readFileSync(join(directory, 'marker.json'), 'utf8')).toBe(signed(marker));
  });

  test('of a restored log has a format that 0.2.0 refuses until the identity is known', async () => {
    const directory = newDirectory();
    const store = await open(directory);
    store.setMembership('voter');
    const restored = { index: 3, origin: '0123456789abcdef' };
    store.setRestored(restored);
    const text = (): string => readFileSync(join(directory, 'marker.json'), 'utf8');
    const owned = { ...OWNER, membership: 'voter' };
    expect(text()).toBe(signed({ format: 7, needs: '0.3.0', ...owned, identity: null, restored, level: 0 }));
    const identity = 'ab'.repeat(16);
    store.setIdentity(identity);
    expect(text()).toBe(signed({ format: 6, ...owned, identity }));
    expect(() => store.setRestored(restored)).toThrow(InvariantError);
    store.close();
  });

  test('has the checksum that this test computes', async () => {
    const directory = await filledDirectory();
    const text = readFileSync(join(directory, 'marker.json'), 'utf8');
    const content = JSON.parse(text) as Record<string, unknown>;
    delete content['checksum'];
    expect(signed(content)).toBe(text);
  });

  const content = { format: 6, ...OWNER, membership: 'voter', identity: null };
  test.each([
    ['nothing', ''],
    ['half of it', signed(content).slice(0, 100)],
    ['null', 'null'],
    ['a format alone', '{"format":6}'],
    ['an earlier format and no more', '{"format":3,"something":"else"}'],
    ['no checksum', `${JSON.stringify(content, null, 2)}\n`],
    ['another membership than was written', signed(content).replace('voter', 'rejoining')],
    ['another format than was written', signed(content).replace('"format": 6', '"format": 5')],
    ['another way to write it', `${JSON.stringify(JSON.parse(signed(content)))}\n`],
  ])('that holds %s is damage', async (_, text) => {
    const directory = await filledDirectory();
    writeFileSync(join(directory, 'marker.json'), text);
    await expectRefused(directory, 'DATA_DAMAGED', 'marker.json', `remove the directory ${directory}`);
  });

  test('missing beside a log is damage', async () => {
    const directory = await filledDirectory();
    rmSync(join(directory, 'marker.json'));
    await expectRefused(
      directory,
      'DATA_DAMAGED',
      'marker.json is missing',
      `remove the directory ${directory}`,
    );
  });

  test('missing beside a vote is damage', async () => {
    const directory = newDirectory();
    const store = await open(directory);
    store.setMembership('voter');
    store.saveHardState({ term: 1, votedFor: 'abc' });
    store.close();
    rmSync(join(directory, 'marker.json'));
    await expectRefused(directory, 'DATA_DAMAGED', 'marker.json is missing');
  });
});

/** A marker's text, with the checksum of what it says. */
function signed(content: object): string {
  const textOf = (object: object): string => `${JSON.stringify(object, null, 2)}\n`;
  const checksum = createHash('sha256').update(textOf(content)).digest('hex');
  return textOf({ ...content, checksum });
}
