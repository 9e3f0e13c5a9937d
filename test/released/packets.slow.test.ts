import { decodeElectionPacket, PacketType } from '../../src/mokka/messages/ElectionPacket';
import { commonVersion, decodeHello, encodeHello } from '../../src/transport/hello';
import { releasedModule } from './Release';

/**
 * The hello of a link and the packets of the election, as the last release sends them. They are never edited.
 */

const SENDER = `02${'a1'.repeat(64)}`;
const PEER = `03${'b2'.repeat(64)}`;
const INCARNATION = '8c895a6f10a1e269';
const SENT_AT = 1797630834405;
const PROOF = `1797630834394:02${'ab'.repeat(32)}:${'cd'.repeat(32)}`;
const FINGERPRINT = '14b301a5bb6ef7f6f5b45aa74f0174250eef5b6523a8f5112890679d6930d470';
const IDENTITY = '6d2fc91d3f11b0dedc3933b336f6bff2';

const REGISTER = {
  term: 7,
  version: 3,
  members: [
    { number: 0, address: `tcp://127.0.0.1:2000/${SENDER}`, role: 'voter' },
    { number: 1, address: `tcp://127.0.0.1:2001/${PEER}`, role: 'leaving' },
    { number: 3, address: `tcp://127.0.0.1:2003/02${'c3'.repeat(64)}`, role: 'learner', replaces: 1 },
  ],
  nextNumber: 4,
  electors: [SENDER, PEER],
};

/** Each packet's name and number, and the fields of its data that are its own. */
const PACKETS: readonly (readonly [name: keyof typeof PacketType, type: number, fields: string])[] = [
  ['HEARTBEAT', 10, '"round":9'],
  ['HEARTBEAT', 10, '"round":9,"pauseMs":100'],
  ['VOTE', 11, '"nonce":1797630834394'],
  ['VOTED', 12, `"nonce":1797630834394,"signature":"${'ef'.repeat(32)}"`],
  ['VOTED', 12, '"nonce":1797630834394,"signature":null'],
  ['PRE_VOTE', 20, '"round":9'],
  ['PRE_VOTED', 21, '"round":9,"agrees":true,"leader":null'],
  ['HEARD', 22, `"round":9,"incarnation":"${INCARNATION}","voter":true,"knowsPauses":true`],
  ['HELLO', 23, `"incarnation":"${INCARNATION}","round":9,"termAtLeast":7`],
  ['HELLO_ANSWER', 24, `"incarnation":"${INCARNATION}","round":9,"leader":"${PEER}"`],
  ['HANDOVER', 25, ''],
  ['MEMBERS', 26, `"register":${JSON.stringify(REGISTER)}`],
];

/** The part of a packet that describes its sender. */
const SENDER_STATE = '"lastTerm":6,"lastPosition":300,"votes":true,"writeMs":0,"version":"0.8.0"';

/** The fields that a sender adds in some states. */
const OPTIONAL_FIELDS = [
  '"level":1,"members":[7,3]',
  '"level":2,"keepsNoRuns":true',
  '"level":3,"loadsPairs":true,"keepsLogs":true,"trimsTo":41',
  '"disksFull":true',
  '"savesNoMembers":true,"keepsNoPairs":true',
  '"clockPauseMs":5000,"clockPauseId":17',
];

const released = {
  ...(releasedModule('mokka/messages/ElectionPacket') as {
    PacketType: typeof PacketType;
    decodeElectionPacket: typeof decodeElectionPacket;
  }),
  ...(releasedModule('transport/hello') as {
    encodeHello: typeof encodeHello;
    decodeHello: typeof decodeHello;
    commonVersion: typeof commonVersion;
  }),
};

describe.each([
  { release: 'today', code: { PacketType, decodeElectionPacket, encodeHello, decodeHello, commonVersion } },
  { release: 'the last release', code: released },
])('the code of $release', ({ code }) => {
  test.each(PACKETS)(
    'numbers %s as %i, and reads it whole in each state of its sender',
    (name, type, fields) => {
      expect(code.PacketType[name]).toBe(type);
      for (const optional of ['', ...OPTIONAL_FIELDS]) {
        const data = [fields, SENDER_STATE, optional].filter(Boolean).join();
        const text = `{"state":1,"type":${type},"term":7,"publicKey":"${SENDER}","data":{${data}},"proof":"${PROOF}","timestamp":${SENT_AT}}`;
        expect(code.decodeElectionPacket(Buffer.from(text), SENDER)).toEqual(JSON.parse(text));
      }
    },
  );

  // A node of 0.8.0 accepts the versions from 7 on at level 0, and only 11 at level 3.
  test.each([
    { lowestVersion: 7, identity: null, end: `0007 ${'00'.repeat(16)}` },
    { lowestVersion: 7, identity: IDENTITY, end: `0007 ${IDENTITY}` },
    { lowestVersion: 11, identity: IDENTITY, end: `000b ${IDENTITY}` },
  ])(
    'has the released bytes for a hello with the versions $lowestVersion to 11 and identity $identity, and agrees on 11',
    ({ end, ...fields }) => {
      const hello = { protocolVersion: 11, clusterSize: 3, fingerprint: FINGERPRINT, ...fields };
      const hex = `02 6d6f6b6b61 000b 03 ${FINGERPRINT} ${end}`.replaceAll(' ', '');
      expect(code.encodeHello(hello).toString('hex')).toBe(hex);
      expect(code.decodeHello([Buffer.from(hex, 'hex')])).toEqual(hello);
      expect(code.commonVersion({ ...hello, lowestVersion: 11 }, hello)).toBe(11);
    },
  );
});
