import { buildEntry } from '../../src/entry/Entry';
import { encodePayload } from '../../src/entry/payload';
import { GENESIS_HASH } from '../../src/entry/LogPoint';
import { Receipts } from '../../src/entry/Receipts';
import type { LogMessage } from '../../src/mokka/messages/LogMessage';
import { decodeLogMessage, encodeLogMessage } from '../../src/mokka/messages/codec';
import { releasedModule } from './Release';
import { readJson } from './samples';

/**
 * The bytes of every message between nodes in protocol 11, which the last release speaks. They are never
 * edited.
 */

const VERSION = 11;

const SESSION = '8c895a6f10a1e269';
const HASH = Buffer.from('ab'.repeat(32), 'hex');
/** Takes more than 32 bits. */
const LARGE = 2 ** 40;
const NONCE = 1797630834394;
const ADDRESS = `tcp://10.0.0.1:2000/${'ab'.repeat(65)}`;
const CREATED_AT = 1797630834405;

const payload = encodePayload({ id: { session: SESSION, nonce: NONCE }, key: 'key', value: 'value' });
const entry = buildEntry({ index: 301, term: 7, logNumber: 300, createdAt: CREATED_AT }, payload, null);
const first = buildEntry({ index: 1, term: 1, logNumber: 1, createdAt: CREATED_AT }, payload, null);

/** Messages of one type, each with its bytes in hex. */
type Samples<Type> = readonly (readonly [message: LogMessage & { readonly type: Type }, hex: string])[];

