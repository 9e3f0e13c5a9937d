import { LOG_LIMITS } from '../../../../src/mokka/context';
import {
  describeClocks,
  describePairLimits,
  describeProblem,
  describeRoom,
  FILE_OLDER,
} from '../../../../src/mokka/status/problem';
import { CALM as calm } from './calmStanding';

const REFUSED = 'cluster size 5 there, 3 here: give all nodes the same configuration';
const unreachable = [
  { name: 'node 1', reason: REFUSED, forMs: 2400 },
  { name: 'node 2', reason: undefined, forMs: 100 },
];

test('with a leader there is no problem', () => {
  expect(describeProblem({ ...calm, hasLeader: true, unreachable })).toBeNull();
});

test('two histories are reported even with a leader, with advice', () => {
  const foreign = { ...calm, hasLeader: true, foreign: ['node 2'] };
  expect(describeProblem(foreign)).toMatch(
    /^node 2 and this node hold the data of two clusters .* they get the log/,
  );
  const diverged = { ...calm, hasLeader: true, diverged: { names: ['node 0'], from: 51 } };
  expect(describeProblem(diverged)).toMatch(
    /^node 0 and this node have committed different logs, from log 51 on\. /,
  );
});

test('without a quorum the problem names the unreachable members, since when and why', () => {
  expect(describeProblem({ ...calm, unreachable })).toBe(
    `1 of 3 members are reachable and 2 are needed; not reachable: node 1 (for 2 s: ${REFUSED}), ` +
      'node 2 (for 0 s). Start them, or fix the connection.',
  );
});

test('a forming cluster says who is missing, and why where that is known', () => {
  const missing = ['node 1', 'node 2', 'node 3'];
  expect(describeProblem({ ...calm, membership: 'none', missing, unreachable })).toBe(
    'A new cluster forms when all its members have met; still missing: ' +
      `node 1 (for 2 s: ${REFUSED}), node 2 (for 0 s), node 3. If this persists, start them, or fix the connection.`,
  );
  const longer = unreachable.map((peer) => ({ ...peer, forMs: 12_000 }));
  expect(describeProblem({ ...calm, membership: 'none', missing, unreachable: longer })).toMatch(
    /, node 3\. Start them, or fix the connection\. If they were removed, this cluster\.json is old: copy the current one/,
  );
});

test('with a quorum but no leader the problem explains an election that lasts', () => {
  expect(describeProblem(calm)).toMatch(/^No leader is elected yet/);
  expect(describeProblem({ ...calm, membership: 'rejoining' })).toMatch(/^This node lost its data/);
});

const cut = { name: 'node 2', reason: 'it does not answer', forMs: 12_000 };
const leaderOfOthers = { name: 'node 2', heardBy: 'node 1' };

test('a node that is cut off from the leader alone says so, whichever way it is cut', () => {
  expect(describeProblem({ ...calm, leaderOfOthers, unreachable: [cut] })).toBe(
    'Node 2 is the leader, as node 1 reports, but this node has no link to it: node 2 (for 12 s: it does not answer). ' +
      'Fix the connection between the two. The other nodes accept adds.',
  );
  const unheard = describeProblem({ ...calm, leaderOfOthers: { name: 'node 2', heardBy: 'node 2' } });
  expect(unheard).toMatch(
    /^Node 2 is the leader, as it reports\. .* cannot reach this node at tcp:\/\/10\.0\.0\.1:2000/,
  );
});

test('a minority of five reports the leader that others hear, and not the members that are away', () => {
  const away = [cut, { ...cut, name: 'node 3' }, { ...cut, name: 'node 4' }];
  const standing = { ...calm, size: 5, quorum: 3, unreachable: away, leaderOfOthers };
  expect(describeProblem(standing)).toMatch(/^Node 2 is the leader/);
});

test('a node that nobody reaches at its address says so', () => {
  const sentence = describeProblem({ ...calm, unreachable: [cut], notReaching: ['node 1'] });
  expect(sentence).toMatch(/^Node 1 can be reached from here, but cannot reach this node/);
  expect(describeProblem({ ...calm, notReaching: ['node 1', 'node 2'] })).toMatch(
    /^Node 1, node 2 can be reached from here, but cannot reach this node at tcp:\/\/10\.0\.0\.1:2000/,
  );
  expect(describeProblem({ ...calm, notReaching: ['node 1'] })).toMatch(/^No leader is elected yet/);
});

