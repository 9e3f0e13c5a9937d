import { PairLevel } from '../../../../src/mokka/pairs/PairLevel';

/** Node 0 asks. `versions`: of its links to the nodes 1 and 2. */
function obstacle(versions: (number | null)[], unfit: string[] = [], level = 0) {
  return new PairLevel({
    self: '0',
    store: { pairs: unfit.includes('0') ? undefined : {} },
    level: { level, use: () => undefined },
    members: { peers: ['1', '2'] },
    joined: { numberOf: Number },
    reports: { keepsNoPairs: (peer) => unfit.includes(peer) },
    protocolVersionOf: (peer) => versions[Number(peer) - 1] ?? null,
  }).obstacle?.message;
}

test('the first put is refused with the number of a member that runs an earlier release', () => {
  expect(obstacle([10, 9])).toMatch(/^node 2 cannot keep pairs.*upgrade/);
});

test('the first put is refused with the numbers of the members whose stores cannot keep pairs', () => {
  expect(obstacle([10, 10], ['0', '1'])).toMatch(/^node 0 and node 1 cannot keep pairs.*own LogStore/);
});

test('a member that is down refuses no put, and none does once the cluster has pairs', () => {
  expect([obstacle([10, null], ['2']), obstacle([10, 9], ['1'], 2)]).toEqual([undefined, undefined]);
});
