import type { Version } from './samples';

/** Types that a released signature names, and the names that stand there today. */
export const RENAMED: ReadonlyMap<string, string> = new Map([
  ['DbFace', 'Db'],
  ['LmdbLogStore', 'DurableLogStore'],
  ['LmdbLogStoreOptions', 'DurableLogStoreOptions'],
]);

/** Released lines that are not held, and lines of today that ask for more. docs/upgrading.md tells users what to do. */
export const EXCEPTIONS: Readonly<Record<Version, readonly string[]>> = {
  '0.1.0': [
    // The same types, written in other words.
    'DbFace.getEntry',
    'DbFace.getState',
    // Programs of later releases need these types as they are.
    'TCPMokkaSettings.index',
    'TCPMokkaSettings.members',
    'LogStore.positionOfIndex',
    // A store of one's own has to do more.
    ...'archiveProblem beginAt fill floor identity indexOfLog lastOfKey place room seal setIdentity trimTo trimmable'
      .split(' ')
      .map((name) => `LogStore.${name}`),
    // The `index` of a stored entry has another meaning.
    'TCPMokka#.getCommittedLog',
    // Only the node's own parts called these.
    'LogApi#.committed',
    'LogApi#.followed',
    'LogApi#.refused',
    // Missing in 0.3.0.
    'LmdbLogStore#.positionOfIndex',
    'MemoryLogStore#.positionOfIndex',
    'LogApi#.flush',
    'TCPMokka#.confirmLeadership',
    'TCPMokka#.followerSpoke',
    'TCPMokka#.guard',
    'TCPMokka#.handOver',
    'TCPMokka#.heardAt',
    'TCPMokka#.leaderLost',
    'TCPMokka#.leaderSpoke',
    'TCPMokka#.missingMembers',
    'TCPMokka#.packetFrom',
  ],
  '0.2.0': [
    // Only the node's own parts called it.
    'LogApi#.proposeNext',
    // Missing in 0.3.0.
    'TCPMokka#.guard',
    'TCPMokka#.packetFrom',
  ],
  '0.3.0': [],
};