/** 0.8.0 lacks the types `call`, `called` and `erase`, and gets none. */
const SAMPLES: {
  readonly [Type in Exclude<LogMessage['type'], 'call' | 'called' | 'erase'>]: Samples<Type>;
} = {
  append: [
    [
      {
        type: 'append',
        term: 7,
        epoch: 2,
        previousIndex: 300,
        previousTerm: 6,
        previousHash: HASH,
        floorLogNumber: null,
        commitIndex: 299,
        entries: [entry],
      },
      `99 01 07 02 cd012c 06 c420 ${'ab'.repeat(32)} c0 cd012b c45b
          00000057 01 00000000012d 000000000007 00000000012c 01a28b25b6e5 8c895a6f10a1e269 427a28b25b6da000
          0003 00000005 6b6579 76616c7565 e74a9554bebc505520dd86e2c1b1e756aa8b643bf12f2b879486f0583cf13ad3`,
    ],
    [
      {
        type: 'append',
        term: 7,
        epoch: 2,
        previousIndex: LARGE,
        previousTerm: 6,
        previousHash: HASH,
        floorLogNumber: 65536,
        commitIndex: LARGE,
        entries: [],
      },
      `99 01 07 02 cb4270000000000000 06 c420 ${'ab'.repeat(32)} ce00010000 cb4270000000000000 c400`,
    ],
  ],
  appended: [
    [
      {
        type: 'appended',
        term: 7,
        incarnation: SESSION,
        epoch: 2,
        success: true,
        matchIndex: 301,
        divergedAt: null,
        commitIndex: 300,
        voter: true,
        room: 'some',
      },
      '9a 02 07 b038633839356136663130613165323639 02 c3 cd012d c0 cd012c c3 a4736f6d65',
    ],
    [
      {
        type: 'appended',
        term: 7,
        incarnation: SESSION,
        epoch: 2,
        success: false,
        matchIndex: 5,
        divergedAt: 4,
        commitIndex: 5,
        voter: false,
        room: 'none',
      },
      '9a 02 07 b038633839356136663130613165323639 02 c2 05 04 05 c2 a46e6f6e65',
    ],
    [
      {
        type: 'appended',
        term: 7,
        incarnation: SESSION,
        epoch: 2,
        success: true,
        matchIndex: 5,
        divergedAt: null,
        commitIndex: 5,
        voter: true,
        room: 'none',
        space: { freeBytes: 300, keptBytes: 9, isFreeing: true },
      },
      '9b 02 07 b038633839356136663130613165323639 02 c3 05 c0 05 c3 a46e6f6e65 93 cd012c 09 c3',
    ],
  ],
  readmit: [
    [
      {
        type: 'readmit',
        term: 7,
        incarnation: SESSION,
        index: 301,
        identity: '90673659fd45d7920fc26b8fe41dc58f',
      },
      '95 03 07 b038633839356136663130613165323639 cd012d c410 90673659fd45d7920fc26b8fe41dc58f',
    ],
  ],
  commit: [[{ type: 'commit', term: 7, commitIndex: 301 }, '93 08 07 cd012d']],
  askReceipts: [[{ type: 'askReceipts', term: 7, from: 17 }, '93 0d 07 11']],
  receipts: [
    [{ type: 'receipts', term: 7, receipts: null }, '93 0e 07 c0'],
    [
      { type: 'receipts', term: 7, receipts: Receipts.of([first], GENESIS_HASH) },
      `93 0e 07 c468 000000000001 ${'00'.repeat(32)} 000000000001 000000000001 01a28b25b6e5
          8c895a6f10a1e269 427a28b25b6da000 c022abbf0fd59125fcd903ed823cea7ca23c9267998b55e867f52eece532c97b`,
    ],
  ],
  needed: [[{ type: 'needed', term: 7, index: 301 }, '93 0f 07 cd012d']],
  forward: [
    [
      { type: 'forward', pushes: [{ serial: LARGE, since: 300, ifLast: null, ifKeyLast: 0, payload }] },
      `93 04 c43a 4072c00000000000 bff0000000000000 0000000000000000 0000001e
          8c895a6f10a1e269 427a28b25b6da000 0003 00000005 6b6579 76616c7565 91 cb4270000000000000`,
    ],
  ],
  forwardInOrder: [
    [
      {
        type: 'forwardInOrder',
        first: { sequence: LARGE + 1, position: 5, committed: 3 },
        pushes: [null, 41].map((ifKeyLast, at) => ({
          ...{ serial: at + 1, since: 40, ifLast: null, ifKeyLast },
          payload: encodePayload({
            id: { session: '0123456789abcdef', nonce: at + 1 },
            key: 'order',
            value: 'tea',
          }),
        })),
      },
      `96 12 cb4270000000001000 05 03 c474 4044000000000000 bff0000000000000 bff0000000000000 0000001e
          0123456789abcdef 3ff0000000000000 0005 00000003 6f72646572 746561
          4044000000000000 bff0000000000000 4044800000000000 0000001e
          0123456789abcdef 4000000000000000 0005 00000003 6f72646572 746561 92 01 02`,
    ],
    [
      {
        type: 'forwardInOrder',
        first: { sequence: 301, position: 5, committed: 2 },
        pushes: [{ serial: LARGE, since: 300, ifLast: null, ifKeyLast: 0, payload }],
      },
      `96 12 cd012d 05 02 c43a 4072c00000000000 bff0000000000000 0000000000000000 0000001e
          8c895a6f10a1e269 427a28b25b6da000 0003 00000005 6b6579 76616c7565 91 cb4270000000000000`,
    ],
  ],
  readers: [[{ type: 'readers', term: 7 }, '92 13 07']],
  answers: [
    [
      {
        type: 'answers',
        term: 7,
        commitIndex: 301,
        committed: [],
        refused: [
          {
            session: SESSION,
            nonce: 8,
            serial: 1,
            refused: 'STORE_FULL',
            since: null,
            lastLogNumber: null,
            atPairLimit: true,
          },
          { session: SESSION, nonce: 9, serial: 2, refused: 'TRIMMED', since: 300, lastLogNumber: 20 },
        ],
      },
      `97 05 07 cd012d c400
          92 95 b038633839356136663130613165323639 08 aa53544f52455f46554c4c c0 c0
          95 b038633839356136663130613165323639 09 a75452494d4d4544 cd012c 14
          92 c3 c2 92 01 02`,
    ],
    [
      {
        type: 'answers',
        term: 7,
        commitIndex: 301,
        committed: [
          {
            session: SESSION,
            nonce: NONCE,
            serial: LARGE,
            committed: { logNumber: 300, term: 7, createdAt: CREATED_AT, hash: HASH },
          },
        ],
        refused: [
          {
            session: SESSION,
            nonce: 8,
            serial: 5,
            refused: 'STALE_NONCE',
            since: null,
            lastLogNumber: null,
          },
        ],
      },
      `97 05 07 cd012d
          c442 8c895a6f10a1e269 427a28b25b6da000 00000000012c 000000000007 01a28b25b6e5 ${'ab'.repeat(32)}
          91 95 b038633839356136663130613165323639 08 ab5354414c455f4e4f4e4345 c0 c0
          91 c2 92 cb4270000000000000 05`,
    ],
  ],
  confirm: [
    [{ type: 'confirm', id: 9, votesInTerm: 7 }, '93 06 09 07'],
    [{ type: 'confirm', id: 9, votesInTerm: undefined }, '93 06 09 c0'],
  ],
  filters: [[{ type: 'filters', hashes: Buffer.from('e40c292c', 'hex') }, '92 17 c404 e40c292c']],
  askTerm: [[{ type: 'askTerm', term: 7, round: 300 }, '93 15 07 cd012c']],
  inTerm: [
    [
      { type: 'inTerm', term: 7, round: 300, incarnation: SESSION, voter: true },
      `95 16 07 cd012c b0 ${Buffer.from(SESSION).toString('hex')} c3`,
    ],
  ],
  confirmed: [
    [{ type: 'confirmed', id: 9, commitIndex: 301 }, '93 07 09 cd012d'],
    [{ type: 'confirmed', id: 9, commitIndex: null }, '93 07 09 c0'],
  ],
  askLags: [[{ type: 'askLags', id: 9 }, '92 09 09']],
  lags: [[{ type: 'lags', id: 9, lags: [0, 12, 300] }, '93 0a 09 93 00 0c cd012c']],
  changeMembers: [
    [{ type: 'changeMembers', id: 9, change: { type: 'remove', node: 2 } }, '94 10 09 02 c0'],
    [
      { type: 'changeMembers', id: 9, change: { type: 'replace', node: 2, address: ADDRESS } },
      `94 10 09 02 c496 ${Buffer.from(ADDRESS).toString('hex')}`,
    ],
    [
      { type: 'changeMembers', id: 9, change: { type: 'add', address: ADDRESS } },
      `94 10 09 c0 c496 ${Buffer.from(ADDRESS).toString('hex')}`,
    ],
    [{ type: 'changeMembers', id: 9, change: null }, '94 10 09 c0 c0'],
  ],
  membersChanged: [
    [{ type: 'membersChanged', id: 9, version: 3, refusal: null }, '94 11 09 03 c0'],
    [
      { type: 'membersChanged', id: 9, version: 3, refusal: { code: 'NOT_FOUND', message: 'why' } },
      '94 11 09 03 92 a9 4e4f545f464f554e44 c403 776879',
    ],
  ],
  trim: [[{ type: 'trim', logNumber: 20 }, '92 0b 14']],
  trimRefused: [[{ type: 'trimRefused', logNumber: 20 }, '92 0c 14']],
  renew: [
    [
      { type: 'renew', id: 5, votesInTerm: 7, pairs: [{ key: Buffer.from('k'), logNumber: 300 }] },
      '94 18 05 07 91 92 c4016b cd012c',
    ],
  ],
  renewed: [
    [{ type: 'renewed', id: 5, results: ['changed'] }, '93 19 05 91 a76368616e676564'],
    [{ type: 'renewed', id: 5, results: null }, '93 19 05 c0'],
  ],
  trimFailed: [[{ type: 'trimFailed', logNumber: 20, floor: 7, missingBytes: 300 }, '94 14 14 07 cd012c']],
};