test('the loss of a majority’s data is reported on all members', () => {
  const sentence = describeProblem({ ...calm, lost: ['node 1', 'node 2'] });
  expect(sentence).toMatch(/^2 of 3 members lost their data \(node 1, node 2\)/);
  const own = describeProblem({ ...calm, membership: 'rejoining', lost: ['this node', 'node 2'] });
  expect(own).toMatch(/^2 of 3 members lost their data \(this node, node 2\)/);
});

test('one member without data and one that is away are reported as too few voters', () => {
  expect(describeProblem({ ...calm, lost: ['node 1'], unreachable: [cut] })).toMatch(
    /^1 of 3 members can vote and 2 are needed: node 1 lost the data .* node 2 \(for 12 s/,
  );
  expect(describeProblem({ ...calm, membership: 'rejoining', lost: ['this node'] })).toMatch(
    /^This node lost its data/,
  );
});

test('a disk that holds up the election is named with its time and the settings', () => {
  const slowDisk = { whose: 'the disk of node 1', writeMs: 412, heartbeat: 50, electionTimeout: 200 };
  expect(describeProblem({ ...calm, slowDisk })).toBe(
    'No leader is elected yet; elections are slow, because the disk of node 1 takes 412 ms for a write, ' +
      'with electionTimeout 200 ms and heartbeat 50 ms. If this persists, use a faster disk, or raise both settings.',
  );
});

describe('the room on disks', () => {
  const roomy = {
    place: '/data/node-0',
    isFull: false,
    fill: 0.79,
    fullFollowers: [],
    refusesAdds: false,
    shortage: null,
    pairs: { count: 0, bytes: 0 },
    floor: 0,
    firstFileEnd: () => 20,
    firstKept: () => Infinity,
    fileBytes: () => 0,
  };

  test('is no problem up to 80 %, and is reported from there on', () => {
    expect(describeRoom(roomy)).toBeNull();
    expect(describeRoom({ ...roomy, fill: 0.8 })).toMatch(
      /^\/data\/node-0 uses 80 % of its allowed disk space\. Trim the log/,
    );
  });

  test('names the disks that are full, and whether adds are refused', () => {
    expect(describeRoom({ ...roomy, isFull: true, fill: 1 })).toMatch(
      /^No space for more logs on this node \(\/data\/node-0\): adds fail unless a quorum of the nodes has space; reads, elections and trims still work\./,
    );
    expect(describeRoom({ ...roomy, fullFollowers: ['node 1', 'node 2'], refusesAdds: true })).toMatch(
      /^No space for more logs on node 1, node 2: nothing can be added;/,
    );
  });

  const FREES_FROM_20 = 'A trim frees a file on this node only if its index is at least 20.';

  test.each([
    [1, `no trim is safe: see mokka-cluster consumers. ${FREES_FROM_20}`],
    [20, `is 19: see mokka-cluster consumers. ${FREES_FROM_20}`],
    [21, 'is 20: see mokka-cluster consumers.'],
  ])('with a consumer at log %d, and a file up to log 20, ends with "%s"', (needed, ending) => {
    expect(describeRoom({ ...roomy, isFull: true, firstKept: () => needed })?.slice(-ending.length)).toBe(
      ending,
    );
  });

  test('names no safe trim if a consumer needs the first log after the floor', () => {
    expect(describeRoom({ ...roomy, isFull: true, floor: 10, firstKept: () => 11 })).toMatch(
      /needs log 11, so no trim is safe: see mokka-cluster consumers\./,
    );
  });

  test('says that a trim has passed a consumer, and names no file that is trimmed already', () => {
    const passed = { ...roomy, isFull: true, firstKept: () => 10 };
    expect(describeRoom({ ...passed, floor: 10 })).toMatch(/log 10, which is trimmed.* at least 20\.$/);
    expect(describeRoom({ ...passed, floor: 20 })).toMatch(/log 10, which is trimmed.* consumers\.$/);
  });

  test('does not say that trims work if their copies do not fit', () => {
    expect(describeRoom({ ...roomy, isFull: true, shortage: { missingBytes: 700, firstKey: 'a' } })).toMatch(
      /; reads and elections still work\. A trim must copy pairs, and needs 2100 more bytes .* with "a"\.$/,
    );
  });

  test.each([
    [20, 80, true],
    [20, 81, false],
    [0.5, 0, false],
  ])('with %d MiB of pairs in %d MiB of files, names the pairs: %s', (pairs, files, isNamed) => {
    const sizes = { pairs: { count: 1, bytes: pairs * 2 ** 20 }, fileBytes: () => files * 2 ** 20 };
    for (const state of [{ fill: 0.8 }, { isFull: true }])
      expect(describeRoom({ ...roomy, ...sizes, ...state })?.includes('Pairs hold 20 MiB')).toBe(isNamed);
  });
});

test.each([
  [838_860, 204 * 2 ** 20, /^none/],
  [1_048_576, 2 ** 24, /^The pairs use 100 % of their limit: 1048576 of 1048576 pairs, with 16 of 256 MiB/],
  [300, 205 * 2 ** 20, /^The pairs use 80 % of their limit: 300 of 1048576 pairs, with 205 of 256 MiB/],
])('%i pairs with %i bytes are a problem from four fifths of a limit on', (count, bytes, text) => {
  expect(describePairLimits({ count, bytes }, LOG_LIMITS) ?? 'none').toMatch(text);
});

test.each([
  [['a'], 60 * 86_400_000, /^The clock of node a is 60 days ahead of the others’: correct it/],
  [['a'], -5_400_000, /^The clock of node a is 90 minutes behind the others’/],
  [['a', 'b'], 7_200_000, /^The clocks of node a and node b are 2 hours apart: correct the wrong one/],
])('a clock that is wrong is named: %j by %d ms', (members, ms, text) => {
  expect(describeClocks({ members, ms }, (member) => `node ${member}`)).toMatch(text);
});

test('a removed node says so before anything else', () => {
  const foreign = { ...calm, isRemoved: true, foreign: ['node 2'] };
  expect(describeProblem(foreign)).toMatch(/^This node was removed from the cluster/);
});

test('an older cluster.json is read again only at a start, so the warning ends with that', () => {
  expect(FILE_OLDER).toMatch(/members --write FILE, then restart this node\.$/);
});

test('a store that cannot save changed members is named, although there is a leader', () => {
  expect(describeProblem({ ...calm, hasLeader: true, lacksRegister: true })).toMatch(
    /store cannot save them/,
  );
});

test('a member that a stranger calls reports a missed change only while a peer is not reachable', () => {
  const called = { ...calm, isCalledByStranger: true };
  expect(describeProblem({ ...called, unreachable })).toMatch(/^The members may have changed/);
  expect(describeProblem(called)).toBe(describeProblem(calm));
});

test('an empty node that listens says so, unless a founder is not reachable', () => {
  const listening = {
    ...calm,
    membership: 'none',
    isListening: true,
    missing: ['node 1', 'node 2'],
  } as const;
  expect(describeProblem(listening)).toMatch(/It listens for an existing cluster/);
  expect(describeProblem({ ...listening, unreachable })).toMatch(/still missing: node 1/);
});

test('an empty node that its peers refuse reports that it may have been removed', () => {
  const refused = { ...calm, membership: 'none', missing: ['node 1'], refusing: ['node 1'] } as const;
  expect(describeProblem(refused)).toMatch(/by node 1\. It may have been removed/);
});

test('a silent member is named only if no majority is left without it', () => {
  const silent = { ...calm, silent: ['node 0'] };
  expect(describeProblem(silent)).toMatch(/^No leader is elected yet/);
  expect(describeProblem({ ...silent, lost: ['node 2'] })).toMatch(/node 0 can be reached.*backup --all/);
  expect(describeProblem({ ...silent, unreachable: unreachable.slice(1) })).toContain('Start node 2');
});
