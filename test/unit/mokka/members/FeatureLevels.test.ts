import { HIDDEN_RECORDS, PAIRS, storeLevel, TRANSACTIONS } from '../../../../src/mokka/members/ClusterLevel';
import { FeatureLevels } from '../../../../src/mokka/members/FeatureLevels';

const FIT = { pairs: {}, keepsRuns: true };
const NO_RUNS = { pairs: {} };
const NO_PAIRS = { keepsRuns: true };

/** Node 0 asks. `versions`: of its links to the nodes 1 and 2. */
function levelsOf(versions: (number | null)[], stores: object[] = [], level = 0) {
  return new FeatureLevels({
    self: '0',
    store: stores[0] ?? FIT,
    level: { level, use: () => undefined },
    members: { peers: ['1', '2'] },
    joined: { numberOf: Number },
    reports: { storeLevelOf: (peer) => storeLevel(stores[Number(peer)] ?? FIT) },
    protocolVersionOf: (peer) => versions[Number(peer) - 1] ?? null,
  });
}

function obstacle(feature: typeof PAIRS, ...cluster: Parameters<typeof levelsOf>) {
  return levelsOf(...cluster).obstacleTo(feature)?.message;
}

test('the first put or transaction is refused with the number of a member that runs an earlier release', () => {
  expect(obstacle(PAIRS, [10, 9])).toMatch(/^node 2 cannot keep pairs.*upgrade to release 0.5.0/);
  expect(obstacle(TRANSACTIONS, [10, 11], [], 2)).toMatch(/^node 1 cannot keep transactions.*0.6.0/);
});

test('the first put or transaction is refused with the numbers of the members whose stores cannot keep it', () => {
  const stores = [NO_PAIRS, NO_PAIRS, NO_RUNS];
  expect(obstacle(PAIRS, [11, 11], stores)).toMatch(/^node 0 and node 1 cannot keep pairs.*own LogStore/);
  expect(obstacle(TRANSACTIONS, [11, 11], stores)).toMatch(/^node 0 and node 1 and node 2 .*keepsRuns/);
});

test('a member that is down refuses no put, and none does once the cluster has pairs', () => {
  expect(obstacle(PAIRS, [10, null], [FIT, FIT, NO_PAIRS])).toBeUndefined();
  expect(obstacle(PAIRS, [10, 9], [FIT, NO_PAIRS], 2)).toBeUndefined();
});

test.each([
  [[12, 12], 3, true],
  [[12, 11], 3, false],
  [[12, null], 3, false],
  [[12, null], 4, true],
])(
  'with links of the versions %j at level %i, hidden records are open to all: %s',
  (versions, level, isOpen) => {
    expect(levelsOf(versions, [], level).isOpenToAll(HIDDEN_RECORDS)).toBe(isOpen);
  },
);
