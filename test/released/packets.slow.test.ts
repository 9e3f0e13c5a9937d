import { createLogger } from 'bunyan';
import NodeStates from 'mokka/dist/consensus/constants/NodeStates';
import type * as Library from '../../src';
import type * as Packets from '../../src/mokka/messages/ElectionPacket';
import { PacketType } from '../../src/mokka/messages/ElectionPacket';
import type { MemberRegister } from '../../src/storage/MemberRegister';
import type * as Hellos from '../../src/transport/hello';
import { moduleIn, TODAY, unpackRelease, type Release } from './Release';
import { keysOf } from './samples';

/** The hello of a link and the packets of the election, as 0.3.0 sends them in protocol 8. They are never edited. */

const RELEASED = unpackRelease('0.3.0');
const [RELEASE_040, RELEASE_050] = [unpackRelease('0.4.0'), unpackRelease('0.5.0')];
const RELEASE_060 = unpackRelease('0.6.0');
const RELEASE_070 = unpackRelease('0.7.0');
const [SENDER, PEER] = [keysOf(0, '0.3.0'), keysOf(1, '0.3.0')];
const ADDRESS = `tcp://127.0.0.1:2000/${SENDER.publicKey}`;
const PEER_ADDRESS = `tcp://127.0.0.1:2001/${PEER.publicKey}`;
const INCARNATION = '8c895a6f10a1e269';
const SENT_AT = 1797630834405;
const PROOF = `1797630834394:02${'ab'.repeat(32)}:${'cd'.repeat(32)}`;
const FINGERPRINT = '14b301a5bb6ef7f6f5b45aa74f0174250eef5b6523a8f5112890679d6930d470';
const IDENTITY = '6d2fc91d3f11b0dedc3933b336f6bff2';

const REGISTER: MemberRegister = {
  term: 7,
  version: 3,
  members: [
    { number: 0, address: ADDRESS, role: 'voter' },
    { number: 1, address: PEER_ADDRESS, role: 'leaving' },
    {
      number: 3,
      address: `tcp://127.0.0.1:2003/${keysOf(3, '0.3.0').publicKey}`,
      role: 'learner',
      replaces: 1,
    },
  ],
  nextNumber: 4,
  electors: [SENDER.publicKey, PEER.publicKey],
};

/** Each packet's name and number, and the fields of its data that are its own. */
const PACKETS: readonly (readonly [name: keyof typeof PacketType, type: number, fields: string])[] = [
  ['HEARTBEAT', 10, '"round":9'],
  ['VOTE', 11, '"nonce":1797630834394'],
  ['VOTED', 12, `"nonce":1797630834394,"signature":"${'ef'.repeat(32)}"`],
  ['VOTED', 12, '"nonce":1797630834394,"signature":null'],
  ['PRE_VOTE', 20, '"round":9'],
  ['PRE_VOTED', 21, '"round":9,"agrees":true,"leader":null'],
  ['HEARD', 22, `"round":9,"incarnation":"${INCARNATION}","voter":true`],
  ['HELLO', 23, `"incarnation":"${INCARNATION}","round":9,"termAtLeast":7`],
  ['HELLO_ANSWER', 24, `"incarnation":"${INCARNATION}","round":9,"leader":"${PEER.publicKey}"`],
  ['HANDOVER', 25, ''],
  ['MEMBERS', 26, `"register":${JSON.stringify(REGISTER)}`],
];

/** With the fields that 0.5.0 added. */
const PACKETS_OF_050: typeof PACKETS = [
  ...PACKETS,
  ['HEARTBEAT', 10, '"round":9,"pauseMs":100'],
  ['HEARD', 22, `"round":9,"incarnation":"${INCARNATION}","voter":true,"knowsPauses":true`],
];

/** With the field that 0.6.0 added. */
const PACKETS_OF_060: typeof PACKETS = [...PACKETS_OF_050, ['HEARTBEAT', 10, '"round":9,"keepsNoRuns":true']];

/** With the fields that 0.7.0 added. */
const PACKETS_OF_070: typeof PACKETS = [
  ...PACKETS_OF_060,
  ['HEARTBEAT', 10, '"round":9,"loadsPairs":true,"keepsLogs":true'],
  ['HEARTBEAT', 10, '"round":9,"disksFull":true'],
];

function packetText(type: number, fields: string, level: number): string {
  const sender = '"lastTerm":0,"lastPosition":0,"votes":true,"writeMs":0,"version":"0.3.0"';
  const data = [fields, sender, level === 0 ? '' : '"level":1,"members":[7,3]'].filter(Boolean).join();
  return `{"state":1,"type":${type},"term":7,"publicKey":"${SENDER.publicKey}","data":{${data}},"proof":"${PROOF}","timestamp":${SENT_AT}}`;
}

