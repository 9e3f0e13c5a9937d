import { clusterNameOf } from '../../../src/config/members/clusterFingerprint';
import * as fc from 'fast-check';
import { unknownIdentity } from '../../../src/entry/RestoredEnd';
import { ProtocolError } from '../../../src/shared/errors';
import { HELLO_FRAME_BYTES_MAX } from '../../../src/transport/TlsConnection';
import { encodeFrame } from '../../../src/transport/frames';
import {
  commonVersion,
  decodeHello,
  encodeHello,
  helloMismatch,
  helloOf,
  identityMismatch,
  knowsIdentity,
  type Hello,
  PROTOCOL_VERSION,
} from '../../../src/transport/hello';

const own = helloOf(clusterNameOf(['aa', 'bb', 'cc']), null);

test('a hello is decoded as it was encoded, and fits the limit of the first frame', () => {
  expect(decodeHello([encodeHello(own)])).toEqual(own);
  expect(encodeFrame([encodeHello(own)]).length).toBeLessThanOrEqual(HELLO_FRAME_BYTES_MAX);
});

test('members of one cluster agree, in whatever order they list it', () => {
  expect(helloMismatch(own, helloOf(clusterNameOf(['cc', 'AA', 'bb']), null))).toBeNull();
});

test.each([
  [
    'protocol version',
    { ...own, protocolVersion: 3, lowestVersion: 1 },
    `protocol version 3 there, ${PROTOCOL_VERSION} here`,
  ],
  [
    'cluster size',
    helloOf(clusterNameOf(['aa', 'bb', 'cc', 'dd', 'ee']), null),
    'cluster size 5 there, 3 here',
  ],
  ['members', helloOf(clusterNameOf(['aa', 'bb', 'dd']), null), 'public keys differ'],
])('a different %s is named', (_name, theirs, message) => {
  expect(helloMismatch(own, theirs)).toContain(message);
});

test('a longer hello of a later version is read, so that the version can be named', () => {
  const beyond = { ...own, protocolVersion: PROTOCOL_VERSION + 2, lowestVersion: PROTOCOL_VERSION + 1 };
  const later = Buffer.concat([encodeHello(beyond), Buffer.from('more')]);
  expect(helloMismatch(own, decodeHello([later]))).toContain(`protocol version ${PROTOCOL_VERSION + 2}`);
});

test.each([
  [4, 4, 4, 4, 4],
  [4, 4, 4, 6, 4],
  [4, 6, 5, 9, 6],
  [4, 9, 5, 6, 6],
  [4, 5, 6, 9, null],
  [6, 9, 4, 5, null],
])(
  'with versions %i to %i at one end and %i to %i at the other, a link uses %p',
  (ownLowest, ownHighest, lowest, highest, spoken) => {
    const here = { ...own, lowestVersion: ownLowest, protocolVersion: ownHighest };
    const there = { ...own, lowestVersion: lowest, protocolVersion: highest };
    expect(commonVersion(here, there)).toBe(spoken);
    expect(helloMismatch(here, there) === null).toBe(spoken !== null);
  },
);

test('clusters that had the same keys are distinguished by their identities, once both are known', () => {
  const [one, other] = ['1a'.repeat(16), '2b'.repeat(16)] as const;
  const of = (identity: string | null): Hello => decodeHello([encodeHello({ ...own, identity })]);
  expect(identityMismatch(of(one), of(one))).toBeNull();
  expect(identityMismatch(of(null), of(one))).toBeNull();
  expect(identityMismatch(of(one), of(null))).toBeNull();
  expect(identityMismatch(of(one), of(other))).toContain('2b2b2b2b2b2b2b2b there, 1a1a1a1a1a1a1a1a here');
});

test('a restored node that does not know its identity yet refuses all but the clusters of its backup', () => {
  const [backup, other] = ['0123456789abcdef', 'fedcba9876543210'] as const;
  const of = (identity: string | null): Hello => decodeHello([encodeHello({ ...own, identity })]);
  const restored = of(unknownIdentity({ index: 3, origin: backup }));
  for (const identity of [null, restored.identity, `1a${'2b'.repeat(7)}${backup}`]) {
    expect(identityMismatch(restored, of(identity))).toBeNull();
    expect(identityMismatch(of(identity), restored)).toBeNull();
  }
  const foreign = '1a'.repeat(16);
  expect(identityMismatch(restored, of(foreign))).toContain('1a1a1a1a1a1a1a1a there, not known yet here');
  expect(identityMismatch(of(foreign), restored)).toContain('not known yet there, 1a1a1a1a1a1a1a1a here');
  expect(identityMismatch(restored, of(unknownIdentity({ index: 3, origin: other })))).not.toBeNull();
  expect([restored, of(null), of(foreign)].map(knowsIdentity)).toEqual([false, false, true]);
});

test('two clusters of one backup refuse each other', () => {
  const of = (identity: string): Hello => ({ ...own, identity });
  const [one, two] = [`${'1a'.repeat(8)}0123456789abcdef`, `${'2b'.repeat(8)}0123456789abcdef`] as const;
  expect(identityMismatch(of(one), of(two))).toContain('2b2b2b2b2b2b2b2b there, 1a1a1a1a1a1a1a1a here');
});

test('a first frame that is no whole hello is refused', async () => {
  const hello = encodeHello(own);
  for (let length = 0; length < hello.length; length++) {
    expect(() => decodeHello([hello.subarray(0, length)])).toThrow(ProtocolError);
  }
  expect(() => decodeHello([])).toThrow(ProtocolError);
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
      expect(() => decodeHello([Buffer.from(bytes)])).toThrow(ProtocolError);
    }),
  );
});
