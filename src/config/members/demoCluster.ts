import { clusterFingerprint } from './clusterFingerprint';
import { type Member, buildMember } from './Member';
import { type NodeKeys, keyPairFromSecret, shareAKey } from './keyPair';

/** The tutorial's three sample secrets. They are public: everybody can pose as any node of such a cluster. */
const TUTORIAL_SECRETS = [
  '4ca246e3ab29c0085b5cbb797f86e6deea778c6e6584a45764ec10f9e0cebd7fd6c922bc69a0cc059565a80996188d11d29e78ded4115b1d24039ba25e655afb',
  '931f1c648e1f87b56cd22e8de7ed235b9bd4ade9696c9d8c75f212a1fa401d5da757d4dbbeb8564e1a3575ba89a12fccaacf2940d86c453da8b3f881d1fcfdba',
  '7144046b5c55f38cf9b3b7ec53e3263ebb01ed7caf46fe8758d6337c87686077009d53a3733c81375c2b5dfd4e7c51c14be84919d6e118198d35afd80965a52c',
] as const;

/**
 * The publicKeys of {@link TUTORIAL_SECRETS}. They are precomputed, because each start compares its members
 * with them, and deriving them would delay the start.
 */
const DEMO_PUBLIC_KEYS = [
  '021943336fbe8ac7e41ea5d3eb4d26ab924cd3d3e213933e44741bbe336d6b1446d6c922bc69a0cc059565a80996188d11d29e78ded4115b1d24039ba25e655afb',
  '0205d728aa5a32a85be48d12e79c4335b19382a794af5e7fac864f5d579fdd65a1a757d4dbbeb8564e1a3575ba89a12fccaacf2940d86c453da8b3f881d1fcfdba',
  '02bec0550728654d0321dbf04c5a74f458c0e6b2e3d6ec772e84950c1749487aaa009d53a3733c81375c2b5dfd4e7c51c14be84919d6e118198d35afd80965a52c',
] as const;

const DEMO_HOST = '127.0.0.1';

/** The warning of each node in a cluster with a demo key. */
export const DEMO_KEYS_NOTICE = 'demo keys, whose secrets are public: for testing on this machine only';

let keys: readonly NodeKeys[] | null = null;

/** The keys of the built-in demo cluster, by INDEX. The first call derives them, and takes some ms. */
export function demoKeys(): readonly NodeKeys[] {
  return (keys ??= TUTORIAL_SECRETS.map(keyPairFromSecret));
}

/** The built-in demo cluster: on this machine only, node i on `startPort` + i. */
export function demoMembers(startPort: number): Member[] {
  return DEMO_PUBLIC_KEYS.map((publicKey, index) => buildMember(DEMO_HOST, startPort + index, publicKey));
}

/** Whether a node's publicKey contains one of the demo keys, whose secrets are public. */
export function isDemoKey(publicKey: string): boolean {
  return DEMO_PUBLIC_KEYS.some((demo) => shareAKey(demo, publicKey));
}

/** Whether a cluster was founded by the members of the demo cluster. */
export function isDemoCluster(fingerprint: string): boolean {
  return fingerprint === clusterFingerprint(DEMO_PUBLIC_KEYS);
}