/** What a leader of a release writes, with the time and the version of the samples. */
async function sentBy(release: Release, type: number, fields: string, level: number): Promise<string> {
  const { MemoryLogStore, TCPMokka } = moduleIn(release, 'index') as typeof Library;
  const store = new MemoryLogStore();
  store.setMembership('voter');
  store.saveHardState({ term: 7, votedFor: SENDER.publicKey });
  if (level > 0) {
    store.setLevel(level);
    store.setMemberRegister(REGISTER);
  }
  const text = await new Promise<string>((resolve) => {
    class Sender extends TCPMokka {
      send(): void {
        this.nodeApi.join(PEER_ADDRESS);
        this.setState(NodeStates.LEADER, 7, SENDER.publicKey, PROOF);
        this.node.send(PEER.publicKey, type, JSON.parse(`{${fields}}`) as object);
      }

      /** It only has the state of a leader, and sends nothing by itself. */
      protected override stateChanged(): void {}

      override write(_address: string, packet: Buffer): void {
        resolve(packet.toString());
      }
    }
    new Sender({
      address: ADDRESS,
      members: [ADDRESS, PEER_ADDRESS],
      privateKey: SENDER.votingKey,
      secretKey: SENDER.secretKey,
      heartbeat: 50,
      electionTimeout: 600_000,
      logger: createLogger({ name: 'sender', streams: [] }),
      store,
    }).send();
  });
  return text
    .replace(/"timestamp":\d+/, `"timestamp":${SENT_AT}`)
    .replace(/"version":"[^"]+"/, '"version":"0.3.0"');
}

function readBy(release: Release, text: string): Packets.ElectionPacket {
  const { decodeElectionPacket } = moduleIn(release, 'mokka/messages/ElectionPacket') as typeof Packets;
  return decodeElectionPacket(Buffer.from(text), SENDER.publicKey);
}

describe.each([0, 1])('at level %i', (level) => {
  test.each(PACKETS)('%s of 0.3.0 is read whole today, and today’s by 0.3.0', async (name, type, fields) => {
    const text = packetText(type, fields, level);
    const packet = JSON.parse(text) as object;
    expect(await sentBy(RELEASED, type, fields, level)).toBe(text);
    expect(readBy(TODAY, text)).toMatchObject(packet);
    // A packet may have more fields today: 0.3.0 skips them.
    expect(readBy(RELEASED, await sentBy(TODAY, PacketType[name], fields, level))).toEqual(packet);
  });
});

describe.each([
  ...[0, 1].map((level) => ({ release: RELEASE_040, packets: PACKETS, level })),
  ...[0, 1, 2].map((level) => ({ release: RELEASE_050, packets: PACKETS_OF_050, level })),
  ...[0, 1, 2, 3].map((level) => ({ release: RELEASE_060, packets: PACKETS_OF_060, level })),
  ...[0, 1, 2, 3].map((level) => ({ release: RELEASE_070, packets: PACKETS_OF_070, level })),
])('release $release.version at level $level', ({ release, packets, level }) => {
  test.each(packets)('its %s is read whole today, and it reads today’s', async (name, type, fields) => {
    const text = await sentBy(release, type, fields, level);
    const packet = JSON.parse(text) as object;
    expect(readBy(TODAY, text)).toMatchObject(packet);
    expect(readBy(release, await sentBy(TODAY, PacketType[name], fields, level))).toEqual(packet);
  });
});

test('the field trimsTo of 0.8.0 is read today, and 0.7.0 reads the rest of its heartbeat', async () => {
  const fields = '"round":9,"keepsLogs":true';
  const text = await sentBy(TODAY, PacketType.HEARTBEAT, `${fields},"trimsTo":41`, 3);
  expect(readBy(TODAY, text)).toMatchObject({ data: { keepsLogs: true, trimsTo: 41 } });
  expect(readBy(RELEASE_070, text)).toEqual(JSON.parse(await sentBy(RELEASE_070, 10, fields, 3)));
});

describe.each([RELEASED, RELEASE_040, RELEASE_050, RELEASE_060, RELEASE_070, TODAY])(
  'the hello of $version',
  (release) => {
    test.each([
      { lowestVersion: 7, identity: null, end: `0007 ${'00'.repeat(16)}` },
      { lowestVersion: 7, identity: IDENTITY, end: `0007 ${IDENTITY}` },
      { lowestVersion: 8, identity: IDENTITY, end: `0008 ${IDENTITY}` },
    ])(
      'for versions $lowestVersion to 8 with identity $identity has the released bytes',
      ({ end, ...fields }) => {
        const { decodeHello, encodeHello } = moduleIn(release, 'transport/hello') as typeof Hellos;
        const hello = { protocolVersion: 8, clusterSize: 3, fingerprint: FINGERPRINT, ...fields };
        const hex = `02 6d6f6b6b61 0008 03 ${FINGERPRINT} ${end}`.replaceAll(' ', '');
        expect(encodeHello(hello).toString('hex')).toBe(hex);
        expect(decodeHello([Buffer.from(hex, 'hex')])).toEqual(hello);
      },
    );
  },
);
