import { clusterNameOf } from '../../../src/config/members/clusterFingerprint';
import { CHANGING_MEMBERS } from '../../../src/mokka/members/ClusterLevel';
import { ANSWER_PACKETS_MAX } from '../../../src/limits/connections';
import type { TCPMokka } from '../../../src/TCPMokka';
import { encodeRequest } from '../../../src/transport/frames';
import { helloOf, PROTOCOL_VERSION, PROTOCOL_VERSION_LOWEST, type Hello } from '../../../src/transport/hello';
import { makeNodeCertificate } from '../../../src/transport/tls/NodeCertificate';
import { ImpostorListener } from '../../fuzz/ImpostorListener';
import { MemberConnection } from '../../fuzz/MemberConnection';
import { makeMembers, startMember, until, untilLinked, type TestLog } from '../../support/embedded/members';

jest.mock('../../../src/mokka/ReplicatedMokka', () =>
  jest.requireActual<object>('../../support/embedded/FakeReplicatedMokka'),
);
// This release has one protocol version. These tests need the two that the next one will have.
jest.mock('../../../src/transport/hello', () => ({
  ...jest.requireActual<object>('../../../src/transport/hello'),
  PROTOCOL_VERSION_LOWEST: 7,
}));
jest.mock('../../../src/mokka/MokkaNode', () => ({ warmUpVoting: () => () => undefined }));

let node: TCPMokka;
let earlier: ImpostorListener | null = null;
let later: MemberConnection | null = null;

afterEach(async () => {
  await later?.end(Buffer.alloc(0));
  await Promise.all([node.disconnect(), earlier?.close()]);
  earlier = later = null;
});

/**
 * A node whose peer was restarted with another release: the node has its link to the earlier process, and the
 * later process can connect to the node.
 */
async function startWithPeer(
  before: number,
  answering: (packets: readonly Buffer[]) => Buffer[] = () => [],
): Promise<{
  publicKey: string;
  address: string;
  connectLater: (version: number, onPacket?: (packet: Buffer) => void) => Promise<void>;
}> {
  const members = await makeMembers(2);
  const [self, peer] = members;
  if (self === undefined || peer === undefined) throw new Error('two members');
  const { publicKey, secretKey } = peer.keys;
  const { secureContext } = makeNodeCertificate(secretKey);
  const keys = members.map((member) => member.keys.publicKey);
  const hello = (version: number): Hello => ({
    ...helloOf(clusterNameOf(keys), null),
    protocolVersion: version,
    lowestVersion: version,
  });
  earlier = await ImpostorListener.listen(
    peer.port,
    secureContext,
    hello(before),
    () => self.keys.publicKey,
    (_, packets) => answering(packets),
  );
  node = startMember(self, members);
  return {
    publicKey,
    address: `tcp://127.0.0.1:${peer.port}`,
    connectLater: async (version, onPacket = () => undefined) => {
      later = await MemberConnection.open(self.port, secureContext, hello(version), onPacket);
      await until('the node knows the connection', () => node.linkState(publicKey).reachesThis === true);
    },
  };
}

test.each([
  [PROTOCOL_VERSION, PROTOCOL_VERSION_LOWEST],
  [PROTOCOL_VERSION_LOWEST, PROTOCOL_VERSION],
])(
  'a peer restarted from version %i to %i: each packet has the version of its connection',
  async (before, after) => {
    const toEarlier: string[] = [];
    const toLater: string[] = [];
    const { publicKey, address, connectLater } = await startWithPeer(before, (packets) => {
      toEarlier.push(...packets.map(String));
      return [Buffer.from('from the earlier')];
    });
    const versions: unknown[] = [];
    const versionToPeer = (): number | null => node['protocolVersionOf'](publicKey);
    node.on('data', (packet: Buffer) => {
      versions.push([packet.toString(), node['receivedVersion'], versionToPeer()]);
      if (packet.toString() !== 'from the later') return;
      for (let n = 0; n <= ANSWER_PACKETS_MAX; n++) node.write(address, Buffer.from(`answer ${n}`));
    });
    await until('the node is linked to the earlier process', () => node.linkState(publicKey).connected);

    await connectLater(after, (packet) => toLater.push(packet.toString()));
    await later?.send(encodeRequest(Buffer.from('from the later'), '1'), 1);
    expect(versions).toEqual([['from the later', after, after]]);
    expect(toLater).toHaveLength(ANSWER_PACKETS_MAX);

    expect(versionToPeer()).toBe(before);
    node.write(address, Buffer.from('to the earlier'));
    await until('the earlier process has answered', () => versions.length > 1);
    expect(versions[1]).toEqual(['from the earlier', before, before]);
    // The packet that did not fit into the answer was of the later process's version.
    expect(toEarlier).toEqual(['to the earlier']);
  },
);

