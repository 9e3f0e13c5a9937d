import { encodePayload } from '../../../../src/entry/payload';
import { MEMBER_REPORT_MS } from '../../../../src/limits/reads';
import { CHANGING_MEMBERS } from '../../../../src/mokka/members/ClusterLevel';
import { packageVersion } from '../../../../src/system/packageVersion';
import { buildLog, empty, logs } from '../../../support/storage/logFixture';
import { LoneNode } from '../LoneNode';
import { votersOf } from '../replication/votersOf';

let node: LoneNode;

beforeEach(() => (node = new LoneNode(3)));
afterEach(async () => {
  jest.restoreAllMocks();
  await node.disconnect();
});

test('a leader that a member spoke of is no cause any more once that member is not reachable', () => {
  for (const peer of node.memberAddresses.slice(1)) node.nodeApi.join(peer);
  const [speaker = '', leader = ''] = node.nodes.keys();
  node['memberReports'].follows(speaker, leader, performance.now());
  jest.spyOn(node['store'], 'membership', 'get').mockReturnValue('voter');
  const linked = jest.spyOn(node, 'linkState');
  linked.mockImplementation((peer?: string) => ({ connected: peer === speaker }));
  expect(node['view'].info().problem).toMatch(
    /^Node 2 is the leader, as node 1 reports, but this node has no link to it/,
  );
  linked.mockReturnValue({ connected: false });
  expect(node['view'].info().problem).toMatch(/^1 of 3 members are reachable and 2 are needed/);
});

test('members that cannot vote have lost their data only if this node has a log: otherwise the cluster is forming', () => {
  for (const peer of node.memberAddresses.slice(1)) node.nodeApi.join(peer);
  for (const peer of node.nodes.keys()) node['memberReports'].vote(peer, false, performance.now());
  jest.spyOn(node, 'linkState').mockReturnValue({ connected: true });
  node['store'].setMembership('voter');
  expect(node['view'].info().problem).toMatch(/^No leader is elected yet/);
  node['store'].append(buildLog([empty(1)]), 1);
  expect(node['view'].info().problem).toMatch(/^2 of 3 members lost their data/);
});

test('info has the floor: 0 for a whole log, and the floor’s fields if the last log is trimmed', () => {
  const entries = buildLog([empty(1), ...logs(3, 2), empty(3)]);
  const [, , , floor] = entries;
  if (floor === undefined) throw new Error('no fourth entry');
  const store = node['store'];
  store.setMembership('voter');
  store.append(entries, 5);
  const { hash, ...whole } = node['view'].info();
  expect(whole.floor).toBe(0);
  store.trimTo(floor);
  expect(node['view'].info()).toMatchObject({ index: 3, floor: 3, hash, term: 2, createdAt: 0 });
});

test('info and status have the version of each member, also of one that is down; null: it was never heard', () => {
  for (const peer of node.memberAddresses.slice(1)) node.nodeApi.join(peer);
  const [heard = ''] = node.nodes.keys();
  const state = { lastTerm: 0, lastPosition: 0, votes: true, writeMs: 0 };
  node['memberReports'].program(heard, { ...state, version: '0.9.1' });
  const own = packageVersion();
  expect(node['view'].status(null)).toMatchObject([
    { node: 0, reachable: true, version: own },
    { node: 1, reachable: false, version: '0.9.1' },
    { node: 2, reachable: false, version: null },
  ]);
  expect(node['view'].info()).toMatchObject({
    version: own,
    peers: [
      { node: 1, version: '0.9.1' },
      { node: 2, version: null },
    ],
  });
});

test('info names a node that lacks many entries, though it has acknowledged none of them', () => {
  const log = node['replicatedLog'];
  for (const peer of node.memberAddresses.slice(1)) node.nodeApi.join(peer);
  node['store'].setMembership('voter');
  const [leader = ''] = node.nodes.keys();
  jest.spyOn(node, 'linkState').mockReturnValue({ connected: true });
  jest.spyOn(node['node'], 'leader', 'get').mockReturnValue(leader);
  log.leaderCommitted(9999);
  expect(node['view'].info().problem).toBeNull();
  log.leaderCommitted(10_000);
  expect(node['view'].info().problem).toMatch(/^This node is catching up: it lacks 10000 entries/);
});

test('info has the level that this node has saved: 0 until a feature needs one', () => {
  const store = node['store'];
  store.setMembership('voter');
  expect(node['view'].info().level).toBe(0);
  store.setLevel?.(CHANGING_MEMBERS.level);
  expect(node['view'].info().level).toBe(1);
});

test('info calls voters silent only after a while without a leader, and only until they are heard', () => {
  for (const peer of node.memberAddresses.slice(1)) node.nodeApi.join(peer);
  node['store'].setMembership('voter');
  jest.spyOn(node, 'linkState').mockReturnValue({ connected: true });
  let now = performance.now() + 2 * MEMBER_REPORT_MS;
  jest.spyOn(performance, 'now').mockImplementation(() => now);
  node['view'].leaderChanged();
  expect(node['view'].info().problem).toMatch(/^No leader is elected yet/);
  now += MEMBER_REPORT_MS + 1;
  expect(node['view'].info().problem).toContain('no answer comes');
  for (const peer of node.nodes.keys()) node['memberReports'].vote(peer, true, now);
  expect(node['view'].info().problem).toMatch(/^No leader is elected yet/);
});

test.each([
  [false, true],
  [true, false],
])(
  'a node listens elsewhere, and a member reaches it: %s. So info names that address: %s',
  (reachesThis, isNamed) => {
    for (const peer of node.memberAddresses.slice(1)) node.nodeApi.join(peer);
    node['listensElsewhere'] = () => '127.0.0.1:2';
    const link = { connected: true, reachesThis };
    jest.spyOn(node, 'linkState').mockReturnValue(link);
    expect(node['view'].info().problem?.includes('listens on 127.0.0.1:2')).toBe(isNamed);
  },
);

test('info has the last log while that log and a copy after it are not written yet', async () => {
  await node.disconnect();
  node = new LoneNode(1);
  const log = node['replicatedLog'];
  node['store'].setMembership('voter');
  log.lead(1, votersOf([]));
  log.flush(0);
  const id = { session: '00000000000000aa', nonce: 1 };
  log.propose(
    { id, since: null, condition: null, payload: encodePayload({ id, key: 'k', value: 'v' }) },
    null,
  );
  const { hash, createdAt } = node['view'].info();
  log.localLog.stageCopy(1, 0, [
    { key: Buffer.from('k'), value: Buffer.from('v'), logNumber: 1, createdAt, ttlMs: null },
  ]);
  expect(node['view'].info()).toMatchObject({ index: 1, hash, createdAt });
});

test('info names pairs that are near their limit, and pairs that fill the store', () => {
  for (const peer of node.memberAddresses.slice(1)) node.nodeApi.join(peer);
  node['store'].setMembership('voter');
  jest.spyOn(node['node'], 'leader', 'get').mockReturnValue([...node.nodes.keys()][0] ?? '');
  node['replicatedLog'].pairs.index.set('key', { entryIndex: 1, logNumber: 1, bytes: 250 * 2 ** 20 });
  expect(node['view'].info().problem).toMatch(/^The pairs use 97 % of their limit/);
  jest.spyOn(node['store'], 'room', 'get').mockReturnValue('full');
  expect(node['view'].info().problem).toContain('Pairs hold 250 MiB, which no trim frees');
});