/** More samples, which 0.6.0 has written. A Buffer is `{ bytes }` in hex there. */
const RECORDED = (readJson('protocol-11.json', '0.6.0') as { message: object; hex: string }[]).map(
  ({ message, hex }) => {
    const revived = JSON.parse(JSON.stringify(message), (_, value: unknown) =>
      typeof value === 'object' && value !== null && 'bytes' in value
        ? Buffer.from(String(value.bytes), 'hex')
        : value,
    ) as LogMessage;
    return [revived, hex] as const;
  },
);

const released = releasedModule('mokka/messages/codec') as {
  readonly encodeLogMessage: (message: unknown, version: number) => Buffer;
  readonly decodeLogMessage: (bytes: Buffer, version: number) => unknown;
};

describe.each(
  [...Object.values<Samples<string>>(SAMPLES).flat(), ...RECORDED].map(([message, hex]) => ({
    message,
    hex: hex.replaceAll(/\s/g, ''),
  })),
)('sample $#, of $message.type', ({ message, hex }) => {
  const bytes = Buffer.from(hex, 'hex');

  test('encodes to the released bytes, and decodes from them', () => {
    expect(encodeLogMessage(message, VERSION).toString('hex')).toBe(hex);
    expect(decodeLogMessage(bytes, VERSION)).toEqual(message);
  });

  test('is read and written with the same bytes by the last release', () => {
    const read = released.decodeLogMessage(bytes, VERSION);
    // Entries and receipts are of that release's own classes.
    expect(JSON.parse(JSON.stringify(read))).toEqual(JSON.parse(JSON.stringify(message)));
    expect(released.encodeLogMessage(read, VERSION).toString('hex')).toBe(hex);
  });
});