/** A version that no link can have, so the node has no link to the earlier process. */
const UNKNOWN_VERSION = 3;

test.each([
  [PROTOCOL_VERSION_LOWEST, PROTOCOL_VERSION_LOWEST],
  [PROTOCOL_VERSION_LOWEST, PROTOCOL_VERSION],
  [PROTOCOL_VERSION, PROTOCOL_VERSION_LOWEST],
  [PROTOCOL_VERSION, PROTOCOL_VERSION],
  [UNKNOWN_VERSION, PROTOCOL_VERSION_LOWEST],
])(
  'a higher level closes connections that are too old, with a link of version %i and a connection of version %i',
  async (linked, connected) => {
    const { publicKey, connectLater } = await startWithPeer(linked);
    const reason = (): string => node.linkState(publicKey).reason ?? '';
    const isRefused = (): boolean => reason().includes('protocol version');
    await until('the link is up or refused', () => node.linkState(publicKey).connected || isRefused());
    await connectLater(connected);
    node['store'].setMembership('voter');
    node['store'].setLevel?.(CHANGING_MEMBERS.level);
    node['levelRaised']();
    expect(node.linkState(publicKey)).toMatchObject({
      connected: linked === PROTOCOL_VERSION,
      reachesThis: connected === PROTOCOL_VERSION,
    });
    if (linked !== PROTOCOL_VERSION) await until('the next connection is refused', isRefused);
  },
);

test('a node that learns its identity after a higher level keeps its links', async () => {
  const members = await makeMembers(2);
  const [self, peer] = members;
  if (self === undefined || peer === undefined) throw new Error('two members');
  const log: TestLog = { errors: [] };
  node = startMember(self, members);
  const other = startMember(peer, members, log);
  try {
    await untilLinked(node, other);
    const packets: string[] = [];
    for (const end of [node, other]) end.on('data', (packet: Buffer) => packets.push(packet.toString()));
    node['store'].setMembership('voter');
    node['store'].setLevel?.(CHANGING_MEMBERS.level);
    node['store'].setIdentity('1d'.repeat(16));
    node['identityLearned']();
    // These arrive after the hello with the identity, unless it has closed the connections.
    node.write(other.address, Buffer.from('to the other'));
    await until('the packet has come', () => packets.length === 1);
    other.write(node.address, Buffer.from('back'));
    await until('the answer has come', () => packets.length === 2);
    expect(log.errors).toEqual([]);
  } finally {
    await other.disconnect();
  }
});

test("the fuzzer's peers ignore the second hello of a node that learns its identity", async () => {
  const requests: string[] = [];
  const { publicKey, address, connectLater } = await startWithPeer(PROTOCOL_VERSION, (packets) => {
    requests.push(...packets.map(String));
    return [];
  });
  await until('the node is linked', () => node.linkState(publicKey).connected);
  await connectLater(PROTOCOL_VERSION);
  node['store'].setMembership('voter');
  node['store'].setIdentity('1d'.repeat(16));
  node['identityLearned']();

  const reaction = await later?.send(encodeRequest(Buffer.from('to the node'), '1'), 1);
  expect(reaction).toEqual({ answered: 1, closed: false });
  node.write(address, Buffer.from('from the node'));
  await until('the request has come', () => requests.length > 0);
  expect(requests).toEqual(['from the node']);
});
