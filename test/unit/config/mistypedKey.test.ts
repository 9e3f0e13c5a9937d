import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readConfig } from '../../../src/config/ClusterConfig';
import { clusterFingerprint } from '../../../src/config/members/clusterFingerprint';
import { formatKeyFile } from '../../../src/config/members/keyFile';
import { generateKeyPair } from '../../../src/config/members/keyPair';
import { temporaryFolder } from '../../support/temporaryFolder';

/** A node whose publicKey has a wrong half in cluster.json. Its key file has the right one. */

const OWN = generateKeyPair();
const OTHER = generateKeyPair().publicKey;
const MISTYPED = OWN.publicKey.slice(0, 66) + generateKeyPair().publicKey.slice(66);

let directory: string;
beforeEach(() => (directory = temporaryFolder()));

test.each([
  ['a founder', {}, 'Correct it in the cluster.json of every node'],
  [
    'a later member',
    { cluster: { founders: 1, fingerprint: clusterFingerprint([OTHER]), version: 2 } },
    'Use remove_member 1, then add_member with this key',
  ],
])('%s with a mistyped publicKey is refused with the right key and with advice', (_who, cluster, advice) => {
  const members = [OTHER, MISTYPED].map((publicKey, number) => ({
    ...('cluster' in cluster ? { number } : {}),
    address: `tcp://127.0.0.1:${2000 + number}`,
    publicKey,
  }));
  const CLUSTER_CONFIG = join(directory, 'cluster.json');
  writeFileSync(CLUSTER_CONFIG, JSON.stringify({ ...cluster, members }));
  writeFileSync(join(directory, 'node-1.key'), formatKeyFile(OWN), { mode: 0o600 });
  expect(() => readConfig({ INDEX: '1', CLUSTER_CONFIG })).toThrow(
    expect.objectContaining({
      code: 'BAD_CONFIG',
      message: expect.stringMatching(
        new RegExp(`^member 1 has a mistyped publicKey .* it is ${OWN.publicKey}\\. ${advice}$`),
      ) as string,
    }) as Error,
  );
});
