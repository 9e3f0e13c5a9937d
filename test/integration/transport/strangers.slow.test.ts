import { clusterNameOf } from '../../../src/config/members/clusterFingerprint';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect as connectTcp, type Socket } from 'node:net';
import { connect as connectTls, createSecureContext, type TLSSocket } from 'node:tls';
import { generateKeyPair } from '../../../src/config/members/keyPair';
import { HANDSHAKES_MAX, Listener } from '../../../src/transport/Listener';
import { encodeFrame, encodeRequest } from '../../../src/transport/frames';
import { encodeHello, helloOf, type Hello } from '../../../src/transport/hello';
import { makeNodeCertificate } from '../../../src/transport/tls/NodeCertificate';
import type { TCPMokka } from '../../../src/TCPMokka';
import { inBatches } from '../../support/inBatches';
import {
  makeMembers,
  startMember,
  until,
  untilLinked,
  type TestLog,
  type TestMember,
} from '../../support/embedded/members';

jest.mock('../../../src/mokka/ReplicatedMokka', () =>
  jest.requireActual<object>('../../support/embedded/FakeReplicatedMokka'),
);
// There are no elections to warm up for, and in jest's sandbox a round of it takes a second.
jest.mock('../../../src/mokka/MokkaNode', () => ({ warmUpVoting: () => () => undefined }));

let members: TestMember[];
let victim: TCPMokka;
let peer: TCPMokka;
const log: TestLog = { errors: [] };
const sockets: Socket[] = [];

beforeAll(async () => {
  // The third is never started: tests speak with its key, as a thief would.
  members = await makeMembers(3);
  [victim, peer] = [0, 1].map((i) => startMember(members[i] ?? fail(), members, log)) as [TCPMokka, TCPMokka];
  await until(
    'the two are linked',
    () => victim.linkState(peer.publicKey).connected && peer.linkState(victim.publicKey).connected,
  );
});

afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy();
  await expectHealthy();
  expect(log.errors.join()).not.toContain(members[0]?.keys.secretKey.slice(0, 64));
});

afterAll(() => Promise.all([victim.disconnect(), peer.disconnect()]));

function fail(): never {
  throw new Error('missing in the test');
}

/** The members still hear each other. */
async function expectHealthy(): Promise<void> {
  const text = randomBytes(8).toString('hex');
  let heard = '';
  victim.once('data', (packet: Buffer) => (heard = packet.toString()));
  expect(peer.linkState(victim.publicKey)).toEqual({ connected: true, reachesThis: true });
  expect(victim.linkState(peer.publicKey)).toEqual({ connected: true, reachesThis: true });
  peer.write(victim.address, Buffer.from(text));
  await until('the victim hears its peer', () => heard === text);
}

function listener(): Listener {
  const found: unknown = Reflect.get(victim, 'listener');
  if (!(found instanceof Listener)) throw new Error('the victim does not listen');
  return found;
}

function port(): number {
  return members[0]?.port ?? fail();
}

function rawSocket(): Socket {
  const socket = connectTcp(port(), '127.0.0.1');
  socket.on('error', () => undefined);
  sockets.push(socket);
  return socket;
}

async function expectClosed(socket: Socket): Promise<void> {
  socket.resume();
  if (!socket.closed) await until('the connection is closed', () => socket.destroyed || socket.readableEnded);
}

/** TLS with a key, secure on this end; the victim may think otherwise. */
async function tlsSocket(secretKey: string): Promise<TLSSocket> {
  const { secureContext } = makeNodeCertificate(secretKey);
  const socket = connectTls({ socket: rawSocket(), secureContext, rejectUnauthorized: false });
  socket.on('error', () => undefined);
  sockets.push(socket);
  let isSecure = false;
  socket.once('secureConnect', () => (isSecure = true));
  await until('the handshake is done', () => isSecure);
  return socket;
}

/** A link with the third member's key, the hello exchanged. */
async function thiefSocket(): Promise<TLSSocket> {
  const socket = await tlsSocket(members[2]?.keys.secretKey ?? fail());
  socket.write(encodeFrame([encodeHello(clusterHello())]));
  await once(socket, 'data');
  const { endings } = listener();
  expect(endings).toBeDefined();
  return socket;
}

function clusterHello(): Hello {
  return helloOf(clusterNameOf(members.map(({ keys }) => keys.publicKey)), null);
}

test.each([
  ['random bytes', randomBytes(100_000)],
  ['a plain HTTP request', Buffer.from('GET / HTTP/1.1\r\nHost: node\r\n\r\n')],
  ['a frame without TLS', encodeRequest(Buffer.from('packet'), '1')],
  ['a declared 4 GiB without TLS', Buffer.from('11ffffffff', 'hex')],
])('%s: the connection is closed and counted', async (_name, bytes) => {
  const before = listener().endings.lost;
  const socket = rawSocket();
  socket.write(bytes);
  await expectClosed(socket);
  await until('it is counted', () => listener().endings.lost === before + 1);
});

test('TLS without a certificate, of an older version, or with a key of another kind is refused', async () => {
  for (const options of [
    {},
    { maxVersion: 'TLSv1.2' as const },
    { secureContext: createSecureContext({ sigalgs: 'rsa_pss_rsae_sha256' }) },
  ]) {
    const socket = connectTls({ ...options, socket: rawSocket(), rejectUnauthorized: false });
    socket.on('error', () => undefined);
    await expectClosed(socket);
  }
});

test('a stranger’s certificate is refused, and its packets are not delivered', async () => {
  const { secretKey } = generateKeyPair();
  const heard = jest.fn();
  victim.on('data', heard);
  const socket = await tlsSocket(secretKey);
  socket.write(
    Buffer.concat([encodeFrame([encodeHello(clusterHello())]), encodeRequest(Buffer.from('x'), '1')]),
  );
  await expectClosed(socket);
  await until('it is counted', () => listener().endings.refused > 0);
  expect(heard).not.toHaveBeenCalled();
  victim.off('data', heard);
});

test('a connection with the node’s own key is refused', async () => {
  const before = listener().endings.refused;
  const socket = await tlsSocket(members[0]?.keys.secretKey ?? fail());
  socket.write(encodeFrame([encodeHello(clusterHello())]));
  await expectClosed(socket);
  await until('it is counted', () => listener().endings.refused === before + 1);
});

test.each([
  ['no hello first', encodeRequest(Buffer.from('x'), '1')],
  ['a first frame over its limit', encodeFrame([Buffer.alloc(1000)])],
])('a connection with a member’s key and %s is closed as malformed', async (_name, bytes) => {
  const before = listener().endings.malformed;
  const socket = await tlsSocket(members[2]?.keys.secretKey ?? fail());
  socket.write(bytes);
  await expectClosed(socket);
  expect(listener().endings.malformed).toBe(before + 1);
});

test.each([
  ['a declared 4 GiB', Buffer.from('11ffffffff', 'hex')],
  ['malformed JSON', encodeFrame([Buffer.from('j:{'), Buffer.from('s:1')])],
  ['one argument', encodeFrame([Buffer.from('\x01x')])],
  ['__proto__ as id', encodeFrame([Buffer.from('\x01x'), Buffer.from('s:__proto__')])],
  ['a second hello', encodeFrame([encodeHello(helloOf(clusterNameOf(['aa']), null))])],
  ['random bytes', Buffer.concat([Buffer.from([0xff]), randomBytes(50_000)])],
])('a member’s connection that sends a hello and then %s is closed as malformed', async (_name, bytes) => {
  const before = listener().endings.malformed;
  const socket = await thiefSocket();
  socket.write(bytes);
  await expectClosed(socket);
  expect(listener().endings.malformed).toBe(before + 1);
});

test('a member’s connection that repeats its first hello is closed as malformed', async () => {
  const before = listener().endings.malformed;
  const socket = await thiefSocket();
  socket.write(encodeFrame([encodeHello(clusterHello())]));
  await expectClosed(socket);
  expect(listener().endings.malformed).toBe(before + 1);
});

test('frames after a malformed one in the same chunk are not delivered', async () => {
  const heard = jest.fn();
  victim.on('data', heard);
  const socket = await thiefSocket();
  socket.write(
    Buffer.concat([
      encodeRequest(Buffer.from('heard'), '1'),
      encodeFrame([Buffer.from('\x01x')]),
      encodeRequest(Buffer.from('x'), '2'),
    ]),
  );
  await expectClosed(socket);
  expect(heard.mock.calls).toEqual([[Buffer.from('heard'), members[2]?.keys.publicKey]]);
  victim.off('data', heard);
});

test('a silent connection times out before TLS, during it, before the hello and within a frame', async () => {
  const { endings } = listener();
  const before = endings.timeout;
  const silent: Socket[] = [rawSocket()];
  const half = rawSocket();
  half.write(Buffer.from('160301020001', 'hex'));
  silent.push(half, await tlsSocket(members[2]?.keys.secretKey ?? fail()));
  const thief = await thiefSocket();
  thief.write(encodeRequest(Buffer.alloc(1000), '1').subarray(0, 500));
  silent.push(thief);
  await Promise.all(silent.map((socket) => expectClosed(socket)));
  expect(endings.timeout).toBe(before + 4);
});

test('200 idle connections hold a bounded number of slots and keep no member out', async () => {
  const before = listener().endings.timeout;
  const idle = await inBatches(200, rawSocket, (count) =>
    until('the oldest are closed', () => listener().endings.timeout - before >= count - HANDSHAKES_MAX),
  );
  expect(listener().connectionCount).toBeLessThanOrEqual(HANDSHAKES_MAX + members.length);
  const third = startMember(members[2] ?? fail(), members);
  await untilLinked(victim, peer, third);
  await third.disconnect();
  expect(idle.filter((socket) => !socket.destroyed).length).toBeGreaterThan(0);
});

test('a member that sends and never reads is cut off', async () => {
  const { endings } = listener();
  const before = endings.overload;
  victim.on('data', answerLargely);
  const socket = await thiefSocket();
  socket.pause();
  for (let i = 0; i < 100; i++) socket.write(encodeRequest(Buffer.from('give'), String(i)));
  await until('it is cut off', () => endings.overload === before + 1);
  victim.off('data', answerLargely);
});

test('a member that sends many small requests and never reads is cut off', async () => {
  const { endings } = listener();
  const before = endings.overload;
  const socket = await thiefSocket();
  socket.pause();
  const requests = Array.from({ length: 1000 }, (_, id) => encodeRequest(Buffer.from('x'), String(id)));
  const thousand = Buffer.concat(requests);
  for (let sent = 0; sent < 500 && endings.overload === before; sent++)
    if (!socket.write(thousand)) await drainedOrClosed(socket);
  await until('it is cut off', () => endings.overload === before + 1);
});

async function drainedOrClosed(socket: TLSSocket): Promise<void> {
  const heard = new AbortController();
  const { signal } = heard;
  await Promise.race([once(socket, 'drain', { signal }), once(socket, 'close', { signal })]);
  heard.abort();
}

/** Not in the answer of this request: to the link of the third member this would go, but it has none. */
function answerLargely(_packet: Buffer, from: string): void {
  if (from === members[2]?.keys.publicKey) listener().reply(from, Buffer.alloc(1024 * 1024));
}
